package io.meshd.operator.cli.trust;

import io.meshd.control.AdministratorRequest;
import io.meshd.control.AdministratorRequest.Action;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.control.services.CertificatesReport;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.protocol.Warning;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/** Shows and changes the administrators of the mesh: {@code admin list}, {@code admin add} and others. */
public final class AdminCommand implements Command {
    private static final String RECOVERY = "recovery";
    private static final int RECOVERY_LINES_MAX = 16;

    private final Action action;

    private AdminCommand(Action action) {
        this.action = action;
    }

    public static List<Command> commands() {
        return List.of(new AdminCommand(Action.LIST), new AdminCommand(Action.ADD), new AdminCommand(Action.REMOVE),
                new AdminCommand(Action.WITHDRAW), new AdminCommand(Action.RECOVERY));
    }

    @Override
    public CommandSpec spec() {
        return switch (action) {
            case ADD -> CommandSpec.of("admin add", "Make a host an administrator of the mesh.")
                    .taking("NAME", 1, 1)
                    .saying("Each administrator can invite, rename and untrust hosts for the whole mesh. Run this on",
                            "an administrator; the first is the host that invited the others.",
                            "",
                            "The second administrator is yours to choose alone. The command then prints a recovery",
                            "key: keep it on paper. For each later change, run the same command on two",
                            "administrators, or once with --recovery.")
                    .with(recovery())
                    .reporting()
                    .example("sudo meshd admin add beta", "beta decides as well")
                    .example("sudo meshd admin add gamma --recovery", "alone, with the recovery key");
            case REMOVE -> CommandSpec.of("admin remove", "Make an administrator an ordinary host again.")
                    .taking("NAME", 1, 1)
                    .saying("What it decided stays. If somebody has stolen the host, run `meshd untrust NAME` instead.",
                            "",
                            "Run the command on two administrators, or once with --recovery.")
                    .with(recovery())
                    .reporting()
                    .example("sudo meshd admin remove beta", "beta no longer decides")
                    .example("sudo meshd admin remove beta --recovery", "alone, with the recovery key");
            case WITHDRAW ->
                CommandSpec.of("admin withdraw", "Withdraw the votes of this host that nobody has seconded.")
                        .taking("", 0, 0)
                        .reporting()
                        .example("sudo meshd admin withdraw", "take back a mistaken `admin add` or `admin remove`")
                        .example("sudo meshd admin withdraw --json", "also print the votes that remain");
            case RECOVERY -> CommandSpec.of("admin recovery", "Replace the recovery key, and print the new one.")
                    .taking("", 0, 0)
                    .saying("Run the command on two administrators, or once with --recovery and the present key.")
                    .with(recovery())
                    .reporting()
                    .example("sudo meshd admin recovery", "the key is lost: another administrator must agree")
                    .example("sudo meshd admin recovery --recovery", "somebody else may have seen the key");
            default -> CommandSpec.of("admin list", "Show the administrators of the mesh.")
                    .aliased("admin")
                    .taking("", 0, 0)
                    .reporting()
                    .example("meshd admin list", "who decides for all hosts")
                    .example("meshd admin list --json", "for scripts");
        };
    }

    public static Option recovery() {
        return CommandSpec.flag(RECOVERY, "read the recovery key from standard input, in place of a second vote");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        String target = action == Action.ADD || action == Action.REMOVE ? invocation.peer() : null;
        AdministratorsReport before = action == Action.ADD ? administrators(invocation) : null;
        AdministratorsReport report = invocation.daemon()
                .ask(new AdministratorRequest(action, target,
                        action == Action.LIST || action == Action.WITHDRAW ? null : recoveryLine(invocation)),
                        AdministratorsReport.class);
        if (asJson) {
            invocation.json(report);
        } else {
            print(invocation, report);
        }
        new MeshDecisions(invocation).tell(report.delivery());
        if (before != null && before.administrators().size() > 1
                && before.administrators().stream().anyMatch(one -> one.name().equals(target))) {
            // The command may have been interrupted before it showed the line.
            invocation.note(target + " was an administrator already. If you have no recovery key, run `meshd admin "
                    + "recovery` on two administrators");
        }
        if (action == Action.LIST && !asJson) {
            warnOfTakeover(invocation);
        }
        if (action == Action.REMOVE) {
            warnOfHold(invocation);
            warnOfRoot(invocation);
        }
        if (report.recovery() != null && report.delivery() == null) {
            // A daemon of the previous version still runs.
            AdministratorsReport _ = invocation.daemon().ask(
                    new AdministratorRequest(Action.RECOVERY_NOTED, null, null), AdministratorsReport.class);
        }
        return ExitStatus.DONE;
    }

