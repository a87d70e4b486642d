package io.meshd.node.diagnosis;

import io.meshd.identity.NaturalOrder;
import io.meshd.identity.PublicKey;
import io.meshd.nat.relay.ClientChannelView;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.sessions.Relaying;
import io.meshd.protocol.Capability;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.RelayReason;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Explains why no relay helps to reach a peer that has no direct path. Part of {@link PathDiagnosis}. */
final class RelayDiagnosis {
    private static final String COMMON_MEMBER = "Keep a member online that both hosts reach directly, with a current "
            + "version of meshd and relay.serve = true.";

    private static final int NAMES_MAX = 5;

    private final OwnRecord own;
    private final Neighbours neighbours;
    private final Relaying relaying;

    RelayDiagnosis(OwnRecord own, Neighbours neighbours, Relaying relaying) {
        this.own = own;
        this.neighbours = neighbours;
        this.relaying = relaying;
    }

    /** Returns whether a relay has an open channel to the peer, so that datagrams reach it. */
    boolean hasOpen(PublicKey peer) {
        return relaying.channels(peer).stream().anyMatch(one -> one.isOpen() && neighbours.isPresent(one.relay()));
    }

    /** Returns whether other peers are marked as relays, and none of them is reached. */
    boolean areMarkedLost(long nowNanos, Neighbour peer) {
        List<Neighbour> marked = relays(peer).stream().filter(one -> one.grant().relayCapable()).toList();
        return !marked.isEmpty() && marked.stream().noneMatch(one -> isReached(nowNanos, one));
    }

    /** Returns whether any relay does not trust the peer. */
    boolean isUnknownToSome(PublicKey peer) {
        return relaying.channels(peer).stream().anyMatch(channel -> channel.reason() == RelayReason.UNKNOWN_PEER);
    }

    /** Says what each relay lacks to help with a peer that no host reaches. */
    Verdict withRelays(Verdict verdict, Neighbour peer) {
        List<Neighbour> serving = relays(peer).stream().filter(one -> one.hasCapability(Capability.RELAY)).toList();
        List<Neighbour> present = serving.stream().filter(Neighbour::isPresent).toList();
        List<Neighbour> absent = serving.stream().filter(one -> !one.isPresent()).toList();
        Verdict named = present.isEmpty()
                ? verdict
                : verdict.adding(names(present) + " could relay, given direct paths to both hosts.");
        Neighbour marked = present.stream().filter(one -> one.grant().relayCapable()).findFirst().orElse(null);
        PublicKey key = marked == null ? null : marked.key();
        if (marked != null && key != null) {
            named = named.adding("If " + marked.name() + " joined after " + peer.name() + " was cut off, run on "
                    + peer.name() + ": `meshd trust " + key.peerId() + " --name " + marked.name() + " --relay`.");
        }
        return absent.isEmpty()
                ? named
                : named.adding("Peers that could relay are not reached either (" + names(absent) + ").");
    }

    private List<Neighbour> relays(Neighbour peer) {
        return neighbours.all().stream()
                .filter(other -> other != peer && (other.grant().relayCapable() || relaying.isFallback(other)))
                .toList();
    }

    /** Explains why no relay is used for the peer. */
    Reason none(long nowNanos, Neighbour peer) {
        Reason found = ofRelays(nowNanos, peer);
        Reason reason = found.cause() == Cause.RELAY_REFUSES || found.cause() == Cause.NO_ANSWER
                ? withLostMarked(nowNanos, peer, found)
                : found;
        List<Neighbour> unwilling = neighbours.all().stream()
                .filter(other -> other != peer && other.grant().isFallbackRelay()
                        && isReached(nowNanos, other) && !other.hasCapability(Capability.RELAY))
                .toList();
        return unwilling.isEmpty() || (reason.cause() != Cause.NO_RELAY && reason.cause() != Cause.RELAY_REFUSES)
                ? reason
                : new Reason(reason.cause(), reason.because() + " This host reaches " + names(unwilling)
                        + ", but relay.serve is false there.", reason.remedy());
    }

    /** Puts first that the marked relays are lost, if they are, because their return would help. */
    Reason withLostMarked(long nowNanos, Neighbour peer, Reason reason) {
        List<Neighbour> marked = relays(peer).stream().filter(one -> one.grant().relayCapable()).toList();
        return !areMarkedLost(nowNanos, peer)
                ? reason
                : new Reason(reason.cause(), "No marked relay is reached (" + names(marked) + "). " + reason.because(),
                        "See `meshd why " + marked.getFirst().name() + "`."
                                + (reason.remedy() == null ? "" : " " + reason.remedy()),
                        reason.distrust());
    }

