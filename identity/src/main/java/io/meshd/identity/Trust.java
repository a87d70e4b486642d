package io.meshd.identity;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The trusted peers and their prefixes, as an immutable and consistent set.
 *
 * <p>No peer is in it twice, all peers have different tunnel keys, and no address has two owners. This node refuses
 * peers that are not in it. Safe to share between threads.
 */
public final class Trust {
    /** Fewest characters of a peer id that identify a peer. */
    public static final int PEER_ID_PREFIX_MIN = 6;

    private final Self self;
    private final List<TrustedPeer> peers;
    private final List<Prefix> ownPrefixes;
    private final Map<TunnelKey, TrustedPeer> byTunnelKey = new LinkedHashMap<>();
    private final Map<PublicKey, TrustedPeer> byKey = new LinkedHashMap<>();
    private final Map<String, TrustedPeer> byName = new LinkedHashMap<>();

    Trust(Self self, List<TrustedPeer> peers) {
        this.self = self;
        this.peers = List.copyOf(peers);
        this.ownPrefixes = List.copyOf(TrustBuilder.ownPrefixes(self));
        for (TrustedPeer peer : this.peers) {
            byTunnelKey.put(peer.tunnelKey(), peer);
            byName.put(peer.name(), peer);
            PublicKey key = peer.key();
            if (key != null) {
                byKey.put(key, peer);
            }
        }
    }

    /** What this trust was built with. The configuration may differ: it can have a former key of the exit node. */
    public Self self() {
        return self;
    }

    /**
     * The same trust with fewer WireGuard devices, or other names for them.
     *
     * @param names gives each device its name, or null to drop it. A device keeps its name if another peer has that one.
     */
    public Trust withDevices(Function<TrustedPeer, @Nullable String> names) {
        Set<String> taken = new HashSet<>(byName.keySet());
        List<TrustedPeer> left = new ArrayList<>();
        for (TrustedPeer peer : peers) {
            String name = peer.isStock() ? names.apply(peer) : peer.name();
            if (name != null) {
                left.add(taken.add(name) && peer.entry() instanceof AuthorizedKey.Stock device
                        ? new TrustedPeer(device.named(name, device.pskFile()), peer.source(), peer.tunnelKey(),
                                peer.prefixes())
                        : peer);
            }
        }
        return left.equals(peers) ? this : new Trust(self, left);
    }

    /**
     * The data of this node that trust depends on.
     *
     * @param configuredPrefixes its configured prefixes, without derived addresses
     * @param ranges             the ranges of derived addresses
     * @param exit               the only peer that has the default routes; null if the entries decide
     */
    public record Self(PublicKey key, List<Prefix> configuredPrefixes, OverlayAddresses ranges,
            @Nullable PublicKey exit) {
        public Self {
            configuredPrefixes = List.copyOf(configuredPrefixes);
        }

        /** A node whose trust entries decide about default routes. */
        public Self(PublicKey key, List<Prefix> configuredPrefixes, OverlayAddresses ranges) {
            this(key, configuredPrefixes, ranges, null);
        }
    }

    /** The result of {@link #build}. */
    public sealed interface Result {}

    /**
     * The entries do not contradict each other.
     *
     * @param notes derived addresses that already belong to somebody else, for warnings
     */
    public record Consistent(Trust trust, List<Note> notes) implements Result {}

    /**
     * The entries contradict each other, so none of them is trusted. Contains all contradictions, in order of entries.
     */
    public record Contradictory(List<Conflict> conflicts) implements Result {}

    /** How an entry can contradict another one or this node. */
    public enum ConflictKind {
        /** The entry has this node's own key. */
        OWN_KEY,
        /** The same key under two names. */
        SAME_KEY,
        /** Two keys under one name. */
        SAME_NAME,
        /** Same name and key as another entry, but other options. */
        DISAGREEMENT,
        /** A different key with the same X25519 image as that of another peer or this node. */
        TWIN,
        /** A prefix overlaps that of another peer or this node. */
        OVERLAP,
        /** Another peer or this node also has a default route. */
        SECOND_DEFAULT_ROUTE
    }

    /**
     * One contradiction.
     *
     * @param name    the later of the entries concerned
     * @param source  where that entry was written
     * @param message the contradiction in one sentence, including sources
     */
    public record Conflict(ConflictKind kind, String name, String source, String message) {
        @Override
        public String toString() {
            return source + ": " + message;
        }
    }

