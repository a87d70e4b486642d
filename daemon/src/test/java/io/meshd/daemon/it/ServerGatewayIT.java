package io.meshd.daemon.it;

import static io.meshd.daemon.it.ServerProgram.DOCKER;
import static io.meshd.daemon.it.ServerProgram.FIREWALLD;
import static io.meshd.daemon.it.ServerProgram.PODMAN;
import static io.meshd.daemon.it.ServerProgram.UFW;
import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.DebianServer;
import io.meshd.testing.Needs;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A gateway and exit node beside the real Docker, Podman, ufw and firewalld of Debian 13. The tests connect by TCP, because
 * firewalls treat echo requests apart.
 */
@NeedsLab
@Needs("python3")
@Order(100)
class ServerGatewayIT extends GatewayLab {
    private static final String ADVICE = "run as root: ";
    private static final String BAN = "rule family=\"ipv4\" source address=\"198.51.100.99\" drop";

    private DebianServer server;

    @BeforeEach
    void begin() {
        server = DebianServer.boot(host);
        connectInternet();
        connectLan();
        addCamera();
        List.of(printer, stranger, host, alpha.host()).forEach(GatewayLab::listen);
    }

    @Test
    void dockerAndUfwNeedNoStepByTheOwner() {
        needNoStepByTheOwner(List.of(UFW, DOCKER), false);
    }

    static Stream<Arguments> programsAndOrders() {
        return Stream.concat(Stream.of(Arguments.of(List.of(UFW, DOCKER), true)), Stream.of(DOCKER, PODMAN, UFW)
                .flatMap(program -> Stream.of(false, true).map(first -> Arguments.of(List.of(program), first))));
    }

    @ParameterizedTest(name = "{0}, meshd first: {1}")
    @MethodSource("programsAndOrders")
    @Tag("nightly")
    void needNoStepByTheOwner(List<ServerProgram> programs, boolean isMeshdFirst) {
        start(programs, isMeshdFirst);
        awaitOpen(programs);
        assertSucceeds(call(alpha.host(), CAMERA));

        for (ServerProgram program : programs) {
            program.reload(server);
            awaitOpen(programs);
        }

        assertStopLeavesNothing(programs);
    }

    static Stream<Arguments> blocks() {
        return Stream.of(false, true).flatMap(first -> Stream.of(
                Arguments.of(List.of(DOCKER), "iptables -I DOCKER-USER -d CAMERA -j DROP", first),
                Arguments.of(List.of(DOCKER), "iptables -I DOCKER-USER -s CAMERA -j DROP", first),
                Arguments.of(List.of(UFW), "ufw route deny to CAMERA", first),
                Arguments.of(List.of(UFW, DOCKER), "ufw route deny to CAMERA", first)));
    }

    @ParameterizedTest(name = "{0}, {1}, meshd first: {2}")
    @MethodSource("blocks")
    @Tag("nightly")
    void blockStaysInForce(List<ServerProgram> programs, String block, boolean isMeshdFirst) {
        start(programs, isMeshdFirst);
        await(SOON, this::state, () -> assertSucceeds(call(alpha.host(), CAMERA)));

        server.shell(block.replace("CAMERA", CAMERA));

        assertOnlyTheCameraIsBlocked();
        for (ServerProgram program : programs) {
            program.reload(server);
            assertOnlyTheCameraIsBlocked();
        }
        office.meshd("down").orThrow();
        office.up();
        assertOnlyTheCameraIsBlocked();
    }

    @Test
    void adviceForFirewalldOpensOnlyTheClaim() {
        adviceForFirewalldOpensOnlyTheClaim(List.of(FIREWALLD), false);
    }

    static Stream<Arguments> firewalldAndOrders() {
        return Stream.of(Arguments.of(List.of(FIREWALLD), true), Arguments.of(List.of(FIREWALLD, DOCKER), false),
                Arguments.of(List.of(FIREWALLD, PODMAN), false));
    }

    @ParameterizedTest(name = "{0}, meshd first: {1}")
    @MethodSource("firewalldAndOrders")
    @Tag("nightly")
    void adviceForFirewalldOpensOnlyTheClaim(List<ServerProgram> programs, boolean isMeshdFirst) {
        // As libvirt does. Otherwise meshd's own table would keep strangers out.
        server.shell("sysctl -qw net.ipv4.ip_forward=1");
        stranger.run("ip", "route", "add", LAN, "via", host.address()).orThrow();
        printer.run("ip", "route", "add", "default", "via", "192.168.50.2").orThrow();
        start(programs, isMeshdFirst);
        server.shell("firewall-cmd --add-port=8080/tcp; firewall-cmd --add-rich-rule='" + BAN + "'");

        followAdvice();

        awaitOpen(programs);
        assertThat(server.shell("firewall-cmd --list-all")).as("runtime rules").contains(BAN, "8080/tcp");
        assertNoServiceIsOpen();

        FIREWALLD.reload(server);
        if (programs.contains(PODMAN)) {
            // Without systemd, no unit of netavark does this.
            PODMAN.reload(server);
        }

        awaitOpen(programs);
        assertNoServiceIsOpen();
        assertStopLeavesNothing(programs);
    }

