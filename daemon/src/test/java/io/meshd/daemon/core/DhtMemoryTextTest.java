package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.rendezvous.DhtMemory;
import io.meshd.protocol.SlotSecret;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DhtMemoryTextTest {
    private final SplittableRandom random = new SplittableRandom(1);
    private final PublicKey peer = Identity.generate(random).publicKey();
    private final DhtMemory memory = new DhtMemory(
            Stream.of("198.51.100.7:6881", "[2001:db8::7]:6881").map(HostPort::parseEndpoint).toList(),
            SlotSecret.generate(random),
            List.of(new DhtMemory.Partner(peer,
                    List.of(new DhtMemory.Pair(Identity.generate(random).publicKey(), SlotSecret.generate(random))),
                    SlotSecret.generate(random), false, List.of(SlotSecret.generate(random)), 1_700_000_000)));
    private final String text = DhtMemoryText.text(memory);

    @Test
    void whatIsWrittenIsRead() {
        assertThat(DhtMemoryText.parse(text)).isEqualTo(memory);
    }

    @Test
    void fileThatIsCutOffGivesNoInbox() {
        for (int length = 0; length < text.strip().length(); length++) {
            assertThat(DhtMemoryText.parse(text.substring(0, length))).isEqualTo(DhtMemory.EMPTY);
        }
    }

    @Test
    void inboxIsDroppedWithAPeerThatMayKnowIt() {
        DhtMemory read = DhtMemoryText.parse(text.replace(peer.peerId(), "damaged"));
        assertThat(read.inbox()).isNull();
        assertThat(read.nodes()).isEqualTo(memory.nodes());
    }
}
