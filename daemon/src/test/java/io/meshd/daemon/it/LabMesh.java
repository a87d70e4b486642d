package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.Waits;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts of a story about trust: what their owners type, and who then trusts and reaches whom.
 *
 * <p>It knows hosts by their keys, so its checks do not depend on the names in the mesh. A wait that fails tells what
 * it saw last, with the trust files and the end of the log of each host.
 */
final class LabMesh implements AutoCloseable {
    static final Duration LIMIT = Duration.ofSeconds(10);
    static final Pattern RECOVERY_LINE = Pattern.compile("([a-z2-7]{5}-){5}[a-z2-7]{5}");
    private static final int LOG_LINES = 12;

    private final Lab lab = Lab.open();
    /** The overlay address of each host. */
    private final Map<MeshdHost, String> addresses = new LinkedHashMap<>();
    /** The name in the lab for the present key of each host. */
    private final Map<String, String> names = new HashMap<>();
    private int renames;

    Lab lab() {
        return lab;
    }

    /** Starts the first host. */
    MeshdHost found(String name) {
        MeshdHost host = new MeshdHost(lab.host(name), "");
        host.up();
        return add(host);
    }

    /** A new host joins by an invitation with these options. */
    MeshdHost join(MeshdHost inviter, String name, String... options) {
        MeshdHost host = new MeshdHost(lab.host(name), "");
        host.meshd("join", invite(inviter, name, options)).orThrow();
        return add(host);
    }

    static String invite(MeshdHost inviter, String name, String... options) {
        String[] words = Stream.concat(Stream.of("invite", "--name", name), Stream.of(options)).toArray(String[]::new);
        return inviter.meshd(words).orThrow().out().strip();
    }

    /** Notes the key and the address of a host whose daemon runs. Call it again after the host has renewed its key. */
    MeshdHost add(MeshdHost host) {
        names.values().removeIf(host.name()::equals);
        names.put(host.publicKeyLine().split(" ", -1)[1], host.name());
        addresses.put(host, host.overlay(false));
        return host;
    }

    /** Makes the second administrator, and returns the recovery key. */
    String addSecondAdministrator(MeshdHost first, MeshdHost second) {
        String line = first.json("admin", "add", nameOn(first, second)).path("recovery").asString();
        assertThat(line).as("the recovery key").matches(RECOVERY_LINE);
        awaitAdministrators(List.of(first, second), first, second);
        return line;
    }

    /** Runs a command with one line on its standard input. */
    static SystemCommands.Result type(MeshdHost host, String line, String... arguments) {
        return run(host, List.of("sh", "-c", "printf '%s\\n' \"$0\" | \"$@\"", line), arguments);
    }

    /** Runs a command under another program, such as {@code faketime}. */
    static SystemCommands.Result run(MeshdHost host, List<String> program, String... arguments) {
        return host.host().run(Stream.concat(program.stream(), host.command(arguments).stream())
                .toArray(String[]::new));
    }

    static void shell(MeshdHost host, String script) {
        host.host().run("sh", "-ec", "cd \"$0\"; " + script, host.host().home().toString()).orThrow();
    }

    /** For each trust file of a host, its name and the host whose key it has; an unknown key stands for itself. */
    Map<String, String> trustFiles(MeshdHost host) {
        Map<String, String> found = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(host.host().home().resolve("authorized_keys"),
                "[!.]*.pub")) {
            for (Path file : files) {
                key(file).ifPresent(key -> found.put(file.getFileName().toString().replaceFirst("\\.pub$", ""),
                        names.getOrDefault(key, key)));
            }
        } catch (NoSuchFileException _) {
            // The host has never trusted anybody.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return found;
    }

    private static Optional<String> key(Path file) throws IOException {
        try {
            return Files.readAllLines(file).stream().filter(line -> !line.startsWith("#") && !line.isBlank())
                    .map(line -> line.replaceFirst(".*ssh-ed25519 (\\S+).*", "$1")).findFirst();
        } catch (NoSuchFileException _) {
            // The daemon has just removed it.
            return Optional.empty();
        }
    }

    /** Waits until each of these hosts trusts the others and nobody else, and reaches them. */
    void awaitMembers(String when, MeshdHost... members) {
        awaitMembers(when, List.of(members));
    }

    void awaitMembers(String when, List<MeshdHost> members) {
        awaitTrust(when, LIMIT, members);
        await(when + ", the members reach each other", LIMIT, () -> pairs(members, members, false), List::isEmpty);
    }

    /** Waits until each of these hosts trusts the others and nobody else. */
    void awaitTrust(String when, Duration limit, List<MeshdHost> members) {
        await(when + ", the members are " + namesOf(members), limit, () -> wrongTrust(members), List::isEmpty);
    }

    private List<String> wrongTrust(List<MeshdHost> members) {
        List<String> wrong = new ArrayList<>();
        for (MeshdHost member : members) {
            List<String> trusted = trustFiles(member).values().stream().sorted().toList();
            if (!trusted.equals(members.stream().filter(other -> other != member).map(MeshdHost::name).sorted()
                    .toList())) {
                wrong.add(member.name() + " trusts " + trusted);
            }
        }
        return wrong;
    }

