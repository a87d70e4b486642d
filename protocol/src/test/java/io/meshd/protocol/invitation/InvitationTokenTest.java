package io.meshd.protocol.invitation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.Samples;
import io.meshd.testing.Property;
import io.meshd.testing.TestSeeds;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that a token is read correctly, or recognised as changed. */
class InvitationTokenTest {
    private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    private static InvitationToken token(SplittableRandom random) {
        Identity inviter = Identity.generate(random);
        Identity guest = Identity.generate(random);
        return InvitationToken.issue(inviter, guest,
                Samples.invitation(random, inviter.publicKey(), guest.publicKey()));
    }

    private static InvitationToken genuine(String text) {
        assertThat(InvitationToken.read(text)).isInstanceOf(InvitationToken.Genuine.class);
        return ((InvitationToken.Genuine) InvitationToken.read(text)).token();
    }

    @Test
    void saysWhatItWasGivenAndHoldsTheSecret() {
        Property.forAll(200, random -> {
            InvitationToken issued = token(random);
            InvitationToken read = genuine("  " + issued.text() + "\n");
            assertThat(read.invitation()).isEqualTo(issued.invitation());
            assertThat(read.guest().publicKey()).isEqualTo(issued.invitation().guest());
            assertThat(read.guest()).isEqualTo(issued.guest());
            assertThat(read.text()).isEqualTo(issued.text());
        });
    }

    @Test
    void nodesOfTheDhtComeWithIt() {
        Property.forAll(20, random -> {
            Identity inviter = Identity.generate(random);
            Identity guest = Identity.generate(random);
            DhtHint hint = new DhtHint(random.nextInt(Integer.MAX_VALUE), random.nextInt(3),
                    List.of(Objects.requireNonNull(HostPort.parseEndpoint("198.51.100.7:6881"))));
            Reuse reuse = random.nextBoolean() ? null : new Reuse(false, List.of());
            InvitationToken read = genuine(InvitationToken.issue(inviter, guest,
                    Stream.generate(() -> Samples.invitation(random, inviter.publicKey(), guest.publicKey()))
                            .filter(one -> one.meeting() == null).findFirst().orElseThrow(),
                    reuse, hint).text());
            assertThat(read.dht()).isEqualTo(hint);
            assertThat(read.reuse()).isEqualTo(reuse);
        });
    }

    @Test
    void anyOtherCharacterAnywhereIsFoundOut() {
        SplittableRandom random = TestSeeds.random(5);
        String text = token(random).text();
        for (int at = InvitationToken.SCHEME.length(); at < text.length(); at++) {
            char other = LETTERS.charAt((LETTERS.indexOf(text.charAt(at)) + 1 + random.nextInt(63)) % 64);
            String altered = text.substring(0, at) + other + text.substring(at + 1);
            assertThat(InvitationToken.read(altered)).as("at %d", at)
                    .isNotInstanceOf(InvitationToken.Genuine.class);
            assertThat(InvitationToken.read(text.substring(0, at))).isInstanceOf(InvitationToken.Altered.class);
        }
        assertThat(InvitationToken.read(text + "A")).isInstanceOf(InvitationToken.Altered.class);
    }

    /** Mail programs fold long lines, and people copy and quote them. */
    @Test
    void blanksAndLineEndsAnywhereDoNotCount() {
        InvitationToken token = token(new SplittableRandom(7));
        String text = token.text();
        for (String form : List.of(text.replaceAll(".{60}", "$0\n"), text.replaceAll(".{72}", "$0\r\n  "),
                "\uFEFF\u00a0 " + text + "\t\n\n", text.replaceAll(".{50}", "$0\u200b"),
                "\u201c" + text + "\u201d", "<" + text + ">.", "beta$ sudo meshd join " + text,
                "Here it is: " + text + "\ngood once, until 2027-01-01T00:00:00Z; on the other host: …")) {
            assertThat(InvitationToken.read(form)).as(form)
                    .isInstanceOfSatisfying(InvitationToken.Genuine.class,
                            read -> assertThat(read.token().text()).isEqualTo(text));
        }
    }

    @Test
    void everythingElseIsNoToken() {
        assertThat(InvitationToken.read("")).isInstanceOf(InvitationToken.NoToken.class);
        assertThat(InvitationToken.read("beta.token")).isInstanceOf(InvitationToken.NoToken.class);
        assertThat(InvitationToken.read("https://mesh.example")).isInstanceOf(InvitationToken.NoToken.class);
        assertThat(InvitationToken.read(InvitationToken.SCHEME)).isInstanceOf(InvitationToken.Altered.class);
        assertThat(InvitationToken.read(InvitationToken.SCHEME + "A".repeat(10_000)))
                .isInstanceOf(InvitationToken.Altered.class);
        byte[] later = new byte[200];
        later[0] = 8;
        assertThat(InvitationToken.read(InvitationToken.SCHEME
                + Base64.getUrlEncoder().withoutPadding().encodeToString(later)))
                .isInstanceOf(InvitationToken.OfLaterVersion.class);
    }

