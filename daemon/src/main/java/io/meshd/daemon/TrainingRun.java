package io.meshd.daemon;

import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.ControlRequest.Simple;
import io.meshd.daemon.log.LogOutput;
import io.meshd.daemon.runtime.DaemonRunner;
import io.meshd.operator.cli.Cli;
import io.meshd.operator.cli.common.CommandEnvironment;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.crypto.AsymmetricCipherKeyPair;
import org.bouncycastle.crypto.generators.MLKEMKeyPairGenerator;
import org.bouncycastle.crypto.kems.MLKEMExtractor;
import org.bouncycastle.crypto.kems.MLKEMGenerator;
import org.bouncycastle.crypto.params.MLKEMKeyGenerationParameters;
import org.bouncycastle.crypto.params.MLKEMParameters;
import org.bouncycastle.crypto.params.MLKEMPrivateKeyParameters;
import org.jspecify.annotations.Nullable;

/**
 * Runs each command once, and daemons from start to end, while the JVM records which classes and code they use for
 * its ahead-of-time cache (JEP 514). The launcher runs this after a build. Later starts are several times faster, and a
 * daemon needs less memory, because it uses the classes directly from the cache.
 *
 * <p>Everything happens in a new directory, which is removed at the end. If the launcher could give this process its
 * own network namespace, the daemons have interfaces and transfer packets as fast as they can. The record then shows
 * which code runs most, and the compiler begins with that. Otherwise the daemons only communicate over the loopback
 * interface.
 */
public final class TrainingRun {
    /** Finds the port in the ready line of a daemon. */
    static final Pattern PORT = Pattern.compile("UDP port (\\d+)");
    private static final String LAUNCHER = System.getProperty("meshd.launcher", "meshd");
    private static final long PATIENCE_SECONDS = 10;
    /** Enough to record what happens only in the first second after the handshake. */
    private static final String PINGS = "3";
    /**
     * So many repetitions that the JVM compiles the code. It records that, and compiles the code early next time.
     */
    private static final int SECRETS = 600;

    private static final List<List<String>> LINES = List.of(
            List.of("help"),
            List.of("help", "up"),
            List.of("version"),
            List.of("version", "--json"),
            List.of("identity", "init"),
            List.of("identity", "show", "--json"),
            List.of("export"),
            List.of("trust", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1 beta",
                    "--prefix", "10.42.1.0/24"),
            List.of("trust", "list"),
            List.of("config", "init", "--address", "10.42.0.1"),
            List.of("config", "validate"),
            List.of("config", "show"),
            List.of("status"),
            List.of("ping", "beta"),
            List.of("daemon", "status"),
            List.of("explode"));

    private TrainingRun() {}

    /**
     * Runs in the directory of the first argument. With "commands" as second argument, the daemons run in their own
     * processes, so that only the code of commands is recorded. With "traffic", this process must have its own network
     * namespace; the run fails if no packets are transferred.
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Path home = Files.createTempDirectory(Path.of(arguments[0]), "rehearsal");
        boolean detaches = arguments.length > 1 && arguments[1].equals("commands");
        boolean hasNetwork = arguments.length > 1 && arguments[1].equals("traffic");
        try {
            TrainingHost alone = new TrainingHost(home, detaches);
            if (detaches) {
                for (List<String> line : LINES) {
                    alone.run(line);
                }
            }
            TrainingHost alpha = new TrainingHost(Files.createDirectory(home.resolve("alpha")), detaches);
            TrainingHost beta = new TrainingHost(Files.createDirectory(home.resolve("beta")), detaches);
            if (!hasNetwork) {
                meet(alpha, beta);
            } else {
                TrainingTraffic.flow(alpha, beta,
                        new TrainingHost(Files.createDirectory(home.resolve("gamma")), false));
                agreeOnSecrets();
                long _ = new TrainingMesh().run();
            }
            // Also record the beginning and the end of a command. For a class that is not in the cache, the JVM
            // searches one jar after the other.
            int _ = Main.run("--home", home.toString(), "daemon", "status");
        } finally {
            remove(home);
        }
    }

    private static void remove(Path home) {
        try (Stream<Path> made = Files.walk(home)) {
            for (Path path : made.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (IOException | UncheckedIOException _) {
            // On a busy host, a daemon may still be stopping. The record is complete all the same.
            return;
        }
    }

    /**
     * Repeats the ML-KEM operations with which two nodes agree on keys every two minutes. This is too rare for the JVM
     * to compile the code, unless it has run often here.
     */
    private static void agreeOnSecrets() {
        SecureRandom random = new SecureRandom();
        MLKEMKeyPairGenerator generator = new MLKEMKeyPairGenerator();
        generator.init(new MLKEMKeyGenerationParameters(random, MLKEMParameters.ml_kem_768));
        for (int i = 0; i < SECRETS; i++) {
            AsymmetricCipherKeyPair pair = generator.generateKeyPair();
            byte[] ciphertext = new MLKEMGenerator(random).generateEncapsulated(pair.getPublic()).getEncapsulation();
            var _ = new MLKEMExtractor((MLKEMPrivateKeyParameters) pair.getPrivate()).extractSecret(ciphertext);
        }
    }

