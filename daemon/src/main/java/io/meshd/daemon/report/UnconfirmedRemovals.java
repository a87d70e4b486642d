package io.meshd.daemon.report;

import io.meshd.control.Overview;
import io.meshd.control.Texts;
import io.meshd.daemon.core.RemovedPeers;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.MemberState;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The members that may lack a removal, as after that of their relay. An administrator host warns if one of them runs.
 * Members that are merely offline are no reason, because they get the decision when they return. Thread-safe.
 */
final class UnconfirmedRemovals {
    /** A peer that was last heard so shortly before a removal was online then. */
    private static final Duration ONLINE = Duration.ofMinutes(1);

    /** A removal takes effect within this time. */
    private static final Duration APPLYING = Duration.ofSeconds(2);

    private static final String RUNNING = "running";

    /** The last one first. */
    private final List<Removal> removals = new ArrayList<>();

    /** {@code members} are those that may lack it, each with whether it is known to have run since. */
    private record Removal(PublicKey host, String name, Instant at, Map<PublicKey, Boolean> members) {}

    /**
     * What the node knows of its peers since its start.
     *
     * @param calledNanos when a peer has last called through the DHT; null if never
     */
    record Peers(Collection<NeighbourView> all, Predicate<PublicKey> hasConfirmed,
            Function<PublicKey, @Nullable Long> calledNanos, ReportBuilder.Moments moments) {
        boolean isAfter(@Nullable Long nanos, Instant other) {
            Instant time = moments.of(nanos);
            return time != null && time.isAfter(other);
        }
    }

    /** Continues from a {@link #text}. Lines that cannot be understood are left out. */
    UnconfirmedRemovals(String text) {
        for (String[] words : text.lines().map(line -> line.split(" ", -1)).filter(all -> all.length == 5).toList()) {
            PublicKey host = PublicKey.ofPeerId(words[0]);
            PublicKey member = PublicKey.ofPeerId(words[3]);
            try {
                if (host != null && member != null && NodeName.isValid(words[1])) {
                    Instant at = Instant.parse(words[2]);
                    Removal known = find(host);
                    (known == null ? add(host, words[1], at) : known).members.put(member, words[4].equals(RUNNING));
                }
            } catch (DateTimeParseException _) {
                // The other lines may be whole.
            }
        }
    }

    /** A line for each removal and member. */
    synchronized String text() {
        StringBuilder text = new StringBuilder();
        for (Removal removal : removals) {
            removal.members.forEach((member, hasRun) -> text.append(String.join(" ", removal.host.peerId(),
                    removal.name, removal.at.toString(), member.peerId(), hasRun ? RUNNING : "offline")).append('\n'));
        }
        return text.toString();
    }

    private @Nullable Removal find(PublicKey host) {
        return removals.stream().filter(removal -> removal.host.equals(host)).findFirst().orElse(null);
    }

    private Removal add(PublicKey host, String name, Instant at) {
        Removal removal = new Removal(host, name, at, new TreeMap<>());
        removals.removeIf(former -> former.host.equals(host));
        removals.add(removal);
        removals.sort(Comparator.comparing(Removal::at).reversed());
        if (removals.size() > RemovedPeers.PEERS_MAX) {
            removals.removeLast();
        }
        return removal;
    }

    /** Forgets the removals of these hosts. */
    synchronized void forget(Predicate<PublicKey> hosts) {
        removals.removeIf(removal -> hosts.test(removal.host));
    }

    /** Whether {@link #update} could change anything. */
    synchronized boolean isOpen(List<Overview.Removed> removed) {
        return removed.stream().anyMatch(this::isNew) || removals.stream().anyMatch(one -> !one.members.isEmpty());
    }

    /** Only the removals of this run have a name. */
    private boolean isNew(Overview.Removed host) {
        return host.name() != null && removals.stream()
                .noneMatch(known -> known.at.equals(host.at()) && known.host.peerId().equals(host.peerId()));
    }

    /** Adds all members for a new removal, and takes out those that have it. */
    synchronized void update(List<Overview.Removed> removed, Peers peers) {
        Map<PublicKey, NeighbourView> byKey = new HashMap<>();
        peers.all.stream().filter(peer -> peer.grant().key() != null)
                .forEach(peer -> byKey.put(Objects.requireNonNull(peer.grant().key()), peer));
        for (Overview.Removed host : removed) {
            PublicKey key = isNew(host) ? PublicKey.ofPeerId(host.peerId()) : null;
            if (key != null) {
                Removal removal = add(key, Objects.requireNonNull(host.name()), host.at());
                byKey.keySet().stream().filter(member -> !member.equals(key))
                        .forEach(member -> removal.members.put(member, false));
            }
        }
        Instant now = peers.moments.now();
        removals.removeIf(removal -> !removal.at.isAfter(now.minus(RemovedPeers.LATELY)));
        for (Removal removal : removals) {
            // Soon after the removal, a member whose only path has ended still counts as alive.
            boolean isSettled = now.minus(ONLINE).isAfter(removal.at);
            byKey.forEach((key, peer) -> removal.members.computeIfPresent(key, (_, hasRun) -> {
                boolean hasIt = peers.hasConfirmed.test(key) || (isSettled && peer.state() == MemberState.ALIVE)
                        || peers.isAfter(peer.lastHeardNanos(), removal.at.plus(APPLYING));
                return hasIt ? null : hasRun || hasRun(key, peer, removal.at, peers);
            }));
        }
    }

    private static boolean hasRun(PublicKey key, NeighbourView peer, Instant removal, Peers peers) {
        return (peer.state() != MemberState.LEFT && peers.isAfter(peer.lastHeardNanos(), removal.minus(ONLINE)))
                || peers.isAfter(peers.calledNanos.apply(key), removal);
    }

    synchronized List<String> warnings(Collection<NeighbourView> neighbours) {
        List<String> warnings = new ArrayList<>();
        for (Removal removal : removals) {
            List<NeighbourView> open = neighbours.stream().filter(peer -> peer.state() != MemberState.ALIVE
                    && peer.grant().key() != null && removal.members.containsKey(peer.grant().key())).toList();
            open.stream().filter(peer -> removal.members.getOrDefault(peer.grant().key(), false)).findFirst()
                    .ifPresent(running -> warnings.add("the removal of " + removal.name + " is not confirmed by "
                            + Texts.list(open.stream().map(peer -> peer.grant().name()).toList())
                            + ", to which this host has no path: see `meshd why " + running.grant().name()
                            + "`. If `meshd peers` there still lists " + removal.name + ", untrust it there too"));
        }
        return warnings;
    }
}
