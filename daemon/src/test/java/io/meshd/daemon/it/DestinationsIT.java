package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.identity.IpAddress;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.protocol.ip.IcmpPackets;
import io.meshd.testing.Needs;
import io.meshd.testing.RealTime;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A peer reaches behind a host that forwards packets only what the host offers, whatever the peer routes there. */
@NeedsLab
@Needs({"wg", "wireguard-go"})
class DestinationsIT {
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final String PHONE = "10.77.0.2";
    private static final String PRINTER = "192.168.50.30";
    private static final String WEBSITE = "198.51.100.7";
    /** Sends an ICMP message, given as hexadecimal digits, from the first address to the second. */
    private static final String SEND = "socket(S, PF_INET, SOCK_RAW, 1) && bind(S, sockaddr_in(0, inet_aton($ARGV[0])))"
            + " && send(S, pack('H*', $ARGV[2]), 0, sockaddr_in(0, inet_aton($ARGV[1]))) or die $!";

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost gate = new MeshdHost(lab.host("gate"), "");

    /** Connects a machine to gate, which forwards. The machine answers at this address as well. */
    private void attach(String name, String network, String address) {
        LabHost machine = lab.host(name);
        gate.host().run("ip", "link", "add", name, "type", "veth", "peer", "name", "eth9", "netns", machine.namespace())
                .orThrow();
        gate.host().run("sh", "-ec", "ip addr add " + network + "1/24 dev " + name + "; ip link set " + name + " up;"
                + " sysctl -qw net.ipv4.ip_forward=1").orThrow();
        machine.run("sh", "-ec", "ip link del eth0; ip addr add " + network + "30/24 dev eth9; ip link set eth9 up;"
                + " ip addr replace " + address + " dev lo; ip route add default via " + network + "1").orThrow();
    }

    /** A phone whose owner has set it to send everything through gate. */
    private LabHost phone() {
        LabHost phone = lab.host("phone");
        StockWireGuard device = new StockWireGuard(phone, List.of(PHONE + "/32"), 51_820);
        gate.meshd("peer", "add", "phone", "--wireguard", device.publicKey(), "--prefix", PHONE + "/32").orThrow();
        gate.up();
        device.peer(gate.json("identity", "show").get("wireguard_public_key").asString(), "0.0.0.0/1,128.0.0.0/1",
                "endpoint", gate.seed());
        await(SOON, () -> assertSucceeds(phone.ping(gate.overlay(false))));
        return phone;
    }

    private static boolean pings(LabHost from, String address) {
        return from.ping(address).status() == 0;
    }

    @Test
    void lanAndInternetAreReachedOnlyIfTheHostClaimsThem() {
        attach("lan", "192.168.50.", PRINTER + "/32");
        attach("isp", "192.0.2.", WEBSITE + "/32");
        gate.host().run("ip", "route", "add", "default", "via", "192.0.2.30").orThrow();
        LabHost phone = phone();

        for (String address : List.of(PRINTER, WEBSITE, "192.168.50.1")) {
            SystemCommands.Result ping = phone.run("ping", "-n", "-c", "1", "-W", "5", address);
            assertThat(ping.out()).as("told at once").contains("Packet filtered");
        }
        assertThat(gate.meshd("why", "phone").orThrow().out()).contains(PRINTER + " (1 packet)", "claim PREFIX");
        assertThat(gate.json("status").get("warnings").toString()).contains("meshd why phone");
        assertThat(gate.json("counters").get("drops").get("unauthorized_destination").asLong())
                .isGreaterThanOrEqualTo(3);

        gate.meshd("claim", "0.0.0.0/0").orThrow();
        await(SOON, "an exit node", () -> assertSucceeds(phone.ping(WEBSITE)));
        assertThat(pings(phone, PRINTER)).as("the LAN is not the internet").isFalse();

        gate.meshd("claim", "192.168.50.0/24").orThrow();
        await(SOON, () -> assertSucceeds(phone.ping(PRINTER)));
        gate.meshd("claim", "--remove", "192.168.50.0/24").orThrow();
        await(SOON, () -> assertFails(phone.ping(PRINTER)));

        // A commercial VPN takes the default route in halves.
        gate.host().run("ip", "route", "del", "default").orThrow();
        for (String half : List.of("0.0.0.0/1", "128.0.0.0/1")) {
            gate.host().run("ip", "route", "add", half, "via", "192.0.2.30").orThrow();
        }
        RealTime.pass(Duration.ofSeconds(1));
        assertThat(pings(phone, WEBSITE)).as("through another VPN").isTrue();
    }

