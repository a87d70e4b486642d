package io.meshd.netio.host;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether forwarded packets that came in also left, whoever drops them. Each kind of packet has a counter
 * before all other rules, and one behind them. The caller passes in the time and the values.
 *
 * <p>An operator looks at the gateway after a test on another host. So a finding stays until packets pass again, a rule
 * has changed, or five minutes are over.
 */
public final class DropMeter {
    /** Priorities outside those that other programs use. */
    private static final int FIRST = -10_000;
    private static final int LAST = 10_000;
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(7);
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(5);
    /** Firewalls drop single packets of connections that have ended. A program that gets no answer sends more. */
    private static final int LOST_MIN = 3;
    /** The counters are read one after the other, so one packet in this many may seem lost. */
    private static final int NOISE_DIVISOR = 20;

    private final Deque<Sample> samples = new ArrayDeque<>();
    private final Map<Integer, Finding> findings = new TreeMap<>();
    /** When some packets of each kind have last left. */
    private final Map<Integer, Finding> left = new TreeMap<>();
    private final Set<Integer> passed = new HashSet<>();

    /**
     * A kind of packet, as conditions of nft(8).
     *
     * @param before   its condition before routing; null if it can be recognised only afterwards
     * @param routed   its condition after routing
     */
    public record Kind(@Nullable String before, String routed) {}

    private record Sample(long atNanos, Map<String, Long> counters, int generation) {
        long of(String prefix, int kind) {
            return counters.getOrDefault(prefix + kind, 0L);
        }
    }

    private record Finding(long atNanos, int generation) {
        boolean isOutdated(Sample now) {
            return generation != now.generation || now.atNanos - atNanos > KEPT_NANOS;
        }
    }

    /** Returns the table that counts these kinds. Other methods name a kind by its place in this list. */
    public static Firewall.Table table(String name, List<Kind> kinds) {
        StringBuilder counters = new StringBuilder();
        List<String> arrived = new ArrayList<>();
        List<String> routed = new ArrayList<>();
        List<String> leaving = new ArrayList<>();
        for (int i = 0; i < kinds.size(); i++) {
            Kind kind = kinds.get(i);
            counters.append("counter in%1$d {}\ncounter out%1$d {}\n".formatted(i));
            (kind.before == null ? routed : arrived)
                    .add(Objects.requireNonNullElse(kind.before, kind.routed) + " counter name in" + i);
            leaving.add(kind.routed + " counter name out" + i);
        }
        return new Firewall.Table("inet", name,
                counters + Firewall.chain("arrived", "filter hook prerouting priority " + FIRST, arrived)
                        + Firewall.chain("routed", "filter hook forward priority " + FIRST, routed)
                        + Firewall.chain("left", "filter hook postrouting priority " + LAST, leaving));
    }

    /** Forgets everything, because the table counts other kinds now. */
    public void reset() {
        samples.clear();
        findings.clear();
        left.clear();
        passed.clear();
    }

    /**
     * Takes the present values of the counters.
     *
     * @param generation a number that changes with any rule of the host
     */
    public void sample(long nowNanos, Map<String, Long> counters, int generation) {
        Sample now = new Sample(nowNanos, counters, generation);
        Sample last = samples.peekLast();
        if (last != null && last.counters.entrySet().stream()
                .anyMatch(before -> counters.getOrDefault(before.getKey(), 0L) < before.getValue())) {
            // The table was loaded again.
            samples.clear();
        }
        while (samples.size() > 1 && nowNanos - samples.getFirst().atNanos > WINDOW_NANOS) {
            samples.removeFirst();
        }
        for (int kind = 0; !samples.isEmpty() && kind < counters.size() / 2; kind++) {
            judge(kind, now);
        }
        left.values().removeIf(finding -> finding.isOutdated(now));
        samples.addLast(now);
    }

    private void judge(int kind, Sample now) {
        Sample first = samples.getFirst();
        Sample last = samples.getLast();
        if (now.of("out", kind) > last.of("out", kind)) {
            // If a rule has just changed, they may have left before that.
            left.put(kind, new Finding(now.atNanos, last.generation));
        }
        long in = now.of("in", kind) - first.of("in", kind);
        long lost = lost(kind, first, now);
        Finding found = findings.get(kind);
        if (lost >= LOST_MIN && lost * NOISE_DIVISOR >= in) {
            if (lost(kind, last, now) > 0) {
                findings.put(kind, new Finding(now.atNanos, now.generation));
            }
            passed.remove(kind);
        } else if (in > lost) {
            findings.remove(kind);
            passed.add(kind);
        } else if (found != null && found.isOutdated(now)) {
            findings.remove(kind);
        }
    }

    private static long lost(int kind, Sample from, Sample to) {
        return to.of("in", kind) - from.of("in", kind) - (to.of("out", kind) - from.of("out", kind));
    }

    /** Whether packets of this kind come in and do not leave. */
    public boolean isDropped(int kind) {
        return findings.containsKey(kind);
    }

    /** The same, unless others of the kind have lately left under the same rules, as beside a list of blocked addresses. */
    public boolean areAllDropped(int kind) {
        return isDropped(kind) && !left.containsKey(kind);
    }

    /** Whether the last packets of this kind have left. */
    public boolean hasPassed(int kind) {
        return passed.contains(kind);
    }
}
