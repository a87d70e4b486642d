package io.meshd.daemon.core;

import org.jspecify.annotations.Nullable;

/** A part of the daemon that does what the operator has decided. */
public interface Part {
    /**
     * Follows the newest decisions: the first ones at the start, others after a reload or a change of trust. Must not
     * wait for disks, other hosts or programs, because the next change may be the end of trust in a peer. One thread at a
     * time.
     */
    void follow(Snapshot now);

    /**
     * Returns a part that ignores changes of trust. It follows each reading of the configuration, also if that is the
     * same as before: a reload repeats what failed, and reads other files again.
     */
    static Part ofConfiguration(Part part) {
        return new Part() {
            private @Nullable Snapshot last;

            @Override
            public void follow(Snapshot now) {
                if (now.isReadAgain(last)) {
                    part.follow(now);
                }
                last = now;
            }
        };
    }
}
