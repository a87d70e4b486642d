package io.meshd.trust;

import io.meshd.identity.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The hosts whose trust files have vanished without a command. This host does not trust them. One thread at a time. */
final class MissingFiles {
    /** Editors and tools take a file away for a moment. Only after this time is its host removed for all. */
    static final Duration GRACE = Duration.ofSeconds(5);

    /** Files that a person has probably deleted, with the time. */
    private final Map<PublicKey, Instant> deleted = new LinkedHashMap<>();
    /** Files that a restore or a tool has probably lost. Only a command removes their hosts for all. */
    private final Set<PublicKey> lost = new LinkedHashSet<>();

    void deleted(PublicKey key, Instant now) {
        lost.remove(key);
        deleted.put(key, now);
    }

    void lost(PublicKey key) {
        deleted.remove(key);
        lost.add(key);
    }

    void takeAllAsLost() {
        lost.addAll(deleted.keySet());
        deleted.clear();
    }

    void forget(PublicKey key) {
        deleted.remove(key);
        lost.remove(key);
    }

    List<PublicKey> keys() {
        return Stream.concat(lost.stream(), deleted.keySet().stream()).toList();
    }

    boolean contains(PublicKey key) {
        return lost.contains(key) || deleted.containsKey(key);
    }

    boolean isLost(PublicKey key) {
        return lost.contains(key);
    }

    /** Whether a file was deleted, and has not returned within the {@link #GRACE}. */
    boolean isDeletedForGood(PublicKey key, Instant now) {
        Instant since = deleted.get(key);
        return since != null && Duration.between(since, now).abs().compareTo(GRACE) >= 0;
    }

    /** Whether that will be so for some file. */
    boolean isWaiting() {
        return !deleted.isEmpty();
    }
}
