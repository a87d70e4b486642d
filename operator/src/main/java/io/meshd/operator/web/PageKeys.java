package io.meshd.operator.web;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes keys that open the page once, and the secrets of the sessions that they begin. Keeps only hashes, so the time of a
 * look-up tells nothing. Any thread.
 */
public final class PageKeys {
    static final String NEEDED = "This address has been used, or is not complete. Open the newest one that `meshd web` "
            + "has printed.";
    private static final int SECRET_BYTES = 24;
    /** More tabs than anybody keeps open. The oldest session ends. */
    private static final int SESSIONS_MAX = 64;
    private static final int ANYBODY = -1;
    /** Time for a slow browser to start. If it fails, no other program of its user may use the key later. */
    private static final long BROWSER_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final SecureRandom random = new SecureRandom();
    private final Runnable used;
    private final LongSupplier clock;
    /** The user that may use each key. */
    private final Map<String, Integer> keys = new HashMap<>();
    private final SequencedSet<String> sessions = new LinkedHashSet<>();
    private long browserNanos;

    /** {@code used} runs when a key of {@link #next} has been used; {@code clock} tells monotonic nanoseconds. */
    public PageKeys(Runnable used, LongSupplier clock) {
        this.clock = clock;
        this.used = used;
    }

    /** Makes a key for whoever has it. */
    public String next() {
        return nextFor(ANYBODY);
    }

    /** Makes a key for the programs of one user, for a minute. It can stand in a command line, which all users can read. */
    public synchronized String nextFor(int uid) {
        String key = secret();
        keys.put(hash(key), uid);
        browserNanos = uid == ANYBODY ? browserNanos : clock.getAsLong();
        return key;
    }

    /**
     * Exchanges a key for the secret of a session.
     *
     * @param user tells the user of the program that asks
     * @return null if the key is not valid
     */
    @Nullable
    String open(String key, IntSupplier user) {
        String session = secret();
        Integer owner;
        synchronized (this) {
            owner = keys.get(hash(key));
            if (owner == null || (owner != ANYBODY
                    && (clock.getAsLong() - browserNanos > BROWSER_NANOS || owner != user.getAsInt()))) {
                return null;
            }
            keys.remove(hash(key));
            sessions.add(hash(session));
            if (sessions.size() > SESSIONS_MAX) {
                sessions.removeFirst();
            }
        }
        if (owner == ANYBODY) {
            used.run();
        }
        return session;
    }

    synchronized boolean isSession(String secret) {
        return sessions.contains(hash(secret));
    }

    private String secret() {
        byte[] bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        return Base64.getUrlEncoder().encodeToString(bytes);
    }

    private static String hash(String secret) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(secret.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