    /**
     * A peer gets no derived address, because the address already belongs to another peer, a configured prefix or this
     * node.
     *
     * @param name    the peer without the address
     * @param key     its key
     * @param address the address
     * @param holder  the owner of the address: a name, or null for this node
     */
    public record Note(String name, PublicKey key, IpAddress address, @Nullable String holder) {
        public String problem() {
            String keeper = holder == null ? "this host" : holder;
            return name + " has no " + (address.isV6() ? "IPv6" : "IPv4") + " address: its derived address " + address
                    + " belongs to " + keeper;
        }

        /** The command that grants the peer another address. */
        public String command() {
            return "meshd trust " + key.peerId() + " --name " + name + " --add --prefix ADDRESS/" + address.bits();
        }

        @Override
        public String toString() {
            return problem() + ". Set another one in its configuration, and run here: " + command();
        }
    }

    /** The result of {@link #find}. */
    public sealed interface Lookup {}

    /** One peer. */
    public record Found(TrustedPeer peer) implements Lookup {}

    /** The text is the beginning of more than one peer id. */
    public record Ambiguous(List<TrustedPeer> peers) implements Lookup {}

    /** No peer was found; {@code suggestion} is a similar name, or null. */
    public record Unknown(@Nullable String suggestion) implements Lookup {}

    /**
     * Checks entries against each other and against this node.
     *
     * @param entries in the order in which they were trusted: if two have the same derived address, the earlier one
     *                keeps it
     * @param now     the present time; expired entries are left out
     */
    public static Result build(Self self, List<TrustEntry> entries, Instant now) {
        return new TrustBuilder(self).build(entries.stream().filter(entry -> !entry.isExpired(now)).toList());
    }

    /**
     * The keys on both sides of all contradictions among entries. Empty when {@link #build} finds none.
     *
     * @param now as for {@link #build}
     */
    public static Set<TunnelKey> disputed(Self self, List<TrustEntry> entries, Instant now) {
        TrustBuilder builder = new TrustBuilder(self);
        Result _ = builder.build(entries.stream().filter(entry -> !entry.isExpired(now)).toList());
        return Set.copyOf(builder.disputed());
    }

    /** A set without peers. */
    public static Trust empty(Self self) {
        return new Trust(self, List.of());
    }

    /** All peers, in the order in which they were trusted. */
    public List<TrustedPeer> peers() {
        return peers;
    }

    /**
     * The prefixes of this node: the configured ones, and the derived address in each address family without a
     * configured one.
     */
    public List<Prefix> ownPrefixes() {
        return ownPrefixes;
    }

    /** The peer with this identity, or null. */
    public @Nullable TrustedPeer peer(PublicKey key) {
        return byKey.get(key);
    }

    /** The peer with this tunnel key, or null. */
    public @Nullable TrustedPeer peer(TunnelKey key) {
        return byTunnelKey.get(key);
    }

    /** The peer with exactly this name, or null. */
    public @Nullable TrustedPeer peer(String name) {
        return byName.get(name);
    }

    /**
     * The peer that an operator names: by name, by peer id, or by a unique beginning of a peer id with at least
     * {@link #PEER_ID_PREFIX_MIN} characters.
     */
    public Lookup find(String typed) {
        // Names and peer_ids are in lower case.
        String text = FileText.strip(typed).toLowerCase(Locale.ROOT);
        TrustedPeer named = byName.get(text);
        if (named != null) {
            return new Found(named);
        }
        if (text.length() >= PEER_ID_PREFIX_MIN) {
            List<TrustedPeer> matching = new ArrayList<>();
            byKey.forEach((key, peer) -> {
                if (key.peerId().startsWith(text)) {
                    matching.add(peer);
                }
            });
            if (!matching.isEmpty()) {
                return matching.size() == 1 ? new Found(matching.getFirst()) : new Ambiguous(List.copyOf(matching));
            }
        }
        return new Unknown(Suggestion.nearest(text, byName.keySet()));
    }

    /** Peers whose trust has expired since this was built. */
    public List<TrustedPeer> expiredAt(Instant now) {
        return peers.stream().filter(peer -> {
            Expiry expires = peer.expires();
            return expires != null && expires.isPast(now);
        }).toList();
    }

    /** When the next trust expires, or null when none does. */
    public @Nullable Instant nextExpiry() {
        Instant next = null;
        for (TrustedPeer peer : peers) {
            Expiry expires = peer.expires();
            if (expires != null && (next == null || expires.moment().isBefore(next))) {
                next = expires.moment();
            }
        }
        return next;
    }
}
