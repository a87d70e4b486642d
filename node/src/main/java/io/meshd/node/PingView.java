package io.meshd.node;

import org.jspecify.annotations.Nullable;

/**
 * What the pings of membership have shown about one peer. The sums begin when the peer becomes a neighbour.
 *
 * @param sent          number of pings whose fate is known
 * @param lost          those without an answer
 * @param timed         those whose round trip is known
 * @param rttSumMillis  the sum of these round trips
 * @param lastRttMillis the last round trip; null without a recent one
 * @param recentLoss    share of the pings of about the last minute without an answer, 0 to 1; null without a recent one
 */
public record PingView(long sent, long lost, long timed, double rttSumMillis, @Nullable Double lastRttMillis,
        @Nullable Double recentLoss) {}
