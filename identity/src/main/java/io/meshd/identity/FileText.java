package io.meshd.identity;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decodes files that people write, whatever program saved them: UTF-8 or UTF-16, with or without a byte-order mark, and
 * with the line ends of any system. meshd reads all such files through this class.
 *
 * <p>Works on bytes that the caller can wipe, because such a file may contain a secret.
 */
public final class FileText {
    /** Invisible characters that, besides white space, are copied along with values from documents and web pages. */
    static final String INVISIBLE = "\u00a0\u2007\u202f\u200b\u200e\u200f\u2060\ufeff";
    /**
     * Pairs of quotation marks: straight ones, those of several languages, those of Markdown, and the brackets that
     * mail programs put around addresses.
     */
    private static final List<String> QUOTES = List.of("\"\"", "''", "``", "<>", "\u201c\u201d", "\u201e\u201c",
            "\u201e\u201d", "\u2018\u2019", "\u201a\u2018", "\u00ab\u00bb", "\u00bb\u00ab");
    /** The default encoding of some editors on Windows. */
    private static final Charset WINDOWS = Charset.forName("windows-1252");

    /** For one {@code char} of Java. */
    private static final int UTF8_BYTES_MAX = 3;

    private FileText() {}

    /** The text, with lines that end in {@code \n}; or a fault that names the line with another encoding. */
    public static Parsed<String> of(byte[] content) {
        return switch (utf8(content)) {
            case Parsed.Valid(byte[] text) -> Parsed.valid(new String(text, StandardCharsets.UTF_8));
            case Parsed.Invalid<byte[]>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    /** Like {@link #of}, but as UTF-8 bytes without a byte-order mark, which the caller must wipe. */
    public static Parsed<byte[]> utf8(byte[] content) {
        Charset utf16 = utf16(content);
        CharBuffer text = CharBuffer.allocate(content.length);
        try {
            if (utf16 == null) {
                int line = decode(ByteBuffer.wrap(content), text);
                if (line > 0) {
                    return new Parsed.Invalid<>(List.of(new Fault(line,
                            "expected text in UTF-8, found another encoding: save the file as UTF-8")));
                }
            } else if (utf16.newDecoder().decode(ByteBuffer.wrap(content), text, true).isError()
                    || content.length % 2 != 0) {
                return Parsed.invalid("expected text, found incomplete UTF-16: save the file as UTF-8");
            }
            return Parsed.valid(encoded(text.flip()));
        } catch (CharacterCodingException e) {
            throw new AssertionError("decoded text can be encoded", e);
        } finally {
            Arrays.fill(text.array(), '\0');
        }
    }

    /**
     * The text without white space and invisible characters at both ends, which are often pasted along with a value.
     */
    public static String strip(String text) {
        return strip(text, FileText::isBlank);
    }

    /** The text without the characters at both ends that match the rule. */
    static String strip(String text, Predicate<Character> rule) {
        int start = 0;
        int end = text.length();
        while (start < end && rule.test(text.charAt(start))) {
            start++;
        }
        while (end > start && rule.test(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }

    /** Like {@link #strip}, and also without a pair of quotation marks around the text, in any of the usual forms. */
    public static String unquoted(String text) {
        String value = strip(text);
        for (String pair : QUOTES) {
            if (value.length() > 2 && value.charAt(0) == pair.charAt(0)
                    && value.charAt(value.length() - 1) == pair.charAt(1)) {
                return strip(value.substring(1, value.length() - 1));
            }
        }
        return value;
    }

    /** Whether this is white space or an invisible character. */
    static boolean isBlank(char c) {
        return Character.isWhitespace(c) || INVISIBLE.indexOf(c) >= 0;
    }

    /**
     * Recognises UTF-16 by its byte-order mark, or without one by a zero among the first two bytes, which no other text
     * has.
     */
    private static @Nullable Charset utf16(byte[] content) {
        if (content.length < 2) {
            return null;
        }
        int first = content[0] & 0xff;
        int second = content[1] & 0xff;
        if ((first == 0xff && second == 0xfe) || (first != 0 && second == 0)) {
            return StandardCharsets.UTF_16LE;
        }
        return (first == 0xfe && second == 0xff) || (first == 0 && second != 0) ? StandardCharsets.UTF_16BE : null;
    }

    /**
     * Decodes UTF-8. Returns the first line with bytes that are not UTF-8, or 0. Such bytes are allowed in comments.
     */
    private static int decode(ByteBuffer content, CharBuffer text) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        int seen = 0;
        int line = 1;
        boolean comment = false;
        while (decoder.reset().decode(content, text, true).isError()) {
            for (; seen < text.position(); seen++) {
                char c = text.get(seen);
                boolean ends = c == '\n' || c == '\r';
                comment = !ends && (comment || c == '#');
                line += ends && !(c == '\n' && seen > 0 && text.get(seen - 1) == '\r') ? 1 : 0;
            }
            if (!comment) {
                return line;
            }
            text.put(WINDOWS.decode(ByteBuffer.wrap(new byte[]{content.get()})));
        }
        return 0;
    }

    private static byte[] encoded(CharBuffer text) throws CharacterCodingException {
        char[] kept = new char[text.length()];
        int length = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            boolean mark = c == '\ufeff' && i == 0;
            boolean second = c == '\n' && i > 0 && text.charAt(i - 1) == '\r';
            if (!mark && !second) {
                kept[length++] = c == '\r' ? '\n' : c;
            }
        }
        ByteBuffer bytes = ByteBuffer.allocate(UTF8_BYTES_MAX * length);
        CoderResult result = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(kept, 0, length), bytes, true);
        if (result.isError()) {
            result.throwException();
        }
        byte[] utf8 = Arrays.copyOf(bytes.array(), bytes.position());
        Arrays.fill(kept, '\0');
        Arrays.fill(bytes.array(), (byte) 0);
        return utf8;
    }
}
