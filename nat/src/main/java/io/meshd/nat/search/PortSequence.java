package io.meshd.nat.search;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The outside ports that a NAT assigned to this node, in the order in which it created the mappings. They allow a guess
 * at the next port.
 */
public final class PortSequence {
    /** More ports than any measurement gives. Older ports do not help to predict the next one. */
    public static final int PORTS_MAX = 16;
    /**
     * The largest step that still counts as sequential. Between two mappings of this node, the NAT makes some for other
     * hosts.
     */
    static final int STEP_MAX = 64;

    private static final int PORTS = 1 << Short.SIZE;
    private static final int STEPS_MIN = 2;

    private final NavigableMap<Long, Integer> byQuestion = new TreeMap<>();

    /**
     * Records the port that an observer saw. {@code question} orders the mappings. A port that was seen before is not a
     * new mapping, and is ignored.
     */
    public void seen(long question, int port) {
        if (!byQuestion.containsValue(port)) {
            byQuestion.put(question, port);
            if (byQuestion.size() > PORTS_MAX) {
                byQuestion.pollFirstEntry();
            }
        }
    }

    public void clear() {
        byQuestion.clear();
    }

    /** Returns the ports, the newest last. */
    public List<Integer> ports() {
        return List.copyOf(byQuestion.values());
    }

    /** Returns the median step from one port to the next if all steps are small and in the same direction; else 0. */
    public int step() {
        List<Integer> ports = ports();
        List<Integer> steps = new ArrayList<>();
        for (int i = 1; i < ports.size(); i++) {
            // As a signed 16-bit number, so that 65,535 to 0 is a step of 1, and 65,535 to 1,024 a step of 1,025.
            steps.add((int) (short) ((ports.get(i) - ports.get(i - 1)) % PORTS));
        }
        boolean up = steps.stream().allMatch(step -> step > 0 && step <= STEP_MAX);
        boolean down = steps.stream().allMatch(step -> step < 0 && step >= -STEP_MAX);
        if (steps.size() < STEPS_MIN || !(up || down)) {
            return 0;
        }
        return steps.stream().sorted().skip(steps.size() / 2).findFirst().orElse(0);
    }
}
