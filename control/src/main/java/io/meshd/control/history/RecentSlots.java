package io.meshd.control.history;

import java.util.HashMap;
import java.util.Map;

/**
 * Selects the slots that a report about the time since some moment needs. A whole file would take 20 MB of memory.
 *
 * <p>A report needs the slots that may fall into its period after {@link ClockCorrection}, and the slots that show how
 * the clock was set. It also needs the last slot before the period, which tells why the period begins with a gap.
 */
final class RecentSlots {
    /** A report begins up to one step earlier than it was asked to, with an interval that began before that. */
    private static final long MARGIN_SECONDS = 86_400 + 3_600;

    private final long sinceSeconds;
    /** The oldest slot for each start of the host and each setting of its clock. */
    private final Map<Setting, Long> oldest = new HashMap<>();
    /** For each boot, the highest boot time that any setting of the clock has implied. */
    private final Map<Integer, Long> latestBooted = new HashMap<>();
    private long lastBefore = -1;

    private record Setting(int boot, long bootedSeconds) {}

    RecentSlots(long sinceSeconds) {
        this.sinceSeconds = sinceSeconds - MARGIN_SECONDS;
    }

    /** Must be called for all slots of a ring before {@link #isNeeded}. */
    void note(HistorySlots.Header slot) {
        latestBooted.merge(slot.boot(), slot.bootedSeconds(), Math::max);
        oldest.merge(new Setting(slot.boot(), slot.bootedSeconds()), slot.first(), Math::min);
        lastBefore = slot.fromSeconds() < sinceSeconds ? Math.max(lastBefore, slot.first()) : lastBefore;
    }

    boolean isNeeded(HistorySlots.Header slot) {
        long latest = slot.fromSeconds() - slot.bootedSeconds() + latestBooted.getOrDefault(slot.boot(), 0L);
        return latest >= sinceSeconds || slot.first() == lastBefore
                || slot.first() == oldest.getOrDefault(new Setting(slot.boot(), slot.bootedSeconds()), -1L);
    }
}
