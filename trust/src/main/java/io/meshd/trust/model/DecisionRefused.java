package io.meshd.trust.model;

/** A command cannot be carried out. The message is for the operator. */
public final class DecisionRefused extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean needsAdministrator;

    public DecisionRefused(String message) {
        this(message, false);
    }

    private DecisionRefused(String message, boolean needsAdministrator) {
        super(message);
        this.needsAdministrator = needsAdministrator;
    }

    /** The message sends the operator to an administrator host. */
    public static DecisionRefused forAdministrators(String message) {
        return new DecisionRefused(message, true);
    }

    public boolean needsAdministrator() {
        return needsAdministrator;
    }
}
