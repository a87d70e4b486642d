package io.meshd.nat.mapping;

import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Requests and renews a mapping by NAT-PMP or PCP. It needs few datagrams, and the epoch in the answers shows when the
 * router has lost its mappings.
 *
 * <p>The epoch of any answer shows a restart. If there is no other reason to ask, the client asks for it every five
 * minutes. Routers also report a restart or a changed mapping unsolicited (RFC 6887 section 14). Such a message may be
 * forged, so it changes nothing by itself: the client asks for the mapping again at once and believes the answer.
 */
final class PcpClient implements MappingClient {
    private enum Stage {
        IDLE, ASKING, HOLDING, RENEWING, FAILED, PAUSED, RELEASING, RELEASED
    }

    private final Gateway gateway;
    private final InetSocketAddress server;
    private final GatewayCodec codec;
    private final int port;
    private final RandomGenerator random;
    private final EpochWatch epochs = new EpochWatch();
    private final Retransmission retransmission;
    private Stage stage = Stage.IDLE;
    private @Nullable Lease lease;
    private int generation;
    /** The requested mapping replaces a lost one, so it counts as new even with the same port. */
    private boolean replacesLost;
    private long heartbeatNanos = Deadlines.NEVER;
    private long hintNanos = Deadlines.NEVER;
    /**
     * The next request is for the whole mapping, because PCP's answer to a heartbeat does not contain the external
     * address.
     */
    private boolean hinted;
    /** Time of the last request that was sent because the router seemed to have lost the mapping. */
    private long forgottenNanos = Deadlines.NEVER;
    private long waitNanos;
    /** The router may have a mapping for this host: one was requested and not removed since. */
    private boolean perhapsHeld;
    /** An answer to an earlier request may still arrive. It does not confirm the removal. */
    private boolean requestUnanswered;
    private String state = "not asked";

    PcpClient(Gateway gateway, GatewayCodec codec, int port, RandomGenerator random) {
        this.gateway = gateway;
        this.server = new InetSocketAddress(gateway.router(), GatewayCodec.PORT);
        this.codec = codec;
        this.port = port;
        this.random = random;
        this.retransmission = new Retransmission(random);
    }

    @Override
    public void begin(long nowNanos, MappingOutbox out) {
        lease = null;
        waitNanos = 0;
        state = "no answer yet";
        ask(Stage.ASKING, nowNanos, out);
    }

    @Override
    public void remap(long nowNanos, MappingOutbox out) {
        if (stage == Stage.HOLDING) {
            out.send(gateway, server, codec.removal());
            replacesLost = true;
            ask(Stage.RENEWING, nowNanos, out);
        }
    }

    private void ask(Stage next, long nowNanos, MappingOutbox out) {
        stage = next;
        heartbeatNanos = Deadlines.NEVER;
        hinted = false;
        sendRequest(out);
        retransmission.begin(nowNanos, MappingTimings.REQUESTS_MAX);
    }

    private void sendRequest(MappingOutbox out) {
        perhapsHeld = true;
        int wanted = lease == null ? port : lease.external().getPort();
        codec.request(wanted, MappingTimings.LEASE_SECONDS).forEach(datagram -> out.send(gateway, server, datagram));
    }

    /** A datagram from the router's port 5351. */
    void handle(long nowNanos, byte[] datagram, MappingOutbox out) {
        if (stage == Stage.IDLE || stage == Stage.RELEASED) {
            return;
        }
        switch (codec.read(datagram)) {
            case GatewayReply.Granted granted -> granted(nowNanos, granted, out);
            case GatewayReply.Alive(long epoch, var external) -> {
                boolean restart = epochs.isRestart(nowNanos, epoch);
                boolean moved = lease != null && external != null && !external.equals(lease.external().getAddress());
                boolean unasked = external == null && retransmission.nextNanos() == Deadlines.NEVER;
                alive(nowNanos, restart || moved, out);
                if (unasked) {
                    hint(nowNanos);
                }
            }
            case GatewayReply.Refused(int code, long waitSeconds) -> {
                if (isAsking()) {
                    fail("refused, code " + code, waitSeconds);
                }
            }
            case GatewayReply.OtherVersion _ -> {
                if (isAsking()) {
                    perhapsHeld = false;
                    fail("not supported", 0);
                }
            }
            case GatewayReply.Removed _ -> {
                if (stage == Stage.RELEASING) {
                    released();
                } else if (stage == Stage.HOLDING && isNews(nowNanos)) {
                    alive(nowNanos, true, out);
                }
            }
            case GatewayReply.Unrelated _ -> {}
        }
    }

