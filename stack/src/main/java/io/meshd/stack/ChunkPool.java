package io.meshd.stack;

import java.util.ArrayDeque;

/** The memory of all buffers of a stack, in chunks that are used again. */
final class ChunkPool {
    static final int CHUNK_BYTES = 4_096;
    /** A quarter of the daemon's heap. Each buffer can have one chunk more, so that none is stuck. */
    static final int BYTES_MAX = 64 << 20;
    /** Twice what a line of 100 Mbit/s and 300 ms holds, because data goes on arriving while a loss is repaired. */
    static final int BUFFER_BYTES_MAX = 8 << 20;
    private static final int SPARE_CHUNKS_MAX = 1_024;

    private final ArrayDeque<byte[]> spare = new ArrayDeque<>();
    private int usedBytes;

    /** What one buffer should hold at most. It shrinks as memory is used, so peers that never read leave room. */
    int share() {
        return Math.clamp((BYTES_MAX - usedBytes) / 4, CHUNK_BYTES, BUFFER_BYTES_MAX);
    }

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
