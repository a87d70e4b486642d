package io.meshd.trust.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TakenNamesTest {
    private static final PublicKey BETA = key(1);
    private static final PublicKey GUEST = key(2);

    private final TakenNames names = new TakenNames("mesh");

    private static PublicKey key(long seed) {
        return Identity.generate(new SplittableRandom(seed)).publicKey();
    }

    @BeforeEach
    void takeSome() {
        names.add("beta", BETA);
        names.add("db.eu", key(3));
        names.add("odd.", key(4));
        names.add("phone", null);
    }

    @ParameterizedTest
    @CsvSource({"gamma, gamma", "Gamma!, gamma", "beta, beta-2", "BETA, beta-2", "beta., beta-2", "odd, odd-2",
            "phone, phone-2", "wiki.beta, wiki-beta", "a.b.beta, a-b-beta", "beta.mesh, beta-2", "gamma.mesh, gamma",
            "eu, eu-2", "y.eu, y.eu", "x.db.eu, x-db-eu", "mesh, mesh-2", "localhost, localhost-2",
            "10.99.1.2, 10-99-1-2", "42, 42"})
    void hostGetsTheNearestNameThatMeansNobodyElse(String wanted, String name) {
        assertThat(names.numbered(wanted, GUEST)).isEqualTo(name);
        assertThat(names.conflict(name, GUEST)).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"beta", "wiki.beta", "eu", "localhost", "wpad", "all", "10.0.0.1", "10.1", "mesh"})
    void nameOfAnotherIsNotForSomebodyWhoChoosesIt(String name) {
        assertThat(names.conflict(name, GUEST)).startsWith("the name " + name);
    }

    @Test
    void peerIdOfAnotherIsNoName() {
        String id = BETA.peerId();
        assertThat(names.conflict(id, GUEST)).isNotNull();
        assertThat(names.conflict(id.substring(0, 6), GUEST)).isNotNull();
        assertThat(names.conflict(id.substring(0, 5), GUEST)).isNull();
        assertThat(names.conflict(GUEST.peerId().substring(0, 8), GUEST)).isNull();
        assertThat(names.conflict(key(9).peerId(), GUEST)).isNotNull();
    }

    @Test
    void hostKeepsTheNamesThatItHas() {
        names.add("wiki.beta", GUEST);
        names.add("late.", GUEST);

        assertThat(names.conflict("wiki.beta", GUEST)).isNull();
        assertThat(names.keyed("wiki.beta", GUEST)).isEqualTo("wiki.beta");
        assertThat(names.keyed("late.", GUEST)).isEqualTo("late.");
    }

    @Test
    void membersThatNeedAnotherNameChooseTheSame() {
        String expected = "beta-" + GUEST.peerId().substring(0, 6);
        assertThat(names.keyed("beta", GUEST)).isEqualTo(expected);
        names.add("beta-2", null);
        assertThat(names.keyed("beta", GUEST)).isEqualTo(expected);
        names.add(expected, null);
        assertThat(names.keyed("beta", GUEST)).isNull();
    }

    @Test
    void manyClonesHaveDifferentNamesThatFit() {
        String name = "n".repeat(63);
        for (int i = 0; i < 1_000; i++) {
            String next = names.numbered(name, key(100 + i));
            assertThat(next).hasSizeLessThanOrEqualTo(63);
            assertThat(names.isUsed(next, GUEST)).isFalse();
            names.add(next, key(100 + i));
        }
    }
}
