package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the daemon wrote into a trust file for the administrators. It stands in the file's comments, so that every copy
 * and backup of the file remains the daemon's. Where the entry differs from it, the operator has set an option.
 *
 * @param by      the administrator that admitted the host
 * @param byName  its name, for readers of the file; empty if unknown
 * @param decided the facts, with the name that the host got here
 * @param leftOut the prefixes among them that this host did not grant
 * @param anchor  why this host follows that log, in case it loses its memory; null if unknown
 */
public record FileOrigin(@Nullable PublicKey by, String byName, Facts decided, Set<Prefix> leftOut,
        @Nullable Anchor anchor) {
    private static final String BY = "# introduced by ";
    private static final String DECIDED = "# decided: ";
    private static final String MESH = "# mesh: ";
    private static final List<String> EXPLANATION = List.of(
            "# The daemon changes and removes this file as the administrators decide. Options that you set stay.",
            "# To keep the host whatever they decide, remove these comments.");
    public static final String LEFT_OUT = "# left out: ";

    public FileOrigin {
        leftOut = Set.copyOf(leftOut);
    }

    public FileOrigin(@Nullable PublicKey by, String byName, Facts decided, Set<Prefix> leftOut) {
        this(by, byName, decided, leftOut, null);
    }

    /** The origin of a file that has exactly these facts. */
    public static FileOrigin of(PublicKey by, String byName, AuthorizedKey.Member entry) {
        return new FileOrigin(by, byName, Facts.of(entry), Set.of());
    }

    /** Null if the file is the operator's, who may have put another key into it. */
    static @Nullable FileOrigin read(String text, AuthorizedKey.Member entry) {
        String decided = value(text, DECIDED);
        if (decided == null) {
            return EarlierFiles.origin(text, entry);
        }
        Facts facts = TrustText.facts(decided);
        String[] by = Objects.requireNonNullElse(value(text, BY), "").split(", ", -1);
        return facts == null || !facts.key().equals(entry.key())
                ? null
                : new FileOrigin(PublicKey.ofPeerId(by[by.length - 1]), by[0], facts,
                        Set.copyOf(TrustText.prefixes(Objects.requireNonNullElse(value(text, LEFT_OUT), ""))),
                        Anchor.parse(Objects.requireNonNullElse(value(text, MESH), "")));
    }

    /** The rest of the first comment with this beginning, or null. */
    public static @Nullable String value(String text, String beginning) {
        return text.lines().map(String::stripLeading).filter(line -> line.startsWith(beginning)).findFirst()
                .map(line -> line.substring(beginning.length()).strip()).orElse(null);
    }

    /** Whether a daemon of any version wrote this comment. */
    static boolean isComment(String line) {
        return EXPLANATION.contains(line) || Stream.of(BY, DECIDED, MESH, LEFT_OUT).anyMatch(line::startsWith)
                || EarlierFiles.isComment(line);
    }

    String comments() {
        return (by == null
                ? ""
                : BY + (byName.isEmpty() ? TrustText.shortName(by) : byName) + ", " + by.peerId() + "\n")
                + String.join("\n", EXPLANATION) + "\n"
                + DECIDED + TrustText.line(decided) + "\n"
                + (anchor == null ? "" : MESH + anchor.text() + "\n")
                + (leftOut.isEmpty() ? "" : LEFT_OUT + TrustText.join(leftOut.stream().sorted().toList(), ",") + "\n");
    }

    /** The facts as the daemon wrote them, for the key that the host has now. */
    Facts written(PublicKey key, OverlayAddresses ranges) {
        return new Facts(decided.key(), decided.name(),
                decided.prefixes().stream().filter(prefix -> !leftOut.contains(prefix)).toList(), decided.relay(),
                decided.expires()).renewed(key, ranges);
    }
}
