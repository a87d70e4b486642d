package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.tunnel.SteppedNetwork.Budget;
import io.meshd.tunnel.SteppedNetwork.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a handshake over two paths in every possible order: all sequences with a given number of steps, each followed
 * by a network that works.
 */
@Tag("slow")
class HandshakeOrdersTest {
    /** Additional steps for long runs, set by {@code -Dmeshd.deeper=N}. */
    private static final int DEEPER = Integer.getInteger("meshd.deeper", 0);

    /** Runs all sequences with this number of steps, each in a new network. Returns the number of sequences. */
    private static int explore(int depth, Budget budget, Function<Budget, SteppedNetwork> world) {
        int runs = 0;
        List<Integer> choices = new ArrayList<>();
        List<Integer> widths = new ArrayList<>();
        do {
            runs++;
            run(depth, world.apply(budget), choices, widths, runs % 2 == 0);
        } while (next(choices, widths));
        return runs;
    }

    private static void run(int depth, SteppedNetwork steppedNetwork, List<Integer> choices, List<Integer> widths,
            boolean firstIsA) {
        List<Step> taken = new ArrayList<>();
        try {
            for (int i = 0; i < depth; i++) {
                List<Step> steps = steppedNetwork.steps();
                if (steps.isEmpty()) {
                    break;
                }
                if (i == choices.size()) {
                    choices.add(0);
                    widths.add(steps.size());
                }
                taken.add(steps.get(choices.get(i)));
                steppedNetwork.take(taken.getLast());
            }
            steppedNetwork.settle(firstIsA);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(e.getMessage() + " after " + taken + (firstIsA ? ", a first" : ", b first"), e);
        }
    }

    /** Advances to the next sequence, like the digits of an odometer. */
    private static boolean next(List<Integer> choices, List<Integer> widths) {
        for (int i = choices.size() - 1; i >= 0; i--) {
            if (choices.get(i) + 1 < widths.get(i)) {
                choices.set(i, choices.get(i) + 1);
                return true;
            }
            choices.removeLast();
            widths.removeLast();
        }
        return false;
    }

    private static SteppedNetwork oneInitiator(Budget budget) {
        SteppedNetwork steppedNetwork = new SteppedNetwork(1, budget);
        steppedNetwork.knows(steppedNetwork.a, steppedNetwork.b);
        steppedNetwork.trusts(steppedNetwork.b, steppedNetwork.a);
        steppedNetwork.hold();
        steppedNetwork.a.send(steppedNetwork.b);
        return steppedNetwork;
    }

    private static SteppedNetwork twoInitiators(Budget budget) {
        return bothSend(acquainted(2, budget));
    }

    /** A session that is due for renewal, on the direct path, while both hosts send. */
    private static SteppedNetwork renewal(Budget budget) {
        SteppedNetwork steppedNetwork = acquainted(3, budget);
        steppedNetwork.a.connect(steppedNetwork.b);
        steppedNetwork.lab.run(100 * MILLIS);
        steppedNetwork.lab.run(121 * SECONDS);
        return bothSend(steppedNetwork);
    }

    /** Two hosts that both know the direct path and the relay to the other. */
    private static SteppedNetwork acquainted(long seed, Budget budget) {
        SteppedNetwork steppedNetwork = new SteppedNetwork(seed, budget);
        steppedNetwork.knows(steppedNetwork.a, steppedNetwork.b);
        steppedNetwork.knows(steppedNetwork.b, steppedNetwork.a);
        return steppedNetwork;
    }

    private static SteppedNetwork bothSend(SteppedNetwork steppedNetwork) {
        steppedNetwork.hold();
        steppedNetwork.a.send(steppedNetwork.b);
        steppedNetwork.b.send(steppedNetwork.a);
        return steppedNetwork;
    }

    /** Copies of the first initiation arrive very late, among those of the second. */
    private static SteppedNetwork secondInitiation(Budget budget) {
        SteppedNetwork steppedNetwork = oneInitiator(budget);
        steppedNetwork.lab.run(5_400 * MILLIS);
        return steppedNetwork;
    }

    @Test
    void oneInitiatorEndsWithOneSession() {
        assertThat(explore(8, Budget.NONE, HandshakeOrdersTest::oneInitiator)
                + explore(4 + DEEPER, new Budget(1, 1, 1, 1, 0), HandshakeOrdersTest::oneInitiator))
                .isGreaterThan(300);
    }

    @Test
    @Tag("long")
    void twoInitiatorsEndWithOneSession() {
        assertThat(explore(5 + DEEPER, Budget.NONE, HandshakeOrdersTest::twoInitiators)
                + explore(3 + DEEPER, new Budget(1, 1, 2, 1, 0), HandshakeOrdersTest::twoInitiators))
                .isGreaterThan(2_000);
    }

    @Test
    @Tag("long")
    void renewalLosesNothing() {
        assertThat(explore(5 + DEEPER, Budget.NONE, HandshakeOrdersTest::renewal)
                + explore(3 + DEEPER, new Budget(1, 0, 2, 1, 1), HandshakeOrdersTest::renewal))
                .isGreaterThan(1_000);
    }

    @Test
    @Tag("long")
    void secondInitiationIsNotDisturbedByTheFirst() {
        assertThat(explore(4 + DEEPER, Budget.NONE, HandshakeOrdersTest::secondInitiation)
                + explore(2 + DEEPER, new Budget(1, 1, 2, 0, 1), HandshakeOrdersTest::secondInitiation))
                .isGreaterThan(500);
    }
}
