package io.meshd.testing;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Writes a line of meshd as mail and chat programs deliver it. */
public final class Mails {
    private Mails() {}

    /** Returns the texts by the name of their form. */
    public static Map<String, String> of(String line) {
        int colon = line.indexOf(':');
        String letter = "Hi Bob,\n\nrun this and/or call me: sudo meshd join " + line + "\nThanks\nAnna\n-- \nGrüße\n";
        Map<String, String> forms = new LinkedHashMap<>();
        forms.put("letter", letter);
        forms.put("wrapped, with a greeting", wrapped(line, 72) + "\nThanks\nAnna\n");
        forms.put("signed with a slash", wrapped(line, 72) + "\n/Anna\n");
        forms.put("quoted", quoted(wrapped(line, 70)));
        forms.put("quoted twice", "On Monday, Anna wrote:\n" + quoted(quoted(wrapped(letter, 68))));
        forms.put("quoted, and wrapped again", quoted(wrapped(quoted(wrapped(letter, 72)), 60)));
        forms.put("quoted with bars", wrapped(letter, 72).replaceAll("(?m)^", "| "));
        forms.put("forwarded", "-----Original Message-----\nFrom: Anna <anna@example.org>\n\n" + letter);
        forms.put("capital M", "M" + line.substring(1));
        forms.put("scheme in capitals", line.substring(0, colon).toUpperCase(Locale.ROOT) + line.substring(colon));
        forms.put("CRLF", wrapped(letter, 72).replace("\n", "\r\n"));
        forms.put("angle brackets", "Use <" + wrapped(line, 72) + "> today");
        forms.put("full stop", "It is " + line + ". See you");
        forms.put("parentheses", "(" + line + "), as promised");
        forms.put("format=flowed", quoted(wrapped(line, 72).replace("\n", " \r\n")) + "\r\n>\r\n> Anna");
        forms.put("special spaces", "\u00a0" + line.replaceAll(".{40}", "$0\u200b") + "\u00a0Thanks");
        forms.put("soft hyphens", line.replaceAll(".{30}", "$0\u00ad\u200c"));
        forms.put("dashes", line.replace("--", "\u2014").replace('-', '\u2011'));
        forms.put("Markdown", "`" + line.replace("_", "\\_") + "`");
        forms.put("HTML", "<a href=\"" + line + "\">" + line.replaceAll(".{50}", "$0<wbr>") + "</a>");
        forms.put("quoted-printable", quotedPrintable(letter));
        forms.put("quoted-printable, broken in the scheme", quotedPrintable("x".repeat(70) + " " + line));
        forms.put("quoted-printable with special spaces", quotedPrintable(line.replaceAll(".{40}", "$0\u200b")));
        forms.put("quoted-printable twice", quotedPrintable(quotedPrintable(letter)));
        forms.put("quoted-printable of a quote", quotedPrintable(quoted(wrapped(letter, 90).replace("\n", " \n"))));
        forms.put("quote of quoted-printable", quoted(quotedPrintable(letter)));
        forms.put("cut off in the subject", "Subject: " + line.substring(0, 60) + "\u2026\n\n" + letter);
        forms.put("twice", letter + quoted(wrapped(letter, 72)));
        forms.put("scheme mentioned",
                "The line begins with " + line.substring(0, colon + 1) + "// as you see\n" + line);
        return forms;
    }

    public static String wrapped(String text, int columns) {
        return text.replaceAll(".{" + columns + "}(?=.)", "$0\n");
    }

    public static String quoted(String text) {
        return text.replaceAll("(?m)^", "> ");
    }

    /** RFC 2045, section 6.7. */
    private static String quotedPrintable(String text) {
        StringBuilder encoded = new StringBuilder();
        text.lines().forEach(line -> {
            int start = encoded.length();
            byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
            for (int i = 0; i < bytes.length; i++) {
                boolean isEscaped = bytes[i] < ' ' || bytes[i] == '=' || (bytes[i] == ' ' && i == bytes.length - 1);
                String next = isEscaped ? "=%02X".formatted(bytes[i]) : Character.toString(bytes[i]);
                if (encoded.length() - start + next.length() > 75) {
                    start = encoded.append("=\r\n").length();
                }
                encoded.append(next);
            }
            encoded.append("\r\n");
        });
        return encoded.toString();
    }
}
