package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.DebianServer;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;

/** The gateway office with a printer in its LAN, the member alpha, and a stranger. */
@Needs("iptables")
abstract class GatewayLab {
    static final Duration SOON = Duration.ofSeconds(15);
    static final String LAN = "192.168.50.0/24";
    static final String LAN6 = "fd50::/64";
    static final String PRINTER = "192.168.50.30";
    static final String PRINTER6 = "fd50::30";
    static final String WEB = "11.22.33.44";
    static final int PORT = 8000;
    static final String CAMERA = "192.168.50.31";
    /** Everything that a claim may change on the host, without counters. */
    private static final String STATE = """
            sysctl -a 2>/dev/null | grep '^net\\.' | grep -v conntrack_count
            nft -s list ruleset 2>/dev/null
            for f in '' 6; do ip${f}tables-save | sed 's/ \\[[0-9:]*\\]$//;/^#/d'; done
            cat /etc/ufw/*.rules
            ip -6 route show default | sed 's/ expires [0-9]*sec//'
            """;

    final Lab lab = Lab.open();
    final LabHost host = lab.host("office");
    final MeshdHost office = new MeshdHost(host, "");
    final MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
    final LabHost printer = lab.host("printer");
    final LabHost stranger = lab.host("stranger");

    @AfterEach
    void end() {
        lab.close();
    }

    SystemCommands.Result shell(String script) {
        return host.run("env", "MESHD=" + host.home(), "PATH=" + host.home().resolve("bin") + ":"
                + System.getenv("PATH") + ":/usr/sbin:/sbin", "sh", "-c", script);
    }

    /** Sorted, because a firewall that starts again puts its tables behind others. */
    String state() {
        return shell("{ " + STATE + "} | sort").out();
    }

    /** Sets up a host with this firewall, as in the tests of the advice. */
    void firewall(String name) throws IOException {
        if (name.equals("none")) {
            return;
        }
        switch (name) {
            case "docker" -> DebianServer.boot(host).startDocker();
            case "ufw" -> DebianServer.boot(host);
            case "firewalld" -> {
                DebianServer server = DebianServer.boot(host);
                // As before its version 2.2, so that meshd 0.3.0 can write into its table.
                server.shell("sed -i 's/^NftablesTableOwner=yes/NftablesTableOwner=no/' /etc/firewalld/firewalld.conf");
                server.startFirewalld();
            }
            default -> {}
        }
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream("advice/" + name + ".txt"))) {
            shell("set -e\n"
                    + new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n---\n", 2)[0]).orThrow();
        }
    }

    void connect() {
        connectLan();
        startDaemons();
    }

    /** Connects a LAN to office whose printer has no route to the mesh. */
    void connectLan() {
        printer.run("ip", "link", "add", "lan0", "type", "veth", "peer", "name", "lan0", "netns", host.namespace())
                .orThrow();
        shell("ip addr add 192.168.50.2/24 dev lan0; ip addr add fd50::2/64 dev lan0 nodad; ip link set lan0 up")
                .orThrow();
        printer.run("sh", "-ec", "ip link del eth0; ip addr add " + PRINTER + "/24 dev lan0; ip addr add " + PRINTER6
                + "/64 dev lan0 nodad; ip link set lan0 up").orThrow();
    }

    void startDaemons() {
        office.trust(alpha, "--seed", alpha.seed());
        alpha.trust(office);
        alpha.up();
        office.up();
        await(SOON, () -> assertSucceeds(office.ping(alpha.overlay(false))));
    }

    /** Starts office with an nft that first runs this line of the shell. Returns the path that the line has as $0. */
    Path upWithNft(String line) throws IOException {
        Path nft = Files.writeString(Files.createDirectories(host.home().resolve("bin")).resolve("nft"),
                "#!/bin/sh\n" + line + "\nexec /usr/sbin/nft \"$@\"\n");
        Files.setPosixFilePermissions(nft, PosixFilePermissions.fromString("rwx------"));
        shell(office.line("up", "--detach")).orThrow();
        return nft;
    }

    void addCamera() {
        printer.run("ip", "address", "add", CAMERA + "/24", "dev", "lan0").orThrow();
    }

    void claim(String... networks) {
        List<String> words = new ArrayList<>(List.of("claim"));
        words.addAll(List.of(networks));
        SystemCommands.Result result = office.meshd(words.toArray(String[]::new)).orThrow();
        assertThat(result.err()).isEmpty();
        for (String network : networks) {
            alpha.meshd("trust", office.publicKeyLine(), "--name", "office", "--prefix", network, "--add").orThrow();
        }
    }

    String warnings() {
        return office.warnings().toString();
    }

    void connectInternet() {
        stranger.run("ip", "address", "add", WEB + "/32", "dev", "lo").orThrow();
        shell("ip route add default via " + stranger.address()).orThrow();
    }

    void useExitNode() {
        await(SOON, () -> assertSucceeds(alpha.meshd("exit", "office")));
    }

    /** The command in a warning or a note. */
    static String command(String advice) {
        return advice.split("run as root: ", 2)[1].split(", ", 2)[0];
    }

    static void listen(LabHost server) {
        server.start("server.log", "python3", "-c", """
                import socket
                s = socket.create_server(('', %d), family=socket.AF_INET6, dualstack_ipv6=True)
                while True: s.accept()[0].close()
                """.formatted(PORT));
    }

    /** By TCP, because ufw forwards all echo requests. */
    static SystemCommands.Result call(LabHost client, String address) {
        return client.run("timeout", "2", "bash", "-c", ": </dev/tcp/" + address + "/" + PORT);
    }
}
