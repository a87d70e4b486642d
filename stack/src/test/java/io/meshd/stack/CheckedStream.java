package io.meshd.stack;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;

/** Writes bytes into one end of a connection, and checks each that the other end reads. */
final class CheckedStream {
    /** A prime, so that no misplaced segment or chunk looks right. */
    private static final int PERIOD = 65_521;

    long written;
    long read;

    private final TcpConnection from;
    private final TcpConnection to;
    private final long total;
    private final byte[] pattern = new byte[2 * PERIOD];
    private final byte[] buffer = new byte[PERIOD];

    CheckedStream(TcpConnection from, TcpConnection to, long total) {
        this.from = from;
        this.to = to;
        this.total = total;
        new SplittableRandom(total).nextBytes(pattern);
        System.arraycopy(pattern, 0, pattern, PERIOD, PERIOD);
    }

    void write(int most) {
        written += from.write(pattern, (int) (written % PERIOD),
                (int) Math.min(Math.min(most, PERIOD), total - written));
        if (written == total) {
            from.shutdownOutput();
        }
    }

    /** Returns whether the stream has ended, which it may only after its last byte. */
    boolean read() {
        int count;
        while ((count = to.read(buffer, 0, PERIOD)) > 0) {
            int at = (int) (read % PERIOD);
            assertThat(Arrays.mismatch(buffer, 0, count, pattern, at, at + count)).isNegative();
            read += count;
        }
        assertThat(count < 0 ? read : total).isEqualTo(total);
        return count < 0;
    }

    boolean pump() {
        for (long before = -1; before < written;) {
            before = written;
            write(PERIOD);
        }
        return read();
    }
}
