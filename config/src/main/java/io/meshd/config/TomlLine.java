package io.meshd.config;

import io.meshd.identity.SecretText;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.dataformat.toml.TomlMapper;

/**
 * Finds out what is wrong with a line that is no TOML, by trying what people usually mean: the syntax of another format,
 * or characters that a web page or an editor put in.
 */
final class TomlLine {
    /** Separates the cause from the right line. */
    static final String EXAMPLE = ", as in: ";
    private static final TomlMapper PARSER = new TomlMapper();
    /** A list of one line, a number, a truth value, or text in quotes; then a comment. */
    private static final String BARE = "(?<=[=\\[,])\\s*(?!true\\b|false\\b|[-+]?[0-9._]+\\s*(?:[],#]|$))"
            + "([^\\s\"'\\[\\],#][^\"'\\[\\],#]*?)(?=\\s*(?:[],#]|$))";

    private static final List<Fix> FIXES = List.of(
            new Fix("[\\u00a0\\u2000-\\u200b\\u202f\\u3000\\ufeff]+", " ", "it has a blank of a web page or editor"),
            new Fix("[\\u201c-\\u201f\\u00ab\\u00bb]", "\"", "use straight quotation marks"),
            new Fix("[\\u2018-\\u201b]", "'", "use straight quotation marks"),
            new Fix("\\s(//|;)(?=[^\"']*$)", " #", "a comment begins with #"),
            new Fix("\"([A-Za-z]:\\\\[^\"']*)\"", "'$1'", "put a path with backslashes in single quotes"),
            new Fix("[;,]\\s*$", "", "nothing may follow the value"),
            new Fix("^(\\s*[\\w.]+)\\s*:\\s*", "$1 = ", "use = before the value, not a colon"),
            new Fix("^(\\s*[\\w.]+)\\s+(?=[\\w\"'\\[])", "$1 = ", "put = before the value"),
            new Fix("(?i)(?<==)\\s*(true|yes|on)\\s*$", " true", "write true or false"),
            new Fix("(?i)(?<==)\\s*(false|no|off)\\s*$", " false", "write true or false"),
            new Fix("^(\\s*\\[[^]]*)$", "$1]", "the bracket is not closed"),
            new Fix(BARE, " \"$1\"", "put text in double quotes"),
            new Fix("(?<=[\"'])\\s+(?=[\"'])", ", ", "put commas between the values"),
            new Fix("=\\s*(\"[^\"]*)$", "= $1\"", "the quotation mark is missing at the end"));

    private TomlLine() {}

    private record Fix(Pattern wrong, String right, String cause) {
        Fix(String wrong, String right, String cause) {
            this(Pattern.compile(wrong), right, cause);
        }
    }

    /** Returns the cause, and the line as it should be unless it may have a secret; null if that is not known. */
    static @Nullable String correction(String line) {
        if (isToml(line)) {
            return null;
        }
        if (line.strip().startsWith("```")) {
            return "remove the lines with ```, which belong to the page that the text was copied from";
        }
        String text = line;
        String cause = null;
        for (Fix fix : FIXES) {
            String next = fix.wrong.matcher(text).replaceAll(fix.right);
            if (!next.equals(text)) {
                text = next;
                cause = cause == null ? fix.cause : cause;
                if (isToml(text)) {
                    String shown = text.strip();
                    return cause + (shown.contains("@") || !SecretText.hide(shown).equals(shown)
                            ? ""
                            : EXAMPLE + shown.replaceAll("\\s+", " ").replace("[ \"", "[\""));
                }
            }
        }
        return null;
    }

    private static boolean isToml(String line) {
        try {
            return !PARSER.readTree(line).isMissingNode();
        } catch (JacksonException _) {
            return false;
        }
    }
}
