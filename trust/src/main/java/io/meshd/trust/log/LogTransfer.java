package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.protocol.Frame;
import io.meshd.protocol.time.Deadlines;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Fetches from one peer, page by page, the decisions that a log lacks. */
final class LogTransfer {
    /** A page of several fragments saves round trips. After a loss, the page fits into one packet. */
    private static final int PAGE_BYTES = 8_000;
    private static final int SMALL_PAGE_BYTES = 1_000;

    /** Room for all that a peer has taken from one flooding author. */
    private static final int DEFERRED_BYTES_MAX = 2 * SignedLog.AUTHOR_BYTES_MAX;

    final SignedLog log;
    final long begunNanos;
    long askNanos = Deadlines.NEVER;
    /** How often the present question was repeated. */
    int tries;

    /** Decisions for which the log has no room, in case another administrator has built on them. */
    private final Map<Bytes, SignedDecision> deferred = new LinkedHashMap<>();
    private int deferredBytes;
    private int from;
    /** Whether the peer is told what this log has. Two hashes with the same beginning could mislead it. */
    private boolean namesSamples = true;
    private boolean hasAdded;
    private boolean isOver;

    LogTransfer(SignedLog log, long nowNanos) {
        this.log = log;
        this.begunNanos = nowNanos;
    }

    Frame.LogAsked question() {
        return new Frame.LogAsked(log.id(), from, tries == 0 ? PAGE_BYTES : SMALL_PAGE_BYTES,
                namesSamples ? log.samples() : List.of());
    }

    boolean expects(Frame.LogTold page) {
        return page.from() == from;
    }

    /** Adds the decisions of a page to the log, and returns how many were new. */
    int take(Frame.LogTold page, Instant now) {
        int added = 0;
        tries = 0;
        isOver = page.next() <= from || page.decisions().isEmpty();
        from = page.next();
        for (Bytes bytes : page.decisions()) {
            SignedDecision decision = SignedDecision.decode(bytes);
            if (decision != null && (log.has(decision.hash()) || deferred.containsKey(decision.hash()))) {
                continue;
            }
            if (decision == null || !decision.verify(log.founders()) || deferredBytes > DEFERRED_BYTES_MAX) {
                isOver = true;
                break;
            }
            if (!decision.parents().stream().allMatch(parent -> log.has(parent) || deferred.containsKey(parent))) {
                isOver = !namesSamples;
                namesSamples = false;
                from = 0;
                break;
            }
            added += add(decision, now);
        }
        hasAdded |= added > 0;
        return added;
    }

    private int add(SignedDecision decision, Instant now) {
        List<SignedDecision> needed = log.hasRoom(decision.author(), decision.change())
                ? withDeferredAncestors(decision)
                : List.of();
        // An author that is let in by a deferred vote is known only after that vote.
        if (needed.isEmpty() || !needed.subList(0, needed.size() - 1).stream()
                .allMatch(one -> log.hasRoom(one.author(), one.change())
                        || log.maySponsor(decision.author(), one.author()))) {
            deferred.put(decision.hash(), decision);
            deferredBytes += decision.bytes().length();
            return 0;
        }
        needed.forEach(one -> deferred.remove(one.hash()));
        return (int) needed.stream().filter(one -> log.add(one, now)).count();
    }

    /** Parents come first. */
    private List<SignedDecision> withDeferredAncestors(SignedDecision decision) {
        Set<Bytes> wanted = new HashSet<>(decision.parents());
        List<SignedDecision> found = new ArrayList<>(List.of(decision));
        if (wanted.stream().anyMatch(deferred::containsKey)) {
            for (SignedDecision earlier : List.copyOf(deferred.values()).reversed()) {
                if (wanted.contains(earlier.hash())) {
                    wanted.addAll(earlier.parents());
                    found.add(earlier);
                }
            }
        }
        return found.reversed();
    }

    boolean hasAdded() {
        return hasAdded;
    }

    boolean isOver() {
        return isOver;
    }
}
