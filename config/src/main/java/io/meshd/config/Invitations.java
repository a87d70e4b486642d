package io.meshd.config;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.config.files.StateJson;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Stores the invitations of this node in {@code state/invitations.json}. The file contains no secret, so its readers
 * cannot join.
 *
 * <p>Each method that changes something returns when the change is on disk. Invitations that are no longer valid are
 * kept for a while, so that a host that comes too late learns the reason. For one thread at a time.
 */
public final class Invitations {
    /** The largest number of open invitations. The node answers the key of each. */
    public static final int OPEN_MAX = 64;
    /** How many unused invitations are kept after they have expired or were cancelled. */
    static final int OVER_MAX = 192;

    /** Each invitation in the DHT makes the newcomers of the others wait longer. */
    private static final int OVER_BY_DHT_MAX = 2;
    /**
     * How many used invitations are kept: as many as a directory can have trust files if each has a preshared key.
     * They tell the operator who joined, and when.
     */
    static final int USED_MAX = 8_192;
    /**
     * How long after its expiry the holder of an invitation is told that it is late. Afterwards the holder gets no
     * answer.
     */
    static final Duration REMEMBERED = Duration.ofDays(7);

    private static final ObjectMapper JSON = StateJson.MAPPER;
    /** Enough for all invitations that are kept, each with the largest number of prefixes. */
    private static final int FILE_BYTES_MAX = 16 << 20;

    private final Path file;
    private final Revocations revocations;
    private final Map<PublicKey, Invited> all = new LinkedHashMap<>();
    /** Why the file could not be read; null if it was read. */
    private @Nullable IOException unread;

    private Invitations(Home home) {
        this.file = home.invitations();
        this.revocations = Revocations.of(home);
    }

    /** Reads the invitations of a home. */
    public static Invitations of(Home home) throws IOException {
        Invitations invitations = new Invitations(home);
        invitations.read();
        return invitations;
    }

    /**
     * Does the same for a daemon, which must also start if the file cannot be read. In this case no invitation is
     * valid. None can be created either, because writing the file would delete all others.
     */
    public static Invitations asFarAsReadable(Home home) {
        Invitations invitations = new Invitations(home);
        try {
            invitations.read();
        } catch (IOException e) {
            invitations.unread = e;
        }
        return invitations;
    }

    /** Why no invitation is valid; null if the file was read. */
    public @Nullable String problem() {
        return unread == null
                ? null
                : "no invitations are valid: cannot read " + file + ": " + FileException.line(unread);
    }

    /**
     * Returns the time to record for trust that is ended now. It is later than the creation of all invitations of this
     * home, even if the clock was ahead then, so that none of them admits the key again.
     */
    public static Instant afterAll(Home home, Instant now) {
        try {
            Instant latest = of(home).all().stream().map(Invited::created).max(Comparator.naturalOrder())
                    .orElse(Instant.MIN);
            return latest.isBefore(now) ? now : latest.plusNanos(1);
        } catch (IOException _) {
            // If the file cannot be read, no invitation is valid either.
            return now;
        }
    }

    private void read() throws IOException {
        String text = StateFileReader.text(file, FILE_BYTES_MAX);
        if (text == null) {
            return;
        }
        for (JsonNode entry : document(text)) {
            Invited invited = invited(entry);
            if (invited != null) {
                all.put(invited.guest(), invited);
            }
        }
    }

    /**
     * Parses the file. This program writes only complete files, so the disk or somebody else has damaged any other. It
     * must not count as empty, because the next invitation would overwrite it.
     */
    private JsonNode document(String text) throws FileException {
        try {
            JsonNode document = JSON.readTree(text);
            if (document.isArray()) {
                return document;
            }
        } catch (JacksonException _) {
            // The message below says all that the operator can use.
        }
        throw new FileException(file + " is damaged: restore it from a backup and restart the daemon. If you delete it "
                + "instead, open invitations end");
    }

    private static @Nullable Invited invited(JsonNode entry) {
        PublicKey guest = PublicKey.ofPeerId(entry.path("guest").asString(""));
        String name = entry.path("name").asString("");
        List<Prefix> prefixes = new ArrayList<>();
        for (JsonNode prefix : entry.path("prefixes")) {
            prefixes.add(Prefix.parse(prefix.asString("")).orNull());
        }
        Instant created = time(entry.path("created"));
        Instant expires = time(entry.path("expires"));
        if (guest == null || created == null || expires == null || prefixes.contains(null)
                || (!name.isEmpty() && !NodeName.isValid(name))) {
            return null;
        }
        PublicKey user = PublicKey.ofPeerId(entry.path("used_by").asString(""));
        Instant usedAt = time(entry.path("used"));
        Invited.Use use = user == null || usedAt == null
                ? null
                : new Invited.Use(user, entry.path("used_as").asString(""), usedAt);
        return new Invited(guest, name, prefixes, entry.path("relay").asBoolean(false), created, expires,
                time(entry.path("cancelled")), use,
                Math.clamp(entry.path("trust_seconds").asLong(0), 0, Integer.MAX_VALUE),
                entry.path("dht").asBoolean(false));
    }

