package io.meshd.operator.backup;

import io.meshd.config.files.FileException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.apache.commons.io.input.ProxyInputStream;

/** Limits what all layers of one archive unpack to together. */
final class UnpackedBytes {

    /** Includes the logs that a file of tar may have. */
    private static final long MAX = 1L << 30;

    private long total;

    Counted counted(InputStream in) {
        return new Counted(in);
    }

    static void drain(InputStream in) throws IOException {
        long _ = in.transferTo(OutputStream.nullOutputStream());
    }

    /** Fails when more is read than was allowed. */
    final class Counted extends ProxyInputStream {
        private long position;
        private long end = MAX;

        private Counted(InputStream in) {
            super(in);
        }

        /** Limits the next reads further, and returns the position. */
        long allow(long bytes) {
            end = position + bytes;
            return position;
        }

        long allowAll() {
            return allow(MAX);
        }

        @Override
        protected void afterRead(int bytes) throws IOException {
            position += Math.max(bytes, 0);
            total += Math.max(bytes, 0);
            if (position > end || total > MAX) {
                throw new FileException("it unpacks to more than a backup of meshd can have");
            }
        }
    }
}
