package io.meshd.operator.cli.join;

import io.meshd.config.PresentMesh;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.MoveRequest;
import io.meshd.control.Texts;
import io.meshd.control.trust.MoveReport;
import io.meshd.control.trust.TakeoverPreview;
import io.meshd.identity.Bytes;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.protocol.Invitation;
import io.meshd.trust.MoveCommands;
import io.meshd.trust.log.Founders;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/** The part of {@code meshd join} that moves a member to the administrator that has taken over its mesh. */
final class Moving {
    private final Invocation invocation;
    private final Invitation invitation;
    private final Founders log;
    private final boolean force;

    /** {@code force} is whether to move although the new administrator lacks decisions that this host has. */
    Moving(Invocation invocation, Invitation invitation, Bytes founders, boolean force) throws CommandException {
        Founders decoded = Founders.decode(founders);
        if (decoded == null) {
            throw CommandException
                    .failed(invitation.inviterName() + " names an invalid log: create another invitation");
        }
        this.invocation = invocation;
        this.invitation = invitation;
        this.log = decoded;
        this.force = force;
    }

    /** Moves by the invitation of {@code admin takeover}. Returns a line that says whom this host follows now. */
    String move() throws CommandException, ControlException, IOException {
        String inviter = invitation.inviterName();
        Home home = invocation.home();
        if (!PresentMesh.isWritten(home, invitation.inviter())) {
            for (String network : home.first().networks()) {
                if (PresentMesh.isWritten(home.first().network(network), invitation.inviter())) {
                    throw CommandException
                            .failed(inviter + " is in this host's network " + network + ": add --network " + network);
                }
            }
        }
        if (!Files.exists(home.decisions())) {
            throw notAMember();
        }
        MoveReport preview = ask(MoveRequest.Action.PREVIEW);
        return switch (preview.state()) {
            case UNRELATED -> throw notAMember();
            case FETCHING -> throw CommandException.failed("this host has not moved, because no member has sent it the "
                    + "decisions of " + inviter + ". Check that " + inviter + " is online, and that `meshd peers` "
                    + "there lists this host. If this host has expired, was removed or cannot connect, join with an "
                    + "invitation from `meshd invite` on " + inviter);
            case MOVED -> "This host already follows the administrator " + Texts.list(preview.administrators()) + ".";
            case COMPARING, READY -> confirm(preview);
        };
    }

    /** Returns to the mesh that a takeover has replaced. */
    String moveBack() throws CommandException, ControlException, IOException {
        MoveReport preview = ask(MoveRequest.Action.PREVIEW);
        if (preview.former().isEmpty()) {
            throw CommandException
                    .failed("this host does not have the decisions of the former mesh: run `meshd leave`, "
                            + "and join with an invitation from the former administrator");
        }
        return confirm(preview);
    }

    /**
     * Completes a join with an ordinary invitation, if the inviter turns out to have taken over this host's mesh.
     *
     * @param isInviterConfirmed whether the operator has just agreed to follow the inviter
     */
    void moveIfSuccessor(boolean isInviterConfirmed) throws CommandException, ControlException, IOException {
        MoveReport preview;
        try {
            preview = ask(MoveRequest.Action.PREVIEW);
        } catch (ControlException | SocketTimeoutException _) {
            // The daemon has an earlier version, or is too busy. If a move is due, `status` says so.
            return;
        }
        if (preview.former().isEmpty()) {
            return;
        }
        // That answer covers neither other administrators, nor the loss of decisions, nor further access.
        TakeoverPreview shown = preview.preview();
        if (isInviterConfirmed && preview.missed().isEmpty() && (shown == null || shown.gains().isEmpty())
                && preview.administrators().stream()
                        .allMatch(one -> one.endsWith("(" + invitation.inviter().fingerprint() + ")"))) {
            AccessNotes.tellLosses(invocation, shown);
            invocation.note(follow(preview));
        } else {
            invocation.note(
                    invitation.inviterName() + " has admitted this host with its present key, so the invitation is "
                            + "used. This host must still move to the new administrator.");
            invocation.note(confirm(preview));
        }
    }

