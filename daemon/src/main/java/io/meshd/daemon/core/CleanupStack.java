package io.meshd.daemon.core;

import java.util.ArrayDeque;
import java.util.Deque;

/** Undoes the steps of a failed start or of a daemon that stops, in reverse order. */
public final class CleanupStack {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");

    private final Deque<Step> steps = new ArrayDeque<>();

    public interface Step {
        void undo() throws Exception;
    }

    public void add(Step step) {
        steps.push(step);
    }

    /** Undoes everything. A step that fails is logged and does not prevent the others. */
    public void all() {
        for (Step step = steps.poll(); step != null; step = steps.poll()) {
            try {
                step.undo();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            } catch (Exception | Error e) {
                LOG.log(System.Logger.Level.WARNING, "cleanup failed: {0}", e.getMessage());
            }
        }
    }
}