    void awaitReach(String when, MeshdHost from, MeshdHost to) {
        await(when + ", " + from.name() + " reaches " + to.name(), LIMIT,
                () -> pairs(List.of(from), List.of(to), false), List::isEmpty);
    }

    /** Waits until none of the former members reaches a member. */
    void awaitOut(String when, Duration limit, List<MeshdHost> former, List<MeshdHost> members) {
        await(when + ", " + namesOf(former) + " reach none of " + namesOf(members), limit,
                () -> pairs(former, members, true), List::isEmpty);
    }

    /** Waits until these hosts are the members, and a removed one reaches none of them. */
    void awaitWithout(String when, MeshdHost removed, MeshdHost... members) {
        awaitMembers(when, members);
        awaitOut(when, LIMIT, List.of(removed), List.of(members));
    }

    /** The pairs whose ping has this result. All ping at once, because each one that fails takes a second. */
    private List<String> pairs(List<MeshdHost> sources, List<MeshdHost> targets, boolean isAnswered) {
        Map<String, CompletableFuture<Boolean>> pings = new TreeMap<>();
        for (MeshdHost source : sources) {
            for (MeshdHost target : targets) {
                if (source != target) {
                    String address = addresses.get(target);
                    pings.put(source.name() + (isAnswered ? " reaches " : " does not reach ") + target.name(),
                            CompletableFuture.supplyAsync(() -> source.pings(address), Thread::startVirtualThread));
                }
            }
        }
        return pings.entrySet().stream().filter(ping -> ping.getValue().join() == isAnswered).map(Map.Entry::getKey)
                .toList();
    }

    /** Waits until each of these hosts, other than the named one, has that name for it. */
    void awaitName(MeshdHost named, String name, List<MeshdHost> hosts) {
        for (MeshdHost host : hosts) {
            if (host != named) {
                await(host.name() + " calls " + named.name() + " " + name, LIMIT, () -> trustFiles(host),
                        files -> named.name().equals(files.get(name)));
            }
        }
    }

    /**
     * Waits until the members have all that an administrator has decided so far. To know this, it gives a member a new
     * name and waits for that name. So a story can check that something did not happen, without a fixed wait.
     */
    void awaitDecisionsOf(MeshdHost administrator, MeshdHost renamed, MeshdHost... members) {
        String name = renamed.name() + ++renames;
        administrator.meshd("rename", nameOn(administrator, renamed), name).orThrow();
        awaitName(renamed, name, List.of(members));
    }

    private String nameOn(MeshdHost host, MeshdHost peer) {
        return trustFiles(host).entrySet().stream().filter(file -> file.getValue().equals(peer.name()))
                .map(Map.Entry::getKey).findFirst()
                .orElseThrow(() -> new AssertionError(host.name() + " does not trust " + peer.name() + describe()));
    }

    private static String peerId(MeshdHost host) {
        return host.json("status").get("peer_id").asString();
    }

    /** Waits until {@code admin list} on each of the hosts shows exactly these administrators. */
    void awaitAdministrators(List<MeshdHost> hosts, MeshdHost... administrators) {
        Set<String> ids = Stream.of(administrators).map(LabMesh::peerId).collect(Collectors.toSet());
        for (MeshdHost host : hosts) {
            await(host.name() + " lists the administrators " + namesOf(List.of(administrators)), LIMIT,
                    () -> host.json("admin", "list"),
                    list -> ids.equals(Set.copyOf(list.get("administrators").findValuesAsString("peer_id"))));
        }
    }

    /** Waits until each of the hosts knows this many changes of administrators that lack a vote. */
    void awaitProposals(int count, MeshdHost... hosts) {
        for (MeshdHost host : hosts) {
            await(host.name() + " lists " + count + " proposals", LIMIT, () -> host.json("admin", "list"),
                    list -> list.get("proposals").size() == count);
        }
    }

    /** The warnings of {@code status} that contain this text. */
    static List<String> warnings(MeshdHost host, String text) {
        return host.warnings().stream().filter(warning -> warning.contains(text)).toList();
    }

    /** What {@code meshd decisions NAME} lists, each as its kind and its author: "remove by alpha". */
    static List<String> decisions(MeshdHost host, String name) {
        return host.json("decisions", name).get("decisions").valueStream()
                .map(decision -> decision.get("kind").asString() + " by " + decision.get("by").asString()).toList();
    }

    /** Waits until what {@code look} sees is right. */
    <T> void await(String goal, Duration limit, Supplier<T> look, Predicate<T> isRight) {
        Waits.await(limit, this::describe, () -> assertThat(look.get()).matches(isRight, goal));
    }

    private String describe() {
        StringBuilder text = new StringBuilder();
        for (MeshdHost host : addresses.keySet()) {
            List<String> log = host.host().log("state/meshd.log").lines().toList();
            text.append("\n== ").append(host.name()).append(" has the trust files ").append(trustFiles(host));
            log.subList(Math.max(0, log.size() - LOG_LINES), log.size())
                    .forEach(line -> text.append("\n").append(line));
        }
        return text.toString();
    }

    static Set<String> namesOf(List<MeshdHost> hosts) {
        return hosts.stream().map(MeshdHost::name).collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public void close() {
        lab.close();
    }
}
