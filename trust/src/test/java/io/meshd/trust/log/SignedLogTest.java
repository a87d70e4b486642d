package io.meshd.trust.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.WireWriter;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.TrustMemory;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a log takes from peers, and what it keeps over a restart. */
final class SignedLogTest {
    private final SplittableRandom random = TestSeeds.random(1);
    private final Signer alpha = new Signer(random);
    private final Signer beta = alpha.admit("beta", random);
    private final Signer gamma = alpha.admit("gamma", random);

    private static Change filler(int number) {
        return new Change.Unknown(200, false,
                Bytes.copyOf(ByteBuffer.allocate(SignedDecision.BYTES_MAX - 1_024).putInt(number).array()));
    }

    @Test
    void kindsOfLaterVersionsArePassedOnUnchanged() {
        SignedDecision later = alpha.decide(new Change.Unknown(99, true, Bytes.copyOf(new byte[]{1, 2, 3})));
        alpha.decide(new Change.Remove(gamma.key));

        beta.fetch(alpha);
        gamma.fetch(beta);

        assertThat(gamma.log.entry(later.hash()).decision()).isEqualTo(later);
        assertThat(gamma.names(Roster.State.REMOVED)).containsExactly("gamma");
    }

    @Test
    void decisionsOfMembersAndOfOtherLogsAreNotStored() {
        gamma.decide(new Change.Remove(beta.key));
        Founders other = new Founders(List.of(alpha.key, beta.key), null);
        beta.log.add(SignedDecision.sign(other, alpha.identity, List.of(), Signer.TIME, new Change.Begin()),
                Signer.TIME);
        int size = alpha.log.size();

        alpha.fetch(gamma);
        alpha.fetch(beta);

        assertThat(alpha.log.size()).isEqualTo(size);
    }

    @Test
    @Tag("slow")
    void floodOfAnAdministratorIsBoundedAndKeepsNoOtherDecisionBack() {
        Identity recovery = Identity.generate(random);
        alpha.vote(new Change.Proposal(beta.key, null, false, recovery.publicKey()));
        beta.learn(alpha);
        int fitting = SignedLog.AUTHOR_BYTES_MAX / (SignedDecision.BYTES_MAX - 1_024);
        for (Signer member : List.of(beta, gamma)) {
            Signer thief = alpha.copy();
            IntStream.range(0, fitting + 50).forEach(i -> thief.decide(filler(member.key.hashCode() + i)));
            member.fetch(thief);
            assertThat(member.log.size()).isBetween(fitting - 10, fitting + 10);
        }

        beta.vote(new Change.Proposal(null, alpha.key, true, null), List.of(), recovery);
        gamma.fetch(beta);

        assertThat(gamma.roster().administrators()).containsExactly(beta.key);
    }

    @Test
    void damagedDecisionsAreRefusedOrDifferInTheirSignature() {
        Identity next = Identity.generate(random);
        List<Change> changes = List.of(new Change.Begin(), Signer.admission(gamma.key, "gamma"),
                new Change.Admit(new Facts(gamma.key, "g", List.of(Prefix.parse("fd00::/64").orThrow()), true,
                        Signer.TIME), true, true, beta.key),
                new Change.Remove(gamma.key), new Change.Rename(gamma.key, "attic"),
                new Change.Grant(gamma.key, List.of(Prefix.parse("10.1.0.0/16").orThrow()), true),
                new Change.Expire(gamma.key, Signer.TIME), new Change.Expire(gamma.key, null),
                new Change.Renew(KeyRenewal.sign(gamma.identity, next, 1)), new Change.Invite(beta.key, "", null),
                new Change.Invite(beta.key, "carl", Instant.EPOCH),
                new Change.Amend(List.of(new Statement.Group("old")), List.of(new Statement.Closed()), true,
                        Change.Amend.Form.BY_PORTS, null),
                new Change.Amend(List.of(), List.of(), false, Change.Amend.Form.RESTATED,
                        new Change.AppliedFile(1, List.of(3L))),
                new Change.TakeOver(List.of(new Change.TakeOver.Source(Founders.of(beta.key), alpha.log.parents()))),
                new Change.Succeed(beta.key, gamma.key), new Change.Cancel(beta.key), new Change.Withdraw(),
                new Change.Vote(new Change.Proposal(beta.key, gamma.key, true, next.publicKey()), alpha.log.parents(),
                        Bytes.EMPTY));
        for (Change change : changes) {
            SignedDecision genuine = alpha.decide(change);
            assertThat(genuine.change()).isEqualTo(change);
            assertThat(genuine.verify(alpha.log.founders())).isTrue();
            for (int i = 0; i < 100; i++) {
                byte[] bytes = genuine.bytes().toArray();
                bytes[random.nextInt(bytes.length)] ^= (byte) random.nextInt(1, 256);
                SignedDecision damaged = SignedDecision
                        .decode(Bytes.copyOf(bytes, 0, i % 4 == 0 ? random.nextInt(bytes.length) : bytes.length));
                assertThat(damaged == null || !damaged.verify(alpha.log.founders())).as("%s", change).isTrue();
            }
        }
    }

    @Test
    void whateverAnAdministratorSignsCanBeReplayed() {
        List<PublicKey> keys = List.of(alpha.key, beta.key, gamma.key);
        for (int i = 0; i < 3_000; i++) {
            WireWriter body = new WireWriter(64);
            for (int field = random.nextInt(6); field > 0; field--) {
                switch (random.nextInt(4)) {
                    case 0 -> body.key(keys.get(random.nextInt(keys.size())));
                    case 1 -> body.shortText("name");
                    case 2 -> body.u8(random.nextInt(2));
                    default -> body.i64(random.nextLong());
                }
            }
            byte[] signed = alpha.copy().decide(new Change.Unknown(99, false, Bytes.copyOf(body.toArray()))).bytes()
                    .toArray();
            signed[signed.length - Identity.SIGNATURE_BYTES - body.length() - 2] = (byte) random.nextInt(13);
            SignedDecision decision = SignedDecision.decode(Bytes.copyOf(signed));
            if (decision != null) {
                gamma.log.add(decision, Signer.TIME);
            }
        }
        Replay replay = new Replay(gamma.log, Map.of(), OverlayAddresses.DEFAULT);

        assertThat(replay.entries()).hasSizeGreaterThan(100).allSatisfy(entry -> {
            assertThat(replay.effect(entry)).isNotNull();
            assertThat(DecisionSummary.of(entry.change(), TrustText::shortName).text()).isNotEmpty();
        });
    }

    @Test
    void damagedLineOfTheStateFileCostsOnlyWhatBuildsOnIt() {
        SignedDecision third = alpha.decide(new Change.Rename(gamma.key, "attic"));
        alpha.decide(new Change.Rename(gamma.key, "cellar"));
        byte[] damaged = third.bytes().toArray();
        damaged[damaged.length - Identity.SIGNATURE_BYTES - 1] = 'k';
        String text = LogCost.stateFile(alpha.log);

        assertThat(new TrustMemory(alpha.identity, text, "").log(alpha.log.founders()).log().summary())
                .isEqualTo(alpha.log.summary());
        assertThat(new TrustMemory(alpha.identity, "entry x\nseen\n"
                + text.replace(TrustText.encode(third.bytes()), TrustText.encode(Bytes.copyOf(damaged))), "")
                .log(alpha.log.founders()).log().size()).isEqualTo(2);
    }
}
