package io.meshd.discovery;

import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/**
 * Opens the sessions of a crowd before they are needed, one after the other. A busy mesh completes handshakes slowly,
 * and therefore gets few new ones.
 */
final class SessionOpener {

    /** Time for a new session with a busy host or through NATs: two initiations, and a relay. */
    private static final long OPENING_NANOS = 12_000_000_000L;

    /** The NATs of two members may allow no direct session, so a failed attempt is seldom repeated. */
    private static final long AGAIN_NANOS = 3_600_000_000_000L;

    /**
     * How long no session is opened in advance after the relays are lost. All members notice that at once, and are busy
     * with the connections that used the relays. A relay that only restarts is back by then.
     */
    private static final long AFTER_RELAYS_NANOS = 120_000_000_000L;

    private final Timers timers;
    private final MembershipSender sender;
    private @Nullable MemberEntry last;
    private long resumeNanos = Deadlines.NEVER;

    SessionOpener(Timers timers, MembershipSender sender) {
        this.timers = timers;
        this.sender = sender;
    }

    /** Notes that relays make sessions in advance unnecessary at present. */
    void postpone() {
        resumeNanos = timers.nowNanos() + AFTER_RELAYS_NANOS;
    }

    /** Requests a session with this member, unless the last one is still opening or this node lacks processor time. */
    void offer(MemberEntry member) {
        boolean isPostponed = resumeNanos != Deadlines.NEVER && timers.nowNanos() - resumeNanos < 0;
        if (!isPostponed && timers.multiplier() == 1 && (last == null || !isOpening(last))) {
            last = member;
            member.openingNanos = Deadlines.NEVER;
            open(member);
        }
    }

    /** Requests a session with a member that has none, and returns whether a ping would be too early. */
    boolean open(MemberEntry member) {
        if (!member.session
                && (member.openingNanos == Deadlines.NEVER || timers.nowNanos() - member.openingNanos >= AGAIN_NANOS)) {
            member.openingNanos = timers.nowNanos();
            sender.connect(member, Integer.MAX_VALUE);
        }
        return isOpening(member);
    }

    boolean isOpening(MemberEntry member) {
        return !member.session && member.openingNanos != Deadlines.NEVER
                && timers.nowNanos() - member.openingNanos < OPENING_NANOS;
    }
}
