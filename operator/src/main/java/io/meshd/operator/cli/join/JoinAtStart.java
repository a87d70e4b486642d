package io.meshd.operator.cli.join;

import io.meshd.config.ConfigException;
import io.meshd.config.PresentMesh;
import io.meshd.config.Setup;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.JoinAnswer;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.daemon.UpCommand;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.InvitationToken;
import java.io.IOException;
import java.nio.file.Files;

/**
 * Joins a mesh before {@code meshd up} starts the daemon. A host that is in a mesh starts whatever has become of the
 * invitation, so that the same line can run at each boot.
 */
public final class JoinAtStart implements UpCommand.Joiner {
    private final JoinCommand command;

    public JoinAtStart(NodeRunner runner) {
        this.command = new JoinCommand(runner);
    }

    @Override
    public void join(Invocation invocation, String given)
            throws CommandException, ConfigException, IOException, InterruptedException {
        PresentMesh mesh = PresentMesh.of(Setup.store(invocation.home(), invocation.config(), Setup.NOBODY),
                invocation.environment().clock().instant());
        try {
            InvitationToken token = JoinInput.read(invocation, given).token();
            try {
                join(invocation, token, mesh);
            } finally {
                token.destroy();
            }
        } catch (CommandException | IOException e) {
            if (mesh.members().isEmpty()) {
                throw e;
            }
            invocation.warn("starting in the mesh with " + mesh.text() + ", without the invitation: " + e.getMessage());
        }
    }

    private void join(Invocation invocation, InvitationToken token, PresentMesh mesh)
            throws CommandException, ConfigException, IOException, InterruptedException {
        if (token.byInviter().stream().map(Invitation::inviter).allMatch(mesh::isForeign)) {
            throw CommandException.failed("its inviter is unknown here: to use it, run `meshd join`");
        }
        // An ephemeral host may have vanished since its last run. Before the first run, a join may be unfinished.
        if (!mesh.members().isEmpty() && Files.exists(invocation.home().decisions())
                && (token.reuse() == null || !token.reuse().isEphemeral())) {
            return;
        }
        if (token.invitation().meeting() != null) {
            throw CommandException.failed("an invitation with --meet needs an answer: run `meshd join`");
        }
        Joining joining = command.prepare(invocation, token, new Joining.JoinOptions(null, false, false, true));
        try {
            JoinAnswer.Welcome answer = command.ask(token, joining);
            invocation
                    .note(JoinCommand.writeGrants(token, joining, answer).inviterName() + " has admitted this host as "
                            + answer.welcome().name());
        } finally {
            joining.identity().destroy();
        }
    }
}
