package io.meshd.daemon.lab;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.lastFailure;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigException;
import io.meshd.config.IdentityStore;
import io.meshd.config.files.ShellText;
import io.meshd.identity.OpenSshKey;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.NotTyped;
import io.meshd.operator.docs.Page;
import io.meshd.operator.docs.ShownOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the commands of documents on lab hosts, as a reader would: from top to bottom, each in a shell of the host in
 * its prompt, with real values in place of the documents' keys, tokens and addresses. Each command must succeed, unless
 * {@link NotTyped} lists it. For one thread.
 */
public final class Walkthrough {
    /** A key with its middle left out stands for the real key of the host whose name follows. */
    private static final Pattern KEY = Pattern.compile("ssh-ed25519 [A-Za-z0-9+/]*… (\\w+)");
    private static final Pattern TOKEN = Pattern.compile("meshd://[A-Za-z0-9_-]+");
    private static final Pattern TOKEN_SHORT = Pattern.compile("meshd://[A-Za-z0-9_-]*…");
    /** Commands that ask another host may run a moment too early. */
    private static final Pattern ECHO = Pattern.compile("(sudo )?(meshd )?ping .*");

    /** These change nothing, look different on a terminal, and may need a moment to show the last step. */
    private static final Pattern REPORT = Pattern
            .compile("(sudo )?meshd (status|peers|netcheck|exit|why .*|\\w+ list)");

    private final Lab lab;
    private final Map<String, MeshdHost> hosts = new HashMap<>();
    private final Map<String, String> words = new LinkedHashMap<>();
    private final Set<String> typed = new HashSet<>();
    private Duration patience = Duration.ZERO;
    /** The host on which the last command was {@code join}, which promises that the first ping is answered. */
    private String justJoined = "";
    private boolean mayFindFaults;
    private boolean repeatsNothing;
    private String token = "";

    /** Uses the hosts of this lab. Creates missing ones in the public network, without any configuration. */
    public Walkthrough(Lab lab) {
        this.lab = lab;
    }

    /** Replaces a word of the documents by a real value. */
    public Walkthrough where(String word, String real) {
        words.put(word, real);
        return this;
    }

    /** Lets pings fail or lose packets for this time, because a page does not tell its reader how long to wait. */
    public Walkthrough patiently(Duration longest) {
        patience = longest;
        return this;
    }

    /** Accepts that {@code doctor} finds faults, which it reports by its exit status, and that output differs. */
    public Walkthrough amongFaults() {
        mayFindFaults = true;
        return this;
    }

    /** Ends {@link #amongFaults}. */
    public Walkthrough withoutFaults() {
        mayFindFaults = false;
        return this;
    }

    /** Runs repeated commands of a page only once, because nothing changes between them. */
    public Walkthrough once() {
        repeatsNothing = true;
        return this;
    }

    /** Runs all commands of a page and returns their number. */
    public int follow(Page page) {
        return follow(page, _ -> true);
    }

    /** Runs the commands under these headings of a page and returns their number. */
    public int follow(Page page, Predicate<String> headings) {
        List<Page.Command> commands = page.commands().stream().filter(command -> headings.test(command.heading()))
                .filter(command -> !NotTyped.names(command)).toList();
        // Create all hosts before the first command, because a command may copy a file to another host.
        commands.forEach(command -> host(command.host()));
        Set<String> done = new HashSet<>();
        for (Page.Command command : commands) {
            typed.add(command.where());
            if (!done.add(command.host() + "$ " + command.line()) && repeatsNothing) {
                continue;
            }
            type(command);
        }
        return commands.size();
    }

    /** Runs a command of a page, which must succeed and print what the page shows. */
    public SystemCommands.Result type(Page.Command command) {
        boolean compares = !command.output().isEmpty() && !mayFindFaults;
        boolean isReport = compares && REPORT.matcher(command.line()).matches();
        String line = isReport
                ? "NO_COLOR=1 TERM=xterm script -qec 'stty cols 100; " + command.line() + "' /dev/null"
                : command.line();
        SystemCommands.Result result = shell(command.host(), line, printed -> {
            assertSucceeds(printed);
            if (compares) {
                ShownOutput.assertPrinted(command, printed.out() + printed.err());
            }
        });
        boolean isFinding = mayFindFaults && result.status() == 1 && line.contains("meshd doctor");
        if (result.status() != 0 && !isFinding) {
            throw new IllegalStateException(command + "\n" + result);
        }
        if (isReport) {
            Waits.await(Duration.ofSeconds(20),
                    () -> ShownOutput.assertPrinted(command, type(command.host(), line).out()));
        } else if (compares) {
            ShownOutput.assertPrinted(command, result.out() + result.err());
        }
        return result;
    }

