package io.meshd.node.shaping;

/**
 * A copy of a packet that waits. It is used again, because packets that outlive a young collection would soon cause a
 * full one, which stops all threads.
 */
final class QueuedPacket {
    private static final int USUAL_BYTES = 1_440;

    byte[] bytes = new byte[USUAL_BYTES];
    int length;
    long queuedNanos;

    void fill(long nowNanos, byte[] buffer, int offset, int count) {
        if (bytes.length < count) {
            bytes = new byte[count];
        }
        System.arraycopy(buffer, offset, bytes, 0, count);
        length = count;
        queuedNanos = nowNanos;
    }
}
