package io.meshd.operator.cli.trust;

import io.meshd.operator.backup.HostBackup;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.Delivery;
import io.meshd.operator.control.TakeoverReport;
import io.meshd.operator.control.TakeoverRequest;
import java.io.IOException;
import java.util.List;

/** Makes a member the administrator of a mesh whose administrators are lost. */
public final class TakeoverCommand implements Command {
    private static final String UPDATE = "update";
    private static final String FORCE = "force";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("admin takeover", "Replace a lost administrator with this host.")
                .taking("", 0, 0)
                .saying("Run this on one member if no administrator host is left and you have no backup. The command",
                        "prints an invitation. Run `meshd join` with it on each other member; until then, a member",
                        "stays connected and keeps the former rules.",
                        "",
                        "Keys, addresses, names, groups, rules, expiry dates and approved networks stay. The lost",
                        "administrator is removed, with its devices and invitations. The root certificate changes.",
                        "",
                        "Run the command again to print an invitation, and to see which members have not moved.")
                .with(CommandSpec.flag(Prompt.YES, "do not ask for confirmation"),
                        CommandSpec.flag(UPDATE, "copy the former administrator's decisions that arrived later"),
                        CommandSpec.flag(FORCE, "take over although an administrator is online"))
                .reporting()
                .example("sudo meshd admin takeover", "this host becomes the administrator")
                .example("sudo meshd admin takeover --update", "a member had decisions that this host had missed");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        TakeoverReport report = ask(invocation, TakeoverRequest.Action.PREVIEW);
        if (invocation.has(UPDATE)) {
            report = update(invocation, report);
        } else if (report.token() == null) {
            report = begin(invocation, report);
        } else if (!report.missed().isEmpty()) {
            tellMissed(invocation, report);
            invocation.note("If these decisions are yours, copy them with `" + invocation.home().program()
                    + " admin takeover --update`.");
        }
        Delivery delivery = report.delivery();
        tell(invocation, "Moved: ", delivery.confirmed());
        tell(invocation, "Not moved yet: ", delivery.notFollowing());
        tell(invocation, "No answer, probably offline: ", delivery.unconfirmed());
        tell(invocation, "Upgrade meshd first on: ", delivery.earlierVersion());
        invocation.note("On each member that has not moved, run `sudo meshd join` with this invitation:");
        if (asJson) {
            invocation.json(report);
        } else {
            invocation.line(String.valueOf(report.token()));
        }
        return ExitStatus.DONE;
    }

    private static TakeoverReport begin(Invocation invocation, TakeoverReport preview)
            throws CommandException, ControlException, IOException {
        invocation.note("This host will be the only administrator. These will be removed from the mesh: "
                + MeshDecisions.names(preview.removed()) + ".");
        invocation.note("Open invitations, ephemeral hosts and the mesh's root certificate cannot be kept.");
        Prompt.require(invocation, "Take over the mesh?");
        TakeoverReport report = ask(invocation, TakeoverRequest.Action.BEGIN);
        HostBackup.forget(invocation.home());
        invocation.note("This host is the administrator now. Back it up with `sudo meshd backup FILE`.");
        return report;
    }

    private static TakeoverReport update(Invocation invocation, TakeoverReport preview)
            throws CommandException, ControlException, IOException {
        if (preview.token() == null) {
            throw CommandException.failed("this host has not taken over its mesh, so there is nothing to update: run "
                    + "the command on the new administrator");
        }
        if (preview.missed().isEmpty()) {
            invocation.note("This host has no further decisions of the former administrator that it could copy.");
            return preview;
        }
        tellMissed(invocation, preview);
        Prompt.require(invocation, "Copy these decisions?");
        if (!ask(invocation, TakeoverRequest.Action.PREVIEW).missed().equals(preview.missed())) {
            throw CommandException
                    .failed("nothing has changed, because more decisions have arrived: run the command again");
        }
        TakeoverReport report = ask(invocation, TakeoverRequest.Action.UPDATE);
        invocation.note("Copied. What you have removed or closed since the takeover stays so.");
        return report;
    }

    private static void tellMissed(Invocation invocation, TakeoverReport report) {
        invocation.note("The takeover does not include these decisions of the former administrator:");
        report.missed().forEach(line -> invocation.note("  " + line));
    }

    private static void tell(Invocation invocation, String label, List<String> hosts) {
        if (!hosts.isEmpty()) {
            invocation.note(label + MeshDecisions.names(hosts));
        }
    }

    private static TakeoverReport ask(Invocation invocation, TakeoverRequest.Action action)
            throws CommandException, ControlException, IOException {
        return invocation.daemon().ask(new TakeoverRequest(action, invocation.has(FORCE)), TakeoverReport.class);
    }
}
