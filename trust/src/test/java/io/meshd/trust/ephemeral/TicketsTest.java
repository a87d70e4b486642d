package io.meshd.trust.ephemeral;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.protocol.Frame;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.model.Facts;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TicketsTest {
    private final SplittableRandom random = TestSeeds.random(1);
    private final Identity signer = Identity.generate(random);
    private final Identity host = Identity.generate(random);
    private final Tickets tickets = new Tickets();

    TicketsTest() {
        tickets.allow(ticket -> ticket.signer().equals(signer.publicKey()));
    }

    private Ticket ticket(Identity of, long serial) {
        return Ticket.sign(signer, signer.publicKey(), serial, Facts.unknown(of.publicKey()));
    }

    @Test
    void refusesEveryChangedOrShortenedTicket() {
        byte[] whole = ticket(host, 1).bytes().toArray();
        for (int i = 0; i < whole.length; i++) {
            byte[] changed = whole.clone();
            changed[i] ^= (byte) random.nextInt(1, 256);
            Stream.of(changed, Arrays.copyOf(whole, i)).map(Bytes::copyOf).map(Ticket::decode).filter(Objects::nonNull)
                    .forEach(ticket -> assertThat(tickets.add(ticket, 0)).isFalse());
        }
        assertThat(tickets.add(Ticket.decode(Bytes.copyOf(whole)), 0)).isTrue();
    }

    @Test
    void onlyTheHostEndsItsTicketAndOnlyALaterOneBringsItBack() {
        Ticket first = ticket(host, 1);
        tickets.add(first, 0);
        tickets.add(first.left(signer), 0);
        assertThat(tickets.current()).containsExactly(first);
        tickets.add(first.left(host), 0);
        tickets.add(first, 0);
        assertThat(tickets.current()).isEmpty();
        tickets.add(ticket(host, tickets.nextSerial(Instant.EPOCH)), 0);
        tickets.add(first.left(host), 0);
        assertThat(tickets.current()).hasSize(1);
    }

    @Test
    void aHostThatHasSleptPassesNothingOn() {
        tickets.add(ticket(host, 1), 0);
        tickets.age(100, _ -> true);
        assertThat(tickets.besides(Set.of())).isEmpty();
        tickets.age(1, _ -> true);
        assertThat(tickets.besides(Set.of())).hasSize(1);
    }

    @Test
    @Tag("slow")
    void replayedTicketsDisplaceNoHostThatIsAlive() {
        tickets.add(ticket(host, 0), 0);
        tickets.age(1, _ -> true);
        IntStream.range(1, 1_100).forEach(serial -> tickets.add(ticket(Identity.generate(random), serial), 0));
        assertThat(tickets.current()).hasSize(Frame.TicketsHeld.IDS_MAX).contains(ticket(host, 0));
    }
}