    private static @Nullable Instant time(JsonNode text) {
        try {
            return text.isString() ? Instant.parse(text.stringValue()) : null;
        } catch (DateTimeException _) {
            return null;
        }
    }

    /** All stored invitations, oldest first. */
    public List<Invited> all() {
        return List.copyOf(all.values());
    }

    /**
     * The invitations whose holders get an answer, even if only that they are late: the open ones and the latest of the
     * others.
     */
    public List<Invited> answered(Instant now) {
        List<Invited> open = all.values().stream().filter(one -> one.isOpen(now)).toList();
        List<Invited> over = all.values().stream().filter(one -> !one.isOpen(now)).toList();
        return Stream.concat(open.stream(), over.subList(Math.max(0, over.size() - OVER_MAX), over.size()).stream())
                .toList();
    }

    /** Those that have not expired: the open ones first, then the latest others. */
    public List<Invited> unexpired(Instant now) {
        return all().reversed().stream().filter(one -> now.isBefore(one.expires()))
                .sorted(Comparator.comparing(one -> !one.isOpen(now))).toList();
    }

    /** Those whose holders may ask through the DHT: the open ones, and the latest others that have not expired. */
    public List<Invited> byDht(Instant now) {
        List<Invited> unexpired = all().reversed().stream().filter(one -> one.isByDht() && now.isBefore(one.expires()))
                .toList();
        return Stream.concat(unexpired.stream().filter(one -> one.isOpen(now)),
                unexpired.stream().filter(one -> !one.isOpen(now)).limit(OVER_BY_DHT_MAX)).toList();
    }

    /** The invitation with this guest key, or null. */
    public @Nullable Invited of(PublicKey guest) {
        return all.get(guest);
    }

    /**
     * Adds an invitation. Its creation counts as later than the end of all trust that ended before, even if the clock
     * was ahead then.
     */
    public void add(Invited invited, Instant now) throws IOException {
        if (unread != null) {
            read();
            unread = null;
        }
        Map<PublicKey, Invited> next = new LinkedHashMap<>(all);
        Instant ended = all.containsKey(invited.guest()) ? Instant.MIN : revocations.latest();
        next.put(invited.guest(), ended.isAfter(invited.created()) ? invited.createdAt(ended) : invited);
        keep(next, now);
    }

    /** Cancels an invitation. */
    public void cancel(Invited invited, Instant now) throws IOException {
        add(invited.cancelledAt(now), now);
    }

    /** Records that a host has joined with an invitation. */
    public void use(Invited invited, Invited.Use use) throws IOException {
        add(invited.usedBy(use), use.at());
    }

    private void keep(Map<PublicKey, Invited> next, Instant now) throws IOException {
        next.values().removeIf(one -> isForgotten(one, now));
        forgetOldest(next, one -> one.use() == null && !one.isOpen(now), OVER_MAX);
        forgetOldest(next, one -> one.use() != null, USED_MAX);
        ArrayNode document = JSON.createArrayNode();
        next.values().forEach(one -> write(one, document.addObject()));
        AtomicFile.write(file, document.toPrettyString() + "\n", Access.SECRET);
        all.clear();
        all.putAll(next);
    }

    private static void forgetOldest(Map<PublicKey, Invited> some, Predicate<Invited> which, int most) {
        List<PublicKey> found = some.values().stream().filter(which).map(Invited::guest).toList();
        found.subList(0, Math.max(0, found.size() - most)).forEach(some::remove);
    }

    /** Used invitations do not expire. */
    private static boolean isForgotten(Invited one, Instant now) {
        return one.use() == null && !now.isBefore(one.expires().plus(REMEMBERED));
    }

    private static void write(Invited one, ObjectNode entry) {
        entry.put("guest", one.guest().peerId()).put("name", one.name());
        ArrayNode prefixes = entry.putArray("prefixes");
        one.prefixes().forEach(prefix -> prefixes.add(prefix.toString()));
        entry.put("relay", one.relay()).put("created", one.created().toString())
                .put("expires", one.expires().toString());
        if (one.trustSeconds() > 0) {
            entry.put("trust_seconds", one.trustSeconds());
        }
        if (one.isByDht()) {
            entry.put("dht", true);
        }
        if (one.cancelled() != null) {
            entry.put("cancelled", one.cancelled().toString());
        }
        Invited.Use use = one.use();
        if (use != null) {
            entry.put("used_by", use.key().peerId()).put("used_as", use.name()).put("used", use.at().toString());
        }
    }
}
