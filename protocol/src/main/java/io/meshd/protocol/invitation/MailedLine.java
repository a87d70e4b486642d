package io.meshd.protocol.invitation;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The base64url that follows a scheme such as {@code meshd://} in a text, without what mail and chat programs put into
 * it: line breaks, quote marks (RFC 3676), quoted-printable (RFC 2045), and special spaces.
 *
 * <p>A greeting below a wrapped line looks like more of the line. So the letters can go on after the line's end, and
 * the format of the line must tell where it ends. Its signature or checksum then shows whether it is whole.
 */
final class MailedLine {
    /** Longest text that is searched, in characters. */
    static final int TEXT_MAX = 1 << 20;

    /** So many letters at the beginning tell lines apart, because a key follows the version. */
    private static final int BEGINNING = 16;
    /** Enough for the longest line in a mail of 20 columns. */
    private static final int ENDS_MAX = 256;
    /** One character of UTF-8 in quoted-printable, or one byte. */
    private static final Pattern ESCAPED = Pattern.compile("=[C-F][0-9A-F](?:=[89AB][0-9A-F]){1,3}|=[0-9A-F]{2}");
    private static final Pattern HTML_GAP = Pattern.compile("&gt;|&nbsp;|<w?br ?/?>");
    /** Quote marks, the soft line break of quoted-printable, and the escape of shells and Markdown. */
    private static final String MARKS = ">|=\\";

    private final String letters;
    private final BitSet gaps;

    private MailedLine(String letters, BitSet gaps) {
        this.letters = letters;
        this.gaps = gaps;
    }

    /**
     * Finds what follows each occurrence of the scheme, in upper or lower case.
     *
     * @param lengthMax how many letters of each to keep
     */
    static List<MailedLine> in(String text, String scheme, int lengthMax) {
        BitSet gaps = new BitSet();
        String joined = joined(unescaped(text.substring(0, Math.min(text.length(), TEXT_MAX))), gaps);
        List<MailedLine> lines = new ArrayList<>();
        Matcher found = Pattern.compile(scheme, Pattern.LITERAL | Pattern.CASE_INSENSITIVE).matcher(joined);
        while (found.find()) {
            int start = found.end();
            int end = start;
            while (end < joined.length() && end - start < lengthMax && isLetter(joined.charAt(end))) {
                end++;
            }
            lines.add(new MailedLine(joined.substring(start, end), gaps.get(start, end)));
        }
        return lines;
    }

    private static String unescaped(String text) {
        String decoded = ESCAPED.matcher(text).replaceAll(found -> Matcher.quoteReplacement(
                new String(HexFormat.of().withPrefix("=").parseHex(found.group()), StandardCharsets.UTF_8)));
        return HTML_GAP.matcher(decoded).replaceAll(" ");
    }

    /** Returns the text without gaps, and records where they were. */
    private static String joined(String text, BitSet gaps) {
        StringBuilder joined = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c > ' ' && c <= '~' && MARKS.indexOf(c) < 0) {
                joined.append(c);
            } else {
                gaps.set(joined.length());
                // Editors replace what was typed by hyphens, dashes and an ellipsis.
                joined.append(switch (c) {
                    case '\u2010', '\u2011' -> "-";
                    case '\u2013', '\u2014' -> "--";
                    case '\u2026' -> "...";
                    default -> "";
                });
            }
        }
        return joined.toString();
    }

    private static boolean isLetter(char c) {
        return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_'
                || c == '/';
    }

    /** Whether these are not all copies of one line, whole or damaged. Mere mentions of the scheme do not count. */
    static boolean differ(List<MailedLine> lines) {
        return lines.stream().filter(MailedLine::isBegun).map(line -> line.letters.substring(0, BEGINNING)).distinct()
                .count() > 1;
    }

    /** Whether a line begins here. The first letter of a version up to 3 is A. */
    boolean isBegun() {
        return letters.length() >= BEGINNING && letters.charAt(0) == 'A';
    }

    /** The letters of base64url and slashes. */
    String letters() {
        return letters;
    }

    /** Whether a word ends after so many letters. */
    boolean endsAt(int length) {
        return length == letters.length() || gaps.get(length);
    }

    /** The lengths above this one at which words end, the shortest first. */
    IntStream endsAfter(int length) {
        return IntStream.concat(gaps.stream().filter(end -> end > length).limit(ENDS_MAX),
                IntStream.of(letters.length()));
    }

    /** Decodes the letters before the first slash. The caller must wipe a secret. */
    byte[] bytes() {
        int slash = letters.indexOf('/');
        int end = slash < 0 ? letters.length() : slash;
        // A single letter is less than a byte.
        return Base64.getUrlDecoder().decode(letters.substring(0, end % 4 == 1 ? end - 1 : end));
    }

    /** Whether the letters begin with exactly this text, and a word ends or a slash follows there. */
    boolean beginsWith(String text) {
        return letters.startsWith(text) && (endsAt(text.length()) || letters.charAt(text.length()) == '/');
    }
}
