package io.meshd.node.core;

import io.meshd.identity.Prefix;
import io.meshd.node.RouteView;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the owner that carries the packets for a prefix if several peers own it: the one with the least metric among
 * those present. Node thread.
 *
 * <p>If that owner leaves, the next one takes over at once. An owner that returns must be present for a while before it
 * gets the prefix back. Otherwise an unstable owner would interrupt connections each time.
 */
final class SharedPrefixes {
    /**
     * How long a returning owner must be present. Longer than a host needs to start, but short enough that nobody minds
     * waiting for the preferred owner.
     */
    static final long STEADY_NANOS = 30_000_000_000L;

    private final Map<Prefix, Neighbour> carriers = new HashMap<>();
    /** For each owner that has been away at some time: when it last left or returned. */
    private final Map<Claim, Long> backSince = new HashMap<>();
    private Set<Claim> active = Set.of();
    private long nextNanos = Deadlines.NEVER;

    private record Claim(Prefix prefix, Neighbour owner) {}

    /** An owner of a prefix with its route. */
    record Owned(Neighbour owner, RouteView route) {}

    /** Chooses one owner for each prefix. The routes of the others become inactive and name it as the reason. */
    List<Owned> choose(long nowNanos, List<Owned> all) {
        Map<Prefix, List<Owned>> byPrefix = new LinkedHashMap<>();
        all.forEach(owned -> byPrefix.computeIfAbsent(owned.route.prefix(), _ -> new ArrayList<>()).add(owned));
        byPrefix.values().removeIf(owners -> owners.size() == 1);
        carriers.keySet().retainAll(byPrefix.keySet());
        nextNanos = Deadlines.NEVER;
        updatePresence(nowNanos, byPrefix.values().stream().flatMap(List::stream).toList());
        if (byPrefix.isEmpty()) {
            return all;
        }
        byPrefix.forEach((prefix, owners) -> {
            Neighbour carrier = carrier(nowNanos, prefix, owners);
            if (carrier == null) {
                carriers.remove(prefix);
            } else {
                carriers.put(prefix, carrier);
            }
        });
        return all.stream().map(this::markInactive).toList();
    }

    private void updatePresence(long nowNanos, List<Owned> owners) {
        Set<Claim> before = active;
        active = owners.stream().filter(owned -> owned.route.active()).map(SharedPrefixes::claim)
                .collect(Collectors.toSet());
        Set<Claim> all = owners.stream().map(SharedPrefixes::claim).collect(Collectors.toSet());
        backSince.keySet().retainAll(all);
        for (Claim claim : all) {
            boolean hasGone = before.contains(claim) && !active.contains(claim);
            boolean isBack = !before.contains(claim) && active.contains(claim) && backSince.containsKey(claim);
            if (hasGone || isBack) {
                backSince.put(claim, nowNanos);
            }
        }
    }

    private static Claim claim(Owned owned) {
        return new Claim(owned.route.prefix(), owned.owner);
    }

    private @Nullable Neighbour carrier(long nowNanos, Prefix prefix, List<Owned> owners) {
        Neighbour current = carriers.get(prefix);
        boolean isCurrentActive = owners.stream().anyMatch(owned -> owned.owner == current && owned.route.active());
        List<Neighbour> inOrder = owners.stream().filter(owned -> owned.route.active()).map(Owned::owner)
                .sorted(Comparator.comparingInt(SharedPrefixes::metric)).toList();
        for (Neighbour owner : inOrder) {
            Long sinceNanos = backSince.get(new Claim(prefix, owner));
            if (!isCurrentActive || owner == current || sinceNanos == null
                    || Deadlines.isDue(sinceNanos + STEADY_NANOS, nowNanos)) {
                return owner;
            }
            nextNanos = Deadlines.earlier(nextNanos, sinceNanos + STEADY_NANOS);
        }
        return null;
    }

    private static int metric(Neighbour owner) {
        return owner.grant().traffic().metric();
    }

    private Owned markInactive(Owned owned) {
        Neighbour carrier = carriers.get(owned.route.prefix());
        return carrier == null || carrier == owned.owner || !owned.route.active()
                ? owned
                : new Owned(owned.owner, owned.route.inactive(
                        new RouteProblem(RouteProblem.Cause.STANDBY, carrier.name() + " carries it")));
    }

    /** Returns when {@link #choose} must be called again even if nothing has changed. */
    long nextDeadlineNanos() {
        return nextNanos;
    }
}