    @Test
    void networksOfOneHostStayApart() {
        MeshdHost desk = new MeshdHost(lab.host("desk"), "");
        desk.up();
        LabHost phone = phone();
        gate.meshd("join", desk.meshd("invite").orThrow().out().strip(), "--network", "office").orThrow();
        String atOffice = gate.json("status").get("networks").get(0).get("addresses").get(0).asString()
                .replaceFirst("/.*", "");
        await(SOON, () -> assertSucceeds(gate.ping(desk.overlay(false))));
        gate.host().run("sh", "-ec", "sysctl -qw net.ipv4.ip_forward=1; nft add table ip out;"
                + " nft add chain ip out post '{ type nat hook postrouting priority srcnat; }';"
                + " nft add rule ip out post iifname mesh0 oifname != mesh0 masquerade").orThrow();
        gate.meshd("claim", "0.0.0.0/0").orThrow();
        RealTime.pass(Duration.ofSeconds(1));

        assertThat(pings(phone, gate.overlay(false))).isTrue();
        assertThat(pings(phone, atOffice)).as("gate's address in the other network").isFalse();
        assertThat(pings(phone, desk.overlay(false))).as("a member of the other network").isFalse();
        assertThat(gate.pings(desk.overlay(false))).as("gate itself").isTrue();
    }

    @Test
    void peerCannotShrinkPacketsToOthers() {
        MeshdHost mallory = new MeshdHost(lab.host("mallory"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        List<MeshdHost> all = List.of(gate, mallory, beta);
        MeshdHost.trustEachOther(all);
        gate.up();
        mallory.up("--seed", gate.seed());
        beta.up("--seed", gate.seed());
        await(SOON, () -> {
            assertSucceeds(gate.ping(mallory.overlay(false)));
            assertSucceeds(gate.ping(beta.overlay(false)));
        });

        for (String about : List.of(beta.overlay(false), beta.host().address(), WEBSITE)) {
            for (String from : List.of(gate.overlay(false), gate.host().address())) {
                tell(mallory, gate.overlay(false), from, about);
            }
            assertThat(gate.host().run("ip", "route", "get", about).out()).as(about).doesNotContain("mtu");
        }
        await(SOON, () -> assertThat(gate.json("counters").get("drops").get("unrelated_icmp").asLong())
                .isGreaterThanOrEqualTo(6));
    }

    /** Says that a ping from one address to another was too large for the path. */
    private static void tell(MeshdHost teller, String to, String from, String about) {
        byte[] quoted = ByteBuffer.allocate(1_300).put((byte) 0x45).put((byte) 0).putShort((short) 1_300).putInt(0x4000)
                .put((byte) 64).put((byte) 1).putShort((short) 0).put(address(from).bytes()).put(address(about).bytes())
                .put((byte) 8).array();
        byte[] error = Objects.requireNonNull(
                IcmpPackets.tooBig(quoted, 0, quoted.length, address(teller.overlay(false)), 600));
        teller.host().run("perl", "-MSocket", "-e", SEND, teller.overlay(false), to,
                HexFormat.of().formatHex(Arrays.copyOfRange(error, 20, error.length))).orThrow();
    }

    private static IpAddress address(String text) {
        return IpAddress.parse(text).orThrow();
    }
}
