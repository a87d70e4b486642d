package io.meshd.netio.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Constants are those of linux/netfilter/nf_tables.h. */
class NftSetsTest {
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(1024).order(ByteOrder.nativeOrder());

    private NetlinkMessage answer(int elements) {
        NetlinkRequest request = new NetlinkRequest(buffer, 0x0a0c, 0, 1).u8(1).u8(0).u16(0)
                .attribute(1, "meshd_mesh0k").attribute(2, "open");
        int list = request.begin(3);
        for (int i = 0; i < elements; i++) {
            int element = request.begin(1);
            request.attributeU32(1, i);
            request.end(element);
        }
        request.end(list);
        return message(request.finish());
    }

    private NetlinkMessage message(int length) {
        NetlinkMessage message = new NetlinkMessage(buffer, length);
        assertThat(message.next()).isTrue();
        return message;
    }

    @Test
    void tellsAnEmptySetFromOthers() {
        assertThat(NftSets.elements(answer(0))).isFalse();
        assertThat(NftSets.elements(answer(1))).isTrue();
        assertThat(NftSets.elements(answer(3))).isTrue();
        assertThat(NftSets.elements(message(new NetlinkRequest(buffer, 0x0a0c, 0, 1).finish()))).isNull();
    }

    @Test
    void survivesAnyAnswer() {
        SplittableRandom random = TestSeeds.random(2);
        for (int run = 0; run < 5_000; run++) {
            NetlinkMessage message = answer(2);
            int length = 16 + message.bodyLength();
            for (int change = 0; change < 4; change++) {
                buffer.put(16 + random.nextInt(length - 16), (byte) random.nextInt(256));
            }
            assertThat(NftSets.elements(message(length))).isNotNull();
        }
    }
}
