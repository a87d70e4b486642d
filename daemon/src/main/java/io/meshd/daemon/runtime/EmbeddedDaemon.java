package io.meshd.daemon.runtime;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.Readiness;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.control.trust.JoinSettings;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StartException;
import io.meshd.daemon.proxy.ProgramPorts;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.daemon.trust.JoinCalls;
import io.meshd.daemon.userspace.UserspaceHost;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.operator.cli.Cli;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.time.Deadlines;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs {@code meshd up --userspace} on a thread of another program. Thread-safe. */
public final class EmbeddedDaemon implements AutoCloseable {

    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final Duration FIRST_PEER_MAX = Duration.ofSeconds(10);
    /** Netty's thread for notifications ends a second after its last task. */
    private static final Duration THREADS_END_MAX = Duration.ofSeconds(3);
    private static final long LOOK_MILLIS = 20;
    /** Unlike the one that the command writes, it has no proxy, and takes no port that a daemon may want. */
    private static final String FIRST_CONFIG = """
            [node]
            listen_port = 0

            [tun]
            userspace = true
            """;

    private final ThreadGroup threads = new ThreadGroup("meshd");
    private final CompletableFuture<Daemon> started = new CompletableFuture<>();
    private final Thread main;

    private EmbeddedDaemon(Home home, String invitation) {
        main = Thread.ofPlatform().group(threads).name("meshd").daemon().inheritInheritableThreadLocals(false)
                .unstarted(() -> run(home, invitation));
    }

    /** Returns when the daemon runs and has looked for its peers. {@code invitation} may be empty. */
    public static EmbeddedDaemon start(Path directory, String invitation) throws IOException {
        EmbeddedDaemon daemon = new EmbeddedDaemon(Home.at(directory.toAbsolutePath()), invitation);
        daemon.main.start();
        try {
            Daemon _ = daemon.started.get();
            daemon.awaitPeers();
            return daemon;
        } catch (ExecutionException e) {
            daemon.close();
            Throwable cause = Objects.requireNonNull(e.getCause());
            throw new IOException(cause.getMessage(), cause);
        } catch (InterruptedException _) {
            // The thread is not interrupted, because it may be writing the result of an invitation that works once.
            Thread.currentThread().interrupt();
            daemon.close();
            throw new InterruptedIOException("interrupted while meshd started");
        }
    }

    private void run(Home home, String invitation) {
        try {
            AtomicFile.makeDirectory(home.run(), home.access());
            // A look at the pid file would release its lock if this process holds it. The JVM itself remembers this one.
            try (FileChannel channel = FileChannel.open(home.run().resolve("library.lock"), StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
                if (channel.tryLock() == null) {
                    throw new OverlappingFileLockException();
                }
                up(home, invitation);
            }
        } catch (OverlappingFileLockException _) {
            started.completeExceptionally(
                    new IOException(home.directory() + " is in use: give each host its own directory"));
        } catch (IOException e) {
            if (!started.completeExceptionally(new IOException(FileException.line(e), e))) {
                LOG.log(System.Logger.Level.ERROR, "meshd has ended", e);
            }
        } catch (LinkageError e) {
            started.completeExceptionally(
                    new IOException("meshd did not start, because the program has another version "
                            + "of a library that it needs, such as Netty 4.2: " + e, e));
        } catch (RuntimeException | Error e) {
            started.completeExceptionally(new IOException("meshd did not start: " + e, e));
            throw e;
        } finally {
            started.completeExceptionally(new IOException("meshd did not start"));
        }
    }

    private void up(Home home, String invitation) throws IOException {
        if (!Files.exists(home.config())) {
            AtomicFile.write(home.config(), FIRST_CONFIG, home.access());
        }
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(messages, true, StandardCharsets.UTF_8);
        Cli cli = new Cli(new Runner(messages), new CommandEnvironment(InputStream.nullInputStream(), out, out,
                Map.of(), Path.of("").toAbsolutePath(), false, InstantSource.system()));
        List<String> words = new ArrayList<>(List.of("up", "--userspace", "--home", String.valueOf(home.directory())));
        if (!invitation.isEmpty()) {
            words.add("--join=" + invitation);
        }
        if (cli.run(words) != ExitStatus.DONE) {
            throw new IOException(messages.toString(StandardCharsets.UTF_8).strip().replaceFirst("^error: ", ""));
        }
    }

    /** Programs connect at once, but names and routes come from the peers. */
    private void awaitPeers() throws InterruptedException {
        try {
            if (!snapshot().trust().peers().isEmpty()) {
                Readiness _ = Readiness.await(this::readiness, FIRST_PEER_MAX);
            }
        } catch (ControlException | IOException _) {
            // The daemon goes on looking.
        }
    }

    /** A node that is too busy to answer is not ready yet. */
    private Readiness readiness() throws InterruptedException {
        try {
            return running().get(ReadinessCheck.class).look();
        } catch (ControlException _) {
            return new Readiness(false, false, true, List.of(), false);
        }
    }

    public MeshSockets sockets() {
        return running().get(UserspaceHost.class).sockets();
    }

    public ProgramPorts ports() {
        return Objects.requireNonNull(running().get(UserspaceHost.class).ports().ofProgram());
    }

    public Snapshot snapshot() {
        return running().snapshot();
    }

    private Parts running() {
        try {
            return started.join().made().parts;
        } catch (ControlException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Stops the daemon, and waits for its threads unless the caller is interrupted. */
    @Override
    public void close() {
        var _ = started.thenAccept(Daemon::stop);
        try {
            main.join();
            long endNanos = System.nanoTime() + THREADS_END_MAX.toNanos();
            while (threads.activeCount() > 0 && !Deadlines.isDue(endNanos, System.nanoTime())) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Unlike {@link DaemonRunner}, it sets no handlers of signals or exceptions. */
    private final class Runner implements NodeRunner {

        private final ByteArrayOutputStream messages;

        Runner(ByteArrayOutputStream messages) {
            this.messages = messages;
        }

        @Override
        public void run(Home home, ConfigLoader config, Consumer<String> ready)
                throws CommandException, ConfigException, IOException, InterruptedException {
            messages.toString(StandardCharsets.UTF_8).lines()
                    .forEach(line -> LOG.log(System.Logger.Level.INFO, "{0}", line));
            messages.reset();
            Daemon daemon = Daemon.embedded(home, config);
            try {
                daemon.run(_ -> started.complete(daemon));
            } catch (StartException e) {
                throw CommandException.failed(String.valueOf(e.getMessage()));
            }
        }

        @Override
        public JoinAnswer call(InvitationToken token, Frame.Join question, JoinSettings settings)
                throws IOException, InterruptedException {
            return JoinCalls.call(token, question, settings);
        }

        @Override
        public List<Prefix> hostNetworks(Collection<IpAddress> own) {
            return DaemonRunner.networksBeside(own);
        }
    }
}
