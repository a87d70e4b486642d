package io.meshd.daemon.core;

/** The daemon cannot start. The message is one line for the operator: what is wrong, and what to do next. */
public final class StartException extends Exception {
    private static final long serialVersionUID = 1;

    public StartException(String message) {
        super(message);
    }
}
