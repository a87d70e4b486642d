package io.meshd.trust.replay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.identity.Digests;
import io.meshd.trust.log.SignedDecision;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a file of the policy says about its origin, in a comment that {@code meshd policy show} writes.
 *
 * @param heads    the IDs of the last decisions that the file has seen; null if it has no such comment
 * @param series   equal for the versions of one file, which are those with these heads
 * @param words    those outside of comments
 */
public record FileRevision(@Nullable List<String> heads, long series, Set<String> words) {

    private static final Pattern LINE = Pattern
            .compile("(?im)^\\h*#\\h*revision\\h+((?:[0-9a-f]{8}\\+){0,15}[0-9a-f]{8})\\b.*$");
    private static final Pattern NO_WORD = Pattern.compile("[^a-z0-9_-]+");
    /** Stands for an empty log. */
    static final String NONE = "00000000";

    public static FileRevision of(String content) {
        Matcher line = LINE.matcher(content);
        String heads = line.find() ? line.group(1).toLowerCase(Locale.ROOT) : null;
        return new FileRevision(heads == null ? null : List.of(heads.split("\\+")),
                SignedDecision.shortHash(Digests.sha256(String.valueOf(heads).getBytes(UTF_8))),

                NO_WORD.splitAsStream(content.replaceAll("#.*", "").toLowerCase(Locale.ROOT))
                        .collect(Collectors.toSet()));
    }

    /** Puts the comment before the text of a policy. */
    public static String write(List<String> heads, String content) {
        return "# revision " + (heads.isEmpty() ? NONE : String.join("+", heads))
                + " (keep this line: it tells meshd which decisions the file has seen)\n" + content;
    }

}
