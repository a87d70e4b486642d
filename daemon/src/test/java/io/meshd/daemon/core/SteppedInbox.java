package io.meshd.daemon.core;

import io.meshd.node.core.MeshNode;
import io.meshd.protocol.time.Deadlines;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Takes the tasks of a real {@link Inbox} one by one in virtual time, as {@link NodeThread} does. */
public final class SteppedInbox {

    public final Inbox inbox;

    private final LongSupplier clock;
    private Inbox.@Nullable Work running;
    private long begunNanos;
    private int inARow;

    public SteppedInbox(LongSupplier clock) {
        this.clock = clock;
        this.inbox = new Inbox(clock);
    }

    /** Ends the last task and returns the next one, which may be the node's timeout; null if there is nothing to do. */
    public @Nullable NodeTask next(long deadlineNanos) {
        long now = clock.getAsLong();
        if (running != null) {
            inbox.done(running, now - begunNanos);
        }
        begunNanos = now;
        boolean isDue = Deadlines.isDue(deadlineNanos, now);
        running = ++inARow % NodeThread.TASKS_IN_A_ROW == 0 && isDue ? null : poll();
        if (running != null) {
            return running.task();
        }
        inARow = 0;
        return isDue ? MeshNode::handleTimeout : null;
    }

    private Inbox.@Nullable Work poll() {
        try {
            return inbox.poll(0);
        } catch (InterruptedException e) {
            throw new AssertionError("it does not wait", e);
        }
    }
}