    private boolean isAsking() {
        return stage == Stage.ASKING || stage == Stage.RENEWING;
    }

    private void granted(long nowNanos, GatewayReply.Granted granted, MappingOutbox out) {
        boolean restart = epochs.isRestart(nowNanos, granted.epochSeconds());
        if (isAsking()) {
            boolean isNew = lease == null || replacesLost || restart || !lease.external().equals(granted.external());
            generation += isNew ? 1 : 0;
            replacesLost = false;
            lease = Lease.granted(nowNanos, granted.external(), granted.seconds(), random);
            state = "mapped";
            hold(nowNanos);
        } else if (stage == Stage.HOLDING && lease != null) {
            alive(nowNanos, restart || !lease.external().equals(granted.external()), out);
        } else if (stage == Stage.RELEASING && !requestUnanswered) {
            // The mapping is removed, but the port stays reserved for as long as the flow may live (RFC 6887 section
            // 15).
            released();
        }
    }

    private void hold(long nowNanos) {
        stage = Stage.HOLDING;
        retransmission.end();
        heartbeatNanos = nowNanos + MappingTimings.HEARTBEAT_NANOS;
    }

    private void alive(long nowNanos, boolean forgotten, MappingOutbox out) {
        replacesLost |= forgotten && lease != null;
        if (stage != Stage.HOLDING) {
            return;
        }
        if (!forgotten) {
            hold(nowNanos);
        } else if (forgottenNanos == Deadlines.NEVER || nowNanos - forgottenNanos >= MappingTimings.FORGOTTEN_NANOS) {
            forgottenNanos = nowNanos;
            hintNanos = nowNanos;
            ask(Stage.RENEWING, nowNanos, out);
        } else {
            // The router may have restarted again, or somebody forges its messages. The client asks the router a little
            // later.
            heartbeatNanos = Deadlines.earlier(heartbeatNanos, forgottenNanos + MappingTimings.FORGOTTEN_NANOS);
        }
    }

    /** Handles an announcement, after which the router may have restarted. The client asks it after a random time. */
    void hint(long nowNanos) {
        if (stage == Stage.HOLDING && isNews(nowNanos)) {
            heartbeatNanos = nowNanos + random.nextLong(MappingTimings.HINT_NANOS);
            hinted = true;
        }
    }

    /** Asks the router for its state now, because the operator wants to know it. */
    void refresh(long nowNanos) {
        if (stage == Stage.HOLDING && isNews(nowNanos)) {
            heartbeatNanos = nowNanos;
            hinted = true;
        }
    }

    private boolean isNews(long nowNanos) {
        boolean news = hintNanos == Deadlines.NEVER || nowNanos - hintNanos >= MappingTimings.HINT_NANOS;
        hintNanos = news ? nowNanos : hintNanos;
        return news;
    }

    boolean isAnnouncement(byte[] datagram) {
        return codec.isAnnouncement(datagram);
    }

    private void fail(String why, long waitSeconds) {
        stage = Stage.FAILED;
        lease = null;
        replacesLost = false;
        state = why;
        waitNanos = MappingTimings.seconds(Math.min(waitSeconds, MappingTimings.LEASE_SECONDS_MAX));
        retransmission.end();
        heartbeatNanos = Deadlines.NEVER;
    }

