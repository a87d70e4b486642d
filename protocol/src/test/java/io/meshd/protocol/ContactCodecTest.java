package io.meshd.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.testing.TestSeeds;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class ContactCodecTest {
    private static final HostPort PLACE = HostPort.parse("198.51.100.1:51821").orThrow();

    private final SplittableRandom random = TestSeeds.random(1);
    private final Identity inviter = Identity.generate(random);
    private final Contact relay = new Contact(Samples.key(random), "relay",
            List.of(Prefix.parse("10.42.1.0/24").orThrow()), true, List.of(PLACE));
    private final InvitationToken plain = plain();
    private final String text = plain.through(inviter, List.of(relay)).text();

    private InvitationToken plain() {
        Identity guest = Identity.generate(random);
        return InvitationToken.issue(inviter, guest, new Invitation(inviter.publicKey(), guest.publicKey(), "home",
                "alpha", List.of(), false, List.of(), "", List.of(), false, 1, List.of(PLACE)));
    }

    private static List<Contact> contacts(String typed) {
        return ((InvitationToken.Genuine) InvitationToken.read(typed)).token().contacts();
    }

    @Test
    void contactsFollowTheTokenThatEarlierVersionsRead() {
        assertThat(text).startsWith(plain.text() + "/");
        assertThat(List.of(text, text.replaceAll(".{60}", "$0\n"), "<" + text + ">.", text + "\nvalid once"))
                .allSatisfy(form -> assertThat(contacts(form)).containsExactly(relay));
        assertThat(contacts(plain.text() + "/")).isEmpty();
    }

    @Test
    void changedCutOrForeignContactsAreFoundOut() {
        int first = plain.text().length() + 1;
        for (int at = first; at < text.length(); at++) {
            String changed = text.substring(0, at) + (text.charAt(at) == 'A' ? 'B' : 'A') + text.substring(at + 1);
            assertThat(InvitationToken.read(changed)).isInstanceOf(InvitationToken.Altered.class);
        }
        assertThat(List.of(text.substring(0, first + 4), text.substring(0, text.length() - 4),
                plain().text() + text.substring(first - 1)))
                .allSatisfy(form -> assertThat(InvitationToken.read(form)).isInstanceOf(InvitationToken.Altered.class));
    }

    @Test
    void contactsThatDoNotFitAreLeftOut() {
        HostPort name = new HostPort(String.join(".", Collections.nCopies(4, "l".repeat(60))), 1);
        Contact large = new Contact(relay.key(), "relay", List.of(), false, Collections.nCopies(4, name));
        assertThat(contacts(plain.through(inviter, Collections.nCopies(3, large)).text())).hasSize(2);
    }

    @Test
    void answerCountsOnlyUnchangedAndForItsRequest() {
        Frame.Join join = plain.join(Identity.generate(random), "beta", true);
        Frame.ForwardedJoin request = ContactCodec.request(plain.guest(), inviter.publicKey(), join);
        Frame.ForwardedJoin other = ContactCodec.request(plain.guest(), inviter.publicKey(),
                plain.join(Identity.generate(random), "beta", true));
        Frame welcome = new Frame.Welcome("beta", List.of(), false);
        Frame.ForwardedAnswer answer = ContactCodec.answer(inviter, request, welcome);
        Bytes padded = Bytes.copyOf(Arrays.copyOf(answer.content().toArray(), answer.content().length() + 1));

        assertThat(ContactCodec.open(request)).isEqualTo(join);
        assertThat(ContactCodec.open(answer, request)).isEqualTo(welcome);
        assertThat(ContactCodec.open(answer, other)).isNull();
        assertThat(ContactCodec.open(new Frame.ForwardedAnswer(answer.guest(), padded, answer.signature()), request))
                .isNull();
    }

    @Test
    void longestAnswerCanBeForwarded() {
        Frame welcome = new Frame.Welcome("n".repeat(63),
                Collections.nCopies(16, Prefix.parse("fd00::/64").orThrow()), true);
        assertThat(FrameCodec.encode(welcome).length).isLessThan(ContactCodec.CONTENT_BYTES_MAX);
    }
}
