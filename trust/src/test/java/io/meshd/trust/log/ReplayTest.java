package io.meshd.trust.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.Roster;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** What a thief can sign beyond the commands changes nothing that the rules of trust promise. */
final class ReplayTest {
    private final SplittableRandom random = TestSeeds.random(1);
    private final Identity recovery = Identity.generate(random);
    private final Signer alpha = new Signer(random);
    private final Signer beta;
    private final Signer gamma;
    /** Alpha while it was the only administrator. */
    private final Signer early;

    ReplayTest() {
        alpha.decide(Signer.admission(alpha.key, "alpha"));
        alpha.decide(new Change.Begin());
        beta = alpha.admit("beta", random);
        gamma = alpha.admit("gamma", random);
        early = alpha.copy();
        alpha.vote(new Change.Proposal(beta.key, null, false, recovery.publicKey()));
        beta.learn(alpha);
        gamma.learn(alpha);
    }

    private void removeAlphaAsStolen() {
        beta.vote(new Change.Proposal(null, alpha.key, true, null), beta.log.parents(), recovery);
    }

    @Test
    void thiefCannotBeginTheHistoryAnew() {
        for (int fork = 0; fork < 20; fork++) {
            Signer thief = early.copy();
            Identity ownLine = Identity.generate(random);
            Signer accomplice = thief.admit("evil", random);
            thief.vote(new Change.Proposal(accomplice.key, null, false, ownLine.publicKey()));
            thief.vote(new Change.Proposal(null, beta.key, true, null), List.of(), ownLine);
            gamma.learn(thief);
            assertThat(gamma.roster().administrators()).containsExactlyInAnyOrder(alpha.key, beta.key);
        }
        removeAlphaAsStolen();

        assertThat(gamma.learn(beta).roster().administrators()).containsExactly(beta.key);
        assertThat(gamma.names(Roster.State.IN)).containsExactly("beta", "gamma");
    }

    @Test
    void thiefCannotRemoveRenameOrExpireAnotherAdministrator() {
        for (Signer thief : List.of(early, alpha)) {
            thief.decide(new Change.Remove(beta.key));
            thief.decide(new Change.Rename(beta.key, "other"));
            thief.decide(new Change.Expire(beta.key, Instant.EPOCH));
        }
        alpha.vote(new Change.Proposal(null, beta.key, true, null));
        alpha.vote(new Change.Proposal(null, beta.key, true, null));

        Roster.Host host = gamma.learn(early, alpha).roster().host(beta.key);

        assertThat(gamma.roster().administrators()).contains(beta.key);
        assertThat(host.isIn()).isTrue();
        assertThat(host.admitted()).isEqualTo(new Facts(beta.key, "beta", List.of(), false, null));
    }

    @Test
    void decisionsThatAreDatedBackBeforeTheEndOfAThiefAreVoid() {
        removeAlphaAsStolen();
        early.admit("evil", random);
        early.decide(new Change.Remove(gamma.key));

        assertThat(beta.learn(early).names(Roster.State.IN)).containsExactly("beta", "gamma");
    }

    @Test
    void retiredAdministratorAdmitsNobodyAnyMore() {
        beta.vote(new Change.Proposal(null, alpha.key, false, null), null, recovery);
        early.admit("dated-back", random);
        alpha.learn(beta).admit("later", random);

        assertThat(gamma.learn(early, alpha).names(Roster.State.IN)).containsExactly("alpha", "beta", "gamma");
        assertThat(gamma.names(Roster.State.ON_HOLD)).containsExactly("dated-back");
    }

    @Test
    void signatureOfTheRecoveryKeyServesOneVote() {
        beta.vote(new Change.Proposal(gamma.key, null, false, null), null, recovery);
        Change.Vote proven = (Change.Vote) beta.log.entries().getLast().change();
        alpha.learn(beta)
                .decide(new Change.Vote(new Change.Proposal(null, beta.key, false, null), null, proven.proof()));

        assertThat(alpha.roster().administrators()).containsExactlyInAnyOrder(alpha.key, beta.key, gamma.key);
    }

    @Test
    void replacedRecoveryKeyDecidesNothingWhateverItsVoteKnew() {
        beta.vote(new Change.Proposal(null, null, false, Identity.generate(random).publicKey()), null, recovery);
        alpha.vote(new Change.Proposal(null, beta.key, true, null), null, recovery);

        assertThat(gamma.learn(alpha, beta).roster().administrators()).contains(beta.key);
        assertThat(beta.learn(alpha).roster().administrators()).contains(beta.key);
    }

    @Test
    void orderOfArrivalChangesNothing() {
        Signer delta = alpha.admit("pi", random);
        Signer epsilon = beta.admit("pi", random);
        List<Prefix> lan = List.of(Prefix.parse("192.168.1.0/24").orThrow());
        alpha.decide(new Change.Grant(delta.key, lan, false));
        beta.decide(new Change.Grant(epsilon.key, lan, false));
        alpha.decide(new Change.Rename(gamma.key, "attic"));
        beta.decide(new Change.Rename(gamma.key, "cellar"));

        List<Roster.Host> one = gamma.copy().learn(alpha, beta).roster().hosts();

        assertThat(gamma.learn(beta, alpha).roster().hosts()).isEqualTo(one);
        assertThat(one).extracting(Roster.Host::name).doesNotHaveDuplicates().contains("pi");
        assertThat(one).flatExtracting(Roster.Host::disputed).isEqualTo(lan);
    }

    @Test
    void firstGatewayKeepsItsLanWhenItGetsAnotherPrefix() {
        Prefix lan = Prefix.parse("192.168.1.0/24").orThrow();
        Prefix devices = Prefix.parse("10.99.0.16/28").orThrow();
        alpha.decide(new Change.Grant(beta.key, List.of(lan), false));
        alpha.decide(new Change.Grant(gamma.key, List.of(lan), false));
        alpha.decide(new Change.Grant(beta.key, List.of(lan, devices), false));
        assertThat(alpha.roster().host(beta.key).disputed()).isEmpty();
        assertThat(alpha.roster().host(gamma.key).disputed()).containsExactly(lan);

        alpha.decide(new Change.Grant(beta.key, List.of(devices), false));
        alpha.decide(new Change.Grant(beta.key, List.of(lan, devices), false));
        assertThat(alpha.roster().host(beta.key).disputed()).containsExactly(lan);
    }

    @Test
    void theftReachesBackBeforeANewKey() {
        List<Bytes> beforeTheft = beta.log.parents();
        alpha.admit("evil", random);
        Signer next = alpha.renew(random, recovery);

        beta.learn(alpha).vote(new Change.Proposal(null, next.key, true, null), beforeTheft, recovery);

        assertThat(beta.names(Roster.State.IN)).containsExactly("beta", "gamma");
    }

    @Test
    void removalByANewKeyStaysThoughItsOfficeEndedMeanwhile() {
        Signer renewed = beta.renew(random, recovery);
        renewed.decide(new Change.Remove(gamma.key));
        renewed.admit("late", random);
        alpha.vote(new Change.Proposal(null, beta.key, false, null), null, recovery);

        for (Signer host : List.of(alpha.copy().learn(renewed), renewed.learn(alpha))) {
            assertThat(host.roster().administrators()).containsExactly(alpha.key);
            assertThat(host.names(Roster.State.REMOVED)).containsExactly("gamma");
            assertThat(host.names(Roster.State.ON_HOLD)).containsExactly("late");
        }
    }
}
