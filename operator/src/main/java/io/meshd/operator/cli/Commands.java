package io.meshd.operator.cli;

import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.daemon.ConfigInitCommand;
import io.meshd.operator.cli.daemon.ConfigShowCommand;
import io.meshd.operator.cli.daemon.ConfigValidateCommand;
import io.meshd.operator.cli.daemon.DownCommand;
import io.meshd.operator.cli.daemon.PlanCommand;
import io.meshd.operator.cli.daemon.ReloadCommand;
import io.meshd.operator.cli.daemon.UpCommand;
import io.meshd.operator.cli.join.IdentityCommand;
import io.meshd.operator.cli.join.InviteCancelCommand;
import io.meshd.operator.cli.join.InviteCommand;
import io.meshd.operator.cli.join.InviteListCommand;
import io.meshd.operator.cli.join.JoinCommand;
import io.meshd.operator.cli.join.LeaveCommand;
import io.meshd.operator.cli.join.RenewCommand;
import io.meshd.operator.cli.policy.PolicyChangeCommand;
import io.meshd.operator.cli.policy.PolicyListCommand;
import io.meshd.operator.cli.report.DaemonStatusCommand;
import io.meshd.operator.cli.report.DoctorCommand;
import io.meshd.operator.cli.report.HistoryCommand;
import io.meshd.operator.cli.report.LogCommand;
import io.meshd.operator.cli.report.NetcheckCommand;
import io.meshd.operator.cli.report.PingCommand;
import io.meshd.operator.cli.report.ReportCommand;
import io.meshd.operator.cli.report.TopCommand;
import io.meshd.operator.cli.report.WhyCommand;
import io.meshd.operator.cli.trust.AdminCommand;
import io.meshd.operator.cli.trust.ApproveCommand;
import io.meshd.operator.cli.trust.ClaimCommand;
import io.meshd.operator.cli.trust.ConfirmCommand;
import io.meshd.operator.cli.trust.DecisionsCommand;
import io.meshd.operator.cli.trust.ExitCommand;
import io.meshd.operator.cli.trust.PeerAddCommand;
import io.meshd.operator.cli.trust.PeerConfigCommand;
import io.meshd.operator.cli.trust.RenameCommand;
import io.meshd.operator.cli.trust.ServiceCommand;
import io.meshd.operator.cli.trust.TrustCommand;
import io.meshd.operator.cli.trust.TrustListCommand;
import io.meshd.operator.cli.trust.UntrustCommand;
import io.meshd.operator.doctor.HostView;
import java.util.ArrayList;
import java.util.List;

/** Creates all commands, in the order of the reference. {@link CommandGroup} orders them for the help. */
final class Commands {
    private Commands() {}

    static CommandTable table(NodeRunner runner) {
        List<Command> commands = new ArrayList<>();
        commands.add(new UpCommand(runner, UpCommand.Form.UP));
        commands.add(new DownCommand(runner));
        commands.add(new ReloadCommand());
        commands.add(new InviteCommand());
        commands.add(new InviteListCommand());
        commands.add(new InviteCancelCommand());
        commands.add(new JoinCommand(runner));
        commands.add(new LeaveCommand(runner));
        commands.add(new PlanCommand());
        commands.addAll(ReportCommand.ReportCommands.commands());
        commands.add(new PingCommand());
        commands.add(new WhyCommand());
        commands.add(new NetcheckCommand());
        commands.add(new LogCommand());
        commands.add(new TopCommand());
        commands.add(new HistoryCommand());
        commands.add(new WebCommand(runner));
        commands.add(new DoctorCommand(new HostView()));
        commands.add(new TrustCommand());
        commands.add(new TrustListCommand());
        commands.add(new UntrustCommand(runner));
        commands.add(new RenameCommand());
        commands.add(new ApproveCommand());
        commands.addAll(AdminCommand.commands());
        commands.add(new ConfirmCommand());
        commands.add(new DecisionsCommand());
        commands.add(new ClaimCommand(runner));
        commands.add(new ExitCommand());
        commands.add(new PeerAddCommand(runner));
        commands.add(new PeerConfigCommand());
        commands.addAll(ServiceCommand.commands());
        commands.addAll(PolicyChangeCommand.commands());
        commands.addAll(PolicyListCommand.commands());
        commands.addAll(IdentityCommand.commands());
        commands.add(new RenewCommand());
        commands.add(new ConfigInitCommand());
        commands.add(new ConfigValidateCommand());
        commands.add(new ConfigShowCommand());
        commands.add(new UpCommand(runner, UpCommand.Form.DAEMON_START));
        commands.add(new UpCommand(runner, UpCommand.Form.DAEMON_RUN));
        commands.add(new DaemonStatusCommand());
        commands.add(new DemoCommand());
        commands.add(new CompletionCommand());
        commands.add(new VersionCommand());
        return new CommandTable(commands);
    }
}
