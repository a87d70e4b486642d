package io.meshd.operator.cli.join;

import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.InviteRequest;
import io.meshd.control.StatusReport;
import io.meshd.netio.host.Container;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.doctor.RouterAdvice;
import java.io.IOException;

/** Tells the inviter what a host in another network needs to reach this one. */
final class InvitationReach {

    private InvitationReach() {}

    static void tell(Invocation invocation, InviteRequest request, String token)
            throws CommandException, ControlException, IOException {
        if (LocalInvitation.contacts(token) != null || LocalInvitation.isByDht(token)
                || request.stunServers() != null) {
            return;
        }
        StatusReport status = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class);
        RouterAdvice router = RouterAdvice.ofThisHost(status);
        int port = status.node().listenPort();
        String places = LocalInvitation.places(token);
        if (places != null && Container.hasThisOwnNetwork()) {
            invocation.note("no other machine can join with it, because it has only the address of this container, "
                    + places + ". Add --dht, or " + Container.publish(port) + ", and add --endpoint HOST:" + port
                    + " with the address of the container's host or router");
        } else if (places != null) {
            invocation.note("only a host in the same local network can join with it, because this host knows no other "
                    + "address than " + places + ". To invite a host elsewhere, do one of these:");
            tellChoices(invocation, router);
        } else if (router.mayBlockPeers() && !request.endpoints().isEmpty()) {
            invocation.note("a host in another network can join only if the router is set to " + router.forward());
        } else if (router.mayBlockPeers()) {
            invocation.note("a host in another network may get no answer, because this host is behind a NAT and "
                    + "reaches no public member that follows it as administrator. If so, do one of these:");
            tellChoices(invocation, router);
        }
    }

    private static void tellChoices(Invocation invocation, RouterAdvice router) {
        if (router.letsPeersIn()) {
            invocation
                    .note("- add --endpoint HOST:PORT, with the public address at which peers reach this host already. "
                            + "If they no longer do, let the router " + router.forward());
        }
        invocation.note("- add --dht to meet through BitTorrent's DHT; a company's firewall will see BitTorrent");
        if (!router.letsPeersIn()) {
            invocation.note("- let the router " + router.forward() + ", and add --endpoint HOST:PORT");
        }
        invocation.note("- add --meet to exchange the addresses by hand");
    }
}
