package io.meshd.netio.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.TunnelKey;
import io.meshd.testing.TestSeeds;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Constants are those of linux/wireguard.h. */
class KernelWireGuardTest {
    private static final int DEVICE_PEERS = 8;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(4096).order(ByteOrder.nativeOrder());

    private int answer() {
        NetlinkRequest request = new NetlinkRequest(buffer, 30, 0, 1).u8(0).u8(1).u16(0).attribute(2, "mesh0k");
        int peers = request.begin(DEVICE_PEERS);
        for (int number = 1; number <= 2; number++) {
            int peer = request.begin(0);
            request.attribute(1, key(number).bytes()).attributeU16(5, 25).attribute(6, number(1_700_000_000L))
                    .attribute(7, number(100L * number)).attribute(8, number(200L * number));
            request.end(peer);
        }
        request.end(peers);
        return request.finish();
    }

    private static TunnelKey key(int number) {
        byte[] bytes = new byte[TunnelKey.BYTES];
        Arrays.fill(bytes, (byte) number);
        return TunnelKey.of(bytes);
    }

    private static byte[] number(long value) {
        return ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder()).putLong(value).array();
    }

    private NetlinkMessage message(int length) {
        NetlinkMessage message = new NetlinkMessage(buffer, length);
        assertThat(message.next()).isTrue();
        return message;
    }

    @Test
    void readsWhatTheKernelCountsOfEachPeer() {
        assertThat(KernelWireGuard.traffic(message(answer()))).containsExactly(
                new KernelPeer.Traffic(key(1), 100, 200), new KernelPeer.Traffic(key(2), 200, 400));
    }

    /** As {@code get_peer} of drivers/net/wireguard/netlink.c continues a peer whose prefixes did not fit. */
    @Test
    void restOfAPeerHasNoCounters() {
        NetlinkRequest request = new NetlinkRequest(buffer, 30, 0, 1).u8(0).u8(1).u16(0);
        int peers = request.begin(DEVICE_PEERS);
        int peer = request.begin(0);
        request.attribute(1, key(1).bytes());
        request.end(request.begin(9));
        request.end(peer);
        request.end(peers);

        assertThat(KernelWireGuard.traffic(message(request.finish()))).isEmpty();
    }

    @Test
    void survivesAnyAnswer() {
        int length = answer();
        byte[] sound = new byte[length];
        buffer.get(0, sound);
        SplittableRandom random = TestSeeds.random(7);
        for (int run = 0; run < 20_000; run++) {
            buffer.put(0, sound);
            for (int change = 0; change < 4; change++) {
                buffer.put(16 + random.nextInt(length - 16), (byte) random.nextInt(256));
            }
            assertThat(KernelWireGuard.traffic(message(length))).isNotNull().hasSizeLessThan(length);
        }
    }

    @Test
    void writesAddressesAsTheKernelReadsThem() throws Exception {
        byte[] v4 = KernelWireGuard.socketAddress(new InetSocketAddress(InetAddress.getByName("192.0.2.1"), 51_822));
        assertThat(HexFormat.of().formatHex(v4, 2, v4.length)).isEqualTo("ca6ec0000201" + "00".repeat(8));
        byte[] v6 = KernelWireGuard.socketAddress(new InetSocketAddress(InetAddress.getByName("2001:db8::1"), 51_822));
        assertThat(HexFormat.of().formatHex(v6, 2, v6.length))
                .isEqualTo("ca6e00000000" + "20010db8" + "00".repeat(11) + "01" + "00000000");
    }
}
