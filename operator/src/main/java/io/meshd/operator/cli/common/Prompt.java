package io.meshd.operator.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.identity.FileText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Reads what the operator types. */
public final class Prompt {
    public static final String YES = "yes";
    private static final int LINE_BYTES_MAX = 1_024;

    private Prompt() {}

    /** Whether a person may be asked. Scripts are not. */
    public static boolean isPossible(Invocation invocation) {
        return invocation.environment().isInteractive() && !invocation.has(YES);
    }

    /** Returns the answer; null at the end of the input. */
    public static @Nullable String ask(Invocation invocation, String question) throws IOException {
        PrintStream err = invocation.environment().err();
        err.print(LineBreaks.text(question, invocation.environment().errorColumns()) + " ");
        err.flush();
        String answer = line(invocation.environment().in());
        if (answer == null) {
            err.println();
        }
        return answer;
    }

    public static boolean confirms(Invocation invocation, String question) throws IOException {
        return isYes(ask(invocation, question + " [y/N]"));
    }

    /** Ends the command unless a person agrees, or a script has given {@code --yes}. */
    public static void require(Invocation invocation, String question) throws CommandException, IOException {
        if (!invocation.has(YES) && !(isPossible(invocation) && confirms(invocation, question))) {
            throw CommandException.failed(isPossible(invocation)
                    ? "cancelled"
                    : "this needs a confirmation: run the command in a terminal, or add --yes");
        }
    }

    public static boolean isYes(@Nullable String answer) {
        return answer != null && List.of("y", YES).contains(answer.toLowerCase(Locale.ROOT));
    }

    /** Reads no further than the end of the line, because another question may follow. Null at the end. */
    public static @Nullable String line(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = in.read(); next != '\n' && line.size() < LINE_BYTES_MAX; next = in.read()) {
            if (next < 0) {
                return line.size() == 0 ? null : FileText.strip(line.toString(UTF_8));
            }
            line.write(next);
        }
        return FileText.strip(line.toString(UTF_8));
    }
}
