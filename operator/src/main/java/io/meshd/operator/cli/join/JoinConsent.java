package io.meshd.operator.cli.join;

import io.meshd.config.ConfigException;
import io.meshd.config.StoredTrust;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.Texts;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.cli.trust.AdminCommand;
import io.meshd.operator.cli.trust.ExceptionText;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.trust.Following;
import io.meshd.trust.log.Founders;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Asks before a join lets a further host admit peers on this one; see {@link Following}. Needs no daemon. */
final class JoinConsent {
    private final Invocation invocation;
    private final InvitationToken token;
    /** Null if there is nothing to ask. */
    private final @Nullable Following following;
    private @Nullable PublicKey confirmed;

    /** {@code mayAsk} is false if an option has answered the question. */
    JoinConsent(Invocation invocation, InvitationToken token, boolean mayAsk)
            throws CommandException, ConfigException, IOException {
        this.invocation = invocation;
        this.token = token;
        this.following = mayAsk
                ? StoredTrust.following(invocation.home(), invocation.config(), invocation.environment().clock())
                : null;
    }

    /** Whether the invitation needs the operator's consent, as far as this host can tell without using it. */
    boolean isNeeded() {
        Invitation made = token.invitation();
        return following != null && following.addsAdministrator(made.inviter(), made.guest());
    }

    /** The same for its answer, which may come from another host that a reusable invitation names. */
    boolean isNeeded(JoinAnswer.Welcome answer) {
        PublicKey inviter = JoinCommand.answered(token, answer).inviter();
        return following != null && !inviter.equals(confirmed)
                && following.answerAddsAdministrator(inviter, Founders.decode(answer.welcome().founders()));
    }

    /** Ends the command unless the operator agrees to follow this inviter. */
    void require(Invitation invitation) throws CommandException, IOException {
        String inviter = name(invitation);
        invocation.note(problem(invitation) + ".");
        boolean isAnswered = invocation.has(Prompt.YES);
        invocation.note((isAnswered ? "After this join, " : "If you continue, ") + inviter
                + " can admit any host here, and the mesh's rules do not limit those hosts. If " + inviter
                + " has taken over the mesh, this host moves to " + inviter
                + " instead, and keeps the rules.");
        if (!isAnswered) {
            invocation.note("Otherwise, use an invitation from an administrator, or add --no-introducer to trust only "
                    + inviter + " itself.");
        }
        Prompt.require(invocation, "Follow " + inviter + " as an administrator?");
        confirmed = invitation.inviter();
    }

    /** Shows what a confirmed join has opened. The operator may have expected a move instead. */
    void tellResult() throws CommandException, IOException {
        AdministratorsReport now = confirmed == null ? null : AdminCommand.administrators(invocation);
        if (now != null) {
            ExceptionText.of(now.exceptions()).lines().forEach(invocation::note);
        }
    }

    /** Whether the operator has agreed to follow this host. */
    boolean covers(PublicKey inviter) {
        return inviter.equals(confirmed);
    }

    /** Says why this inviter needs consent. */
    String problem(Invitation invitation) {
        return name(invitation) + " (" + invitation.inviter().fingerprint()
                + ") is not an administrator of this host's mesh, which follows "
                + Texts.list(Objects.requireNonNull(following).administrators());
    }

    private String name(Invitation invitation) {
        String known = Objects.requireNonNull(following).name(invitation.inviter());
        return known != null ? known : "the unknown host " + invitation.inviterName();
    }
}
