package io.meshd.discovery;

import io.meshd.protocol.MemberState;
import java.util.EnumMap;
import java.util.Map;

/**
 * Keeps trying to reach absent members, so that a network partition heals without any seed and a lost member is found
 * again.
 *
 * <p>Most absent members are switched off, and call by themselves when they return. So each is tried seldom, mostly at
 * one address. However many there are, one member of each {@link Group} is tried at a time.
 */
final class MemberReconnector {
    private static final long SECOND = 1_000_000_000L;
    private static final long INTERVAL_NANOS = 5 * SECOND;
    /** How long a lost member counts as recently lost. */
    private static final long RECENT_NANOS = 900 * SECOND;
    /** One in this many tries goes to all addresses of a member. */
    private static final int ALL_ADDRESSES_EVERY = 8;

    private enum Group {
        /** Most of these come back. */
        RECENT(0),
        /**
         * Has only public addresses. When it returns, its call passes a NAT in front of this node only if the NAT still
         * knows the last try, which most do for 30 s. While a relay is present, the call goes there.
         */
        PUBLIC(25),
        /** A partition heals within a minute. */
        OTHER(50);

        final long pauseNanos;

        Group(int seconds) {
            this.pauseNanos = seconds * SECOND - INTERVAL_NANOS / 2;
        }
    }

    private final Timers timers;
    private final MemberTable members;
    private final MembershipSender sender;
    private final TableSync sync;

    MemberReconnector(Timers timers, MemberTable members, MembershipSender sender, TableSync sync) {
        this.timers = timers;
        this.members = members;
        this.sender = sender;
        this.sync = sync;
    }

    /**
     * Starts the attempts, the first one {@code firstNanos} from now. The caller varies this time, so that nodes that
     * start together do not all try at once.
     */
    void start(long firstNanos) {
        timers.every(firstNanos, INTERVAL_NANOS, this::tryNext);
    }

    private void tryNext() {
        boolean hasRelay = members.all().stream().anyMatch(peer -> peer.isPresent() && peer.isRelay());
        Map<Group, MemberEntry> next = new EnumMap<>(Group.class);
        for (MemberEntry peer : members.all()) {
            if (!peer.isPresent() && (peer.session || !peer.addresses().isEmpty())) {
                next.merge(group(peer), peer, (one, other) -> rested(one) >= rested(other) ? one : other);
            }
        }
        next.forEach((group, peer) -> {
            if (rested(peer) >= (hasRelay && group == Group.PUBLIC ? Group.OTHER : group).pauseNanos) {
                connect(peer, group == Group.RECENT);
            }
        });
    }

    private Group group(MemberEntry peer) {
        Long seen = peer.lastSeenNanos;
        if (peer.state == MemberState.DEAD && seen != null && timers.callersNanos() - seen < RECENT_NANOS) {
            return Group.RECENT;
        }
        return peer.isRelay() || peer.addresses().stream().noneMatch(at -> at.getAddress().isSiteLocalAddress())
                ? Group.PUBLIC
                : Group.OTHER;
    }

    private long rested(MemberEntry peer) {
        return peer.tries == 0 ? Long.MAX_VALUE : timers.callersNanos() - peer.triedNanos;
    }

    private void connect(MemberEntry peer, boolean isRecent) {
        boolean isEverywhere = peer.tries++ % ALL_ADDRESSES_EVERY == 0 || isRecent;
        peer.triedNanos = timers.callersNanos();
        // A session can remain after its peer was removed as a member. The peer may be back, so this node introduces
        // itself.
        if (peer.session) {
            sync.introduce(peer);
        } else {
            sender.connect(peer, isEverywhere ? Integer.MAX_VALUE : 1);
        }
    }
}
