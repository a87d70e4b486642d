package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Attack;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import tools.jackson.databind.JsonNode;

/** A stock WireGuard device is a full peer. It is configured only with the key that {@code identity show} prints. */
@NeedsLab
@Order(1)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs({"iperf3", "tcpdump", "wg", "wireguard-go"})
class StockWireGuardIT {
    private static final String DEVICE_V4 = "10.77.0.2";
    private static final String DEVICE_V6 = "fd77::2";
    /**
     * WireGuard repeats a handshake every 5 s for this time. The first message gets a cookie, and one with the cookie
     * gets the session. How many messages are lost because a socket buffer is full depends on the machine.
     */
    private static final Duration REKEY_ATTEMPT_TIME = Duration.ofSeconds(90);
    private static final int DEVICE_PORT = 51_820;

    @AutoClose
    private final Lab lab = Lab.open();
    private MeshdHost node;
    private StockWireGuard device;
    private String nodeKey;
    private String nodeV4;
    private String nodeV6;

    @BeforeAll
    void start() {
        node = new MeshdHost(lab.host("node"), "");
        device = new StockWireGuard(lab.host("device"), List.of(DEVICE_V4 + "/24", DEVICE_V6 + "/64"),
                DEVICE_PORT);
        JsonNode identity = node.json("identity", "show");
        nodeKey = identity.get("wireguard_public_key").asString();
        nodeV4 = identity.get("addresses").get(0).asString();
        nodeV6 = identity.get("addresses").get(1).asString();
        node.up();
    }

    /** Each test begins with a device whose key is new, so the node has no session with it and no address of it. */
    @BeforeEach
    void replaceDevice() {
        node.untrustAll();
        device.host().run("wg", "set", device.device(), "listen-port", Integer.toString(DEVICE_PORT), "peer", nodeKey,
                "remove").orThrow();
        device.changeKey();
    }

    private void nodeKnowsDevice(String... more) {
        String[] words = {"peer", "add", "device", "--wireguard", device.publicKey(), "--prefix", DEVICE_V4 + "/32",
                "--prefix", DEVICE_V6 + "/128"};
        node.meshd(Stream.concat(Stream.of(words), Stream.of(more)).toArray(String[]::new)).orThrow();
        // Until then, the node refuses the device's handshake, and the device repeats it only after 5 s.
        await(Duration.ofSeconds(5), () -> assertThat(node.json("peers").get("peers")).isNotEmpty());
    }

    private void deviceKnowsNode(String... more) {
        device.peer(nodeKey, nodeV4 + "/32," + nodeV6 + "/128", more);
    }

    private String endpoint() {
        return device.host().address() + ":" + DEVICE_PORT;
    }

    private boolean devicePings(String address) {
        return device.host().ping(address).status() == 0;
    }

