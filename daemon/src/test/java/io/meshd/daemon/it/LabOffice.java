package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.PortScan;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Hosts in the lab that listen on the ports of {@link PortScan}. hq is the first administrator. */
final class LabOffice implements AutoCloseable {
    static final Duration LIMIT = Duration.ofSeconds(40);

    final Lab lab = Lab.open();
    private final PortScan servers = new PortScan();
    final MeshdHost hq = machine("hq");

    /** A new machine without files. */
    MeshdHost machine(String name) {
        LabHost host = lab.host(name);
        host.makeOrdinary();
        try {
            servers.serve(host);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        MeshdHost machine = MeshdHost.onBareHost(host);
        machine.configure("");
        return machine;
    }

    /** Runs a command whose words have no blanks. It must succeed. */
    static SystemCommands.Result type(MeshdHost host, String line) {
        return host.meshd(line.split(" ")).orThrow();
    }

    /** Starts hq if necessary, and returns a token with these options. */
    String invite(String options) {
        if (!hq.isRunning()) {
            hq.up();
        }
        return type(hq, "invite " + options).out().strip();
    }

    /** A new machine that has joined. */
    MeshdHost member(String name, String... options) {
        MeshdHost host = machine(name);
        type(host, "join " + invite("--name " + name + " " + String.join(" ", options)));
        return host;
    }

    /** Returns the recovery key. */
    String addAdministrator(MeshdHost host, String name) {
        String line = LabMesh.RECOVERY_LINE.matcher(type(hq, "admin add " + name).out()).results().findFirst()
                .orElseThrow().group();
        await(LIMIT, () -> assertThat(host.json("policy", "show").get("administrator").asBoolean()).isEqualTo(true));
        return line;
    }

    /** Waits for the next whole second, which is a time that people name. */
    static Instant theft() {
        Instant time = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        RealTime.pass(Duration.between(Instant.now(), time));
        return time;
    }

    static SystemCommands.Result endTheft(MeshdHost at, String stolen, @Nullable Instant since, String recovery) {
        return at.host().run("sh", "-c", "echo " + recovery + " | "
                + at.line("untrust", stolen, "--recovery") + (since == null ? "" : " --since " + since)).orThrow();
    }

    /** Connects a machine with this address to hq, which is 192.168.50.2 there. */
    LabHost inLan(String address) {
        LabHost host = machine("lan" + address.replaceFirst(".*\\.", "")).host();
        hq.host().run("sh", "-ec", """
                ip link add lan0 type bridge 2>/dev/null && ip addr add 192.168.50.2/24 dev lan0
                ip link add %1$s type veth peer name lan0 netns %2$s
                ip link set %1$s master lan0 up
                ip link set lan0 up""".formatted(host.name(), host.namespace())).orThrow();
        host.run("sh", "-ec", "ip link del eth0; ip addr add " + address + "/24 dev lan0; ip link set lan0 up; "
                + "ip route add default via 192.168.50.2").orThrow();
        return host;
    }

    /** Writes a file, and returns its path. */
    String file(String name, String text) {
        try {
            return Files.writeString(lab.folder().resolve(name), text).toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Set<String> scan(MeshdHost from, MeshdHost to) {
        return PortScan.open(from.host(), to.overlay(false));
    }

    static void awaitOpen(MeshdHost from, MeshdHost to, String... ports) {
        await(LIMIT, from.name() + " to " + to.name(),
                () -> assertThat(scan(from, to)).containsExactlyInAnyOrder(ports));
    }

    /** Waits until two hosts have the same decisions. */
    static void awaitSameLog(MeshdHost one, MeshdHost other) {
        await(LIMIT, () -> assertThat(one.json("decisions").findValuesAsString("id"))
                .containsExactlyInAnyOrderElementsOf(other.json("decisions").findValuesAsString("id")));
    }

    @Override
    public void close() throws IOException {
        try (lab) {
            servers.close();
        }
    }
}
