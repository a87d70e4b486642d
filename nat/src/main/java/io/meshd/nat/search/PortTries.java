package io.meshd.nat.search;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.random.RandomGenerator;

/** Chooses the ports that the easy side of a port search tries, each only once and the predicted ones first. */
final class PortTries {
    /** NATs map a local port of 1,024 or more to a port in the same range (RFC 4787 section 4.2.1). */
    static final int FIRST_PORT = 1_024;
    private static final int PORTS_END = 65_536;

    /**
     * Predicted ports to try. The hard side sends from {@link Search#AIMED_HOLES} ports in a row, so up to two of three
     * new mappings may belong to other hosts.
     */
    static final int PREDICTED = 32;
    /**
     * Random ports to try. Of 64,512 ports, 256 are open, and 1,400 different tries miss all of them four times in a
     * thousand. {@link RecentFlows} limits how many tries are in the NAT table at once.
     */
    static final int RANDOM = 1_400;

    private final BitSet tried = new BitSet(PORTS_END);
    private final ArrayDeque<Integer> predicted = new ArrayDeque<>();
    private int randomLeft;

    /** Returns the port that a NAT which assigns ports in order uses {@code count} mappings after {@code last}. */
    static int following(int last, int step, int count) {
        return FIRST_PORT + Math.floorMod(last + step * count - FIRST_PORT, PORTS_END - FIRST_PORT);
    }

    /** Schedules the ports that a NAT which assigns ports in order will use after {@code last}. */
    void predict(int last, int step) {
        predicted.clear();
        for (int count = 1; count <= PREDICTED; count++) {
            predicted.add(following(last, step, count));
        }
    }

    /** Schedules {@code count} random ports, for a NAT whose ports cannot be predicted. */

    void searchAll(int count) {
        randomLeft = count;
    }

    /** Returns the next port to try; 0 if there are no more. */
    int next(RandomGenerator random) {
        while (!predicted.isEmpty()) {
            int port = predicted.removeFirst();
            if (!tried.get(port)) {
                tried.set(port);
                return port;
            }
        }
        if (randomLeft == 0) {
            return 0;
        }
        randomLeft--;
        int port = random.nextInt(FIRST_PORT, PORTS_END);
        while (tried.get(port)) {
            port = random.nextInt(FIRST_PORT, PORTS_END);
        }
        tried.set(port);
        return port;
    }
}
