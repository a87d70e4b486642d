package io.meshd.nat;

import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds the largest inner packet that one path carries, only by probes of different sizes (RFC 8899). ICMP messages of
 * routers play no part.
 *
 * <p>Until the first probes are answered or lost, the largest size is assumed to pass, as in plain WireGuard. Most
 * paths carry it, and a smaller limit shows within a round trip. After that, only a size that was answered counts.
 */
final class PathMtu {
    /**
     * Passes everywhere: 1280 bytes, the minimum MTU of IPv6, less 40 for IPv6, 8 for UDP and 32 for the data message.
     */
    static final int BASE_BYTES = 1_200;

    /**
     * Sizes that occur in practice: Ethernet, PPPoE, both less another tunnel, mobile networks, the minimum of IPv6.
     * Each is the outer MTU less 80 (IPv6) or 60 (IPv4), rounded down to whole blocks of padding, so that padded
     * packets still pass.
     */
    private static final int[] LADDER = {1_408, 1_392, 1_360, 1_328, 1_312, 1_280, 1_248, 1_216};
    /** One block of padding. More precision is not needed. */
    private static final int STEP_BYTES = 16;
    /**
     * A size that was lost this many times in a row does not pass. At 20 % loss, this is wrong once in a hundred times.
     */
    private static final int TRIES = 3;
    private static final long SECOND_NANOS = 1_000_000_000L;
    /** After this time, larger sizes are tried again (PMTU_RAISE_TIMER, RFC 8899 section 5.1.1). */
    private static final long RAISE_NANOS = 600 * SECOND_NANOS;
    /**
     * Interval at which the size is probed again while packets flow, because the route behind an address can change.
     */
    private static final long CONFIRM_NANOS = 30 * SECOND_NANOS;

    /**
     * A search without any answer is repeated this often, each time after this pause, because a peer that has just
     * started or is busy answers nothing in time. While packets flow, further ones follow with doubled pauses, because the
     * peer may have been off.
     */
    private static final int SILENT_SEARCHES = 3;
    private static final long SILENT_PAUSE_NANOS = 3 * SECOND_NANOS;

    /** The first search that finds a limit is repeated after this time, because a busy peer may have dropped probes. */
    private static final long SECOND_SEARCH_NANOS = 20 * SECOND_NANOS;

    private final List<Trial> trials = new ArrayList<>();
    private int cap = BASE_BYTES;
    private int low = BASE_BYTES;
    private int high = BASE_BYTES;
    private boolean isAssumed = true;
    private boolean isSearching;
    private int silentSearches;
    private boolean hasSearchedAgain;
    private long foundNanos = Deadlines.NEVER;
    private long confirmedNanos = Deadlines.NEVER;

    /** One size that is being probed. */
    private static final class Trial {
        final int bytes;
        final long[] tokens = new long[TRIES];
        int sent;
        long dueNanos;
        boolean answered;

        Trial(int bytes) {
            this.bytes = bytes;
        }
    }

    record Probe(long token, int bytes) {}

    /** Returns the largest inner packet that may be sent by the path; {@code largest} while nothing is known. */
    int bytes(int largest) {
        return isAssumed ? largest : Math.min(low, largest);
    }

    /** Whether the search has ended before this time. A path that is dead loses probes of all sizes. */
    boolean wasFoundBefore(long nanos) {
        return foundNanos != Deadlines.NEVER && !isSearching && nanos != Deadlines.NEVER && nanos - foundNanos > 0;
    }

    /** Forgets all results, because the path or the host's own MTU has changed. */
    void reset() {
        trials.clear();
        isSearching = false;
        isAssumed = true;
        silentSearches = 0;
        hasSearchedAgain = false;
        low = BASE_BYTES;
        foundNanos = Deadlines.NEVER;
        confirmedNanos = Deadlines.NEVER;
    }

    /**
     * Has the known size probed again when packets flow, and then larger ones, because the route may have changed. The
     * size counts until its probes are lost, so that no large packets are lost if the route is the same.
     */
    void doubt(long nowNanos) {
        trials.clear();
        isSearching = false;
        if (foundNanos == Deadlines.NEVER) {
            low = BASE_BYTES;
        } else {
            hasSearchedAgain = true;
            foundNanos = nowNanos - RAISE_NANOS;
            confirmedNanos = nowNanos - CONFIRM_NANOS;
        }
    }

    /** Returns when {@link #due} must be called, or {@link Deadlines#NEVER}. */
    long nextDeadlineNanos(boolean isActive) {
        if (foundNanos == Deadlines.NEVER && trials.isEmpty()) {
            return Deadlines.NEVER;
        }
        long next = Deadlines.NEVER;
        int answered = answeredBytes();
        for (Trial trial : trials) {
            next = trial.bytes <= answered ? next : Deadlines.earlier(next, trial.dueNanos);
        }
        if (trials.isEmpty() && isActive) {
            long raise = low < cap ? foundNanos + RAISE_NANOS : Deadlines.NEVER;
            next = Deadlines.earlier(raise, confirmedNanos + CONFIRM_NANOS);
        }
        if (trials.isEmpty() && isLimitUnconfirmed()) {
            next = Deadlines.earlier(next, foundNanos + SECOND_SEARCH_NANOS);
        }
        return trials.isEmpty() && wasSilent(isActive)
                ? Deadlines.earlier(next, foundNanos + silentPauseNanos())
                : next;
    }

    private boolean isLimitUnconfirmed() {
        return !hasSearchedAgain && low > BASE_BYTES && low < cap;
    }