    @Test
    void deviceOpensTheTunnelAndBothFamiliesFlow() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());

        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));
        assertThat(devicePings(nodeV6)).isTrue();
        assertThat(node.pings(DEVICE_V4)).isTrue();
        assertThat(node.pings(DEVICE_V6)).isTrue();
    }

    @Test
    void nodeOpensTheTunnelAndBothFamiliesFlow() {
        deviceKnowsNode();
        nodeKnowsDevice("--endpoint", endpoint());

        await(Duration.ofSeconds(5), () -> assertSucceeds(node.ping(DEVICE_V4)));
        assertThat(node.pings(DEVICE_V6)).isTrue();
        assertThat(device.show("latest-handshakes")).isNotEqualTo("0");
    }

    @Test
    void tcpFlowsInBothDirections() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));
        node.host().start("iperf3.log", "iperf3", "-s");
        await(Duration.ofSeconds(5), () -> assertThat(node.host().run("ss", "-tln").out()).contains(":5201"));

        for (String direction : List.of("", "-R")) {
            for (String address : List.of(nodeV4, nodeV6)) {
                SystemCommands.Result result = direction.isEmpty()
                        ? device.host().run("iperf3", "-c", address, "-t", "2")
                        : device.host().run("iperf3", "-c", address, "-t", "2", direction);
                assertThat(result.status()).as(result.toString()).isZero();
                assertThat(megabits(result.out())).as(result.out()).isGreaterThan(20);
            }
        }
    }

    private static double megabits(String iperf) {
        Matcher line = Pattern.compile("([0-9.]+) ([KMG])bits/sec.*receiver").matcher(iperf);
        assertThat(line.find()).as(iperf).isTrue();
        double value = Double.parseDouble(line.group(1));
        return switch (line.group(2)) {
            case "G" -> value * 1_000;
            case "M" -> value;
            default -> value / 1_000;
        };
    }

    @Test
    void nodeFollowsADeviceThatRoams() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));

        device.host().run("wg", "set", device.device(), "listen-port", "51899").orThrow();
        assertThat(devicePings(nodeV4)).isTrue();

        assertThat(endpointOfDevice()).endsWith(":51899");
        assertThat(node.pings(DEVICE_V4)).isTrue();

        device.host().renumber();
        // wireguard-go continues to use a source address that no longer exists until its endpoint is set again.
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(3), () -> assertSucceeds(device.host().ping(nodeV4)));

        assertThat(endpointOfDevice()).isEqualTo(device.host().address() + ":51899");
    }

    /**
     * The node must answer from the address to which a packet came. Otherwise the sender's NAT and WireGuard do not
     * recognise the answer.
     */
    @Test
    void nodeAnswersFromTheAddressThatTheDeviceCalls() {
        List<String> addresses = List.of("198.18.0.101", "198.18.0.102", "fdaa:18::101", "fdaa:18::102");
        for (String address : addresses) {
            boolean v6 = address.contains(":");
            node.host().run("ip", "addr", "add", address + (v6 ? "/64" : "/24"), "dev", "eth0").orThrow();
        }
        nodeKnowsDevice();

        for (String address : addresses) {
            String endpoint = (address.contains(":") ? "[" + address + "]" : address) + ":51821";
            device.host().run("wg", "set", device.device(), "peer", nodeKey, "remove").orThrow();
            deviceKnowsNode("endpoint", endpoint);

            await(Duration.ofSeconds(12), endpoint, () -> assertSucceeds(device.host().ping(nodeV4)));
            assertThat(devicePings(nodeV6)).isTrue();
            assertThat(node.pings(DEVICE_V4)).isTrue();
            assertThat(device.show("endpoints")).isEqualTo(endpoint);
        }
    }

    /** If a tunnel's endpoint were inside the tunnel, each packet would loop for ever (netns.sh: routing loop). */
    @Test
    void nothingThatComesOutOfTheTunnelReachesItsPort() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));
        long before = drops("unauthorized_destination");
        long othersBefore = drops("malformed") + drops("unauthorized_peer");

        device.host().run(Attack.command(node, nodeV4, "initiations", 20)).orThrow();

        await(Duration.ofSeconds(5), () -> assertThat(drops("unauthorized_destination")).isEqualTo(before + 20));
        assertThat(drops("malformed") + drops("unauthorized_peer")).isEqualTo(othersBefore);
        assertThat(devicePings(nodeV4)).isTrue();
    }

    private long drops(String reason) {
        return node.json("counters").get("drops").get(reason).asLong();
    }

    /** What the node sent to and received from the device, in the words of {@code wg show} on the device. */
    private String transfer() {
        JsonNode counted = node.json("peers").get("peers").get(0);
        return counted.get("tx_bytes").asLong() + "\t" + counted.get("rx_bytes").asLong();
    }

    /** Both ends count the bytes on the wire: handshakes, data with header, padding and tag, and keepalives. */
    @Test
    void bothSidesCountTheSameBytes() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));

        for (String[] ping : new String[][]{{nodeV4, DEVICE_V4}, {nodeV6, DEVICE_V6}}) {
            // A busy machine may lose some packets, which neither side counts then.
            device.host().run("ping", "-q", "-f", "-c", "10", "-W", "1", ping[0]).orThrow();
            node.host().run("ping", "-q", "-f", "-c", "10", "-W", "1", ping[1]).orThrow();
        }

        await(Duration.ofSeconds(5), () -> assertThat(transfer()).isEqualTo(device.show("transfer")));
        assertThat(received()).isGreaterThanOrEqualTo(92 + 10 * (96 + 32) + 10 * (112 + 32));
    }

    /** The device's replay window drops the copies, which it neither delivers nor counts. */
    @Test
    void deviceIgnoresRepeatedPackets() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));
        device.host().impairment().lose(20);
        await(Duration.ofSeconds(20), () -> {
            device.host().run("ping", "-q", "-c", "20", "-i", "0.05", "-W", "1", nodeV4);
            assertThat(repeated()).as("repeated packets").isPositive();
        });
        device.host().impairment().end();
        long uncounted = sent() - received();
        long before = repeated();

        SystemCommands.Result pings = device.host().run("ping", "-q", "-c", "20", "-i", "0.05", "-W", "1", nodeV4);

        assertThat(pings.out()).contains("20 received").doesNotContain("duplicates");
        await(Duration.ofSeconds(5), () -> assertThat(repeated()).isGreaterThanOrEqualTo(before + 20));
        assertThat(sent() - received()).isEqualTo(uncounted);
    }

    private long repeated() {
        return node.json("counters").get("packets_repeated").asLong();
    }

    private long sent() {
        return node.json("peers").get("peers").get(0).get("tx_bytes").asLong();
    }

    /** The device gets another key, which is configured on the node. Nothing of the old key may remain. */
    @Test
    void newKeyOfTheDeviceTakesTheOldOnesPlace() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));

        device.changeKey();
        node.meshd("untrust", "device").orThrow();
        nodeKnowsDevice();

        await(Duration.ofSeconds(12), () -> assertSucceeds(device.host().ping(nodeV4)));
        assertThat(node.pings(DEVICE_V6)).isTrue();
        assertThat(node.json("sessions").get("sessions")).hasSize(1);
    }

    private String endpointOfDevice() {
        for (JsonNode peer : node.json("peers").get("peers")) {
            if (peer.get("name").asString().equals("device")) {
                assertThat(peer.get("peer_id").isNull()).isTrue();
                return peer.get("path").get("endpoint").asString();
            }
        }
        return "";
    }

    @Test
    void noPingIsLostAcrossThreeMinutesOfRekeying() {
        nodeKnowsDevice();
        deviceKnowsNode("endpoint", node.seed());
        await(Duration.ofSeconds(5), () -> assertSucceeds(device.host().ping(nodeV4)));
        long firstHandshake = Long.parseLong(device.show("latest-handshakes"));

        SystemCommands.Result pings = device.host().run(Duration.ofSeconds(220), "ping", "-n", "-q", "-i", "0.2", "-c",
                "925",
                "-W", "2", nodeV4);

        assertThat(pings.out()).contains("925 received");
        assertThat(Long.parseLong(device.show("latest-handshakes"))).isGreaterThan(firstHandshake + 60);
    }

    /** The last test, because the node may ask for cookies for some time after the flood. */
    @Test
    @Order(Integer.MAX_VALUE)
    void handshakeSucceedsByCookieUnderAFloodOfHandshakes() {
        nodeKnowsDevice();
        LabHost stranger = lab.host("stranger");
        capturesCookie(node.host(), "dst host " + stranger.address());
        capturesCookie(device.host(), "dst host " + device.host().address());
        Process flood = stranger.start("flood.log", Attack.command(node, "initiations", Attack.ENDLESS));
        await(Duration.ofSeconds(15), "under load",
                () -> assertThat(node.host().log("capture.log")).contains("1 packet captured"));
        Attack.Progress before = Attack.Progress.last(stranger.log("flood.log"));

        deviceKnowsNode("endpoint", node.seed());

        assertWithin(REKEY_ATTEMPT_TIME, () -> assertSucceeds(device.host().ping(nodeV4)));
        Attack.Progress then = Attack.Progress.last(stranger.log("flood.log"));
        assertThat(capturedCookie(device.host())).as("the device was sent a cookie").isTrue();
        // The flood must continue after the handshake at the same rate, so that the node is under load until the end.
        await(Duration.ofSeconds(10), "cookies after the handshake", () -> {
            Attack.Progress now = Attack.Progress.last(stranger.log("flood.log"));
            assertThat(now.received()).isGreaterThan(then.received());
            assertThat(now.rateSince(then)).isGreaterThanOrEqualTo(then.rateSince(before) / 4);
        });
        assertThat(flood.isAlive()).as("the flood outlasts the handshake").isTrue();
        flood.destroy();
        flood.onExit().join();
    }

    /** Captures a cookie reply in the background: 64 bytes and the UDP header. */
    private static void capturesCookie(LabHost host, String where) {
        host.start("capture.log", "timeout", "150", "tcpdump", "-n", "-i", "eth0", "-c", "1", "-Q",
                where.contains(host.address()) ? "in" : "out", "udp and src port 51821 and udp[4:2] = 72 and " + where);
    }

    private static boolean capturedCookie(LabHost host) {
        return host.log("capture.log").contains("1 packet captured");
    }

    @Test
    void presharedKeyIsNeededOnBothSides() {
        String psk = device.host().run("wg", "genpsk").orThrow().out().strip();
        String deviceFile = device.write("psk", psk).toString();
        nodeKnowsDevice("--preshared-key", deviceFile);
        deviceKnowsNode("endpoint", node.seed());

        assertThat(devicePings(nodeV4)).as("without the key").isFalse();

        deviceKnowsNode("preshared-key", deviceFile);
        await(Duration.ofSeconds(12), "with the key", () -> assertSucceeds(device.host().ping(nodeV4)));
    }

    @Test
    void persistentKeepaliveIsSentWithoutTraffic() {
        deviceKnowsNode();
        nodeKnowsDevice("--endpoint", endpoint(), "--persistent-keepalive", "1");

        await(Duration.ofSeconds(5), () -> assertThat(device.show("latest-handshakes")).isNotEqualTo("0"));
        long before = received();
        await(Duration.ofSeconds(5), () -> assertThat(received()).isGreaterThanOrEqualTo(before + 3 * 32));
    }

    private long received() {
        String transfer = device.show("transfer");
        return Long.parseLong(transfer.substring(0, transfer.indexOf('\t')));
    }
}
