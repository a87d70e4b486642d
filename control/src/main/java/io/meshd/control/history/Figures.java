package io.meshd.control.history;

import io.meshd.control.HistoryReport;

/** Sums of what was measured for one peer, or for this host's uplink, over some time. Not thread-safe. */
public final class Figures {
    /** Number of constants in {@link HistoryReport.PeerState} and in {@link HistoryReport.LineState}. */
    static final int STATES = 5;

    /** Time in each state, by its ordinal. */
    final double[] seconds = new double[STATES];
    double rttMaxMs;
    double rxBytes;
    double txBytes;
    double pathChanges;
    boolean hasLeft;
    boolean isAlone;
    private double rttSum;
    private double rttWeight;
    private double lossSum;
    private double lossWeight;

    /** Adds time in a state. */
    public Figures state(Enum<?> state, double time) {
        return state(state.ordinal(), time);
    }

    Figures state(int ordinal, double time) {
        seconds[ordinal] += time;
        return this;
    }

    /** Adds the mean of {@code weight} round trips. */
    public Figures roundTrip(double ms, double weight) {
        rttSum += ms * weight;
        rttWeight += weight;
        rttMaxMs = Math.max(rttMaxMs, ms);
        return this;
    }

    /** Adds the share of {@code weight} pings that was lost. */
    public Figures loss(double share, double weight) {
        lossSum += share * weight;
        lossWeight += weight;
        return this;
    }

    public Figures traffic(double received, double sent) {
        rxBytes += received;
        txBytes += sent;
        return this;
    }

    public Figures pathChanges(double count) {
        pathChanges += count;
        return this;
    }

    /** Notes whether the peer is away because it has said goodbye. */
    public Figures left(boolean yes) {
        hasLeft |= yes;
        return this;
    }

    /**
     * Notes whether the peer is unreachable in the local network while other peers there answer. The uplink is then not
     * the cause.
     */
    public Figures alone(boolean yes) {
        isAlone |= yes;
        return this;
    }

    /** Adds a share, from 0 to 1, of other figures. */
    void add(Figures other, double share) {
        for (int i = 0; i < STATES; i++) {
            seconds[i] += other.seconds[i] * share;
        }
        rttSum += other.rttSum * share;
        rttWeight += other.rttWeight * share;
        rttMaxMs = Math.max(rttMaxMs, other.rttMaxMs);
        lossSum += other.lossSum * share;
        lossWeight += other.lossWeight * share;
        traffic(other.rxBytes * share, other.txBytes * share).pathChanges(other.pathChanges * share)
                .left(other.hasLeft).alone(other.isAlone);
    }

    /** The time in a state. */
    public double in(Enum<?> state) {
        return seconds[state.ordinal()];
    }

    /** The mean round trip; NaN if none was measured. */
    double rttMs() {
        return rttSum / rttWeight;
    }

    /** The share of lost pings; NaN if none was sent. */
    double lossShare() {
        return lossSum / lossWeight;
    }
}