    /** The recovery key, if the operator wants to type it. */
    public static @Nullable String recoveryLine(Invocation invocation) throws CommandException, IOException {
        if (!invocation.has(RECOVERY)) {
            return null;
        }
        invocation.note("type the recovery key, and Enter");
        InputStream in = invocation.environment().in();
        StringBuilder text = new StringBuilder();
        // A file may have the line in several parts.
        for (int left = RECOVERY_LINES_MAX; left > 0 && RecoveryLine.parse(text.toString()) == null
                && (text.isEmpty() || in.available() > 0); left--) {
            text.append(Objects.requireNonNullElse(Prompt.line(in), ""));
        }
        return text.toString();
    }

    /** The administrators in words: "alpha or beta". */
    public static String names(AdministratorsReport report) {
        return String.join(" or ",
                report.administrators().stream().map(AdministratorsReport.Administrator::name).toList());
    }

    /** Returns the administrators; null if the daemon does not run or does not know. */
    public static @Nullable AdministratorsReport administrators(Invocation invocation)
            throws CommandException, IOException {
        try {
            return invocation.daemon().ask(new AdministratorRequest(Action.LIST, null, null),
                    AdministratorsReport.class);
        } catch (NotRunningException | ControlException _) {
            return null;
        }
    }

    private static void print(Invocation invocation, AdministratorsReport report) {
        invocation.line(report.administrators().isEmpty()
                ? "this host follows no administrator, and has invited nobody"
                : "administrators: " + Texts.list(report.administrators().stream()
                        .map(one -> one.name() + (one.isThisHost() ? " (this host)" : "")).toList()));
        invocation.text(ExceptionText.of(report.exceptions()));
        for (AdministratorsReport.Proposal proposal : report.proposals()) {
            invocation.line(text(proposal));
        }
        if (report.recovery() != null) {
            invocation.line(
                    "\nWrite this recovery key on paper, and keep it in a safe place. It is not stored anywhere:");
            invocation.verbatim("\n    " + report.recovery() + "\n\n");
            invocation.line("Whoever has it can decide who the administrators are. You need it if one of two is lost "
                    + "or stolen.");
        }
    }

    private static String text(AdministratorsReport.Proposal proposal) {
        boolean adds = !proposal.adds().isEmpty();
        String name = Texts.list(adds ? proposal.adds() : proposal.removes());
        boolean isLine = !adds && proposal.removes().isEmpty();
        return Texts.list(proposal.by()) + " wants to "
                + (isLine ? "replace the recovery key" : (adds ? "add " : "remove ") + name)
                + (proposal.stolen() ? " as stolen" : "") + ". To agree, run on another administrator: sudo meshd "
                + (isLine
                        ? "admin recovery"
                        : (proposal.stolen() ? "untrust " : adds ? "admin add " : "admin remove ") + name);
    }

    private static void warnOfTakeover(Invocation invocation) throws CommandException, ControlException, IOException {
        invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).warnings(WarningCode.TAKEOVER_CLAIM)
                .forEach(invocation::warn);
    }

    /** Repeats the daemon's warning about hosts on hold. */
    static void warnOfHold(Invocation invocation) throws CommandException, IOException {
        try {
            invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).warnings(Warning.Kind.ON_HOLD)
                    .forEach(invocation::warn);
        } catch (ControlException e) {
            invocation.warn(String.valueOf(e.getMessage()));
        }
    }

    /** Advises a new root certificate if a former administrator can still issue certificates. */
    static void warnOfRoot(Invocation invocation) throws CommandException, IOException {
        try {
            Stream.ofNullable(
                    invocation.daemon().ask(ControlRequest.Simple.CERTIFICATES, CertificatesReport.class).rootProblem())
                    .forEach(invocation::warn);
        } catch (ControlException _) {
            // A daemon of an earlier version knows no root.
        }
    }
}
