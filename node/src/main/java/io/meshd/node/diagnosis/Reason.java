package io.meshd.node.diagnosis;

import org.jspecify.annotations.Nullable;

/** The reason why a path is missing, and what would help. Part of a {@link Verdict}. */
record Reason(Cause cause, String because, @Nullable String remedy) {
    /** Creates a reason for which nobody needs to, or can, do anything. */
    Reason(Cause cause, String because) {
        this(cause, because, null);
    }

    Verdict after(String reached) {
        return new Verdict(cause, reached, because, remedy);
    }
}