    private static void meet(TrainingHost alpha, TrainingHost beta) throws IOException, InterruptedException {
        addTrust(alpha, beta);
        try {
            alpha.up("--no-tun");
            String port = alpha.ready(PORT);
            if (port != null) {
                beta.up("--no-tun", "--seed", "127.0.0.1:" + port);
                talk(beta);
            }
        } finally {
            // Stops both daemons after any error, so that none keeps running.
            beta.down();
            alpha.down();
        }
    }

    /** Creates the identities, and lets each host trust the others, the first one as a relay. */
    static void addTrust(TrainingHost... hosts) throws IOException, InterruptedException {
        for (TrainingHost host : hosts) {
            String entry = (host.equals(hosts[0]) ? "relay " : "") + host.exported() + "\n";
            for (TrainingHost other : hosts) {
                if (!other.equals(host)) {
                    // A command would take more than a second.
                    Home files = Home.at(other.home);
                    AtomicFile.makeDirectory(files.operatorTrust(), files.access());
                    AtomicFile.write(files.operatorTrust().resolve(host.home.getFileName() + ".pub"), entry,
                            files.access());
                }
            }
        }
    }

    /** Sends all kinds of requests to a daemon that is connected to another. */
    static void talk(TrainingHost beta) throws InterruptedException {
        if (beta.ready(PORT) == null) {
            return;
        }
        beta.run(List.of("ping", "-c", PINGS, "alpha"));
        beta.run(List.of("why", "alpha"));
        if (beta.detaches) {
            for (String report : List.of("status", "peers", "routes", "sessions", "counters", "netcheck", "doctor",
                    "history", "members")) {
                beta.run(List.of(report));
                beta.run(List.of(report, "--json"));
            }
            beta.run(List.of("reload"));
        } else {
            // Each command in a process of its own would take more than a second.
            List.of(Simple.STATUS, Simple.PEERS, Simple.ROUTES, Simple.SESSIONS, Simple.COUNTERS, Simple.NETCHECK,
                    Simple.SNAPSHOT, new ControlRequest.Members(true), Simple.RELOAD).forEach(beta::request);
            beta.run(List.of("history"));
        }
    }

    /**
     * One home, and the output of its commands and daemon. Either the commands or the daemon run in this process, the
     * others in processes of their own.
     */
    static final class TrainingHost {
        private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
        private final Cli cli;
        private final Path home;
        private final boolean detaches;
        private @Nullable Thread daemon;

        private TrainingHost(Path home, boolean detaches) {
            this.home = home;
            this.detaches = detaches;
            PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
            PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
            cli = new Cli(new DaemonRunner(LogOutput.lines(nowhere), Map.of()),
                    new CommandEnvironment(InputStream.nullInputStream(), out, nowhere,
                            Map.of("MESHD_HOME", home.toString()), home, true, InstantSource.system()));
        }

        void run(List<String> line) throws InterruptedException {
            if (detaches) {
                int _ = cli.run(line);
                return;
            }
            ProcessBuilder command = new ProcessBuilder(Stream.concat(Stream.of(LAUNCHER), line.stream()).toList());
            command.environment().put("MESHD_HOME", home.toString());
            try {
                Process process = command.redirectError(ProcessBuilder.Redirect.DISCARD).start();
                process.getOutputStream().close();
                printed.writeBytes(process.getInputStream().readAllBytes());
                int _ = process.waitFor();
            } catch (IOException _) {
                // Less is recorded then.
                return;
            }
        }

        void request(ControlRequest request) {
            try {
                var _ = new ControlClient(Home.at(home).socket()).report(request);
            } catch (IOException | ControlException _) {
                // Less is recorded then.
                return;
            }
        }

        String exported() throws IOException, InterruptedException {
            run(List.of("identity", "init"));
            Files.writeString(home.resolve("meshd.toml"), "[node]\nlisten_port = 0\n");
            printed.reset();
            run(List.of("export"));
            return printed.toString(StandardCharsets.UTF_8).strip();
        }

        void up(String... options) throws InterruptedException {
            List<String> line = Stream.concat(Stream.of("up"), Stream.of(options)).toList();
            printed.reset();
            if (detaches) {
                run(Stream.concat(line.stream(), Stream.of("--detach")).toList());
                return;
            }
            daemon = Thread.ofPlatform().daemon(true).start(() -> cli.run(line));
        }

        void down() throws InterruptedException {
            run(List.of("down"));
            if (daemon != null) {
                daemon.join(TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
            }
        }

        /**
         * Waits for the ready line of the daemon. Returns the group that {@code what} finds in it, or null if none
         * came.
         */
        @Nullable
        String ready(Pattern what) throws InterruptedException {
            for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS); System.nanoTime() < end;) {
                Matcher ready = what.matcher(printed.toString(StandardCharsets.UTF_8));
                if (ready.find()) {
                    return ready.group(1);
                }
                TimeUnit.MILLISECONDS.sleep(50);
            }
            return null;
        }
    }
}
