package io.meshd.stack;

/**
 * Shares memory among buffers of one kind. What a buffer has got cannot be taken back, so each gets less the more the
 * others hold. The share falls exponentially with that: of many buffers that never drain, the nth gets about {@code
 * scale / n}. So none is left without, and all together hold at most {@code scale * ln(most / least)} above their least.
 */
final class BufferBudget {
    private final int least;
    private final int most;
    private final int scale;
    private long heldBytes;

    BufferBudget(int least, int most, int scale) {
        this.least = least;
        this.most = most;
        this.scale = scale;
    }

    /** What a buffer may hold that has {@code ownBytes} now. */
    int share(long ownBytes) {
        return Math.max(least, (int) (most * Math.exp((double) (ownBytes - heldBytes) / scale)));
    }

    /** Notes that a buffer holds so much more, or less. */
    void add(long bytes) {
        heldBytes += bytes;
    }

    long heldBytes() {
        return heldBytes;
    }
}
