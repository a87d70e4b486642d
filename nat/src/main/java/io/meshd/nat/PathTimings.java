package io.meshd.nat;

import io.meshd.protocol.TransportHeader;

/**
 * The constants for probing and choosing paths, each with its reason. Counts are numbers of probes unless the name says
 * otherwise.
 */
public final class PathTimings {
    private static final long MILLIS = 1_000_000L;
    private static final long SECONDS = 1_000 * MILLIS;
    static final long SECOND_NANOS = SECONDS;
    private static final long MINUTES = 60 * SECONDS;

    /** Below the shortest common timeout of NAT mappings (30 s), even with the random spread added. */
    static final long KEEPALIVE_NANOS = 25 * SECONDS;
    /** Up to a fifth of the interval is added at random, so that one side probes first and the other need not. */
    static final int KEEPALIVE_SPREAD_DIVISOR = 5;

    /**
     * The initiator renews a session with the first packet that it sends 120 s or more after the handshake (WireGuard
     * paper section 6.2).
     */
    static final long RENEWAL_NANOS = 122 * SECONDS;
    /** Nothing is sent in a session after 180 s. A peer that was asked for silence must send some time before that. */
    static final long SESSION_NANOS = 172 * SECONDS;

    /** After a renewal, both sides exchange their records within this time, and then are silent. */
    static final long GREETING_NANOS = 6 * SECONDS;

    /** Timeout before the first measurement (RFC 6298 section 2.1). */
    static final long TIMEOUT_INITIAL_NANOS = SECONDS;
    /** Schedulers and Wi-Fi power saving delay by tens of milliseconds, which a shorter timeout would count as loss. */
    static final long TIMEOUT_MIN_NANOS = 100 * MILLIS;
    /** Longer than the round trip of any path that people can work over. */
    static final long TIMEOUT_MAX_NANOS = 3 * SECONDS;

    /** Interval between the probes of a train. Ten a second answer a question within a second and cause no load. */
    static final long TRAIN_PACE_NANOS = 100 * MILLIS;
    /**
     * Train for a new or returning path. After it, the RFC 6298 variation has lost nine tenths of its initial guess.
     */
    static final int TRAIN_PROVING = 8;
    /** Train for a path in doubt: as long as the window over which loss counts. */
    static final int TRAIN_DOUBT = 32;
    /** Train for a path that may replace a lossy one. With 20 % loss, a path passes only once in thirty times. */
    static final int TRAIN_RIVAL = 24;
    /** Most other paths that are measured while the chosen one is in doubt. */
    static final int RIVALS_MAX = 2;

    /** Loss is counted over this many probes, but see {@link #LOSS_WINDOW_NANOS}. */
    static final int LOSS_WINDOW_PROBES = 32;
    /** Loss is never counted over probes that are older than this. */
    static final long LOSS_WINDOW_NANOS = 10 * SECONDS;
    /** A loss of one in this many probes, 5 %, makes a path unsound. */
    static final int UNSOUND_DIVISOR = 20;
    /**
     * Fewer losses do not prove 5 %. At a true loss of 1 %, four in 32 are lost once a day, but three every two hours.
     */
    static final int UNSOUND_LOST_MIN = 4;
    /**
     * If the lossy path loses one probe in n, the path that replaces it must first have answered this many times n
     * probes. By the rule of three, a path that is equally lossy passes only once in twenty times.
     */
    static final int RIVAL_ANSWERS_PER_LOSS = 3;

    /** A path is dead after this many lost probes in a row without any packet from the peer. */
    static final int DEAD_LOST = 3;
    /** The same for a path that is known to be lossy. */
    static final int DEAD_LOST_UNSOUND = 8;
    /**
     * A path is dead after this many lost probes in a row even if packets come from the peer: it works in one direction
     * only. Of paths that lose half of the packets, one in 65,000 trains looks like this.
     */
    static final int ONE_WAY_LOST = 16;
    /** If packets are sent and none come back, the path is probed after one timeout, but not before this time. */
    static final long SILENCE_MIN_NANOS = 150 * MILLIS;
    /** One-way flows are legitimate. While probes are answered, silence causes no more than one probe in this time. */
    static final long SILENCE_ONE_WAY_NANOS = 400 * MILLIS;
    /** A path dies within half a second, so that another takes over. A busy peer may answer again within this time. */
    static final long PAUSE_NANOS = 2 * SECONDS;
    /** A peer counts as active for this time after the last packet to it. */
    static final long ACTIVE_NANOS = 10 * SECONDS;

    /** In a crowd, the paths to a peer are measured in full for this time after packets of a host have used them. */
    static final long USED_NANOS = 3 * MINUTES;

    /** Otherwise their probes are this many times slower, so that the late answers of a busy peer cause no more of them. */
    static final int UNUSED_SLOWDOWN = 8;

    /** A session is needed for this time after a frame. A peer that pings 200 members in turn may pause for 400 s. */
    static final long NEEDED_NANOS = 7 * MINUTES;

