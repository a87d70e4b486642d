package io.meshd.protocol.invitation;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.Samples;
import io.meshd.testing.Mails;
import io.meshd.testing.Property;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that invitations and answers are found in mails, and that damage is reported as such. */
final class MailedLineTest {
    private static final List<HostPort> PLACES = List.of(HostPort.parse("198.51.100.1:51821").orThrow());

    private final SplittableRandom seeded = TestSeeds.random(1);

    private static String token(SplittableRandom random, boolean hasContact) {
        Identity inviter = Identity.generate(random);
        Identity guest = Identity.generate(random);
        return InvitationToken.issue(inviter, guest, new Invitation(inviter.publicKey(), guest.publicKey(), "home",
                "a".repeat(random.nextInt(1, 60)), List.of(), false, List.of(), "", List.of(), false, 1, PLACES))
                .through(inviter, hasContact
                        ? List.of(new Contact(Samples.key(random), "relay", List.of(), true, PLACES))
                        : List.of())
                .text();
    }

    private static MeetingAnswer answer(SplittableRandom random, Identity guest) {
        Identity inviter = Identity.generate(random);
        return MeetingAnswer.sign(guest, inviter.publicKey(), JoinStatement.sign(Identity.generate(random),
                guest.publicKey(), inviter.publicKey(), "home", "b".repeat(random.nextInt(1, 60))),
                new Meeting(PLACES, false, List.of()));
    }

    private static void assertReads(String name, String mail, String token) {
        assertThat(InvitationToken.read(mail)).as("%s:%n%s", name, mail).isInstanceOfSatisfying(
                InvitationToken.Genuine.class, read -> assertThat(read.token().text()).as(name).isEqualTo(token));
    }

    @Test
    void invitationIsReadInEveryForm() {
        Property.forAll(20, random -> {
            String token = token(random, random.nextBoolean());
            Mails.of(token).forEach((name, mail) -> assertReads(name, mail, token));
        });
    }

    @Test
    void answerIsReadInEveryForm() {
        Property.forAll(20, random -> {
            MeetingAnswer answer = answer(random, Identity.generate(random));
            Mails.of(answer.text()).forEach(
                    (name, mail) -> assertThat(MeetingAnswer.read(mail)).as("%s:%n%s", name, mail).isEqualTo(answer));
        });
    }

    @Test
    void contactsStayWhereverTheLineBreaks() {
        String token = token(seeded, true);
        for (int at = 1; at < token.length(); at++) {
            assertReads("at " + at, token.substring(0, at) + "\n> " + token.substring(at) + "\n> Thanks", token);
        }
    }

    @Test
    void whatIsCutOffOrLacksAPieceIsDamagedInEveryForm() {
        String plain = token(seeded, false);
        String longer = token(seeded, true);
        for (String damaged : List.of(plain.substring(0, plain.length() - 1), plain.substring(0, 100),
                plain.substring(0, 70) + plain.substring(140), plain.toLowerCase(Locale.ROOT),
                longer.substring(0, longer.length() - 20))) {
            Mails.of(damaged).forEach((name, mail) -> assertThat(InvitationToken.read(mail)).as(name)
                    .isInstanceOf(InvitationToken.Altered.class));
        }
        assertThat(InvitationToken.read(longer.substring(0, longer.length() - 20).replaceFirst("(?<=\\w)/", "/\n")))
                .isInstanceOf(InvitationToken.Altered.class);
        Mails.of(answer(seeded, Identity.generate(seeded)).text().substring(0, 200)).forEach((name, mail) -> {
            assertThat(MeetingAnswer.read(mail)).as(name).isNull();
            assertThat(MeetingAnswer.isIn(mail)).as(name).isTrue();
        });
    }

    @Test
    void contactsThatAreCutOffAreNoticedIfLinesBreakAroundTheirBeginning() {
        String whole = token(seeded, true);
        int slash = whole.lastIndexOf('/');
        String contacts = whole.substring(slash, slash + 6) + "\n" + whole.substring(slash + 6, whole.length() - 20);

        assertThat(InvitationToken.read(whole.substring(0, slash) + "\n" + contacts))
                .isInstanceOf(InvitationToken.Altered.class);
    }

    @Test
    void differentInvitationsAreRefusedEvenIfOneIsCutOff() {
        String old = Mails.quoted(Mails.wrapped(token(seeded, false), 70));
        String fresh = token(seeded, true);

        assertThat(InvitationToken.read(fresh + "\n" + old)).isInstanceOf(InvitationToken.Several.class);
        assertThat(InvitationToken.read(fresh.substring(0, 72) + "\n" + old))
                .isInstanceOf(InvitationToken.Several.class);
    }

    @Test
    void differentAnswersToOneInvitationAreRefused() {
        Identity guest = Identity.generate(seeded);
        String both = answer(seeded, guest).text() + "\n> " + answer(seeded, guest).text();

        assertThat(MeetingAnswer.read(both)).isNull();
        assertThat(MeetingAnswer.areSeveralIn(both)).isTrue();
    }

    @Test
    @Timeout(30)
    void longTextsTakeBoundedWork() {
        String token = token(seeded, true);
        String cut = token.substring(0, token.length() - 20) + " ab".repeat(1_000) + ".\n";

        assertReads("after a long mail", "> word\n".repeat(100_000) + token, token);
        assertThat(InvitationToken.read(cut.repeat(300))).isInstanceOf(InvitationToken.Altered.class);
        assertThat(InvitationToken.read("meshd://".repeat(100_000))).isInstanceOf(InvitationToken.Altered.class);
        assertThat(InvitationToken.read("=C3=A4=".repeat(InvitationToken.TEXT_MAX / 7 + 1) + token))
                .isInstanceOf(InvitationToken.NoToken.class);
    }
}
