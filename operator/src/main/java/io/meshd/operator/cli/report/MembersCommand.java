package io.meshd.operator.cli.report;

import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.members.MembersReport;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;

/** Lists all hosts and devices of the mesh, and on an administrator their warnings. */
public final class MembersCommand implements Command {

    private static final String NO_HEALTH = "no-health";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("members", "Show all hosts and devices of the mesh, and their health.")
                .saying("Each device stands below its host. A version is marked as outdated if it is older than this",
                        "host's. A narrow terminal leaves out columns; --json has all.", "",
                        "On an administrator, the command asks each member for its warnings, and says what to do on",
                        "which host. It waits up to four seconds for a member that does not answer.")
                .reporting()
                .with(CommandSpec.flag(NO_HEALTH, "do not ask the members"))
                .example("meshd members", "who is online, and what needs attention")
                .example("meshd members --json", "the same as JSON");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        byte[] document = invocation.daemon().document(new ControlRequest.Members(!invocation.has(NO_HEALTH)));
        if (asJson) {
            invocation.document(document);
            return ExitStatus.DONE;
        }
        MembersReport report = ControlClient.read(document, MembersReport.class);
        // The commands are for other hosts, so they must not get the options of this one.
        invocation.verbatim(MembersText.of(report, invocation.paint(), invocation.environment().clock().instant()));
        if (!report.administrator() && !invocation.has(NO_HEALTH) && report.members().size() > 1) {
            invocation.note("only an administrator host sees the warnings of members");
        }
        return ExitStatus.DONE;
    }
}
