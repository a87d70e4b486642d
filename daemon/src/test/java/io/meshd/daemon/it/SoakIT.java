package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertRunning;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.DhtSwarm;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MemoryLimit;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.testing.Needs;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Five daemons with the options of Java that users get. Each minute has many short connections, and a restart, a new address
 * or a change. What they use of their hosts must level off. {@code -Dmeshd.minutes=N} sets the length.
 */
@NeedsLab
@Tag("nightly")
@Needs({"conntrack", "curl", "dig", "miniupnpd", "nginx", "python3-libtorrent", "wg", "wireguard-go"})
class SoakIT {
    private static final System.Logger LOG = System.getLogger(SoakIT.class.getName());
    private static final int MINUTES = Integer.getInteger("meshd.minutes", 20);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final String COUNT_PORTS = "ss -Huanp4 src 0.0.0.0/32 | grep -c pid=$1,";

    /** miniupnpd maps no port of an address for documentation. */
    private final Lab lab = Lab.open("11.22.33.");
    private final DhtSwarm swarm = new DhtSwarm(lab.host("dht"));
    private final Router office = lab.router("office", NatKind.PORT_RESTRICTED);
    private final Router home = lab.router("home", NatKind.MASQUERADE);
    private final Router hotel = lab.router("hotel", NatKind.SYMMETRIC_RANDOM);
    private final LabHost printer = office.host("printer");
    private final LabHost camera = home.host("camera");
    private final LabHost world = lab.host("world");
    private final LabHost phone = lab.host("phone");
    private final MeshdHost alpha = member(lab.host("alpha"));
    private final MeshdHost gate = member(office.host("gate"));
    private final MeshdHost nas = member(home.host("nas"));
    private final MeshdHost laptop = member(hotel.host("laptop"));
    private final MeshdHost server = member(lab.router("carrier", NatKind.SYMMETRIC_RANDOM).host("server"));
    private final Map<MeshdHost, Process> daemons = new LinkedHashMap<>();
    private final MemoryLimit limit = new MemoryLimit(192);

    /** A figure, by how much it may still grow in the second half, and a script that gets a process and its home. */
    private enum Resource {
        PRIVATE_MB(10, "awk '/^RssAnon/ {print int($2 / 1024)}' /proc/$1/status"),
        THREADS(2, "ls /proc/$1/task | wc -l"),
        /** Each of the three peers behind a NAT takes three ports while it has no direct path. */
        UDP_PORTS(9, COUNT_PORTS),
        /** Without the two of each such port. */
        DESCRIPTORS(4, "echo $(($(ls /proc/$1/fd | wc -l) - 2 * $(" + COUNT_PORTS + ")))"),
        RULES_AND_ROUTES(2, "(nft list ruleset; ip rule; ip route show table all) | wc -l"),
        FILES(2, "find $2 -type f | wc -l"),
        FILES_KB(100, "du -sk --exclude='*.log' $2 | cut -f 1");

        final int growth;
        final String script;

        Resource(int growth, String script) {
            this.growth = growth;
            this.script = script;
        }
    }

    private record Series(String host, Resource resource) {}

    SoakIT() throws IOException {}

    @AfterEach
    void end() throws IOException {
        try (limit) {
            lab.close();
        }
    }

    private MeshdHost member(LabHost host) throws IOException {
        return new MeshdHost(swarm.knownTo(host), "[metrics]\nlisten = \"127.0.0.1:9000\"\n");
    }

    private static String type(MeshdHost host, String line) {
        return host.meshd(line.split(" ", -1)).orThrow().out().strip();
    }

    private void start(MeshdHost host) throws IOException {
        daemons.put(host, host.host().start("daemon.log", Map.of("own_flags", ""), "sh", "-c",
                "sleep 1; exec " + host.line("up")));
        if (host == gate) {
            limit.add(daemons.get(host));
        }
        await(MINUTE, () -> assertRunning(host));
    }

