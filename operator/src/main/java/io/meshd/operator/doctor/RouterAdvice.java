package io.meshd.operator.doctor;

import io.meshd.control.DhtReport;
import io.meshd.control.RouterReport;
import io.meshd.control.StatusReport;
import io.meshd.netio.host.Container;
import org.jspecify.annotations.Nullable;

/** What all commands say about the router in front of this host. {@code container} is null outside of one. */
public record RouterAdvice(StatusReport status, @Nullable Container container) {

    public static RouterAdvice ofThisHost(StatusReport status) {
        return new RouterAdvice(status, Container.ofThisProcess());
    }

    /** Whether the router is known to let peers in, by a mapping or a port forward. */
    public boolean letsPeersIn() {
        RouterReport router = status.nat().router();
        return status.nat().portMapped() || (router != null && router.forwards());
    }

    /** Whether this host is behind a NAT, and nothing shows that peers get through it. */
    public boolean mayBlockPeers() {
        return status.nat().router() != null && !letsPeersIn();
    }

    /** Whether missing peers can only connect through a port forward. */
    public boolean needsForward() {
        RouterReport router = status.nat().router();
        return router != null && router.needsForward();
    }

    public boolean usesDht() {
        DhtReport dht = status.nat().dht();
        return dht != null && dht.state() != DhtReport.State.OFF;
    }

    /** Such as "forward UDP port 51821 to 192.168.1.3, the present address of this machine". */
    public String forward() {
        int port = status.node().listenPort();
        RouterReport router = status.nat().router();
        String target = router == null ? "this host" : router.localAddress() + ", the present address of this machine";
        return "forward UDP port " + port + " to " + Container.forwardTarget(container, port, target)
                + (beside().isEmpty() ? "" : ", unless that port leads to " + beside());
    }

    /** The members behind the same router, whose forward a new one would replace; empty if there are none. */
    public String beside() {
        RouterReport router = status.nat().router();
        return router == null ? "" : String.join(" or ", router.beside());
    }
}