    private boolean wasSilent(boolean isActive) {
        return low == BASE_BYTES && low < cap
                && (silentSearches < SILENT_SEARCHES || (isActive && silentPauseNanos() < RAISE_NANOS));
    }

    private long silentPauseNanos() {
        return SILENT_PAUSE_NANOS << Math.max(0, silentSearches + 1 - SILENT_SEARCHES);
    }

    /**
     * Returns the probes to send now. Begins a search if there has been none.
     *
     * @param largest      the MTU of the host's own interface
     * @param timeoutNanos how long to wait for an answer
     */
    List<Probe> due(long nowNanos, int largest, long timeoutNanos, boolean isActive, RandomGenerator random) {
        if (largest != cap) {
            reset();
            cap = Math.max(BASE_BYTES, largest);
        }
        if (trials.isEmpty()) {
            begin(nowNanos, isActive);
        }
        List<Probe> probes = new ArrayList<>();
        boolean isOver = !trials.isEmpty();
        for (Trial trial : trials) {
            boolean isWanted = !trial.answered && trial.bytes > answeredBytes();
            if (isWanted && (trial.sent == 0 || Deadlines.isDue(trial.dueNanos, nowNanos))) {
                if (trial.sent == 1 && trial.bytes == cap) {
                    isAssumed = false;
                    low = Math.max(low, answeredBytes());
                }
                if (trial.sent < TRIES) {
                    probes.add(probe(trial, nowNanos, timeoutNanos, random));
                } else {
                    isWanted = false;
                }
            }
            isOver &= !isWanted;
        }
        if (isOver) {
            conclude(nowNanos, timeoutNanos, random, probes);
        }
        return probes;
    }

    private void begin(long nowNanos, boolean isActive) {
        if (foundNanos == Deadlines.NEVER) {
            search(cap);
        } else if (wasSilent(isActive) && Deadlines.isDue(foundNanos + silentPauseNanos(), nowNanos)) {
            silentSearches++;
            search(cap);
        } else if (isActive && Deadlines.isDue(confirmedNanos + CONFIRM_NANOS, nowNanos)) {
            isSearching = false;
            trials.add(new Trial(low));
        } else if ((isActive && low < cap && Deadlines.isDue(foundNanos + RAISE_NANOS, nowNanos))
                || (isLimitUnconfirmed() && Deadlines.isDue(foundNanos + SECOND_SEARCH_NANOS, nowNanos))) {
            hasSearchedAgain = true;
            search(cap);
        }
    }

    private void search(int most) {
        isSearching = true;
        high = most;
        trials.clear();
        trials.add(new Trial(most));
        for (int bytes : LADDER) {
            if (bytes < most && bytes > low) {
                trials.add(new Trial(bytes));
            }
        }
    }

    private static Probe probe(Trial trial, long nowNanos, long timeoutNanos, RandomGenerator random) {
        long token = random.nextLong();
        trial.tokens[trial.sent++] = token;
        trial.dueNanos = nowNanos + timeoutNanos;
        return new Probe(token, trial.bytes);
    }

    /** Returns the largest size that was answered in this round; 0 for none. */
    private int answeredBytes() {
        // No stream, because this runs for each packet of a slow flow.
        int most = 0;
        for (Trial trial : trials) {
            most = trial.answered ? Math.max(most, trial.bytes) : most;
        }
        return most;
    }

    /** Ends a round: all sizes above the largest answered one were lost. */
    private void conclude(long nowNanos, long timeoutNanos, RandomGenerator random, List<Probe> probes) {
        int answered = answeredBytes();
        if (!isSearching) {
            trials.clear();
            if (answered > 0) {
                confirmedNanos = nowNanos;
            } else {
                // Only the minimum is certain now. The failed size is tried again with smaller ones, because the path
                // may only have been interrupted.
                isAssumed = false;
                int failed = low;
                low = BASE_BYTES;
                if (failed > BASE_BYTES) {
                    search(failed);
                    trials.forEach(trial -> probes.add(probe(trial, nowNanos, timeoutNanos, random)));
                } else {
                    found(nowNanos);
                }
            }
            return;
        }
        for (Trial trial : trials) {
            if (!trial.answered && trial.bytes > answered) {
                high = Math.min(high, trial.bytes - 1);
            }
        }
        low = Math.max(low, answered);
        trials.clear();
        if (high / STEP_BYTES <= low / STEP_BYTES) {
            found(nowNanos);
        } else {
            trials.add(new Trial((low + (high - low) / 2 + STEP_BYTES) / STEP_BYTES * STEP_BYTES));
            trials.forEach(trial -> probes.add(probe(trial, nowNanos, timeoutNanos, random)));
        }
    }

    private void found(long nowNanos) {
        silentSearches = low > BASE_BYTES ? 0 : silentSearches;
        isAssumed = false;
        isSearching = false;
        foundNanos = nowNanos;
        confirmedNanos = nowNanos;
    }

    /** Processes an answer; returns false if it matches no probe. */
    boolean answered(long token) {
        Trial trial = find(token);
        if (trial == null) {
            return false;
        }
        trial.answered = true;
        if (isSearching && trial.bytes > low) {
            low = trial.bytes;
        }
        return true;
    }

    private @Nullable Trial find(long token) {
        for (Trial trial : trials) {
            for (int i = 0; i < trial.sent; i++) {
                if (trial.tokens[i] == token) {
                    return trial;
                }
            }
        }
        return null;
    }
}