    @Test
    void signatureOfAnotherIsNone() {
        SplittableRandom random = new SplittableRandom(6);
        InvitationToken honest = token(random);
        InvitationToken other = token(random);
        byte[] body = bytes(honest);
        byte[] foreign = bytes(other);
        System.arraycopy(foreign, foreign.length - 64, body, body.length - 64, 64);
        assertThat(InvitationToken.read(text(body))).isInstanceOf(InvitationToken.Altered.class);
        Identity inviter = Identity.generate(random);
        assertThatThrownBy(() -> InvitationToken.issue(inviter, honest.guest(), honest.invitation()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    /** Inviters of earlier versions understand only answers without a proof. */
    @Test
    void answersInTheFormThatTheInviterUnderstands() {
        SplittableRandom random = new SplittableRandom(10);
        Identity inviter = Identity.generate(random);
        Identity guest = Identity.generate(random);
        Meeting meeting = new Meeting(List.of(HostPort.parse("203.0.113.7:51821").orThrow()), false, List.of());
        InvitationToken token = InvitationToken.issue(inviter, guest, new Invitation(inviter.publicKey(),
                guest.publicKey(), "home-net", "alpha", List.of(), false, List.of(), "", List.of(), false, 1, List.of(),
                meeting));
        byte[] earlier = bytes(token);
        earlier[0] = 2;
        byte[] signed = Arrays.copyOf("meshd invitation v1".getBytes(StandardCharsets.US_ASCII),
                19 + earlier.length - 64);
        System.arraycopy(earlier, 0, signed, 19, earlier.length - 64);
        System.arraycopy(inviter.sign(signed).toArray(), 0, earlier, earlier.length - 64, 64);

        Frame.Join join = token.join(Identity.generate(random), "beta", true);
        assertThat(token.answer(join, meeting).isProven(inviter.publicKey())).isTrue();
        MeetingAnswer old = genuine(text(earlier)).answer(join, meeting);
        assertThat(old.proof()).isNull();
        assertThat(MeetingAnswer.read(old.text())).isNotNull().extracting(MeetingAnswer::proof).isNull();
    }

    private static byte[] bytes(InvitationToken token) {
        return Base64.getUrlDecoder().decode(token.text().substring(InvitationToken.SCHEME.length()));
    }

    private static String text(byte[] bytes) {
        return InvitationToken.SCHEME + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    @Test
    void fullestOneStillIsALineAndAnOverfullOneIsRefused() {
        SplittableRandom random = new SplittableRandom(7);
        Identity inviter = Identity.generate(random);
        Identity guest = Identity.generate(random);
        List<Prefix> prefixes = Collections.nCopies(16, Prefix.parse("fd00::/64").orThrow());
        String name = "n".repeat(63);
        List<HostPort> v6 = Collections.nCopies(16, HostPort.parse("[fd00::1]:51821").orThrow());
        Invitation full = new Invitation(inviter.publicKey(), guest.publicKey(), name, name, prefixes, true, List.of(),
                name, prefixes, true, 1, v6);
        assertThat(genuine(InvitationToken.issue(inviter, guest, full).text()).invitation()).isEqualTo(full);
        String long1 = String.join(".", Collections.nCopies(4, "l".repeat(60))) + ":1";
        Invitation overfull = new Invitation(inviter.publicKey(), guest.publicKey(), name, name, prefixes, true,
                List.of(), name, prefixes, true, 1, Collections.nCopies(16, HostPort.parse(long1).orThrow()));
        assertThatThrownBy(() -> InvitationToken.issue(inviter, guest, overfull))
                .isInstanceOf(IllegalArgumentException.class).hasMessageContaining("give it less");
    }

    @Test
    void printsNoSecretAndIsWiped() {
        InvitationToken token = token(new SplittableRandom(8));
        byte[] secret = Arrays.copyOfRange(bytes(token), 1, 33);
        assertThat(token.guest().copyOfSeed()).isEqualTo(secret);
        assertThat(token.toString()).doesNotContain(token.text().substring(8, 60)).contains("InvitationToken");
        token.destroy();
        assertThatThrownBy(() -> token.guest().copyOfSeed()).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void joinIsOfOneGuestOneInviterOneNetworkAndOneName() {
        SplittableRandom random = new SplittableRandom(9);
        Identity newcomer = Identity.generate(random);
        Identity guest = Identity.generate(random);
        Identity inviter = Identity.generate(random);
        Frame.Join join = JoinStatement.sign(newcomer, guest.publicKey(), inviter.publicKey(), "home-net", "beta");
        assertThat(JoinStatement.verify(join, guest.publicKey(), inviter.publicKey())).isTrue();
        assertThat(JoinStatement.verify(join, inviter.publicKey(), guest.publicKey())).isFalse();
        assertThat(JoinStatement.verify(join, newcomer.publicKey(), inviter.publicKey())).isFalse();
        assertThat(JoinStatement.verify(new Frame.Join(guest.publicKey(), "home-net", "beta", join.signature()),
                guest.publicKey(), inviter.publicKey())).isFalse();
        assertThat(JoinStatement.verify(new Frame.Join(join.newcomer(), "other", "beta", join.signature()),
                guest.publicKey(), inviter.publicKey())).isFalse();
        assertThat(JoinStatement.verify(new Frame.Join(join.newcomer(), "home-net", "root", join.signature()),
                guest.publicKey(), inviter.publicKey())).isFalse();
    }
}