    private void build() throws IOException {
        for (LabHost host : List.of(printer, camera, world, gate.host(), server.host())) {
            WebServer.start(host, host.name(), 80);
        }
        office.miniupnpd("enable_natpmp=yes\nenable_upnp=yes").start();
        start(alpha);
        for (MeshdHost host : List.of(gate, nas, laptop, server)) {
            type(host, "join " + type(alpha, "invite --dht") + (host == nas ? " --userspace" : ""));
            type(host, "down");
            start(host);
        }
        Map.of(gate, printer, nas, camera).forEach((gateway, machine) -> {
            String lan = machine.address().replaceFirst("[0-9]+$", "0/24");
            type(gateway, "claim " + lan);
            await(MINUTE, () -> assertSucceeds(alpha.meshd("approve", gateway.name())));
            type(alpha, "allow all " + lan + " tcp/80 --yes");
        });
        type(alpha, "allow all all tcp/80,tcp/443 --yes");
        type(alpha, "claim 0.0.0.0/0");
        type(alpha, "allow laptop internet all --yes");
        await(MINUTE, () -> assertSucceeds(laptop.meshd("exit", "alpha")));
        type(gate, "expose --https gate 80");
        List<String> _ = StockWireGuard.importing(phone, type(alpha, "peer add phone"));
        await(MINUTE, () -> assertThat(gate.json("status").get("nat").toString()).contains("\"port_mapped\":true"));
    }

    /** Waits until a URL works, and then asks for it in 100 connections. */
    private void fetch(LabHost from, String url, String options) {
        String curl = "no_proxy= curl -fsSk --fail-early -H 'Connection: close' --http1.1 " + options + " " + url;
        await(MINUTE, () -> from.name() + " gets " + url + report(),
                () -> assertSucceeds(from.run("sh", "-c", curl + " -m 3")));
        from.run(MINUTE, "sh", "-c", curl + "?[1-100]").orThrow();
    }

    private String report() {
        return daemons.keySet().stream().map(
                host -> host.meshd("peers").out() + host.meshd("why", "laptop").out() + host.host().log("daemon.log"))
                .collect(Collectors.joining("\n", "\n", ""));
    }

    private void use() {
        String direct = "--noproxy '*'";
        for (String address : List.of(printer.address(), camera.address(), world.address(), server.overlay(false))) {
            fetch(laptop.host(), address, direct);
        }
        fetch(phone, printer.address(), direct);
        fetch(nas.host(), "https://gate.mesh/", "-x " + type(nas, "proxy"));
        phone.run("dig", "@" + alpha.overlay(false), "gate.mesh").orThrow();
        for (MeshdHost host : daemons.keySet()) {
            host.host().run("curl", "-fsS", "--noproxy", "*", "127.0.0.1:9000/metrics").orThrow();
            type(host, "status");
            type(host, "reload");
        }
    }

    private void disturb(int minute) throws IOException, InterruptedException {
        boolean isFirstHalf = minute % 10 < 5;
        switch (minute % 5) {
            case 0 -> laptop.host().moveTo(isFirstHalf ? office : hotel);
            case 1 -> (isFirstHalf ? home : office).renumber();
            case 2 -> type(alpha, (isFirstHalf ? "allow" : "disallow") + " laptop gate tcp/22 --yes");
            case 3 -> (isFirstHalf ? hotel : home).restart();
            default -> {
                server.host().run("kill", isFirstHalf ? "-KILL" : "-TERM", Long.toString(daemons.get(server).pid()))
                        .orThrow();
                daemons.get(server).waitFor();
                start(server);
            }
        }
    }

    private int measure(MeshdHost host, Resource resource) {
        return Integer
                .parseInt(host.host().run("sh", "-c", resource.script, "sh", Long.toString(daemons.get(host).pid()),
                        host.host().home().toString()).orThrow().out().strip());
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void useOfTheHostsLevelsOff() throws IOException, InterruptedException {
        build();
        Map<Series, List<Integer>> all = new LinkedHashMap<>();
        long begunNanos = System.nanoTime();
        for (int minute = 0; minute < MINUTES; minute++) {
            disturb(minute);
            use();
            RealTime.pass(Duration.ofNanos(begunNanos + (minute + 1) * MINUTE.toNanos() - System.nanoTime()));
            for (MeshdHost host : daemons.keySet()) {
                for (Resource resource : Resource.values()) {
                    all.computeIfAbsent(new Series(host.name(), resource), _ -> new ArrayList<>())
                            .add(measure(host, resource));
                }
                LOG.log(System.Logger.Level.INFO, "minute {0}, {1}: {2}", minute + 1, host.name(),
                        Stream.of(Resource.values())
                                .map(resource -> resource + " " + all.get(new Series(host.name(), resource)).getLast())
                                .toList());
            }
        }
        // A port search or the compiler takes more for a while. A leak raises the least value.
        all.forEach((series, values) -> assertThat(Collections.min(values.subList(MINUTES * 3 / 4, MINUTES)))
                .as("%s", series)
                .isLessThanOrEqualTo(
                        Collections.min(values.subList(MINUTES / 4, MINUTES / 2)) + series.resource.growth));
    }
}
