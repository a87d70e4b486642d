package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A reusable invitation, with what a log says has become of it. Immutable once its {@link Replay} is made. */
public final class Fleet {
    public final LogEntry made;
    final List<LogEntry> admissions = new ArrayList<>();
    private final Change.InviteMany terms;
    private final List<LogEntry> removals = new ArrayList<>();
    private boolean isCancelled;

    Fleet(LogEntry made, Change.InviteMany terms) {
        this.made = made;
        this.terms = terms;
    }

    void cancel(LogEntry entry, boolean removesHosts) {
        isCancelled = true;
        if (removesHosts) {
            removals.add(entry);
        }
    }

    public Change.InviteMany terms() {
        return terms;
    }

    public Instant created() {
        return made.decision().time();
    }

    public boolean isCancelled() {
        return isCancelled;
    }

    public boolean hasRemovedHosts() {
        return !removals.isEmpty();
    }

    /** Whether the hosts were removed by somebody who did not know this admission, and so could not name its host. */
    boolean voids(LogEntry admission) {
        return removals.stream().anyMatch(removal -> !removal.knows(admission));
    }

    /** The keys that have used it, without ephemeral hosts. A removal gives no use back. */
    public List<PublicKey> users() {
        return admissions.stream().map(entry -> ((Change.Admit) entry.change()).host()).distinct().toList();
    }
}
