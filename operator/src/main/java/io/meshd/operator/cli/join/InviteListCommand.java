package io.meshd.operator.cli.join;

import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.InvitationsReport;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.operator.cli.trust.MeshDecisions;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import tools.jackson.databind.JsonNode;

/** Lists the invitations, their states and who used them. */
public final class InviteListCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSpec.of("invite list", "Show the invitations of this host, and who used them.")
                .saying("For used invitations it also prints the `meshd trust` line for hosts that do not follow",
                        "this host as administrator. The output contains no secrets. Invitations with --uses are",
                        "listed on all hosts.")
                .reporting()
                .example("meshd invite list", "open, used, expired and cancelled ones")
                .example("meshd invite list --json", "the same as JSON");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        JsonNode document = invocation.daemon().report("invitations");
        InvitationsReport report = ControlClient.read(document, InvitationsReport.class);
        if (asJson) {
            invocation.json(document);
        } else if (report.invitations().isEmpty()) {
            invocation.line("no invitations: create one with `meshd invite`");
        } else {
            invocation.text(text(report, invocation.columns()));
        }
        return ExitStatus.DONE;
    }

    public static String text(InvitationsReport report, int columns) {
        List<InvitationsReport.Entry> many = report.invitations().stream()
                .filter(InvitationsReport.Entry::admitsSeveral).toList();
        List<InvitationsReport.Entry> single = report.invitations().stream().filter(one -> !one.admitsSeveral())
                .toList();
        return many.isEmpty()
                ? single(single, columns)
                : reusable(many, columns) + (single.isEmpty() ? "" : "\n" + single(single, columns));
    }

    private static String reusable(List<InvitationsReport.Entry> many, int columns) {
        TextTable table = new TextTable().row("ID", "STATE", "USES", "GROUPS", "EXPIRES", "ACCESS", "HOSTS")
                .wrapping("USES", "GROUPS", "HOSTS").below("HOSTS");
        many.forEach(one -> table.row(one.id(), Texts.constant(one.state()),
                one.used() + " of " + Objects.toString(one.uses(), "any") + (one.ephemeral() ? ", ephemeral" : ""),
                Texts.list(one.groups()), one.expires().toString(), InviteCommand.access(one.trustSeconds()),
                MeshDecisions.names(one.hosts())));
        return table.text(columns);
    }

    private static String single(List<InvitationsReport.Entry> single, int columns) {
        TextTable table = new TextTable()
                .row("ID", "STATE", "NAME", "PREFIXES", "RELAY", "EXPIRES", "ACCESS", "USED BY")
                .leavingOut("RELAY", "PREFIXES").wrapping("PREFIXES", "USED BY").below("USED BY");
        StringBuilder lines = new StringBuilder();
        for (InvitationsReport.Entry one : single) {
            table.row(one.id(), Texts.constant(one.state()), Texts.orDash(one.name()), Texts.list(one.prefixes()),
                    one.relayCapable() ? "yes" : "no", one.expires().toString(),
                    InviteCommand.access(one.trustSeconds()),
                    one.peer() == null
                            ? "-"
                            : one.peer() + ", " + one.usedAt());
            if (one.trustLine() != null && lines.indexOf(one.trustLine() + "\n") < 0) {
                lines.append(one.trustLine()).append('\n');
            }
        }
        return lines.isEmpty()
                ? table.text(columns)
                : table.text(columns) + "\non hosts that do not follow this host as administrator, run:\n" + lines;
    }
}
