package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.it.NeedsLab;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.NetworkNamespace;
import io.meshd.netio.host.HostNftables;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.netio.tun.TunDevice;
import io.meshd.netio.tun.TunSettings;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.protocol.ip.InternetChecksum;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Loads the rules into a network namespace, and writes packets as those of peers. A TUN takes the place of the kernel's
 * WireGuard, which the test's machine may lack.
 */
@NeedsLab
@Timeout(60)
final class KernelFilterIT {
    private static final Pattern PACKETS = Pattern.compile("packets (\\d+)");
    private static final Pattern SET = Pattern.compile("set open_\\w+");
    private static final int UDP = 17;
    private static final int ICMP = 1;
    private static final int ICMPV6 = 58;
    private static final TunnelKey BETA = key(1);
    private static final TunnelKey GAMMA = key(2);

    private static TunnelKey key(int seed) {
        return Identity.generate(new SplittableRandom(seed)).publicKey().tunnelKey();
    }

    private static IpAddress address(String text) {
        return IpAddress.parse(text).orThrow();
    }

    private static Prefix prefix(String text) {
        return Prefix.parse(text).orThrow();
    }

    private static byte[] ip(String from, String to, int protocol, byte[] content) {
        IpAddress source = address(from);
        byte[] addresses = ByteBuffer.allocate(source.bits() / 4).put(source.bytes()).put(address(to).bytes()).array();
        if (source.isV6()) {
            return ByteBuffer.allocate(40 + content.length).putInt(0x6000_0000).putShort((short) content.length)
                    .put((byte) protocol).put((byte) 64).put(addresses).put(content).array();
        }
        byte[] packet = ByteBuffer.allocate(20 + content.length).putShort((short) 0x4500)
                .putShort((short) (20 + content.length)).putInt(0).put((byte) 64).put((byte) protocol)
                .putShort((short) 0).put(addresses).put(content).array();
        InternetChecksum.store(packet, 10, InternetChecksum.add(0, packet, 0, 20));
        return packet;
    }

    private static byte[] udp(String from, String to) {
        return ip(from, to, UDP, ByteBuffer.allocate(8).putShort((short) 4000).putShort((short) 5000)
                .putShort((short) 8).array());
    }

    private static byte[] error(String from, String to, int type, byte[] quoted) {
        return ip(from, to, address(from).isV6() ? ICMPV6 : ICMP,
                ByteBuffer.allocate(8 + quoted.length).put((byte) type).position(8).put(quoted).array());
    }

    /** The host in its own namespace, with the rules for two peers. */
    private static final class Host implements AutoCloseable {
        private final MeshInterface mesh = MeshInterface.open(new TunSettings("mesh0", 1420, true));
        private final TunDevice peers = TunDevice.open(new TunSettings("mesh0k", 1420, false));
        private final HostNftables nftables = new HostNftables();
        private final KernelFilter filter = new KernelFilter(new KernelFilter.Nft(nftables, mesh.newWriter()),
                new SplittableRandom(1));
        private final KernelRules rules = new KernelRules("mesh0k", peers.interfaceIndex(),
                mesh.index(), 51_822,
                List.of(address("10.99.1.1"), address("fd99::1")),
                List.of(prefix("10.99.1.1/32"), prefix("10.99.2.0/24"), prefix("10.99.3.1/32"),
                        prefix("192.168.5.0/24"), prefix("fd99::1/128"), prefix("fd99::2/128")),
                Map.of(prefix("10.99.2.0/24"), Set.of(BETA), prefix("10.99.2.9/32"), Set.of(GAMMA),
                        prefix("10.99.3.1/32"), Set.of(BETA), prefix("fd99::2/128"), Set.of(BETA)));

        Host() throws IOException {
            run("ip", "link", "set", "mesh0", "up");
            run("ip", "link", "set", "mesh0k", "up");
            count();
        }

        void count() {
            run("nft", "add table inet seen; add counter inet seen passed;"
                    + "add chain inet seen in { type filter hook prerouting priority -340; };"
                    + "add rule inet seen in iif " + peers.interfaceIndex() + " counter name passed");
        }

        void rename(String from, String to) {
            run("ip", "link", "set", from, "down");
            run("ip", "link", "set", from, "name", to);
            run("ip", "link", "set", to, "up");
        }

        boolean keep() throws IOException {
            return filter.keep(System.nanoTime(), rules);
        }