    @Test
    @Tag("nightly")
    void adviceForFirewalldKeepsAPolicyOfTheOwner() {
        FIREWALLD.start(server);
        server.shell("""
                p='firewall-cmd --permanent --policy=nocamera'
                firewall-cmd --permanent --new-policy=nocamera; $p --add-ingress-zone=ANY; $p --add-egress-zone=ANY
                $p --add-rich-rule='rule family=ipv4 destination address=%s reject'
                firewall-cmd --reload
                """.formatted(CAMERA));
        share();

        followAdvice();

        assertOnlyTheCameraIsBlocked();
        FIREWALLD.reload(server);
        assertOnlyTheCameraIsBlocked();
    }

    @ParameterizedTest
    @ValueSource(strings = {"DOCKER", "FIREWALLD"})
    @Tag("nightly")
    void hostsOfTheLanBeginConnections(ServerProgram program) {
        program.start(server);
        printer.run("ip", "route", "add", "default", "via", "192.168.50.2").orThrow();
        if (program == FIREWALLD) {
            server.shell(
                    "for when in '' --permanent; do firewall-cmd $when --zone=internal --add-interface=lan0; done");
        }
        share();
        if (program == FIREWALLD) {
            followAdvice();
        }

        await(SOON, this::state, () -> assertSucceeds(call(printer, alpha.overlay(false))));
    }

    /** The container needs the forwarding of IPv6, which meshd has turned on before Podman. */
    @Test
    @Tag("nightly")
    void containerThatPodmanStartsLaterHasIpv6AlsoAfterTheEnd() {
        share();
        await(SOON, () -> assertSucceeds(call(alpha.host(), PRINTER6)));
        server.importBusybox("podman");
        server.shell("""
                podman network create --disable-dns --subnet fd89::/64 six
                podman run --detach --network six --name six busybox sleep 3600
                """);
        String call = "podman exec six nc -w 2 " + PRINTER6 + " " + PORT;

        await(SOON, this::state, () -> assertSucceeds(shell(call)));
        office.meshd("down").orThrow();
        assertSucceeds(shell(call));
    }

    private void start(List<ServerProgram> programs, boolean isMeshdFirst) {
        if (isMeshdFirst) {
            share();
            awaitOpen(List.of());
        }
        programs.forEach(program -> program.start(server));
        if (!isMeshdFirst) {
            share();
        }
    }

    /** Starts the daemons. Alpha uses office as the gateway to its LAN, and as its exit node. */
    private void share() {
        startDaemons();
        office.meshd("claim", LAN, LAN6, "0.0.0.0/0").orThrow();
        await(SOON, () -> assertThat(alpha.meshd("approve", "office").out()).contains(LAN, LAN6));
        useExitNode();
    }

    /** Runs each command that {@code status} prints. */
    private void followAdvice() {
        // On a way that has worked, only dropped packets cause a warning.
        await(SOON, this::state, () -> {
            assertFails(call(alpha.host(), PRINTER));
            assertThat(warnings()).contains(LAN, ADVICE);
        });
        office.warnings().stream()
                .filter(warning -> warning.contains(ADVICE))
                .map(GatewayLab::command)
                .distinct().forEach(advice -> shell(advice).orThrow());
    }

    private void awaitOpen(List<ServerProgram> programs) {
        for (String address : List.of(PRINTER, PRINTER6, WEB)) {
            await(SOON, () -> warnings() + "\n" + state(), () -> assertSucceeds(call(alpha.host(), address)));
        }
        await(SOON, this::state, () -> assertThat(warnings()).isEqualTo("[]"));
        awaitContainersOnline(programs);
    }

    private void awaitContainersOnline(List<ServerProgram> programs) {
        programs.stream().filter(ServerProgram::isEngine).forEach(engine -> await(SOON, this::state,
                () -> assertSucceeds(shell(engine.inContainer("nc -w 2 " + WEB + " " + PORT)))));
    }

    private void assertOnlyTheCameraIsBlocked() {
        awaitOpen(List.of());
        assertThat(call(alpha.host(), CAMERA).status()).as(this::state).isNotZero();
        assertSucceeds(call(host, CAMERA));
    }

    private void assertNoServiceIsOpen() {
        assertSucceeds(call(host, "127.0.0.1"));
        assertFails(call(alpha.host(), office.overlay(false)));
        assertFails(call(alpha.host(), "192.168.50.2"));
        assertFails(call(printer, "192.168.50.2"));
        assertFails(call(stranger, host.address()));
        assertFails(call(stranger, PRINTER));
    }

    private void assertStopLeavesNothing(List<ServerProgram> programs) {
        office.meshd("down").orThrow();

        assertThat(server.shell("nft list ruleset; iptables-save; ip6tables-save")).doesNotContain("meshd-mesh0");
        awaitContainersOnline(programs);
    }
}
