package io.meshd.protocol.invitation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Meeting;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MeetingAnswerTest {
    private final SplittableRandom random = TestSeeds.random(5);
    private final Identity newcomer = Identity.generate(random);
    private final Identity guest = Identity.generate(random);
    private final Identity inviter = Identity.generate(random);

    private static Meeting at(String... places) {
        return new Meeting(places(places), false, List.of());
    }

    private static List<HostPort> places(String... texts) {
        return Stream.of(texts).map(text -> HostPort.parse(text).orThrow()).toList();
    }

    private MeetingAnswer answer() {
        return MeetingAnswer.sign(guest, inviter.publicKey(),
                JoinStatement.sign(newcomer, guest.publicKey(), inviter.publicKey(), "home-net", "beta").chosen(),
                new Meeting(places("203.0.113.7:51821", "[fd00::7]:51821"), true, places("stun.example:3478")));
    }

    @Test
    void readsWhatItWroteWithWhatWasCopiedAroundIt() {
        String text = answer().text();

        assertThat(MeetingAnswer.read(text)).isEqualTo(answer());
        assertThat(MeetingAnswer.read("sudo meshd join " + text + "\n")).isEqualTo(answer());
        assertThat(MeetingAnswer.read(text.substring(0, 90) + "\n  " + text.substring(90))).isEqualTo(answer());
    }

    @Test
    void knowsWhatWasCutOffOrMistyped() {
        String text = answer().text();
        for (int i = 0; i < 2_000; i++) {
            int at = random.nextInt(text.length());
            char other = (char) random.nextInt(' ', 127);
            String changed = text.substring(0, at) + other + text.substring(at + 1);
            MeetingAnswer read = MeetingAnswer.read(changed);
            assertThat(read == null || read.equals(answer())).as(changed).isTrue();
            assertThat(MeetingAnswer.read(text.substring(0, at))).isNull();
        }
    }

    @Test
    void provesTheInvitationToItsInviterOnly() {
        MeetingAnswer answer = answer();

        assertThat(answer.isProven(inviter.publicKey())).isTrue();
        assertThat(answer.isProven(newcomer.publicKey())).isFalse();
        assertThat(new MeetingAnswer(answer.guest(), answer.join(), answer.meeting()).isProven(inviter.publicKey()))
                .isFalse();
        assertThat(new MeetingAnswer(answer.guest(), answer.join(), at("203.0.113.8:51821"), answer.proof())
                .isProven(inviter.publicKey())).isFalse();
    }

    @Test
    void readsTheAnswerOfAnEarlierVersion() {
        MeetingAnswer answer = answer();
        MeetingAnswer earlier = new MeetingAnswer(answer.guest(),
                JoinStatement.sign(newcomer, guest.publicKey(), inviter.publicKey(), "home-net", "beta"),
                answer.meeting());

        assertThat(MeetingAnswer.read(earlier.text())).isEqualTo(earlier);
    }

    @Test
    void hostsBehindOneNatCallEachOtherInside() {
        Meeting theirs = at("203.0.113.7:51821", "192.168.1.7:51821");

        assertThat(theirs.placeFor(at("198.51.100.9:51821"))).hasToString("203.0.113.7:51821");
        assertThat(theirs.placeFor(at("203.0.113.7:9", "192.168.1.8:51821"))).hasToString("192.168.1.7:51821");
        assertThat(at("203.0.113.7:51821").placeFor(theirs)).hasToString("203.0.113.7:51821");
        assertThatThrownBy(() -> at()).isInstanceOf(IllegalArgumentException.class);
    }
}
