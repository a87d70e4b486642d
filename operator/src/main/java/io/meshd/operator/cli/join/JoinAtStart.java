package io.meshd.operator.cli.join;

import io.meshd.config.ConfigException;
import io.meshd.config.PresentMesh;
import io.meshd.config.Setup;
import io.meshd.config.StoredTrust;
import io.meshd.config.files.DhtHintFile;
import io.meshd.config.files.FileException;
import io.meshd.control.ControlException;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.operator.cli.daemon.UpCommand;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.trust.OwnStanding;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Joins a mesh before {@code meshd up} starts the daemon. A host that is in a mesh starts whatever has become of the
 * invitation, so that the same line can run at each boot.
 */
public final class JoinAtStart implements UpCommand.Joiner {
    /** A member asks too, because it may not have heard of its removal. Its start must not wait long for that. */
    private static final Duration MEMBER_PATIENCE = Duration.ofSeconds(3);

    private final JoinCommand command;

    public JoinAtStart(NodeRunner runner) {
        this.command = new JoinCommand(runner);
    }

    @Override
    public void join(Invocation invocation, String given)
            throws CommandException, ConfigException, IOException, InterruptedException {
        Instant now = invocation.environment().clock().instant();
        PresentMesh mesh = PresentMesh.of(Setup.store(invocation.home(), invocation.config(), Setup.NOBODY), now);
        OwnStanding standing = mesh.members().isEmpty()
                ? OwnStanding.OUT
                : StoredTrust.standing(invocation.home(), invocation.config().node().identityPath(), now);
        if (standing == OwnStanding.RENEWED) {
            return;
        }
        CommandException refusal;
        try {
            InvitationToken token = JoinInput.read(invocation, given).token();
            try {
                refusal = join(invocation, token, mesh, standing);
            } finally {
                token.destroy();
            }
        } catch (CommandException | IOException e) {
            if (standing == OwnStanding.OUT) {
                throw e;
            }
            invocation.warn("starting in the mesh with " + mesh.text() + ", without the invitation: "
                    + (e instanceof IOException failure ? FileException.line(failure) : e.getMessage()));
            return;
        }
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Returns the refusal if the inviter says that this host is not in the mesh, and does not admit it. */
    private @Nullable CommandException join(Invocation invocation, InvitationToken token, PresentMesh mesh,
            OwnStanding standing)
            throws CommandException, ConfigException, IOException, InterruptedException {
        if (token.successorLog() != null) {
            throw CommandException.failed("an invitation from `meshd admin takeover` only moves a running member to "
                    + "the new administrator: run `meshd join` with it there");
        }
        if (token.byInviter().stream().map(Invitation::inviter).allMatch(mesh::isForeign)) {
            throw CommandException.failed("its inviter is unknown here: to use it, run `meshd join`");
        }
        boolean isMember = standing == OwnStanding.MEMBER;
        JoinConsent consent = new JoinConsent(invocation, token, true);
        // A host that was out may have missed the appointment of the inviter, which only the answer shows.
        if (isMember && consent.isNeeded()) {
            throw needsConsent(consent, token.invitation());
        }
        Joining joining;
        try {
            if (token.invitation().meeting() != null) {
                throw CommandException.failed("an invitation with --meet needs an answer: run `meshd join`");
            }
            joining = command.prepare(invocation, token, new Joining.JoinOptions(null, false, false, true));
        } catch (CommandException e) {
            if (isMember) {
                return null;
            }
            throw e;
        }
        try {
            JoinAnswer answer = command.call(invocation, token, joining, isMember ? MEMBER_PATIENCE : null);
            if (isMember && !isNews(answer, invocation.config().node().name())) {
                return null;
            }
            JoinAnswer.Welcome welcome;
            try {
                welcome = JoinCommand.welcome(token, answer);
            } catch (CommandException e) {
                if (answer instanceof JoinAnswer.Refused) {
                    return e;
                }
                throw e;
            }
            if (consent.isNeeded(welcome)) {
                throw needsConsent(consent, JoinCommand.answered(token, welcome));
            }
            invocation
                    .note(JoinCommand.writeGrants(token, joining, welcome).inviterName() + " has admitted this host as "
                            + welcome.welcome().name());
            return null;
        } finally {
            joining.identity().destroy();
        }
    }

    private static CommandException needsConsent(JoinConsent consent, Invitation invitation) {
        return CommandException.failed("the inviter " + consent.problem(invitation)
                + ": to let it admit hosts here, run `meshd join` with the invitation");
    }

    /** Whether a host that takes itself for a member is none, or has another name now. */
    private static boolean isNews(JoinAnswer answer, String name) {
        return switch (answer) {
            case JoinAnswer.Welcome welcome -> !welcome.welcome().name().equals(name);
            case JoinAnswer.Refused refused -> refused.refusal().reason() == JoinRefusal.REVOKED;
            case JoinAnswer.Silence _,JoinAnswer.DhtSilence _ -> false;
        };
    }

    @Override
    public void await(Invocation invocation)
            throws CommandException, ControlException, IOException, InterruptedException {
        new JoinedDaemon(invocation, new Supervisor(), "this host has started", "")
                .awaitReadiness(DhtHintFile.read(invocation.home()) == null
                        ? JoinCommand.DECISIONS_MAX
                        : DhtJoining.MEETING_MAX);
    }
}