    /** The same after a packet of the host. Hosts that work together each day then do not depend on a relay. */
    static final long NEEDED_AFTER_USE_NANOS = 24 * 60 * MINUTES;

    /** While packets flow and another path is available, loss is sampled so often that 10 s fill one window. */
    static final long SAMPLE_NANOS = LOSS_WINDOW_NANOS / LOSS_WINDOW_PROBES;
    /** At most one sample is taken for this many packets sent. */
    static final int SAMPLE_PACKETS = 8;

    /** Least gain for a change for speed only: this, or a fifth, whichever is more. */
    static final long HYSTERESIS_NANOS = 10 * MILLIS;
    /** See {@link #HYSTERESIS_NANOS}. */
    static final int HYSTERESIS_DIVISOR = 5;
    /** Least time between a change and the next one that is not urgent. */
    static final long DWELL_NANOS = 5 * SECONDS;
    /** Older measurements decide nothing; the paths are measured again first. */
    static final long FRESH_NANOS = 3 * SECONDS;
    /** Older round-trip times are forgotten before the next measurement. */
    static final long STALE_NANOS = 60 * SECONDS;
    /** After this time, programs that had just been started answer about as fast as they ever will. */
    static final long MEASURE_MIN_NANOS = 5 * SECONDS;
    /** Longest pause between measurements of the path in use. Each measurement costs two packets. */
    static final long MEASURE_MAX_NANOS = 30 * MINUTES;
    /** First pause between measurements of a path that looked better but was not. It doubles each time. */
    static final long TRIAL_FIRST_NANOS = 10 * SECONDS;
    /** Longest such pause. */
    static final long TRIAL_MAX_NANOS = 10 * MINUTES;

    /** A path that died stays blocked for at least this time, which doubles with each failure. */
    static final long HOLD_DEAD_NANOS = SECONDS;
    /** The same for a lossy path, which takes longer to judge. */
    static final long HOLD_UNSOUND_NANOS = 10 * SECONDS;
    /**
     * Longest time for which a path is blocked. A path that fails again and again causes no more than two changes in
     * five minutes.
     */
    static final long HOLD_MAX_NANOS = 5 * MINUTES;
    /** A failure in a test, which harmed no traffic, lengthens the block only this many times, up to 80 s. */
    static final int SETBACKS_TESTED_MAX = 3;
    /** Earlier failures of a path are forgotten after it was in use for this time. */
    static final long FORGET_SETBACKS_NANOS = 5 * MINUTES;

    /** First pause between probes of a silent endpoint. It doubles up to one of the limits below. */
    static final long RETRY_FIRST_NANOS = 250 * MILLIS;
    /** Longest pause for a path that died recently, while packets flow, because it may work again at any moment. */
    static final long RETRY_RECENT_NANOS = 4 * SECONDS;
    /** How long a dead path counts as having died recently. */
    static final long RECENT_NANOS = 10 * MINUTES;
    /**
     * Pause for an address that answers only another local port. Routers forget a flow after 180 s or less without
     * packets (nf_conntrack's udp_timeout_stream), and then the main port works again.
     */
    static final long RETRY_FORGOTTEN_NANOS = 185 * SECONDS;
    /** Longest pause while packets flow and no direct path is in use. */
    static final long RETRY_ACTIVE_NANOS = MINUTES;
    /** Longest pause while idle without a direct path, for all silent candidates of a peer together. */
    static final long RETRY_IDLE_NANOS = 5 * MINUTES;
    /** Longest pause while a direct path is in use, for all silent candidates of a peer together. */
    static final long RETRY_DIRECT_NANOS = 10 * MINUTES;

    /**
     * Packets caused by a signal arrive within this time, in which the signal travels and the peer sends the first
     * copies of its handshake.
     */
    static final long PUNCH_NANOS = 5 * SECONDS;

    /** Size of a probe as sent: 12 bytes of frame, padded to 16, and the overhead of the data message. */
    static final int PROBE_BYTES = TransportHeader.OVERHEAD_BYTES + 16;
    /** Probes to unproven addresses of one peer that may be sent at once: all candidates, and some again. */
    static final int UNPROVEN_BURST = 40;
    /**
     * The same, each second after that. A peer that names a victim's address gains nothing over sending there itself.
     */
    static final int UNPROVEN_RATE = 4;
    /** Probes of one peer that are answered at once: the trains of four paths, and all candidates. */
    static final int ANSWER_BURST = 80;
    /** The same for each second after that. */
    static final int ANSWER_RATE = 80;

    private PathTimings() {}

    /** Returns the time since a past moment, or {@link Long#MAX_VALUE} if it never was ({@code Deadlines.NEVER}). */
    public static long since(long atNanos, long nowNanos) {
        return atNanos == Long.MAX_VALUE ? Long.MAX_VALUE : nowNanos - atNanos;
    }

    /** Returns {@code first} doubled {@code times} times, but at most {@code limit}. */
    public static long doubled(long first, int times, long limit) {
        return times >= Long.numberOfLeadingZeros(first) - 1 ? limit : Math.min(limit, first << times);
    }
}
