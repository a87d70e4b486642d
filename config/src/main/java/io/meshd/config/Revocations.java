package io.meshd.config;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.identity.PublicKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Stores the keys whose trust was ended, in {@code state/revoked}. Neither an administrator nor an older invitation can
 * admit them again.
 *
 * <p>The file has one line each, {@code PEER_ID TIME}. {@code untrust} adds keys, and the daemon adds those whose trust
 * ended otherwise. {@code trust} removes a key. For one thread at a time; a command may write
 * while the daemon runs.
 */
public final class Revocations {
    /** The largest number of keys. The oldest are removed first. */
    static final int KEYS_MAX = 8_192;

    private static final int FILE_BYTES_MAX = 1 << 21;

    private record Content(String text, Map<PublicKey, Instant> revoked) {}

    private final Path file;
    private Content last = new Content("", Map.of());

    private Revocations(Path file) {
        this.file = file;
    }

    /** The revocations of a home. */
    public static Revocations of(Home home) {
        return new Revocations(home.revoked());
    }

    /** All keys with the time at which their trust was ended, oldest first. */
    public Map<PublicKey, Instant> read() throws IOException {
        String text = Objects.requireNonNullElse(StateFileReader.text(file, FILE_BYTES_MAX), "");
        // The daemon asks several times for each change of trust, and most changes only add a line.
        Content before = last;
        boolean hasGrown = before.text.endsWith("\n") && text.startsWith(before.text);
        Map<PublicKey, Instant> revoked = new LinkedHashMap<>(hasGrown ? before.revoked : Map.of());
        for (String line : text.substring(hasGrown ? before.text.length() : 0).lines().toList()) {
            String[] words = line.strip().split(" ", -1);
            PublicKey key = words.length == 2 ? PublicKey.ofPeerId(words[0]) : null;
            if (key != null) {
                revoked.put(key, time(words[1]));
            }
        }
        last = new Content(text, revoked);
        return Collections.unmodifiableMap(revoked);
    }

    /** The latest known time at which trust was ended. */
    Instant latest() throws IOException {
        return read().values().stream().filter(at -> !at.equals(Instant.MAX)).max(Comparator.naturalOrder())
                .orElse(Instant.MIN);
    }

    /** A key without a valid time counts as revoked later than any invitation, so that none admits it. */
    private static Instant time(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException _) {
            return Instant.MAX;
        }
    }

    /** Records that the trust in this key was ended. */
    public void add(PublicKey key, Instant now) throws IOException {
        change(Set.of(), Map.of(key, now));
    }

    /** Records that the trust in these keys was ended. */
    public void add(Collection<PublicKey> keys, Instant now) throws IOException {
        change(Set.of(), keys.stream().collect(Collectors.toMap(key -> key, _ -> now)));
    }

    /** Removes a key that is trusted again. */
    public void remove(PublicKey key) throws IOException {
        change(Set.of(key), Map.of());
    }

    /** Removes keys that introducers and invitations may admit again. */
    public void removeAll(Collection<PublicKey> keys) throws IOException {
        change(keys, Map.of());
    }

    /**
     * Removes the keys of {@code again}, then adds those of {@code ended}. If a key is already present, the later time
     * is kept. Writes nothing if nothing changes.
     */
    void change(Collection<PublicKey> again, Map<PublicKey, Instant> ended) throws IOException {
        Map<PublicKey, Instant> before = read();
        Map<PublicKey, Instant> revoked = new LinkedHashMap<>(before);
        revoked.keySet().removeAll(again);
        ended.forEach((key, at) -> {
            Instant earlier = revoked.get(key);
            if (earlier == null || at.isAfter(earlier)) {
                // Move the key to the end, because the list is shortened at its beginning.
                revoked.remove(key);
                revoked.put(key, at);
            }
        });
        if (revoked.equals(before)) {
            return;
        }
        Iterator<PublicKey> oldest = List.copyOf(revoked.keySet()).iterator();
        while (revoked.size() > KEYS_MAX) {
            revoked.remove(oldest.next());
        }
        write(revoked);
    }

    private void write(Map<PublicKey, Instant> revoked) throws IOException {
        AtomicFile.write(file, revoked.entrySet().stream()
                .map(entry -> entry.getKey().peerId() + " " + entry.getValue() + "\n").collect(Collectors.joining()),
                Access.SECRET);
    }
}
