package io.meshd.control.history;

import io.meshd.identity.TunnelKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * Says whose figures these are, by hashes of key and name. Either one finds a peer, so that its history continues when
 * it gets another name or another key.
 */
public record SeriesId(int key, int name) {
    /** This host's own uplink. */
    public static final SeriesId LINE = new SeriesId(0, 0);
    /** The key of a peer that is known only by name. */
    private static final int NO_KEY = 2;

    /** Creates the id of a peer; {@code key} is null if it is not known. */
    public static SeriesId of(@Nullable TunnelKey key, String name) {
        return new SeriesId(key == null ? NO_KEY : hash(key.bytes()), hash(name.getBytes(StandardCharsets.UTF_8)));
    }

    /** Always odd, so that no hash equals the 0 of {@link #LINE} or {@link #NO_KEY}. */
    private static int hash(byte[] content) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(content)).getInt() | 1;
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
