package io.meshd.operator.cli.common;

import io.meshd.config.ConfigException;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.KeyStorage;
import io.meshd.control.StatusReport;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.nio.file.Path;

/** Prints the warnings of {@link KeyStorage} for commands. */
public final class KeyWarnings {
    private KeyWarnings() {}

    public static void warnOfBackup(Invocation invocation, Path file) throws IOException {
        String problem = KeyStorage.backupProblem(file);
        if (problem != null) {
            invocation.warn(problem);
        }
    }

    /** Warns after a command has started the daemon, unless this host is ephemeral. */
    public static void warn(Invocation invocation) throws CommandException, ConfigException, IOException {
        Warning problem = KeyStorage.problem(invocation.config().node().identityPath());
        if (problem != null && !isEphemeral(invocation)) {
            invocation.warn(problem.text());
        }
    }

    private static boolean isEphemeral(Invocation invocation) throws CommandException {
        try {
            return invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).node().ephemeral();
        } catch (IOException | ControlException _) {
            return false;
        }
    }
}