        /** Whether the kernel accepts a packet from the interface of the peers. */
        boolean accepts(byte[] packet) throws IOException {
            long before = passed();
            PacketBatch one = PacketBatch.view(1);
            one.borrow(packet);
            assertThat(one.add(0, packet.length)).isTrue();
            peers.newWriter().write(one);
            return passed() > before;
        }

        private static long passed() {
            Matcher found = PACKETS.matcher(run("nft", "list", "counter", "inet", "seen", "passed"));
            assertThat(found.find()).isTrue();
            return Long.parseLong(found.group(1));
        }

        private static String run(String... command) {
            return SystemCommands.run(List.of(command)).orThrow().out();
        }

        @Override
        public void close() throws IOException {
            mesh.close();
            peers.close();
            nftables.close();
        }
    }

    private interface Check {
        void on(Host host) throws Exception;
    }

    private static void inNamespace(Check check) throws Exception {
        Callable<Boolean> code = () -> {
            NetworkNamespace.enterNew();
            try (Host host = new Host()) {
                check.on(host);
            }
            return true;
        };
        FutureTask<Boolean> task = new FutureTask<>(code);
        Thread.ofPlatform().daemon().start(task);
        assertThat(task.get()).isTrue();
    }

    @Test
    void peersReachOnlyTheDestinations() throws Exception {
        inNamespace(host -> {
            assertThat(host.keep()).isTrue();
            for (String to : List.of("10.99.1.1", "10.99.2.77", "10.99.3.1", "192.168.5.9")) {
                assertThat(host.accepts(udp("10.99.2.1", to))).as(to).isTrue();
            }
            for (String to : List.of("10.99.1.2", "192.168.1.1", "127.0.0.1", "255.255.255.255", "224.0.0.251")) {
                assertThat(host.accepts(udp("10.99.2.1", to))).as(to).isFalse();
            }
            assertThat(host.accepts(udp("fd99::2", "fd99::1"))).isTrue();
            for (String to : List.of("fd99::3", "fe80::1", "ff02::1", "::1", "2001:db8::1")) {
                assertThat(host.accepts(udp("fd99::2", to))).as(to).isFalse();
            }
        });
    }

    @Test
    void packetsWithASourceRouteArriveNowhere() throws Exception {
        inNamespace(host -> {
            assertThat(host.keep()).isTrue();
            for (int option : new int[]{131, 137}) {
                assertThat(host.accepts(withOption(option))).as("option %d", option).isFalse();
            }
            assertThat(host.accepts(withOption(7))).as("a recorded route").isTrue();
            for (int left = 0; left < 2; left++) {
                byte[] routing = ByteBuffer.allocate(32).put((byte) UDP).put((byte) 2).put((byte) 4).put((byte) left)
                        .array();
                assertThat(host.accepts(ip("fd99::2", "fd99::1", 43, routing))).isEqualTo(left == 0);
            }
        });
    }

    /** A packet with an IPv4 option that has a list of one address. */
    private static byte[] withOption(int option) {
        byte[] plain = udp("10.99.2.1", "10.99.1.1");
        byte[] packet = ByteBuffer.allocate(plain.length + 8).put(plain, 0, 20).put((byte) option).put((byte) 7)
                .put((byte) 4).put(new byte[]{(byte) 192, (byte) 168, 50, 30, 0}).put(plain, 20, plain.length - 20)
                .put(0, (byte) 0x47).putShort(2, (short) (plain.length + 8)).putShort(10, (short) 0).array();
        InternetChecksum.store(packet, 10, InternetChecksum.add(0, packet, 0, 28));
        return packet;
    }

