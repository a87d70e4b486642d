package io.meshd.trust.model;

import io.meshd.identity.Bytes;
import io.meshd.identity.NaturalOrder;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The forms in which the state file, comments and messages name keys and facts. */
public final class TrustText {
    private static final int SHORT_NAME_CHARACTERS = 8;
    private static final int NAMES_MAX = 10;
    private static final String NONE = "-";
    private static final String RELAY = "relay";

    private TrustText() {}

    /** Stands for a host whose name is unknown. */
    public static String shortName(PublicKey key) {
        return key.peerId().substring(0, SHORT_NAME_CHARACTERS);
    }

    public static String join(Collection<?> values, String separator) {
        return values.stream().map(Object::toString).collect(Collectors.joining(separator));
    }

    public static String granted(List<Prefix> prefixes) {
        return prefixes.isEmpty() ? "its derived addresses" : join(prefixes, ", ");
    }

    /** Names for a message, which stays short however many there are. */
    public static String names(List<String> names) {
        return join(names.stream().sorted(NaturalOrder.INSTANCE).limit(NAMES_MAX).toList(), ", ")
                + (names.size() > NAMES_MAX ? " and " + (names.size() - NAMES_MAX) + " more" : "");
    }

    /** {@code PEER_ID NAME PREFIXES relay EXPIRY}, with a dash for each that is absent. */
    public static String line(Facts facts) {
        return String.join(" ", facts.key().peerId(), facts.name(),
                facts.prefixes().isEmpty() ? NONE : join(facts.prefixes(), ","), facts.relay() ? RELAY : NONE,
                Objects.toString(facts.expires(), NONE));
    }

    /** Reads a {@link #line}; null if it is invalid. */
    public static @Nullable Facts facts(String line) {
        String[] words = line.strip().split(" +", -1);
        PublicKey key = PublicKey.ofPeerId(words[0]);
        try {
            return key == null || words.length < 5 || !NodeName.isValid(words[1])
                    ? null
                    : new Facts(key, words[1], prefixes(words[2]), words[3].equals(RELAY),
                            words[4].equals(NONE) ? null : Instant.parse(words[4]));
        } catch (DateTimeException _) {
            return null;
        }
    }

    /** The valid prefixes in a list with commas. */
    public static List<Prefix> prefixes(String text) {
        return text.equals(NONE)
                ? List.of()
                : Stream.of(text.split(",", -1)).map(part -> Prefix.parse(part.strip()).orNull())
                        .flatMap(Stream::ofNullable).distinct().toList();
    }

    public static String encode(Bytes bytes) {
        return Base64.getEncoder().encodeToString(bytes.toArray());
    }

    /** Empty if the text is no base64. */
    public static Bytes decode(String base64) {
        try {
            return Bytes.copyOf(Base64.getDecoder().decode(base64));
        } catch (IllegalArgumentException _) {
            return Bytes.EMPTY;
        }
    }
}
