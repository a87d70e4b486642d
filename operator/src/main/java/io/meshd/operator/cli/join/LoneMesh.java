package io.meshd.operator.cli.join;

import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.PolicyRequest;
import io.meshd.control.Texts;
import io.meshd.control.policy.PolicyReport;
import io.meshd.control.services.CertificatesReport;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Tells the owner of a mesh with one host what joining another mesh would replace. */
final class LoneMesh {
    private LoneMesh() {}

    /** Asks on a terminal, and otherwise only warns. */
    static void confirmReplacement(Invocation invocation) throws CommandException, IOException {
        List<String> losses = losses(invocation);
        if (!losses.isEmpty()) {
            invocation.warn("this host is the administrator of a mesh of its own. " + String.join(" ", losses)
                    + " To keep both meshes apart instead, join with --network NAME");
            if (Prompt.isPossible(invocation) && !Prompt.confirms(invocation, "Continue?")) {
                throw CommandException.failed("nothing was changed");
            }
        }
    }

    private static List<String> losses(Invocation invocation) throws CommandException {
        List<String> losses = new ArrayList<>();
        try {
            PolicyReport policy = invocation.daemon().ask(PolicyRequest.SHOW, PolicyReport.class);
            if (!policy.administrator()
                    || policy.members().stream().filter(one -> one.kind().equals("host")).count() > 1) {
                return losses;
            }
            if (policy.closed()) {
                losses.add("Its rules apply here only until the other mesh has rules. Its devices then reach "
                        + "nothing, until an administrator makes them members.");
            }
            if (!policy.names().isEmpty()) {
                losses.add("An administrator of the other mesh must add its names again: "
                        + Texts.list(policy.names().stream().map(PolicyReport.Named::name).toList()) + ".");
            }
            if (invocation.daemon().ask(ControlRequest.Simple.CERTIFICATES, CertificatesReport.class).root() != null) {
                losses.add("Phones and browsers will need the root certificate of the other mesh.");
            }
        } catch (ControlException | IOException _) {
            // Without a daemon of this version, only the warnings of `status` after the join remain.
        }
        return losses;
    }
}
