package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.DhtSwarm;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.node.sim.FamilyStep;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;

/** Real daemons behind Linux routers, which do what the hosts of a simulated family have done. */
final class LabFamily implements AutoCloseable {
    private static final Duration COMMAND = Duration.ofMinutes(5);

    private final Lab lab = Lab.openPublic();
    private final DhtSwarm swarm = new DhtSwarm(lab.host("dht"));
    private final SequencedMap<String, MeshdHost> hosts = new LinkedHashMap<>();
    private final Map<String, Optional<Router>> places = new HashMap<>();
    private final Map<Object, Router> routers = new HashMap<>();

    /** The last address of each router in the simulator. */
    private final Map<Router, InetAddress> addresses = new HashMap<>();

    /** The process IDs of the hosts that sleep. */
    private final Map<MeshdHost, String> sleeping = new HashMap<>();

    MeshdHost host(String name) {
        return Objects.requireNonNull(hosts.get(name));
    }

    void perform(FamilyStep step) throws IOException {
        if (!hosts.containsKey(step.host())) {
            hosts.put(step.host(),
                    new MeshdHost(swarm.knownTo(lab.host(step.host())), "[relay]\nserve = " + step.isWilling() + "\n"));
        }
        MeshdHost host = host(step.host());
        MeshdHost administrator = hosts.firstEntry().getValue();
        if (step.event() == FamilyStep.Event.STARTS && host.isRunning()) {
            host.kill9();
        }
        Optional<Router> place = Optional.ofNullable(step.home()).map(this::router);
        if (!place.equals(places.put(step.host(), place))) {
            place.ifPresentOrElse(host.host()::moveTo, () -> lab.moveOutside(host.host()));
        }
        switch (step.event()) {
            case FOUNDS, STARTS -> start(host, step.clockBehindSeconds());
            case JOINS -> join(administrator, host, step);
            case SLEEPS ->
                signal("-STOP", host, sleeping.computeIfAbsent(host, _ -> host.json("status").get("pid").asString()));
            case WAKES -> signal("-CONT", host, sleeping.remove(host));
            case CRASHES -> host.kill9();
            case STOPS -> type(host, "down").orThrow();
            // A story may remove a host twice.
            case IS_REMOVED -> type(administrator, "untrust", host.name());
            case TRAVELS, GETS_A_NEW_ADDRESS -> {}
        }
    }

    private Router router(FamilyStep.Home home) {
        Router outer = home.outer() == null ? null : router(home.outer());
        String name = "r" + routers.size();
        NatKind kind = NatKind.valueOf(home.nat());
        Router router = routers.computeIfAbsent(home.identity(), _ -> outer != null
                ? outer.router(name, kind)
                : lab.router(name, kind, true, home.hasV6() ? Router.V6.FIREWALL : Router.V6.NONE));
        InetAddress before = addresses.put(router, home.address());
        if (before != null && !before.equals(home.address())) {
            router.renumber();
        }
        return router;
    }

    private static void join(MeshdHost inviter, MeshdHost newcomer, FamilyStep step) {
        SystemCommands.Result joined = type(newcomer, "join", type(inviter, "invite", "--dht").orThrow().out().strip());
        if (joined.status() != 0) {
            assertThat(joined.err()).contains("has joined", "NAT");
            assertThat(step.connected()).as(joined.err())
                    .doesNotContain(new FamilyStep.Link(newcomer.name(), inviter.name()));
        }
    }

    private static void start(MeshdHost host, long clockBehindSeconds) throws IOException {
        if (clockBehindSeconds == 0) {
            host.up();
            return;
        }
        Files.writeString(clock(host), "-" + clockBehindSeconds);
        host.startWithClock(clock(host));
    }

    /** Sets the clock of a host right, as NTP does. */
    void synchronizeClock(String host) throws IOException {
        Files.writeString(clock(host(host)), "+0");
    }

    private static Path clock(MeshdHost host) {
        return host.host().home().resolve("clock");
    }

    private static void signal(String signal, MeshdHost host, String pid) {
        host.host().run("kill", signal, pid).orThrow();
    }

    private static SystemCommands.Result type(MeshdHost host, String... words) {
        return host.host().run(COMMAND, host.command(words).toArray(String[]::new));
    }

    @Override
    public void close() {
        try (lab) {
            sleeping.forEach((host, pid) -> signal("-CONT", host, pid));
        }
    }
}