    /** Waits until {@code status} and {@code doctor} find nothing wrong on any host that runs with peers. */
    public void assertNoWarnings() {
        for (MeshdHost host : hosts.values().stream()
                .filter(host -> host.isRunning() && !host.json("peers").get("peers").isEmpty()).toList()) {
            host.backUp();
            Waits.await(Duration.ofSeconds(10), host.name(),
                    () -> assertThat(host.complaints(shell(host.name(), "meshd doctor").out())).isEmpty());
        }
    }

    /** Whether a command was run. */
    public boolean hasTyped(Page.Command command) {
        return typed.contains(command.where());
    }

    /** Runs one command, which must succeed. */
    public SystemCommands.Result type(String host, String command) {
        return shell(host, command).orThrow();
    }

    private SystemCommands.Result shell(String name, String command) {
        return shell(name, command, LabAssertions::assertSucceeds);
    }

    /** Runs a command. A ping is repeated, as long as there is patience, until it passes {@code asExpected}. */
    private SystemCommands.Result shell(String name, String command, Consumer<SystemCommands.Result> asExpected) {
        MeshdHost host = host(name);
        String real = real(host, command);
        List<String> shell = List.of(desk(host).resolve("bin/on").toString(), real);
        List<SystemCommands.Result> tries = new ArrayList<>();
        if (ECHO.matcher(command).matches() && patience.isPositive() && !name.equals(justJoined)) {
            Optional<AssertionError> _ = lastFailure(patience, () -> {
                tries.add(SystemCommands.run(shell));
                asExpected.accept(tries.getLast());
            });
        }
        SystemCommands.Result result = tries.isEmpty() ? SystemCommands.run(shell) : tries.getLast();
        justJoined = command.contains("meshd join ") ? name : "";
        Matcher printed = TOKEN.matcher(result.out());
        if (printed.find()) {
            token = printed.group();
        }
        return result;
    }

    /** The command with the values that a reader would fill in, and with the paths of this host. */
    private String real(MeshdHost host, String command) {
        String real = KEY.matcher(command).replaceAll(key -> Matcher.quoteReplacement(keyOf(key.group(1))));
        real = TOKEN_SHORT.matcher(real).replaceAll(token);
        for (Map.Entry<String, String> word : words.entrySet()) {
            real = real.replace(word.getKey(), word.getValue());
        }
        Path home = host.host().home();
        return real.replace("/var/lib/meshd/identity", home.resolve("identity").toString())
                .replace("/var/lib/meshd/authorized_keys", home.resolve("authorized_keys").toString())
                .replace("/var/lib/meshd/", home.resolve("state") + "/")
                .replace("/etc/meshd", home.toString())
                .replace("/srv/", home + "/");
    }

    private String keyOf(String name) {
        try {
            return new OpenSshKey(IdentityStore.load(host(name).host().home().resolve("identity")).publicKey(), name)
                    .line();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ConfigException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The reader's working directory on this host, which also contains programs. */
    private Path desk(MeshdHost host) {
        return lab.folder().resolve("desks").resolve(host.name());
    }

    /** The host with this name. Its shell finds {@code meshd}, {@code sudo}, {@code ssh} and {@code scp}. */
    public MeshdHost host(String name) {
        return hosts.computeIfAbsent(name, _ -> {
            MeshdHost host = MeshdHost.onBareHost(lab.host(name));
            host.host().makeOrdinary();
            try {
                furnish(host);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            // Rules of a host that accepts only what is listed.
            host.host().nft("""
                    table inet filter {
                      chain input {
                        type filter hook input priority filter; policy accept;
                      }
                    }
                    """);
            return host;
        });
    }

    private void furnish(MeshdHost host) throws IOException {
        Path desk = desk(host);
        Path bin = Files.createDirectories(desk.resolve("bin"));
        Path here = Files.createDirectories(desk.resolve("here"));
        write(bin.resolve("on"), """
                export PATH=%s:$PATH MESHD_HOME=%s
                cd %s
                exec ip netns exec %s unshare --uts bash -c 'hostname "$0"; exec bash -c "$1"' %s "$1"
                """.formatted(bin, host.host().home(), here, host.host().namespace(), host.name()));
        write(bin.resolve("meshd"), "exec %s \"$@\"\n".formatted(ShellText.word(host.command().getFirst())));
        write(bin.resolve("sudo"), "exec env \"$@\"\n");
        write(bin.resolve("ssh"), "host=$1; shift; exec %s/../$host/bin/on \"$*\"\n".formatted(desk));
        write(bin.resolve("scp"), """
                for file; do
                    [[ $file != *:* ]] || file=%s/../${file%%%%:*}/here/${file#*:}
                    files+=("$file")
                done
                exec cp "${files[@]}"
                """.formatted(desk));
        // Parts of a checkout, for commands that need one.
        Files.createSymbolicLink(here.resolve("docs"), Page.ROOT.resolve("docs"));
        Files.createSymbolicLink(here.resolve("meshd"), Page.ROOT.resolve("meshd"));
    }

    private static void write(Path script, String text) throws IOException {
        Files.writeString(script, "#!/bin/bash\n" + text);
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    }
}
