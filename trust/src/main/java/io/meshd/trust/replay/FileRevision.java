package io.meshd.trust.replay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.identity.Digests;
import io.meshd.trust.log.SignedDecision;
import java.util.HexFormat;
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
 * @param isEdited whether it differs from what was shown
 * @param words    those outside of comments
 */
public record FileRevision(@Nullable List<String> heads, long series, boolean isEdited, Set<String> words) {

    private static final Pattern LINE = Pattern
            .compile("(?im)^\\h*#\\h*revision\\h+((?:[0-9a-f]{8}\\+){0,15}[0-9a-f]{8})\\.([0-9a-f]{8})\\b.*$");
    private static final Pattern NO_WORD = Pattern.compile("[^a-z0-9_-]+");
    /** Stands for an empty log. */
    static final String NONE = "00000000";

    /** Reads a file. Blanks at the ends of lines, and the kind of these ends, do not matter. */
    public static FileRevision of(String content) {
        Matcher line = LINE.matcher(content);
        String heads = line.find() ? line.group(1).toLowerCase(Locale.ROOT) : null;
        String check = heads == null ? "" : line.group(2);
        long text = digest(line.replaceAll(""));
        return new FileRevision(heads == null ? null : List.of(heads.split("\\+")),
                digest(String.valueOf(heads)),

                !check.equalsIgnoreCase(check(text)),
                NO_WORD.splitAsStream(content.replaceAll("#.*", "").toLowerCase(Locale.ROOT))
                        .collect(Collectors.toSet()));
    }

    /** Puts the comment before the text of a policy. */
    public static String write(List<String> heads, String content) {
        return "# revision " + (heads.isEmpty() ? NONE : String.join("+", heads)) + "." + check(digest(content))
                + " (keep this line: it tells meshd which decisions the file has seen)\n" + content;
    }

    private static String check(long digest) {
        return HexFormat.of().toHexDigits((int) digest);
    }

    private static long digest(String text) {
        return SignedDecision.shortHash(Digests.sha256(text.lines().map(String::strip).filter(line -> !line.isEmpty())
                .collect(Collectors.joining("\n")).getBytes(UTF_8)));
    }
}
