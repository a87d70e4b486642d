package io.meshd.daemon.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.Overview;
import io.meshd.control.StatusReport;
import io.meshd.operator.demo.NamespaceCall;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** An {@link OfficePlan} with real daemons. The relay founds the mesh, and so is a second administrator. */
public final class LargeOffice implements MeasuredOffice, AutoCloseable {
    public static final ReleasedMeshd.Version OLD_VERSION = ReleasedMeshd.Version.TAKEOVERS;
    private static final int JOINS_AT_ONCE = 3;
    /** Asking the daemons for their status would slow down a removal that is still spreading. */
    private static final Duration UNDISTURBED = Duration.ofSeconds(15);

    private final OfficePlan plan;
    private final Lab lab = Lab.openPublic();
    private final MeshdHost relay = install(lab.host("relay"));
    /** By their numbers. */
    private final List<MeshdHost> hosts = new ArrayList<>();

    /** Creates the network. No daemon runs before {@link #join}. */
    public LargeOffice(OfficePlan plan) {
        this.plan = plan;
        for (int first = 0; first <= plan.lastMember(); first += OfficePlan.HOSTS_PER_SITE) {
            Router router = lab.router("site" + OfficePlan.site(first),
                    plan.isSymmetric(first) ? NatKind.SYMMETRIC_RANDOM : NatKind.MASQUERADE);
            // As on the internet, no ICMP error answers a datagram for the private address of another site.
            router.machine().run("ip", "route", "add", "blackhole", "default").orThrow();
            for (int host = first; host < first + OfficePlan.HOSTS_PER_SITE && host <= plan.lastMember(); host++) {
                hosts.add(install(router.host(OfficePlan.name(host))));
            }
        }
    }

    private static MeshdHost install(LabHost machine) {
        MeshdHost host = MeshdHost.onBareHost(machine);
        host.configure("");
        return host;
    }

    /** Founds the mesh, and lets all members join by one invitation. Returns the result of each member's command. */
    public List<Attempt> join() {
        MeshdHost administrator = hosts.getFirst();
        relay.meshd("up", "--detach").orThrow();
        administrator.meshd("join", relay.meshd("invite", "--name", administrator.name()).orThrow().out().strip())
                .orThrow();
        relay.meshd("admin", "add", administrator.name()).orThrow();
        Waits.await(Duration.ofSeconds(30), () -> assertThat(administrator.meshd("admin", "list").out())
                .contains(administrator.name()));
        administrator.meshd("trust", relay.name(), "--add", "--relay").orThrow();
        String invitation = administrator.meshd("invite", "--uses", "any").orThrow().out().strip();
        return inParallel(plan.members(), JOINS_AT_ONCE, Duration.ZERO, member -> join(member, invitation));
    }

    private Attempt join(int member, String invitation) {
        MeshdHost host = hosts.get(member);
        String[] command = {"join", invitation, "--name", host.name()};
        long begun = System.nanoTime();
        SystemCommands.Result result = plan.isOld(member)
                ? new ReleasedMeshd(OLD_VERSION, host.host()).run(command)
                : host.meshd(command);
        return new Attempt(since(begun), result.status() == 0
                ? ""
                : "join of %s: status %d: %s".formatted(host.name(), result.status(), result.err().strip()));
    }

    /** The warnings of {@code meshd status} on all old hosts or on all others, each after the name of its host. */
    public List<String> warnings(boolean ofOldHosts) {
        return all().filter(host -> (host != relay && plan.isOld(hosts.indexOf(host))) == ofOldHosts).flatMap(host -> {
            StatusReport status = host.look("status", StatusReport.class);
            return (status == null ? Stream.of("the daemon does not answer") : status.warnings().stream())
                    .map(warning -> host.name() + ": " + warning);
        }).toList();
    }

    /** Runs {@code meshd members} on the administrator. It fails if a new host is not listed as healthy. */
    public Attempt listMembers() {
        long begun = System.nanoTime();
        JsonNode list = hosts.getFirst().json("members");
        Duration took = since(begun);
        return new Attempt(took, list.get("members").valueStream()
                .filter(one -> !Set.of("ok", "earlier_version").contains(one.at("/health/answer").asString()))
                .map(one -> one.get("name").asString() + ": " + one.get("health")).collect(Collectors.joining(", ")));
    }

    /** What both hosts say about each other, and the administrator about each. It relays when the marked relay fails. */
    public String why(OfficePlan.Pair pair) {
        return Stream.of(pair, new OfficePlan.Pair(pair.to(), pair.from()), new OfficePlan.Pair(0, pair.from()),
                new OfficePlan.Pair(0, pair.to()))
                .map(one -> one + ": " + hosts.get(one.from()).meshd("why", OfficePlan.name(one.to())).out())
                .collect(Collectors.joining("\n"));
    }

