package io.meshd.operator.cli.report;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.FileException;
import io.meshd.config.files.OperatingSystem;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NetcheckReport;
import io.meshd.control.NotRunningException;
import io.meshd.control.SnapshotReport;
import io.meshd.control.Version;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.services.SiteCommand;
import io.meshd.operator.cli.trust.AdminCommand;
import io.meshd.operator.doctor.Check;
import io.meshd.operator.doctor.Doctor;
import io.meshd.operator.doctor.HostView;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks this host, and the mesh as the daemon sees it, for faults. */
public final class DoctorCommand implements Command {
    private static final String ALL = "all";

    private final HostView host;

    public DoctorCommand(HostView host) {
        this.host = host;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("doctor", "Check this host and, if the daemon runs, the mesh.")
                .saying("Each check passes, warns or fails, and the remedy is printed below the fault. The command",
                        "changes nothing. The exit status is 1 if a check fails. As root it checks more, such as the",
                        "firewall. A fault that follows from another one stands below it, and has no remedy of its own.",
                        "SKIP marks a check that could not look.",
                        "",
                        "On a terminal it prints the checks that warn or fail, and counts those that pass. A pipe, a",
                        "file and JSON get all checks, numbered.")
                .reporting()
                .with(CommandSpec.flag(ALL, "on a terminal, also print the checks that pass"))
                .example("meshd doctor", "what needs attention")
                .example("meshd doctor --all", "all checks")
                .example("meshd doctor -c new.toml --json", "with another configuration, for a script");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, IOException {
        boolean asJson = invocation.isJson();
        List<Check> checks = examine(invocation);
        DoctorOutput output = new DoctorOutput(invocation, checks);
        if (asJson) {
            invocation.json(output.document());
        } else if (invocation.environment().isTerminal()) {
            output.showOnTerminal(invocation.has(ALL));
        } else {
            output.showNumbered();
        }
        return checks.stream().anyMatch(check -> check.result() == Check.Result.FAIL)
                ? ExitStatus.FAILED
                : ExitStatus.DONE;
    }

    private Doctor doctor(Invocation invocation, ConfigLoader loader) throws CommandException {
        return new Doctor(host, invocation.home(), loader, Version.text(), invocation.environment().clock().instant());
    }

    private List<Check> examine(Invocation invocation) throws CommandException {
        Doctor doctor = doctor(invocation, invocation.loader(Overrides.NONE));
        try {
            SnapshotReport snapshot = invocation.daemon().ask(ControlRequest.Simple.SNAPSHOT, SnapshotReport.class);
            // The results become warnings of the daemon.
            if (!SiteCommand.trials(invocation).isEmpty()) {
                snapshot = invocation.daemon().ask(ControlRequest.Simple.SNAPSHOT, SnapshotReport.class);
            }
            AdministratorsReport administrators = AdminCommand.administrators(invocation);
            return doctor(invocation, invocation.usedLoader())
                    .examine(new Doctor.Mesh(snapshot, netcheck(invocation),
                            administrators != null && administrators.hasOnlyThisHost(),
                            administrators == null || administrators.includesThisHost()
                                    ? List.of()
                                    : administrators.administrators().stream()
                                            .map(AdministratorsReport.Administrator::name).toList()));
        } catch (NotRunningException _) {
            return doctor.examine(new Doctor.Silence("not running, so the mesh was not checked",
                    doctor.start(), false));
        } catch (FileException e) {
            return doctor.examine(new Doctor.Silence("could not be asked: " + FileException.line(e),
                    OperatingSystem.ofThisHost() == OperatingSystem.LINUX
                            ? "sudo meshd doctor, or run it as the daemon's user"
                            : "run it as the daemon's user",
                    true));
        } catch (IOException e) {
            return doctor.examine(new Doctor.Silence(FileException.line(e), doctor.restart(), true));
        } catch (ControlException e) {
            return doctor.examine(new Doctor.Silence("does not answer: " + e.getMessage(),
                    doctor.restart(), true));
        }
    }

    private static @Nullable NetcheckReport netcheck(Invocation invocation) throws CommandException {
        try {
            return invocation.daemon().ask(ControlRequest.Simple.NETCHECK, NetcheckReport.class);
        } catch (IOException | ControlException _) {
            // The NAT check reports that this is missing.
            return null;
        }
    }
}
