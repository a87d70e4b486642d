package io.meshd.operator.cli.policy;

import io.meshd.control.ControlException;
import io.meshd.control.PolicyRequest;
import io.meshd.control.Texts;
import io.meshd.control.policy.PolicyReport;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.operator.cli.trust.MeshDecisions;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;

/** Prints the policy, or its groups or names. */
public final class PolicyListCommand implements Command {

    private final CommandSpec spec;
    private final BiConsumer<Invocation, PolicyReport> printer;

    private PolicyListCommand(CommandSpec spec, BiConsumer<Invocation, PolicyReport> printer) {
        this.spec = spec.reporting().example("meshd " + spec.name() + " --json", "the whole policy as JSON");
        this.printer = printer;
    }

    public static List<Command> commands() {
        return List.of(
                new PolicyListCommand(CommandSpec.of("policy show", "Print the policy of the mesh as a file.")
                        .aliased("policy")
                        .example("meshd policy show > policy.toml", "to edit it, or to keep it in git"),
                        PolicyListCommand::file),
                new PolicyListCommand(CommandSpec.of("group list", "List the hosts and devices with their groups.")
                        .aliased("group").example("meshd group list", "with addresses and expiry"),
                        PolicyListCommand::members),
                new PolicyListCommand(CommandSpec.of("name list", "List the service names and the forwarded domains.")
                        .aliased("name")
                        .example("meshd name list", "what `meshd name add` and `name forward` have made"),
                        PolicyListCommand::names));
    }

    @Override
    public CommandSpec spec() {
        return spec;
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        PolicyReport report = invocation.daemon().ask(PolicyRequest.SHOW, PolicyReport.class);
        if (asJson) {
            invocation.json(report);
        } else {
            printer.accept(invocation, report);
        }
        return ExitStatus.DONE;
    }

    private static void file(Invocation invocation, PolicyReport report) {
        invocation.verbatim(report.file());
        report.failedTests().forEach(invocation::warn);
    }

    private static void members(Invocation invocation, PolicyReport report) {
        if (report.members().isEmpty()) {
            invocation.line("this host is in no mesh with an administrator");
            return;
        }
        TextTable table = new TextTable().row("NAME", "KIND", "ADDRESS", "GROUPS", "EXPIRES").leavingOut("ADDRESS")
                .wrapping("GROUPS");
        invocation.paint().sorted(report.members(), PolicyReport.Member::name).forEach(member -> table.row(
                member.name(), member.kind(),
                Texts.list(member.addresses().stream().limit(1).toList()), Texts.list(member.groups()),
                member.kind().equals("invited") ? "invitation: " + member.expires() : Texts.orDash(member.expires())));
        invocation.text(table.text(invocation.columns()));
        List<String> empty = report.groups().stream().filter(group -> group.values().isEmpty())
                .map(PolicyReport.Named::name).toList();
        if (!report.ended().isEmpty()) {
            invocation.line("without access, but with their groups and rules: "
                    + MeshDecisions.names(report.ended().stream().map(PolicyReport.Member::name).toList()));
        }
        if (!empty.isEmpty()) {
            invocation.line("without members: " + Texts.list(empty));
        }
    }

    private static void names(Invocation invocation, PolicyReport report) {
        report.names()
                .forEach(name -> invocation
                        .line(name.name() + "." + report.domain() + " is "
                                + (name.values().isEmpty()
                                        ? "no host: rules use it, and its host is gone"
                                        : Texts.list(name.values()))));
        report.forwarded().forEach(one -> invocation.line(one.name() + " is forwarded to " + Texts.list(one.values())));
        if (report.names().isEmpty() && report.forwarded().isEmpty()) {
            invocation.line("there are no names but those of the hosts and devices: see `meshd name add --help`");
        }
    }
}
