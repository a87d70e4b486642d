package io.meshd.stack;

import static io.meshd.stack.ChunkPool.CHUNK_BYTES;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A part of a byte stream, addressed by offsets from the stream's beginning. It may have holes. */
final class StreamBuffer {
    private final ChunkPool pool;
    /** A ring, whose length is a power of two. */
    private byte[] @Nullable [] chunks = new byte[1][];
    private long start;
    private long end;

    StreamBuffer(ChunkPool pool) {
        this.pool = pool;
    }

    long start() {
        return start;
    }

    /** The offset after the last byte. */
    long end() {
        return end;
    }

    long length() {
        return end - start;
    }

    private static int slot(long offset, int slots) {
        return (int) (offset / CHUNK_BYTES) & (slots - 1);
    }

    /** Stores bytes at or after {@link #start}. */
    void put(long offset, byte[] from, int at, int length) {
        for (int done = 0; done < length;) {
            int within = (int) ((offset + done) % CHUNK_BYTES);
            int count = Math.min(length - done, CHUNK_BYTES - within);
            System.arraycopy(from, at + done, chunkFor(offset + done), within, count);
            done += count;
            end = Math.max(end, offset + done);
        }
    }

    private byte[] chunkFor(long offset) {
        int number = (int) (offset / CHUNK_BYTES - start / CHUNK_BYTES);
        if (number >= chunks.length) {
            byte[] @Nullable [] more = new byte[2 * Integer.highestOneBit(number)][];
            for (long at = start; at < start + (long) chunks.length * CHUNK_BYTES; at += CHUNK_BYTES) {
                more[slot(at, more.length)] = chunks[slot(at, chunks.length)];
            }
            chunks = more;
        }
        int slot = slot(offset, chunks.length);
        byte[] chunk = Objects.requireNonNullElseGet(chunks[slot], pool::take);
        chunks[slot] = chunk;
        return chunk;
    }

    /** Copies bytes that are stored. */
    void get(long offset, byte[] to, int at, int length) {
        for (int done = 0; done < length;) {
            int within = (int) ((offset + done) % CHUNK_BYTES);
            int count = Math.min(length - done, CHUNK_BYTES - within);
            System.arraycopy(Objects.requireNonNull(chunks[slot(offset + done, chunks.length)]), within, to, at + done,
                    count);
            done += count;
        }
    }

    /** Drops the bytes before an offset. An empty buffer holds no chunk. */
    void dropBefore(long offset) {
        long kept = offset >= end ? end : offset - offset % CHUNK_BYTES;
        for (long at = start - start % CHUNK_BYTES; at < kept; at += CHUNK_BYTES) {
            byte[] chunk = chunks[slot(at, chunks.length)];
            if (chunk != null) {
                pool.give(chunk);
                chunks[slot(at, chunks.length)] = null;
            }
        }
        start = Math.min(offset, end);
    }
}