    private Stream<MeshdHost> all() {
        return Stream.concat(Stream.of(relay), hosts.stream());
    }

    @Override
    public void idle(Duration time) {
        RealTime.pass(time);
    }

    @Override
    public List<Long> read(Meter meter) {
        return plan.members().stream().map(member -> read(meter, hosts.get(member).json("status").get("pid").asLong()))
                .toList();
    }

    private static long read(Meter meter, long pid) {
        return switch (meter) {
            case TRAFFIC -> {
                // Eight counters for each direction, of which the first is that of bytes.
                String[] counters = fields(pid, "net/dev", "eth0:");
                yield Long.parseLong(counters[0]) + Long.parseLong(counters[8]);
            }
            case PROCESSOR -> ProcessHandle.of(pid).flatMap(daemon -> daemon.info().totalCpuDuration()).orElseThrow()
                    .toNanos();
            case MEMORY -> 1_024 * Long.parseLong(fields(pid, "status", "RssAnon:")[0]);
        };
    }

    /** The words after a label in a file of /proc/PID. */
    private static String[] fields(long pid, String file, String label) {
        try {
            return Files.readAllLines(Path.of("/proc", Long.toString(pid), file)).stream().map(String::strip)
                    .filter(line -> line.startsWith(label)).findFirst().orElseThrow().substring(label.length()).strip()
                    .split("\\s+");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public List<Attempt> connect(List<OfficePlan.Pair> pairs) {
        return inParallel(pairs, pairs.size(), CONNECTION_INTERVAL, this::connect);
    }

    private Attempt connect(OfficePlan.Pair pair) {
        MeshdHost target = hosts.get(pair.to());
        if (!target.isRunning()) {
            return new Attempt(Duration.ZERO, pair + ": the daemon of " + target.name() + " does not run");
        }
        InetAddress address = InetAddress.ofLiteral(target.overlay(false));
        // The kernel answers for a server that accepts nothing.
        try (ServerSocket server = NamespaceCall.in(target.host().namespace(), () -> new ServerSocket(0))) {
            return NamespaceCall.in(hosts.get(pair.from()).host().namespace(), () -> {
                long begun = System.nanoTime();
                try (Socket socket = new Socket()) {
                    socket.connect(new InetSocketAddress(address, server.getLocalPort()), (int) PATIENCE.toMillis());
                    return new Attempt(since(begun), "");
                } catch (IOException e) {
                    Duration took = since(begun);
                    return new Attempt(took, "%s: %s after %d ms".formatted(pair, e.getMessage(), took.toMillis()));
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public List<Attempt> removeLastMember() {
        MeshdHost removed = hosts.getLast();
        hosts.getFirst().meshd("untrust", removed.name()).orThrow();
        idle(UNDISTURBED);
        List<MeshdHost> others = all().filter(host -> host != removed).toList();
        var _ = Waits.lastFailure(PATIENCE.dividedBy(LabHost.SLACK),
                () -> assertThat(others).allMatch(host -> endOfTrust(host).isPresent()));
        Instant first = others.stream().flatMap(host -> endOfTrust(host).stream()).min(Instant::compareTo)
                .orElseThrow();
        return others.stream().map(host -> endOfTrust(host).map(end -> new Attempt(Duration.between(first, end), ""))
                .orElseGet(() -> new Attempt(PATIENCE, host.name() + " reports no removal"))).toList();
    }

    /** When a daemon has stopped trusting a peer. All daemons have the same clock. */
    private static Optional<Instant> endOfTrust(MeshdHost host) {
        return Optional.ofNullable(host.look("status", StatusReport.class)).map(StatusReport::overview)
                .flatMap(overview -> overview.removed().stream().findFirst()).map(Overview.Removed::at);
    }

    @Override
    public void crashRelay() {
        relay.kill9();
    }

    private static <T> List<Attempt> inParallel(List<T> items, int atOnce, Duration interval,
            Function<T, Attempt> action) {
        try (ExecutorService threads = Executors.newFixedThreadPool(atOnce)) {
            List<CompletableFuture<Attempt>> attempts = new ArrayList<>();
            for (T item : items) {
                attempts.add(CompletableFuture.supplyAsync(() -> action.apply(item), threads));
                RealTime.pass(interval);
            }
            return attempts.stream().map(CompletableFuture::join).toList();
        }
    }

    private static Duration since(long begunNanos) {
        return Duration.ofNanos(System.nanoTime() - begunNanos);
    }

    @Override
    public void close() {
        lab.close();
    }
}
