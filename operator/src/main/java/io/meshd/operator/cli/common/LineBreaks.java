package io.meshd.operator.cli.common;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Breaks lines between words. A word or a command that is longer than the line stays whole: the terminal continues it
 * without a line end, so that it can be copied.
 */
public final class LineBreaks {
    /** The programs whose commands stand in messages without backquotes. */
    private static final String PROGRAM = "(?:sudo|apt|chgrp|chmod|chown|cp|df|echo|findmnt|firewall-cmd|getent|ip"
            + "|ip6?tables\\S*|kill|ls|mkdir|modprobe|mv|nft|resolvectl|rm|ss|ssh|sysctl|systemctl|timedatectl"
            + "|tracepath|ufw|meshd(?! (?:is|was|has|does|did|can|cannot|could|joins|measures|needs|runs|uses) )) ";
    /** A command without backquotes begins a line or follows a colon, and ends where the sentence goes on. */
    private static final Pattern COMMAND = Pattern.compile("`[^`]*`|(?:^ *|(?<=: )|(?<=, or )|(?<=then ))" + PROGRAM
            + ".*?(?=[,;] (?:and|or|then|if|unless|which|with|in|on|for|to)\\b|$)");

    private LineBreaks() {}

    /**
     * Breaks each line of a text that is too long. Further lines are indented as the first.
     *
     * @param columns of the terminal; 0 if there is no limit
     */
    public static String text(String text, int columns) {
        return columns == 0
                ? text
                : Stream.of(text.split("\n", -1))
                        .map(line -> hanging(line, columns, line.length() - line.stripLeading().length()))
                        .collect(Collectors.joining("\n"));
    }

    /** Breaks one line, and indents further lines by so many blanks. */
    public static String hanging(String line, int columns, int indent) {
        return columns == 0 || width(line) <= columns ? line : String.join("\n", lines(words(line), columns, indent));
    }

    /** Fills lines with words that end with their blanks. A word loses the indentation if it fits only without. */
    public static List<String> lines(List<String> words, int columns, int indent) {
        List<String> lines = new ArrayList<>();
        StringBuilder line = new StringBuilder();
        for (String word : words) {
            int width = width(word.stripTrailing());
            if (!line.toString().isBlank() && width(line.toString()) + width > columns) {
                lines.add(line.toString().stripTrailing());
                line = new StringBuilder(" ".repeat(indent));
            }
            if (line.toString().isBlank() && width <= columns && line.length() + width > columns) {
                line.setLength(columns - width);
            }
            line.append(word);
        }
        lines.add(line.toString().stripTrailing());
        return lines;
    }

    /** Splits a line after its blanks, but not within a command. */
    public static List<String> words(String line) {
        BitSet commands = new BitSet();
        COMMAND.matcher(line).results().forEach(found -> commands.set(found.start(), found.end()));
        List<String> words = new ArrayList<>();
        int start = 0;
        for (int i = 1; i < line.length(); i++) {
            if (line.charAt(i - 1) == ' ' && line.charAt(i) != ' '
                    && (!commands.get(i - 1) || line.substring(start, i).isBlank())) {
                words.add(line.substring(start, i));
                start = i;
            }
        }
        words.add(line.substring(start));
        return words;
    }

    /** Counts visible characters, without colour sequences. */
    public static int width(String text) {
        String seen = Colour.strip(text);
        return seen.codePointCount(0, seen.length());
    }
}
