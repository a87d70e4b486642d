package io.meshd.operator.cli.join;

import io.meshd.control.Texts;
import io.meshd.control.trust.TakeoverPreview;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.trust.replay.LogPrefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tells the operator what a takeover, an update or a move changes. It shortens no list, in which a thief could hide. */
final class AccessNotes {

    private AccessNotes() {}

    /** Says nothing if there are no lines. */
    static void list(Invocation invocation, String heading, List<String> lines) {
        if (!lines.isEmpty()) {
            invocation.note(heading);
            lines.forEach(line -> invocation.note("  " + line));
        }
    }

    /** {@code preview} is null if the daemon has an earlier version. */
    static void tellGains(Invocation invocation, @Nullable TakeoverPreview preview) {
        if (preview == null) {
            invocation.warn("the running daemon has an earlier version. It cannot tell who gains access, and also acts "
                    + "on decisions that arrive during the question: restart it first");
        } else if (preview.gains().isEmpty()) {
            invocation.note("Nobody gains access on this host.");
        } else {
            list(invocation, "These gain access on this host:", preview.gains());
        }
    }

    static void tellLosses(Invocation invocation, @Nullable TakeoverPreview preview) {
        tellLosses(invocation, preview, List.of());
    }

    /** {@code removed} are the peers whose loss the command has told already. */
    static void tellLosses(Invocation invocation, @Nullable TakeoverPreview preview, List<String> removed) {
        if (preview == null) {
            return;
        }
        List<String> losses = preview.losses().stream().filter(name -> !removed.contains(name)).toList();
        if (!losses.isEmpty()) {
            invocation.note("These lose their access to this host: " + Texts.list(losses) + ".");
        }
        if (!preview.limited().isEmpty()) {
            String name = preview.limited().size() == 1 ? preview.limited().getFirst() : "NAME";
            invocation.note("These are outside the mesh's rules now, and lose all access to this host that no rule "
                    + "gives them: " + Texts.list(preview.limited()) + ". To give access afterwards, run `meshd allow "
                    + name + " HOST PORTS` or `meshd group add GROUP " + name + "` on the administrator.");
        }
    }

    static @Nullable LogPrefix basis(@Nullable TakeoverPreview preview) {
        return preview == null ? null : LogPrefix.parse(preview.basis());
    }
}
