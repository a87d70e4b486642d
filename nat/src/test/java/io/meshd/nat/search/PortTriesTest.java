package io.meshd.nat.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PortTriesTest {
    private final SplittableRandom random = TestSeeds.random(5);
    private final PortTries tries = new PortTries();

    private Set<Integer> all() {
        Set<Integer> ports = new HashSet<>();
        for (int port = tries.next(random); port != 0; port = tries.next(random)) {
            assertThat(port).isBetween(PortTries.FIRST_PORT, 65_535);
            assertThat(ports.add(port)).as("never the same twice").isTrue();
        }
        return ports;
    }

    @Test
    void tryNothingUnasked() {
        assertThat(tries.next(random)).isZero();
    }

    @Test
    void followAnOrderUpwardsAndDownwards() {
        tries.predict(50_000, 2);
        assertThat(all()).hasSize(PortTries.PREDICTED).contains(50_002, 50_004, 50_000 + 2 * PortTries.PREDICTED);

        PortTries down = new PortTries();
        down.predict(50_000, -1);
        assertThat(down.next(random)).isEqualTo(49_999);
    }

    @Test
    void goOnAtTheBeginningBehindTheLastPort() {
        assertThat(PortTries.following(65_535, 1, 1)).isEqualTo(PortTries.FIRST_PORT);
        assertThat(PortTries.following(PortTries.FIRST_PORT, -1, 1)).isEqualTo(65_535);
    }

    @Test
    void areDifferentAndBoundedWhateverThePeerSays() {
        tries.predict(65_535, Integer.MIN_VALUE);
        tries.predict(1, Integer.MAX_VALUE);
        tries.searchAll(PortTries.RANDOM);

        assertThat(all().size()).isBetween(PortTries.RANDOM, PortTries.RANDOM + PortTries.PREDICTED);
    }

    @Test
    void missAllHolesHardlyEver() {
        int missed = 0;
        for (int run = 0; run < 2_000; run++) {
            Set<Integer> holes = new HashSet<>();
            while (holes.size() < Search.HOLES) {
                holes.add(random.nextInt(PortTries.FIRST_PORT, 65_536));
            }
            PortTries search = new PortTries();
            search.searchAll(PortTries.RANDOM);
            boolean isHit = false;
            for (int port = search.next(random); port != 0; port = search.next(random)) {
                isHit |= holes.contains(port);
            }
            missed += isHit ? 0 : 1;
        }
        // The expected rate is 0.4 %, so 8. The goal is 2 %.
        assertThat(missed).isLessThan(25);
    }
}
