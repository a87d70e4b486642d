package io.meshd.daemon.core;

import io.meshd.daemon.log.Field;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes events to the log for the operator: one line for each change, none for repetitions.
 *
 * <p>Names of peers are those of the local trust. Thread-safe.
 */
public final class EventLog implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.node");
    private static final int WARNINGS_MAX = 32;
    private static final long CLAIM_EACH_NANOS = 60_000_000_000L;
    private static final int CLAIMS_MAX = 1024;
    /** Two daemons with one key replace each other about every half minute. */
    private static final Duration CLONE_RETURNS = Duration.ofMinutes(3);
    private static final Duration DEVICE_CLONE_RETURNS = Duration.ofMinutes(2);

    private final LongSupplier clock;
    /** By their texts, oldest first. */
    private final SequencedMap<String, Warning> warnings = new LinkedHashMap<>();
    /** When warnings of {@link #event} end. Guarded by {@link #warnings}. */
    private final Map<String, Long> ends = new HashMap<>();
    /** When a refused claim of each peer was last logged; the oldest first. */
    private final Map<PublicKey, Long> claims = new LinkedHashMap<>();
    /** Warnings of peers that have removed this host. */
    private final Map<TunnelKey, Warning> removedBy = new ConcurrentHashMap<>();
    /** Warnings about the present configuration and trust. */
    private List<Warning> standing = List.of();
    private final RemovedPeers removed = new RemovedPeers(InstantSource.system());
    /** Those that this host follows; none in a mesh that was set up by hand. */
    private volatile Set<PublicKey> administrators = Set.of();
    /** Guards itself. */
    private final ClonedDevices clones = new ClonedDevices();
    private volatile Set<TunnelKey> devices = Set.of();
    private volatile Map<PublicKey, String> names = Map.of();
    private volatile Map<TunnelKey, String> tunnelNames = Map.of();

    public EventLog() {
        this(System::nanoTime);
    }

    /** {@code clock} returns monotonic nanoseconds. */
    EventLog(LongSupplier clock) {
        this.clock = clock;
    }

    @Override
    public void follow(Snapshot now) {
        standing(now.warnings());
        administrators = now.trust().peers().stream().map(TrustedPeer::entry)
                .flatMap(entry -> entry instanceof AuthorizedKey.Member member && member.introducer()
                        ? Stream.of(member.key())
                        : Stream.empty())
                .collect(Collectors.toSet());
        names(now.names(), now.tunnelNames());
        devices = now.trust().peers().stream().filter(TrustedPeer::isStock).map(TrustedPeer::tunnelKey)
                .collect(Collectors.toSet());
        synchronized (clones) {
            clones.retain(devices);
        }
        Map<PublicKey, String> lasting = now.names();
        lasting.keySet().removeIf(now::isEphemeral);
        removed.follow(lasting, now.setup().store()::present);
    }

    /** The peers whose trust ended lately. */
    public RemovedPeers removed() {
        return removed;
    }

    /** Sets the names of peers for later log lines. */
    void names(Map<PublicKey, String> byKey, Map<TunnelKey, String> byTunnelKey) {
        names = Map.copyOf(byKey);
        tunnelNames = Map.copyOf(byTunnelKey);
        // Nobody waits for peers that this host has removed as well.
        removedBy.keySet().stream().filter(peer -> !byTunnelKey.containsKey(peer)).toList().forEach(this::trustsAgain);
    }

    public String name(PublicKey key) {
        return names.getOrDefault(key, key.peerId().substring(0, 8));
    }

    public String name(TunnelKey key) {
        return tunnelNames.getOrDefault(key, "a new or removed peer");
    }

    public void happened(Event event) {
        switch (event) {
            case Event.SessionEstablished(var peer, var via, var initiator) -> {
                trustsAgain(peer);
                if (devices.contains(peer)) {
                    deviceConnected(peer, via);
                }
                LOG.log(System.Logger.Level.DEBUG, "session with {0} by {1}, {2}", peer(peer),
                        endpoint("endpoint", via),
                        Field.of("initiated", initiator ? "initiated here" : "initiated there"), relay(via));
            }
            case Event.TrustEnded(var peer) -> {
                String text = name(peer) + " does not trust this host any more";
                if (administrators.isEmpty() || administrators.contains(peer)) {
                    Warning warning = Warning.of(Warning.Kind.DISTRUSTED, text,
                            administrators.isEmpty()
                                    ? "if it has left for good, run `meshd untrust " + name(peer)
                                            + "`; else ask for its trust or a new invitation"
                                    : "to join again, ask for a new invitation");
                    exchange(removedBy.put(peer.tunnelKey(), warning), warning);
                } else {
                    // A member says this when it leaves the mesh.
                    LOG.log(System.Logger.Level.INFO, "{0}", text);
                }
            }
            case Event.SessionExpired(var peer) ->
                LOG.log(System.Logger.Level.DEBUG, "the session with {0} has expired", peer(peer));
            case Event.HandshakeGaveUp(var peer) ->
                LOG.log(System.Logger.Level.INFO, "no answer from {0} for 90 s", peer(peer));
            case Event.MemberChanged(var peer, var from, var to) -> LOG.log(level(from, to),
                    "{0} is {1}, was {2}", peer(peer), constant("state", to), constant("was", from), id(peer));
            case Event.PathChosen(var peer, var from, var to, var reason) -> LOG.log(System.Logger.Level.INFO,
                    "path to {0}: {1}, was {2}: {3}", peer(peer), endpoint("endpoint", to), endpoint("was", from),
                    Field.of("reason", reason), relay(to), id(peer));
            case Event.RecordLearned(var record) -> LOG.log(System.Logger.Level.DEBUG,
                    "record {0}/{1} of {2}", Field.of("epoch", Long.toString(record.epoch())),
                    Field.of("sequence", Long.toString(record.sequence())), peer(record.node()), id(record.node()));
            case Event.IdentityConflict(var node, var epoch) -> event(new Warning(Warning.Kind.CLONED_KEY,
                    "two daemons use the key of " + name(node) + " (run " + epoch + ")",
                    "stop meshd on the machine that is the copy", name(node)), CLONE_RETURNS);
            case Event.ClaimRefused(var node, var kind, var what) -> claimRefused(node, kind, what);
            case Event.Dropped _,Event.HeardFrom _,Event.TimestampReserved _ -> {}
        }
    }

    /** A late answer on a busy host is enough for a suspicion. A true one ends with the line that the peer is dead. */
    private static System.Logger.Level level(MemberState from, MemberState to) {
        boolean isSuspicion = (from == MemberState.ALIVE && to == MemberState.SUSPECT)
                || (from == MemberState.SUSPECT && to == MemberState.ALIVE);
        return isSuspicion ? System.Logger.Level.DEBUG : System.Logger.Level.INFO;
    }

    private void deviceConnected(TunnelKey device, Endpoint from) {
        synchronized (clones) {
            if (!clones.isCloned(clock.getAsLong(), device, from)) {
                return;
            }
        }
        String name = name(device);
        event(new Warning(Warning.Kind.OTHER, "two devices seem to use the key of " + name
                + ", and take over each other's connection",
                "delete the tunnel on one of them, and add that device under another name with `meshd peer add NAME`",
                name, WarningCode.CLONED_DEVICE), DEVICE_CLONE_RETURNS);
    }

    private void trustsAgain(TunnelKey peer) {
        exchange(removedBy.remove(peer), null);
    }

    /**
     * Logs at most one refused claim a minute for each peer, because records arrive again and again.
     */
    private void claimRefused(PublicKey node, Event.ClaimFault kind, String what) {
        long now = clock.getAsLong();
        synchronized (claims) {
            Long last = claims.get(node);
            if (last != null && now - last < CLAIM_EACH_NANOS) {
                return;
            }
            claims.put(node, now);
            if (claims.size() > CLAIMS_MAX) {
                claims.remove(claims.keySet().iterator().next());
            }
        }
        switch (kind) {
            case NOT_TRUSTED -> LOG.log(System.Logger.Level.DEBUG, "a record of {0}, which is not trusted here",
                    peer(node), constant("claim", kind), id(node));
            case WRONG_NETWORK -> LOG.log(System.Logger.Level.WARNING,
                    "{0} is in the network {1}: node.network_id must be the same on all hosts", peer(node),
                    Field.of("network_id", what), constant("claim", kind), id(node));
            case WRONG_PREFIX -> LOG.log(System.Logger.Level.WARNING,
                    "{0} claims {1}, which the trust here does not grant: only if {1} belongs to {0}, run `meshd trust "
                            + "{0} --prefix {1} --add`",
                    peer(node),
                    Field.of("prefix", what), constant("claim", kind), id(node));
        }
    }

    private Field peer(PublicKey key) {
        return Field.peer(name(key));
    }

    private Field peer(TunnelKey key) {
        return Field.peer(name(key));
    }

    private static Field id(PublicKey key) {
        return Field.of("peer_id", key.peerId());
    }

    private static Field constant(String name, Enum<?> value) {
        return Field.of(name, value.name().toLowerCase(Locale.ROOT));
    }

    /** Address and port, or the name of the relay. */
    private Field endpoint(String name, @Nullable Endpoint endpoint) {
        return Field.of(name, endpoint instanceof Endpoint.Relayed(PublicKey relay, PublicKey _)
                ? "relay " + name(relay)
                : endpoint);
    }

    private Field relay(@Nullable Endpoint endpoint) {
        return Field.of("relay",
                endpoint instanceof Endpoint.Relayed(PublicKey relay, PublicKey _) ? name(relay) : null);
    }

    /**
     * Logs a warning for the operator, once. {@code status} shows it until it is {@link #resolved} or the daemon stops.
     */
    public void warning(Warning warning) {
        synchronized (warnings) {
            if (warnings.putIfAbsent(warning.text(), warning) != null) {
                return;
            }
            if (warnings.size() > WARNINGS_MAX) {
                ends.remove(warnings.pollFirstEntry().getKey());
            }
        }
        LOG.log(System.Logger.Level.WARNING, "{0}", warning.text());
    }

    /** The same for a warning of no special kind. */
    public void warning(WarningCode code, String text) {
        warning(Warning.of(code, text));
    }

    /** Warns of something that has just happened. The warning ends unless that happens again within this time. */
    public void event(WarningCode code, String text, Duration again) {
        event(Warning.of(code, text), again);
    }

    public void event(Warning warning, Duration again) {
        synchronized (warnings) {
            warning(warning);
            ends.put(warning.text(), clock.getAsLong() + again.toNanos());
        }
    }

    /** Warns that another program has removed an interface. Network tools that do so repeat it. */
    public void interfaceRemoved(String name) {
        event(WarningCode.INTERFACE, "another program removed the interface " + name
                + ", and meshd created it again: exclude it in your network tools", Duration.ofMinutes(10));
    }

    /** Removes a warning that no longer holds. */
    public void resolved(String text) {
        synchronized (warnings) {
            warnings.remove(text);
            ends.remove(text);
        }
    }

    /**
     * Replaces the earlier warning about a subject by the present one. Null stands for none. Both may be the same: if
     * newer warnings have displaced it, {@code status} shows it again.
     */
    public void exchange(@Nullable Warning before, @Nullable Warning now) {
        if (before != null && !before.equals(now)) {
            resolved(before.text());
        }
        if (now != null) {
            warning(now);
        }
    }

    /** The same for warnings of no special kind. */
    public void replace(WarningCode code, @Nullable String before, @Nullable String now) {
        exchange(before == null ? null : Warning.of(code, before), now == null ? null : Warning.of(code, now));
    }

    /** Replaces the warnings about configuration and trust, and logs the new ones. */
    void standing(List<Warning> all) {
        List<Warning> fresh;
        synchronized (warnings) {
            List<Warning> before = standing;
            standing = all.stream().distinct().limit(WARNINGS_MAX).toList();
            fresh = standing.stream().filter(one -> !before.contains(one)).toList();
        }
        fresh.forEach(one -> LOG.log(System.Logger.Level.WARNING, "{0}", one.text()));
    }

    /** The present warnings: those about configuration and trust, then the others, oldest first. */
    public List<Warning> present() {
        synchronized (warnings) {
            long now = clock.getAsLong();
            ends.keySet().stream().filter(text -> now - ends.getOrDefault(text, now) > 0).toList()
                    .forEach(this::resolved);
            return Stream.concat(standing.stream(), warnings.values().stream()).distinct().toList();
        }
    }

    /** Their texts. */
    public List<String> warnings() {
        return present().stream().map(Warning::text).toList();
    }
}
