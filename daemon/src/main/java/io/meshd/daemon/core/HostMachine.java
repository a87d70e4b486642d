package io.meshd.daemon.core;

import io.meshd.protocol.Warning;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.util.List;

/**
 * Keeps one subject of the host as it is wanted, such as its routes or the forwarding of a gateway.
 *
 * <p>A machine has no thread and no clock. Its own methods take the wanted state, and only note it. Each {@link #step}
 * then observes the host and changes it, through interfaces for which tests have a model. Once started, a
 * {@link MachineRunner} calls the methods on one thread, unless a method says otherwise.
 */
public interface HostMachine {
    enum Result {
        DONE,
        /** The runner repeats the step after a pause. The machine has a warning if the operator should know. */
        FAILED
    }

    /**
     * Changes the host where it differs from the wanted state.
     *
     * @throws IOException for a failure for which the machine has no warning of its own
     */
    Result step(long nowNanos) throws IOException, InterruptedException;

    /**
     * Returns when the next step is due without new input, or {@link Deadlines#NEVER}. Called once after each step, with
     * the time of its end, so that a machine can pause longer after costly work.
     */
    default long nextDeadlineNanos(long nowNanos) {
        return Deadlines.NEVER;
    }

    /** How long the next step must wait after the last one, whatever input arrives. */
    default long pauseNanos() {
        return 0;
    }

    /** The warnings that hold now. */
    default List<Warning> warnings() {
        return List.of();
    }

    /** Undoes the changes, except for those that must outlast the daemon. No step follows. */
    default void stop() throws IOException {}
}