    @Override
    public void pause() {
        // A pending request may still be granted, so the mapping counts as held.
        stage = lease == null && !isAsking() && stage != Stage.PAUSED ? Stage.IDLE : Stage.PAUSED;
        retransmission.end();
        heartbeatNanos = Deadlines.NEVER;
    }

    @Override
    public void release(long nowNanos, MappingOutbox out) {
        heartbeatNanos = Deadlines.NEVER;
        if (perhapsHeld) {
            // A pending request may have been granted, just now or without a usable address.
            out.send(gateway, server, codec.removal());
        }
        requestUnanswered = isAsking();
        if (lease == null && !isAsking()) {
            // The router has not answered so far, so the client does not wait for it.
            released();
            return;
        }
        stage = Stage.RELEASING;
        retransmission.begin(nowNanos, MappingTimings.REMOVALS_MAX);
    }

    private void released() {
        stage = Stage.RELEASED;
        perhapsHeld = false;
        lease = null;
        retransmission.end();
    }

    @Override
    public boolean isReleased() {
        return stage == Stage.RELEASED;
    }

    @Override
    public void handleTimeout(long nowNanos, MappingOutbox out) {
        if (retransmission.isDue(nowNanos)) {
            repeat(nowNanos, out);
        }
        if (lease != null && stage != Stage.RELEASING && lease.isOver(nowNanos)) {
            fail("ended", 0);
        } else if (stage == Stage.HOLDING && lease != null && Deadlines.isDue(lease.renewalNanos(), nowNanos)) {
            ask(Stage.RENEWING, nowNanos, out);
        } else if (hinted && Deadlines.isDue(heartbeatNanos, nowNanos)) {
            ask(Stage.RENEWING, nowNanos, out);
        } else if (Deadlines.isDue(heartbeatNanos, nowNanos)) {
            out.send(gateway, server, codec.heartbeat());
            heartbeatNanos = Deadlines.NEVER;
            retransmission.begin(nowNanos, MappingTimings.REQUESTS_MAX);
        }
    }

    private void repeat(long nowNanos, MappingOutbox out) {
        boolean again = retransmission.again(nowNanos);
        switch (stage) {
            case ASKING -> {
                if (again) {
                    sendRequest(out);
                } else {
                    fail("no answer", 0);
                }
            }
            case RENEWING -> {
                if (again) {
                    sendRequest(out);
                } else if (lease != null) {
                    lease.planRenewal(nowNanos, random);
                    hold(nowNanos);
                }
            }
            case HOLDING -> {
                if (again) {
                    out.send(gateway, server, codec.heartbeat());
                } else {
                    hold(nowNanos);
                }
            }
            case RELEASING -> {
                if (again) {
                    out.send(gateway, server, codec.removal());
                } else {
                    released();
                }
            }
            case IDLE, FAILED, PAUSED, RELEASED -> retransmission.end();
        }
    }

    @Override
    public long nextDeadlineNanos() {
        long next = Deadlines.earlier(retransmission.nextNanos(), heartbeatNanos);
        if (lease != null && (stage == Stage.HOLDING || stage == Stage.RENEWING)) {
            next = Deadlines.earlier(next, lease.endNanos());
            next = stage == Stage.HOLDING ? Deadlines.earlier(next, lease.renewalNanos()) : next;
        }
        return next;
    }

    @Override
    public @Nullable MappedPort mapped() {
        boolean holds = stage == Stage.HOLDING || stage == Stage.RENEWING;
        return holds && lease != null
                ? new MappedPort(gateway, codec.protocol(), lease.external(), generation)
                : null;
    }

    @Override
    public long untilNanos() {
        return mapped() == null || lease == null ? Deadlines.NEVER : lease.endNanos();
    }

    @Override
    public boolean hasFailed() {
        return stage == Stage.FAILED;
    }

    @Override
    public long waitNanos() {
        return waitNanos;
    }

    @Override
    public String state() {
        return state;
    }
}
