package io.meshd.nat;

import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All candidates of one peer, with one {@link Path} for each endpoint.
 *
 * <p>The set is bounded. A source that names many endpoints displaces only its own: when a kind is at its limit, the
 * worst candidate of that kind goes. When the whole set is full, a new candidate can displace one of a weaker or equal
 * kind. Working, chosen and configured candidates are never displaced.
 */
final class CandidateSet {
    /** Most candidates of a peer. With eight of each common kind, this cuts off no real ones. */
    static final int CANDIDATES_MAX = 32;
    /** Most candidates of one kind: as many endpoints as a record may name. */
    static final int OF_KIND_MAX = 8;

    private final LinkedHashMap<Endpoint, Path> paths = new LinkedHashMap<>();

    @Nullable
    Path find(Endpoint endpoint) {
        return paths.get(endpoint);
    }

    /** Returns the paths in the order in which they were first named. */
    Collection<Path> paths() {
        return paths.values();
    }

    /** Adds a new candidate; returns null if there is no room. Never displaces {@code chosen}. */
    @Nullable
    Path add(Candidate candidate, long nowNanos, @Nullable Path chosen) {
        Path worstOfKind = null;
        Path worst = null;
        int ofKind = 0;
        Comparator<Path> worstFirst = worstFirst(nowNanos);
        for (Path path : paths.values()) {
            boolean sameKind = path.kind() == candidate.kind();
            ofKind += sameKind ? 1 : 0;
            if (path != chosen && isDisplaceable(path)) {
                worst = worse(worst, path, worstFirst);
                worstOfKind = sameKind ? worse(worstOfKind, path, worstFirst) : worstOfKind;
            }
        }
        if (ofKind >= OF_KIND_MAX) {
            return displace(worstOfKind, candidate, nowNanos);
        }
        if (paths.size() < CANDIDATES_MAX) {
            return put(candidate, nowNanos);
        }
        return displace(
                worst != null
                        && (worst.kind().compareTo(candidate.kind()) >= 0 || candidate.kind() == CandidateKind.DHT)
                                ? worst
                                : worstOfKind,
                candidate, nowNanos);
    }

    @Nullable
    Path remove(Endpoint endpoint) {
        return paths.remove(endpoint);
    }

    private @Nullable Path displace(@Nullable Path victim, Candidate candidate, long nowNanos) {
        if (victim == null) {
            return null;
        }
        paths.remove(victim.endpoint());
        return put(candidate, nowNanos);
    }

    private Path put(Candidate candidate, long nowNanos) {
        Path path = new Path(candidate.endpoint());
        path.addEvidence(candidate, nowNanos);
        paths.put(candidate.endpoint(), path);
        return path;
    }

    private static boolean isDisplaceable(Path path) {
        return !path.isUsable() && path.kind() != CandidateKind.CONFIGURED;
    }

    private static Path worse(@Nullable Path a, Path b, Comparator<Path> worstFirst) {
        return a == null || worstFirst.compare(b, a) < 0 ? b : a;
    }

    /**
     * Orders by the time since the last answer or call (never comes first), then by the weakest kind, then the oldest
     * mention.
     */
    private static Comparator<Path> worstFirst(long nowNanos) {
        return Comparator.<Path>comparingLong(path -> PathTimings.since(path.vouchedNanos(), nowNanos)).reversed()
                .thenComparing(Comparator.comparing(Path::kind).reversed())
                .thenComparing(Comparator.<Path>comparingLong(path -> nowNanos - path.namedNanos()).reversed());
    }

    /** The paths in the order in which a handshake tries them: the best direct one, the best relay, then the rest. */
    List<Path> toTry(@Nullable Path chosen) {
        List<Path> ordered = new ArrayList<>(paths.values());
        ordered.sort(Comparator.comparing((Path path) -> path != chosen).thenComparing(path -> !path.isDirect())
                .thenComparing(path -> !path.isUsable()).thenComparing(latestFirst(Path::vouchedNanos))
                .thenComparing(Path::kind).thenComparing(latestFirst(Path::namedNanos)));
        Path relay = ordered.stream().filter(path -> !path.isDirect()).findFirst().orElse(null);
        if (relay != null && relay != ordered.getFirst()) {
            ordered.remove(relay);
            ordered.add(1, relay);
        }
        return ordered;
    }

    /**
     * Whether a silent address answers another local port than the main one. A router's NAT entry for the main port
     * then leads nowhere, and ends only if nothing is sent there for minutes.
     */
    boolean isAnsweredElsewhere(Path silent) {
        return silent.isByMainPort() && !silent.isUsable() && paths.values().stream()
                .anyMatch(other -> other.isUsable() && other.isDirect() && !other.isByMainPort()
                        && ((Endpoint.Direct) other.endpoint()).address()
                                .equals(((Endpoint.Direct) silent.endpoint()).address()));
    }

    /** Returns the direct endpoints that worked over the node's main UDP port, the latest first. */
    List<Endpoint.Direct> lastGood() {
        List<Endpoint.Direct> endpoints = new ArrayList<>();
        paths.values().stream().filter(path -> path.answeredNanos() != Deadlines.NEVER)
                .sorted(latestFirst(Path::answeredNanos)).forEach(path -> {
                    if (path.endpoint() instanceof Endpoint.Direct direct && direct.isByOnePort()) {
                        endpoints.add(direct);
                    }
                });
        return endpoints;
    }

    /** Returns the paths as operators see them: the chosen one first, then by state and kind. */
    List<PathView> views(@Nullable Path chosen, long nowNanos) {
        return paths.values().stream()
                .sorted(Comparator.comparing((Path path) -> path != chosen).thenComparing(path -> !path.isUsable())
                        .thenComparing(Path::state).thenComparing(Path::kind))
                .map(path -> path.view(nowNanos, path == chosen)).toList();
    }

    /** Orders by a past time, the latest first and {@link Deadlines#NEVER} last. */
    private static Comparator<Path> latestFirst(ToLongFunction<Path> moment) {
        return (a, b) -> {
            long atA = moment.applyAsLong(a);
            long atB = moment.applyAsLong(b);
            if (atA == atB) {
                return 0;
            }
            return isLater(atA, atB) ? -1 : 1;
        };
    }

    private static boolean isLater(long atA, long atB) {
        return atA != Deadlines.NEVER && (atB == Deadlines.NEVER || atA - atB > 0);
    }

    /** The addresses of the direct paths that work, from whichever local socket. */
    Stream<InetSocketAddress> alive() {
        return paths.values().stream().filter(path -> path.state() == PathState.ALIVE).map(Path::endpoint)
                .filter(Endpoint.Direct.class::isInstance).map(direct -> ((Endpoint.Direct) direct).address());
    }

    /**
     * The silent addresses that are worth a try from another local port. The last place is for the one that was named
     * last, because those that worked before the peer moved would take all.
     */
    List<InetSocketAddress> unanswered(@Nullable Path chosen, int most) {
        List<Path> silent = toTry(chosen).stream().filter(path -> !path.isUsable() && path.isWorthOtherPort()).toList();
        return Stream
                .concat(silent.stream().limit(most - 1),
                        silent.stream().skip(most - 1).min(latestFirst(Path::namedNanos)).stream())
                .map(path -> ((Endpoint.Direct) path.endpoint()).address()).toList();
    }
}
