package io.meshd.operator.cli.report;

import io.meshd.config.files.PidFile;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NotRunning;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;

/** Prints whether a daemon runs. The exit status is 1 if none does. */
public final class DaemonStatusCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSpec.of("daemon status", "Say whether the daemon runs.")
                .reporting()
                .example("meshd daemon status", "process ID, phase and uptime")
                .example("meshd daemon status && echo up", "the exit status is 1 if the daemon does not run");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        OptionalLong pid = PidFile.runningPid(invocation.home());
        if (pid.isEmpty()) {
            if (asJson) {
                Map<String, Object> report = new LinkedHashMap<>();
                report.put("running", false);
                invocation.json(report);
            }
            throw CommandException.failed(NotRunning.message(invocation.home(), invocation.configFile()));
        }
        StatusReport status = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class);
        if (asJson) {
            Map<String, Object> report = new LinkedHashMap<>();
            report.put("running", true);
            report.put("pid", status.daemon().pid());
            report.put("phase", status.daemon().phase());
            report.put("version", status.daemon().version());
            report.put("uptime_seconds", status.uptimeSeconds());
            invocation.json(report);
        } else {
            invocation.line("meshd is " + Texts.constant(status.daemon().phase()) + " with pid " + status.daemon().pid()
                    + ", up "
                    + Texts.duration(status.uptimeSeconds()));
        }
        return ExitStatus.DONE;
    }
}