    private CommandException notAMember() {
        return CommandException.failed("this invitation only moves members of the mesh that " + invitation.inviterName()
                + " has taken over, and this host has no decisions of that mesh: create an ordinary invitation with "
                + "`meshd invite` on " + invitation.inviterName());
    }

    private String confirm(MoveReport preview) throws CommandException, ControlException, IOException {
        if (!preview.missed().isEmpty()) {
            tellMissed(preview);
            if (!force) {
                throw refusal(preview);
            }
        }
        tellResult(preview);
        Prompt.require(invocation, "Follow this administrator?");
        return follow(preview);
    }

    private void tellResult(MoveReport preview) {
        AccessNotes.tellGains(invocation, preview.preview());
        AccessNotes.tellLosses(invocation, preview.preview());
        invocation.note(
                "This host will follow " + Texts.list(preview.administrators()) + " as administrator, in place of "
                        + Texts.list(preview.former()) + ". An administrator decides who can connect to this host.");
    }

    private String follow(MoveReport preview) throws CommandException, ControlException, IOException {
        MoveReport report = ask(force ? MoveRequest.Action.FORCE : MoveRequest.Action.MOVE, preview.preview(), false);
        MoveReport.Later later = report.later();
        if (report.state() != MoveCommands.State.MOVED && later != null && !later.reopened().isEmpty()) {
            report = askAgain(report, later);
        }
        if (report.state() != MoveCommands.State.MOVED) {
            throw CommandException.failed("this host has not moved, because new decisions have arrived or the "
                    + "connection was lost: run the command again");
        }
        tellLater(report);
        if (report.hadRoot()) {
            invocation.note("The root certificate of the mesh changes. If this machine trusts the former one, run `"
                    + invocation.home().program() + " cert --trust` again.");
        }
        return "This host now follows the administrator " + Texts.list(report.administrators()) + ".";
    }

    /** Only once, so that a thief cannot prevent the move. */
    private MoveReport askAgain(MoveReport preview, MoveReport.Later later)
            throws CommandException, ControlException, IOException {
        AccessNotes.list(invocation, "Decisions that arrived during the question have ended this access:",
                later.reopened());
        tellMissed(preview);
        // Nobody reads what a script confirms.
        if (!force && !Prompt.isPossible(invocation)) {
            throw refusal(preview);
        }
        tellResult(preview);
        Prompt.require(invocation, "Move anyway, and also discard decisions that arrive from now on?");
        return ask(MoveRequest.Action.FORCE, preview.preview(), true);
    }

    private void tellLater(MoveReport report) throws CommandException {
        MoveReport.Later later = report.later();
        if (later == null || later.decisions().isEmpty()) {
            return;
        }
        AccessNotes.list(invocation, "These decisions arrived during the question, and do not apply after the move:",
                later.decisions());
        AccessNotes.list(invocation, "So these have access again:", later.reopened());
        invocation.note("If these decisions are yours, " + (report.canUpdate()
                ? "run `meshd admin takeover --update` on the host that took over."
                : "repeat them on " + Texts.list(report.administrators()) + "."));
        for (String name : later.untrusted()) {
            invocation.note(name + " stays untrusted on this host. To let it connect again, run `"
                    + invocation.home().program() + " trust " + name + "`.");
        }
    }

    private void tellMissed(MoveReport report) {
        AccessNotes.list(invocation, "These decisions apply on this host, and would not apply after the move:",
                report.missed());
    }

    private CommandException refusal(MoveReport report) {
        return CommandException.failed("this host has not moved, because that would undo these decisions. "
                + (report.canUpdate()
                        ? "To keep them, run `meshd admin takeover --update` on the host that took over, and join "
                                + "again. To discard them, as after a theft, add --force"
                        : "To move anyway, add --force, and repeat on the new administrator those that you want to keep"));
    }

    private MoveReport ask(MoveRequest.Action action) throws CommandException, ControlException, IOException {
        return ask(action, null, false);
    }

    private MoveReport ask(MoveRequest.Action action, @Nullable TakeoverPreview confirmed, boolean isSecondQuestion)
            throws CommandException, ControlException, IOException {
        return invocation.daemon().ask(new MoveRequest(action, invitation.inviter(), log, invitation.endpoints(),
                AccessNotes.basis(confirmed), isSecondQuestion),
                MoveReport.class);
    }
}
