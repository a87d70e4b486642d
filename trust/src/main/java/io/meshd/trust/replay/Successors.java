package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Finds whom a key in the policy means today: the host that has renewed it or has used its invitation, or whoever has
 * {@linkplain Change.Succeed succeeded} that. Statements are not copied to a successor, so a removal that did not know
 * the successor applies to it too. One thread at a time.
 */
final class Successors {

    /**
     * Leads from a host or device to its successor.
     *
     * @param returns the decisions that have brought the former key back since, as a newcomer
     */
    private record Link(LogEntry entry, PublicKey next, List<LogEntry> returns) {}

    private final Replay replay;
    private final Map<PublicKey, List<Link>> links = new HashMap<>();
    /** Keys that are meant for one host or device, oldest first. The first invitation that is used counts. */
    private final Map<PublicKey, List<PublicKey>> alternatives = new HashMap<>();
    /** The decisions that have admitted each host and added each device. */
    private final Map<PublicKey, List<LogEntry>> arrivals = new HashMap<>();
    private final Map<PublicKey, PublicKey> holders = new HashMap<>();

    Successors(Replay replay, List<Amendment> amendments) {
        this.replay = replay;
        replay.roster().hosts().forEach(host -> arrivals.put(host.key(), new ArrayList<>(
                replay.about(host.key()).stream().filter(entry -> entry.change() instanceof Change.Admit).toList())));
        amendments.stream().filter(one -> one.form() != Change.Amend.Form.RESTATED)
                .forEach(one -> one.added().stream().filter(Statement.Device.class::isInstance)
                        .forEach(device -> arrivals
                                .computeIfAbsent(((Statement.Device) device).key(), _ -> new ArrayList<>())
                                .add(one.entry())));
        for (LogEntry entry : replay.ordered()) {
            if (entry.change() instanceof Change.Succeed(PublicKey former, PublicKey next) && !former.equals(next)
                    && replay.standing(entry) == Authority.Standing.COUNTS) {
                link(entry, former, next);
            }
        }
    }

    private void link(LogEntry entry, PublicKey former, PublicKey next) {
        if (replay.hasInvitation(former)) {
            join(former, next);
            return;
        }
        PublicKey key = replay.present(former);
        List<Link> others = links.computeIfAbsent(key, _ -> new ArrayList<>());
        if (!others.isEmpty() && !entry.knows(others.getLast().entry)) {
            join(others.getLast().next, next);
        }
        others.add(new Link(entry, next, arrivals(key).stream()
                .filter(one -> one.knows(entry) && replay.ofAdmission(one) != Authority.Standing.VOID).toList()));
    }

    private void join(PublicKey first, PublicKey other) {
        List<PublicKey> all = alternatives.computeIfAbsent(first, _ -> new ArrayList<>(List.of(first)));
        if (alternatives.putIfAbsent(other, all) == null) {
            all.add(other);
        }
    }

    private List<LogEntry> arrivals(PublicKey key) {
        return arrivals.getOrDefault(key, List.of());
    }

    /** The key that is meant where a decision has this one. */
    PublicKey holder(PublicKey key, LogEntry at) {
        PublicKey holder = holders.get(key);
        if (holder != null) {
            return holder;
        }
        Set<LogEntry> passed = new HashSet<>(Set.of(at));
        boolean isSameForAll = true;
        for (PublicKey next = key;;) {
            List<PublicKey> keys = alternatives.getOrDefault(next, List.of(next));
            LogEntry use = keys.stream().map(replay::use).filter(Objects::nonNull).min(LogEntry.ORDER).orElse(null);
            holder = replay.present(use == null ? keys.getLast() : ((Change.Admit) use.change()).host());
            if (use != null) {
                passed.add(use);
            }
            List<Link> onward = links.getOrDefault(holder, List.of());
            isSameForAll &= onward.stream().allMatch(link -> link.returns.isEmpty());
            Link link = onward.stream().filter(one -> !passed.contains(one.entry) && one.returns.stream().noneMatch(
                    back -> passed.stream().anyMatch(known -> known.equals(back) || known.knows(back))))
                    .findFirst().orElse(null);
            if (link == null) {
                break;
            }
            passed.add(link.entry);
            next = link.next;
        }
        if (isSameForAll) {
            holders.put(key, holder);
        }
        return holder;
    }

    /** Whether somebody who knew this removal of a host has named its successor, so that it ends no statement. */
    boolean isSucceeded(PublicKey host, LogEntry removal) {
        return links.getOrDefault(host, List.of()).stream().anyMatch(link -> link.entry.knows(removal)
                && arrivals(host).stream().noneMatch(again -> again.knows(removal) && link.entry.knows(again)));
    }

    /** The successions of a host that a removal of it defeats. */
    Stream<LogEntry> unaware(PublicKey host, LogEntry removal) {
        return links.getOrDefault(host, List.of()).stream().map(Link::entry)
                .filter(entry -> !entry.knows(removal) && !removal.knows(entry));
    }

    /** For each present key, the decisions by which others may have heard of it or its predecessors. */
    Map<PublicKey, List<LogEntry>> origins() {
        Map<PublicKey, List<LogEntry>> origins = new HashMap<>();
        BiConsumer<PublicKey, LogEntry> note = (key, entry) -> origins
                .computeIfAbsent(holder(key, entry), _ -> new ArrayList<>()).add(entry);
        arrivals.forEach((key, entries) -> entries.forEach(entry -> note.accept(key, entry)));
        replay.invitations().forEach(entry -> note.accept(((Change.Invite) entry.change()).guest(), entry));
        return origins;
    }
}
