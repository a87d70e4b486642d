package io.meshd.daemon.explore;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Counts the runs of one test method, and decides whether they show a fault. */
final class TestTally {
    /** A rate is reported if chance explains its misses less often. It is small, because many rates are judged often. */
    private static final double SIGNIFICANCE = 1e-4;
    /** A rate that is below its promise gets so many times its share, until that is significant or has passed. */
    private static final int SUSPECT_SHARES = 20;
    private static final int MESSAGE_MAX = 400;

    private static final class Rate {
        final List<Long> misses = new ArrayList<>();
        String name = "";
        String firstFailure = "";
        int promisedPercent = 100;
        int runs;

        boolean isLow() {
            return 100L * (runs - misses.size()) < (long) promisedPercent * runs;
        }

        boolean isBroken() {
            return isLow() && (promisedPercent == 100
                    || chanceOfAtLeast(misses.size(), runs, 1 - promisedPercent / 100.0) < SIGNIFICANCE);
        }
    }

    final RandomTest test;
    private final Map<String, Rate> rates = new LinkedHashMap<>();
    private int runs;
    private double seconds;

    TestTally(RandomTest test) {
        this.test = test;
    }

    void add(long seed, TestRun run, Duration took) {
        runs++;
        seconds += took.toNanos() / 1e9;
        for (TestRun.Case one : run.cases()) {
            Rate rate = rates.computeIfAbsent(one.id(), _ -> new Rate());
            rate.runs++;
            if (one.failure().isEmpty()) {
                continue;
            }
            // A scenario with a success rate has invariants too, which no seed may break.
            if (rate.misses.isEmpty() || one.promisedPercent() > rate.promisedPercent) {
                rate.misses.clear();
                rate.name = one.name();
                rate.firstFailure = one.failure().strip().replaceAll("\\s+", " ");
                rate.promisedPercent = one.promisedPercent();
            }
            rate.misses.add(seed);
        }
    }

    double seconds() {
        return seconds;
    }

    int runs() {
        return runs;
    }

    /**
     * The test with the least is next. A test that takes 100 times as long as another gets ten times its time: equal
     * times would go to the many small tests, and equal numbers of seeds to the few long ones.
     */
    double shareUsed() {
        return Math.sqrt(runs * seconds) / (rates.values().stream().anyMatch(Rate::isLow) ? SUSPECT_SHARES : 1);
    }

    /** The broken invariants, and the rates that are significantly below their promises. */
    List<String> findings() {
        return rates.values().stream().filter(Rate::isBroken).map(rate -> "%s %s%n  %s%n  repeat: %s".formatted(
                rate.promisedPercent == 100 ? "broken:" : "too rare:", (test.name() + " " + rate.name).strip(),
                rate.promisedPercent == 100 ? shortened(rate.firstFailure) : figures(rate),
                test.command(rate.misses.getFirst())))
                .toList();
    }

    private static String shortened(String message) {
        return message.length() > MESSAGE_MAX ? message.substring(0, MESSAGE_MAX) + "..." : message;
    }

    private static String figures(Rate rate) {
        return "%d of %d runs succeeded, and %d %% are promised; seeds that missed: %s".formatted(
                rate.runs - rate.misses.size(),
                rate.runs, rate.promisedPercent, shortened(rate.misses.toString()));
    }

    /** Runs, time and misses, also those that chance explains. */
    String summary() {
        return "%6d runs %6.0f s  %s %s".formatted(runs, seconds, test.module(), test.name()) + rates.values().stream()
                .filter(rate -> !rate.misses.isEmpty())
                .map(rate -> "\n    " + (rate.name + " " + figures(rate)).strip())
                .collect(Collectors.joining());
    }

    /** The upper tail of the binomial distribution. Its terms are logarithms, so that many runs do not underflow. */
    static double chanceOfAtLeast(int events, int runs, double chance) {
        double logTerm = runs * Math.log1p(-chance);
        double sum = 0;
        for (int count = 0; count <= runs; count++) {
            sum += count >= events ? Math.exp(logTerm) : 0;
            logTerm += Math.log((runs - count) * chance / ((count + 1) * (1 - chance)));
        }
        return sum;
    }
}
