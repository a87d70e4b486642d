package io.meshd.trust;

/** A command cannot be carried out. The message is for the operator. */
public final class DecisionRefused extends Exception {
    private static final long serialVersionUID = 1;

    public DecisionRefused(String message) {
        super(message);
    }
}
