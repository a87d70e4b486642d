package io.meshd.operator.cli.common;

/** The exit statuses of the program. */
public final class ExitStatus {
    /** Done. */
    public static final int DONE = 0;
    /** The operation failed. One line on stderr says what failed and what to do next. */
    public static final int FAILED = 1;
    /** Wrong usage, a malformed value, or an invalid configuration. */
    public static final int USAGE = 2;

    private ExitStatus() {}
}