    @Test
    void icmpErrorsMustBeAboutPacketsToTheirSender() throws Exception {
        inNamespace(host -> {
            assertThat(host.keep()).isTrue();
            assertThat(host.accepts(error("10.99.2.1", "10.99.1.1", 3, udp("10.99.1.1", "10.99.2.1")))).isTrue();
            assertThat(host.accepts(error("10.99.2.1", "10.99.1.1", 3, udp("10.99.1.1", "10.99.3.1"))))
                    .as("another prefix of the peer").isTrue();
            assertThat(host.accepts(error("10.99.2.1", "192.168.5.7", 11, udp("192.168.5.7", "10.99.2.1")))).isTrue();
            assertThat(host.accepts(error("fd99::2", "fd99::1", 2, udp("fd99::1", "fd99::2")))).isTrue();
            assertThat(host.accepts(error("fd99::2", "fd99::1", 129, new byte[0]))).as("an answer to a ping").isTrue();

            assertThat(host.accepts(error("10.99.2.1", "10.99.1.1", 3, udp("10.99.1.1", "198.51.100.7")))).isFalse();
            assertThat(host.accepts(error("10.99.2.1", "10.99.1.1", 3, udp("10.99.1.1", "10.99.2.9"))))
                    .as("another peer's address").isFalse();
            assertThat(host.accepts(error("10.99.2.9", "10.99.1.1", 3, udp("10.99.1.1", "10.99.2.1")))).isFalse();
            assertThat(host.accepts(error("10.99.2.1", "10.99.1.1", 3, udp("10.99.2.2", "10.99.2.1")))).isFalse();
            assertThat(host.accepts(error("10.99.2.1", "10.99.1.1", 3, new byte[8]))).isFalse();
            assertThat(host.accepts(error("10.99.2.1", "10.99.1.1", 5, udp("10.99.1.1", "10.99.2.1")))).isFalse();
            assertThat(host.accepts(error("fd99::2", "fd99::1", 2, udp("fd99::1", "2001:db8::1")))).isFalse();
            assertThat(host.accepts(error("fd99::2", "fd99::1", 2, udp("fd99::3", "fd99::2")))).isFalse();
            assertThat(host.accepts(error("fd99::2", "fd99::1", 134, new byte[8]))).isFalse();
        });
    }

    @Test
    void rulesStayInForceWhenInterfacesAreRenamed() throws Exception {
        inNamespace(host -> {
            assertThat(host.keep()).isTrue();
            host.rename("mesh0k", "other");
            host.rename("mesh0", "mesh0k");
            assertThat(host.accepts(udp("10.99.2.1", "10.99.1.1"))).isTrue();
            assertThat(host.accepts(udp("10.99.2.1", "192.168.1.1"))).isFalse();
            String before = Host.run("nft", "list", "ruleset");
            RealTime.pass(Duration.ofSeconds(1));
            assertThat(host.keep()).isTrue();
            RealTime.pass(Duration.ofMillis(KernelRules.OPEN_SECONDS * 1_000 - 500));
            assertThat(host.accepts(udp("10.99.2.1", "10.99.1.1"))).as("renewed").isTrue();
            assertThat(SET.matcher(Host.run("nft", "list", "ruleset")).results().findFirst().orElseThrow().group())
                    .as("the same rules").isEqualTo(SET.matcher(before).results().findFirst().orElseThrow().group());
        });
    }

    @Test
    void closesWithoutTheDaemonAndNoticesThatRulesAreGone() throws Exception {
        byte[] packet = udp("10.99.2.1", "10.99.1.1");
        inNamespace(host -> {
            assertThat(host.keep()).isTrue();
            for (int second = 0; second < KernelRules.OPEN_SECONDS + 2; second++) {
                RealTime.pass(Duration.ofSeconds(1));
                assertThat(host.keep()).isTrue();
                assertThat(host.accepts(packet)).as("renewed").isTrue();
            }
            RealTime.pass(Duration.ofMillis(KernelRules.OPEN_SECONDS * 1_000 + 200));
            assertThat(host.accepts(packet)).as("not renewed").isFalse();
            assertThat(host.keep()).isTrue();
            assertThat(host.accepts(packet)).as("renewed again").isTrue();

            Host.run("nft", "flush", "ruleset");
            host.count();
            assertThat(host.accepts(udp("10.99.2.1", "192.168.1.1"))).as("without rules").isTrue();
            assertThat(host.keep()).isTrue();
            assertThat(host.accepts(udp("10.99.2.1", "192.168.1.1"))).isFalse();
            assertThat(host.accepts(packet)).isTrue();

            Host.run("nft", "flush", "table", "inet", KernelRules.table("mesh0k"));
            assertThat(host.keep()).isTrue();
            assertThat(host.accepts(udp("10.99.2.1", "192.168.1.1"))).as("after the table was emptied").isFalse();

            KernelFilter.remove("mesh0k", host.nftables::load);
            KernelFilter.remove("mesh0k", host.nftables::load);
            assertThat(Host.run("nft", "list", "tables")).isEqualTo("table inet seen\n");
        });
    }
}
