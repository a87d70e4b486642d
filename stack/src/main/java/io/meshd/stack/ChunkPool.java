package io.meshd.stack;

import java.util.ArrayDeque;

/**
 * The memory of all buffers of a stack, in chunks that are used again. A window counts from the moment that it is offered,
 * so that there is always room for what a peer sends into it.
 */
final class ChunkPool {
    static final int CHUNK_BYTES = 4_096;
    /** Twice what a line of 100 Mbit/s and 300 ms holds, because data goes on arriving while a loss is repaired. */
    static final int BUFFER_BYTES_MAX = 8 << 20;
    private static final int SPARE_CHUNKS_MAX = 1_024;

    /** The window with which each connection begins. Idle ones have only this, and so do not slow the others. */
    final BufferBudget firstWindows = new BufferBudget(CHUNK_BYTES, TcpReceiver.UNSCALED_MAX, 4 << 20);
    /** By how much the windows have grown. */
    final BufferBudget grownWindows = new BufferBudget(0, BUFFER_BYTES_MAX, 8 << 20);
    final BufferBudget sending = new BufferBudget(CHUNK_BYTES, BUFFER_BYTES_MAX, 4 << 20);

    private final ArrayDeque<byte[]> spare = new ArrayDeque<>();
    private int usedBytes;

    int usedBytes() {
        return usedBytes;
    }

    byte[] take() {
        usedBytes += CHUNK_BYTES;
        return spare.isEmpty() ? new byte[CHUNK_BYTES] : spare.pop();
    }

    void give(byte[] chunk) {
        usedBytes -= CHUNK_BYTES;
        if (spare.size() < SPARE_CHUNKS_MAX) {
            spare.push(chunk);
        }
    }
}