    private Reason ofRelays(long nowNanos, Neighbour peer) {
        if (!own.settings().relay().allowed()) {
            return new Reason(Cause.RELAYS_OFF_HERE, "policy.allow_relay is false here, so no relay is used.",
                    "Set policy.allow_relay to true here.");
        }
        if (peer.hasCapability(Capability.NO_RELAYED)) {
            return new Reason(Cause.RELAYS_OFF_THERE, "policy.allow_relay is false on " + peer.name() + ".",
                    "Set policy.allow_relay to true on " + peer.name() + ".");
        }
        List<Neighbour> marked = relays(peer);
        if (marked.isEmpty() && hasOtherMembers(peer)) {
            return new Reason(Cause.NO_RELAY, "No other member is known to offer relaying.", COMMON_MEMBER);
        }
        if (marked.isEmpty()) {
            return new Reason(Cause.NO_RELAY, "No other peer is trusted as a relay here.", trustCommonRelay(peer));
        }
        List<Neighbour> serving = marked.stream().filter(other -> other.hasCapability(Capability.RELAY)).toList();
        if (serving.isEmpty()) {
            return new Reason(Cause.NO_RELAY, "No trusted relay offers to relay (" + names(marked) + ").",
                    "Check that meshd runs on " + names(marked) + ", with relay.serve = true.");
        }
        List<Neighbour> reached = serving.stream()
                .filter(relay -> isReached(nowNanos, relay)).toList();
        if (reached.isEmpty()) {
            return new Reason(Cause.NO_RELAY, "This host has no direct path to a peer that relays ("
                    + names(serving) + ").",
                    hasOtherMembers(peer)
                            ? COMMON_MEMBER
                            : "See `meshd why " + serving.getFirst().name() + "`." + fallbackAdvice(peer));
        }
        PublicKey key = peer.key();
        for (ClientChannelView channel : key == null ? List.<ClientChannelView>of() : relaying.channels(key)) {
            if (channel.reason() != null) {
                return refused(peer, neighbours.name(channel.relay()), channel.relay(), channel.reason());
            }
        }
        // A fallback relay is asked only for a peer that some member reaches.
        return peer.isPresent() || reached.stream().anyMatch(relay -> relay.grant().relayCapable())
                ? new Reason(Cause.TRYING, "meshd is asking a relay.")
                : new Reason(Cause.NO_ANSWER, "No other member reaches it either.");
    }

    private Reason refused(Neighbour peer, String relay, PublicKey relayKey, RelayReason reason) {
        String the = "The relay " + relay;
        return new Reason(Cause.RELAY_REFUSES, switch (reason) {
            case GONE, WHICH -> "The connection through the relay " + relay + " has ended. meshd asks it again.";
            case NOT_SERVING -> the + " refuses, because relay.serve is false there.";
            case UNKNOWN_PEER -> the + " does not trust " + peer.name() + ".";
            case UNREACHABLE -> the + " has no direct path to " + peer.name() + ".";
            case QUOTA -> the + " already serves as many peers as relay.max_peers allows.";
            case REFUSED -> peer.name() + " does not trust " + relay + " as a relay, or does not trust this host."
                    + (hasOtherMembers(peer) && !peer.hasCapability(Capability.FALLBACK_RELAY)
                            ? " Its version of meshd may be too old for fallback relays."
                            : "");
        }, remedy(peer, relay, relayKey, reason));
    }

    private @Nullable String remedy(Neighbour peer, String relay, PublicKey relayKey, RelayReason reason) {
        PublicKey key = peer.key();
        return switch (reason) {
            case GONE, WHICH -> null;
            case NOT_SERVING -> "Set relay.serve to true on " + relay + ".";
            case UNKNOWN_PEER -> "Run on " + relay + ": meshd trust " + (key == null ? "KEY" : key.peerId())
                    + " --add --name " + peer.name();
            case UNREACHABLE -> hasOtherMembers(peer) ? COMMON_MEMBER : trustCommonRelay(peer);
            case QUOTA -> "Increase relay.max_peers on " + relay + ", or use another relay.";
            case REFUSED -> "Run on " + peer.name() + ": meshd trust " + relayKey.peerId() + " --add --name " + relay
                    + " --relay, and: meshd trust " + own.current().node().peerId() + " --add --name "
                    + own.settings().name();
        };
    }

    private static boolean isReached(long nowNanos, Neighbour relay) {
        return relay.isPresent() && Relaying.isDirect(nowNanos, relay) && relay.paths != null
                && relay.paths.pathClass() != PathClass.NONE;
    }

    private boolean hasOtherMembers(Neighbour peer) {
        return neighbours.all().stream().anyMatch(other -> other != peer && other.grant().isFallbackRelay());
    }

    private static String trustCommonRelay(Neighbour peer) {
        return "Run on both hosts, for a peer that both reach directly: `meshd trust NAME --add --relay`."
                + fallbackAdvice(peer);
    }

    private static String fallbackAdvice(Neighbour peer) {
        return peer.hasCapability(Capability.LOG) && !peer.grant().isFallbackRelay()
                ? " If an administrator has turned fallback relays off, `meshd fallback-relays on` helps too."
                : "";
    }

    private static String names(List<Neighbour> some) {
        return some.stream().map(Neighbour::name).sorted(NaturalOrder.INSTANCE).limit(NAMES_MAX)
                .collect(Collectors.joining(", "))
                + (some.size() > NAMES_MAX ? ", …" : "");
    }
}
