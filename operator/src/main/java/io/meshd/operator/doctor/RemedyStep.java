package io.meshd.operator.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One line of a remedy: a command that is ready to paste, or words.
 *
 * <p>A remedy is one sentence. A command in it stands in backquotes, or begins the sentence, or follows a colon, "then"
 * or "or". It ends before the next comma or semicolon that is outside of quotes and braces.
 */
public record RemedyStep(String text, boolean isCommand) {

    private static final Pattern BEGIN = Pattern.compile("`|(?:^|(?<=: )|(?<=\\bthen )|(?<=, or )|(?<=otherwise ))"
            + "(?:apt|chgrp|chmod|chown|df|dnf|docker|echo|findmnt|firewall-cmd|for \\w in|getent|ip|ip6?tables\\S*"
            + "|journalctl|ls|meshd|mkdir|modprobe|mv|nft|resolvectl|rm|setpriv|ss|sudo|sysctl|systemctl|timedatectl"
            + "|tracepath|ufw) ");

    /** Splits a remedy. Its words stay in their order. */
    public static List<RemedyStep> of(String remedy) {
        List<RemedyStep> steps = new ArrayList<>();
        Matcher begin = BEGIN.matcher(remedy);
        int told = 0;
        for (int at = 0; at < remedy.length() && begin.find(at);) {
            boolean isQuoted = begin.group().equals("`");
            int close = isQuoted ? remedy.indexOf('`', begin.end()) : end(remedy, begin.start());
            if (close < 0) {
                break;
            }
            String command = remedy.substring(isQuoted ? begin.end() : begin.start(), close);
            at = isQuoted ? close + 1 : close;
            // A single word in backquotes is the name of a setting or a program.
            if (command.contains(" ")) {
                addWords(steps, remedy.substring(told, begin.start()));
                steps.add(new RemedyStep(command, true));
                told = at;
            }
        }
        addWords(steps, remedy.substring(told));
        return steps;
    }

    private static int end(String remedy, int start) {
        char quote = 0;
        int depth = 0;
        for (int at = start; at < remedy.length(); at++) {
            char c = remedy.charAt(at);
            if (quote != 0) {
                quote = c == quote ? 0 : quote;
            } else if (c == '\\') {
                at++;
            } else if (c == '\'' || c == '"') {
                quote = c;
            } else if (c == '{' || c == '}') {
                depth += c == '{' ? 1 : -1;
            } else if (depth == 0 && (remedy.startsWith(", ", at) || isEndOfClause(remedy, at))) {
                return at;
            }
        }
        return remedy.length();
    }

    /** A semicolon also separates the commands of one line. */
    private static boolean isEndOfClause(String remedy, int at) {
        return List.of("; then ", "; or ", "; otherwise ").stream().anyMatch(word -> remedy.startsWith(word, at));
    }

    private static void addWords(List<RemedyStep> steps, String text) {
        String words = text.replaceFirst("^[,;.:]?\\s*", "").strip();
        if (!words.isEmpty()) {
            steps.add(new RemedyStep(words, false));
        }
    }
}
