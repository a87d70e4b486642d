package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Prefix;
import io.meshd.protocol.Introduction;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the comments with which earlier versions marked the trust files that the daemon wrote. */
public final class EarlierFiles {
    private static final String STATEMENT = "# statement: ";
    /** These two begin the files of hosts that this host admitted or changed for all. */
    private static final List<String> OF_THIS_HOST = List.of("# admitted by the invitation ",
            "# decided here for the whole mesh");

    private EarlierFiles() {}

    /** Whether an earlier version wrote this comment. */
    public static boolean isComment(String line) {
        return Stream.concat(OF_THIS_HOST.stream(),
                Stream.of(STATEMENT, "# It goes when ", "# The daemon removes this file when "))
                .anyMatch(line::startsWith);
    }

    /** Null if the file is the operator's. */
    public static @Nullable FileOrigin origin(String text, AuthorizedKey.Member entry) {
        String base64 = FileOrigin.value(text, STATEMENT);
        Introduction statement = base64 == null ? null : Introduction.decode(TrustText.decode(base64).toArray());
        if (statement == null || !statement.node().equals(entry.key())) {
            return OF_THIS_HOST.stream().anyMatch(text::startsWith)
                    ? new FileOrigin(null, "", Facts.of(entry), Set.of())
                    : null;
        }
        List<Prefix> prefixes = statement.prefixes().stream().distinct().toList();
        String leftOut = FileOrigin.value(text, FileOrigin.LEFT_OUT);
        // The daemon chose the name of the file. The first version did not note which prefixes it left out, so the
        // operator may have removed a missing one.
        return new FileOrigin(statement.introducer(), "",
                new Facts(entry.key(), entry.name().startsWith(statement.name().replace('.', '-'))
                        ? entry.name()
                        : statement.name(), prefixes, statement.relay(), null),
                Set.copyOf(leftOut != null
                        ? TrustText.prefixes(leftOut)
                        : prefixes.stream().filter(Prefix::isDefaultRoute).toList()));
    }
}
