package io.meshd.trust.earlier;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.Removal;
import io.meshd.testing.Property;
import io.meshd.testing.TestSeeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Decisions lead to the same result in whatever order they arrive. */
class DecisionStoreTest {
    private final SplittableRandom random = TestSeeds.random(11);
    private final Identity alpha = Identity.generate(random);
    private final Identity beta = Identity.generate(random);
    private final Identity recovery = Identity.generate(random);
    private final PublicKey self = Identity.generate(random).publicKey();
    private final PublicKey phone = Identity.generate(random).publicKey();

    private Introduction admits(Identity by, PublicKey node, String name, boolean forInvited, long millis) {
        return Introduction.sign(by, node, "home", name, List.of(), false, forInvited, millis);
    }

    private DecisionStore store(Identity... administrators) {
        DecisionStore store = new DecisionStore(self, "home");
        store.trust("home", List.of(alpha.publicKey()), List.of());
        List<PublicKey> keys = new ArrayList<>();
        for (Identity one : administrators) {
            keys.add(one.publicKey());
        }
        store.add(alpha.publicKey(),
                AdministratorList.of("home", 0, keys, recovery.publicKey()).votedBy(alpha, 1), true);
        return store;
    }

    private static MemberDecision decided(DecisionStore store, PublicKey node) {
        return store.view().meshes().getFirst().decided().get(node);
    }

    @Test
    void orderOfArrivalDoesNotMatter() {
        Property.forAll(50, any -> {
            List<PublicKey> nodes = List.of(phone, self, recovery.publicKey());
            List<MemberDecision> all = new ArrayList<>();
            for (int i = 0; i < 30; i++) {
                Identity by = any.nextBoolean() ? alpha : beta;
                PublicKey node = nodes.get(any.nextInt(nodes.size()));
                long millis = any.nextInt(40);
                all.add(any.nextBoolean()
                        ? admits(by, node, "n" + i, false, millis)
                        : Removal.sign(by, node, "home", millis));
            }
            DecisionStore one = store(alpha, beta);
            DecisionStore other = store(alpha, beta);
            all.stream().sorted(java.util.Comparator.comparingLong(MemberDecision::millis)).forEach(one::add);
            Collections.shuffle(all, new Random(any.nextInt()));
            all.forEach(other::add);
            all.forEach(other::add);
            for (PublicKey node : nodes) {
                MemberDecision last = all.stream().filter(decision -> decision.node().equals(node))
                        .max(java.util.Comparator.comparingLong(MemberDecision::millis)).orElse(null);
                if (last != null && all.stream().filter(decision -> decision.millis() == last.millis()).count() == 1) {
                    assertThat(decided(one, node)).isEqualTo(decided(other, node)).isEqualTo(last);
                }
            }
        });
    }

    @Test
    void lastDecisionCountsWhoeverMadeIt() {
        DecisionStore store = store(alpha, beta);
        store.add(admits(alpha, phone, "phone", false, 10));
        store.add(Removal.sign(beta, phone, "home", 11));
        assertThat(decided(store, phone)).isInstanceOf(Removal.class);
        store.add(admits(alpha, phone, "tablet", false, 12));
        assertThat(decided(store, phone)).isEqualTo(admits(alpha, phone, "tablet", false, 12));
    }

    @Test
    void nobodyRemovesAnAdministratorAloneOrSpeaksForIt() {
        DecisionStore store = store(alpha, beta);
        store.add(admits(alpha, alpha.publicKey(), "alpha", false, 10));
        store.add(Removal.sign(beta, alpha.publicKey(), "home", 20));
        assertThat(decided(store, alpha.publicKey())).isInstanceOf(Introduction.class);
        store.add(admits(beta, alpha.publicKey(), "other", false, 30));
        assertThat(((Introduction) decided(store, alpha.publicKey())).name()).isEqualTo("alpha");
    }

    @Test
    void strangersAndOtherNetworksDecideNothing() {
        DecisionStore store = store(alpha);
        assertThat(store.add(admits(beta, phone, "phone", false, 10))).isFalse();
        assertThat(store.add(Introduction.sign(alpha, phone, "office", "phone", List.of(), false, 10))).isFalse();
        assertThat(store.view().meshes().getFirst().decided()).isEmpty();
    }

    @Test
    void whoWasNotInvitedGetsOnlyWhatIsForAll() {
        DecisionStore store = store(alpha);
        store.add(admits(alpha, phone, "phone", true, 10));
        store.add(admits(alpha, self, "me", true, 11));
        assertThat(store.view().meshes().getFirst().decided()).isEmpty();
        store.add(admits(alpha, self, "me", false, 12));
        assertThat(store.view().meshes().getFirst().decided()).containsOnlyKeys(phone, self);
    }

    @Test
    void whomTheOperatorDistrustsDecidesNothing() {
        DecisionStore store = store(alpha, beta);
        store.add(admits(alpha, phone, "phone", false, 10));
        store.trust("home", List.of(alpha.publicKey()), List.of(alpha.publicKey()));
        assertThat(store.followed()).containsExactly(beta.publicKey());
        assertThat(store.view().meshes().getFirst().decided()).isEmpty();
    }

    @Test
    void oldestRemovalsMakeRoom() {
        Decisions decisions = new Decisions();
        for (int i = 0; i < Decisions.NODES_MAX; i++) {
            byte[] key = new byte[32];
            key[0] = (byte) i;
            key[1] = (byte) (i >>> 8);
            decisions.add(new Removal(alpha.publicKey(), PublicKey.of(key), "home", i,
                    io.meshd.identity.Bytes.copyOf(new byte[64])));
        }
        assertThat(decisions.add(admits(alpha, phone, "phone", false, 9_999))).isTrue();
        assertThat(decisions.all()).hasSize(Decisions.NODES_MAX);
        assertThat(decisions.after(-1, 1).getFirst().millis()).isEqualTo(1);
    }

    @Test
    void administratorWithoutItsFilesFindsItsMeshAgain() {
        AdministratorList first = AdministratorList.of("home", 0, List.of(alpha.publicKey()), recovery.publicKey())
                .votedBy(alpha, 1);
        AdministratorList both = AdministratorList
                .of("home", 1, List.of(alpha.publicKey(), beta.publicKey()), recovery.publicKey()).votedBy(alpha, 2)
                .votedBy(recovery, 2);
        DecisionStore store = new DecisionStore(alpha.publicKey(), "home");
        store.trust("home", List.of(alpha.publicKey()), List.of());
        store.add(AdministratorList.of("home", 0, List.of(alpha.publicKey()), self).votedBy(alpha, 9));
        store.add(alpha.publicKey(), first, false);
        store.add(alpha.publicKey(), both, false);
        assertThat(store.followed()).containsExactlyInAnyOrder(alpha.publicKey(), beta.publicKey());
    }
}
