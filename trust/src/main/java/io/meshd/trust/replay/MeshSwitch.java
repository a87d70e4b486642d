package io.meshd.trust.replay;

import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import java.util.List;

/**
 * A setting of the whole mesh that administrators turn on and off. Of concurrent decisions, "off" wins.
 *
 * @param isTurnedOn whether somebody has turned it on who knew of all decisions to turn it off
 * @param turnedOff  how often it was turned off
 */
record MeshSwitch(boolean isTurnedOn, int turnedOff) {
    static MeshSwitch of(Replay replay, Change on, Change off) {
        List<LogEntry> all = replay.ordered().stream()
                .filter(entry -> (entry.change().equals(on) || entry.change().equals(off))
                        && replay.standing(entry).compareTo(Authority.Standing.LATE) < 0)
                .toList();
        List<LogEntry> against = all.stream().filter(entry -> entry.change().equals(off)).toList();
        return new MeshSwitch(all.reversed().stream().takeWhile(entry -> entry.change().equals(on))
                .anyMatch(entry -> against.stream().allMatch(entry::knows)), against.size());
    }
}
