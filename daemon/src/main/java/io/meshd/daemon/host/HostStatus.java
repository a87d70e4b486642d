package io.meshd.daemon.host;

import io.meshd.control.StatusReport;
import io.meshd.daemon.host.dns.NameStatus;
import io.meshd.daemon.host.routes.RouteStatus;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of a {@link HostSetup} at one moment.
 *
 * @param interfaces the numbers of the mesh's interface and of the kernel's WireGuard, as far as they exist
 * @param missing    the own addresses that the host's programs cannot use
 * @param forwarded  the prefixes whose packets the daemon itself sends back into the mesh, without a route of the kernel
 * @param proxy      the proxy and the ports of a host in user space; null in other modes
 */
public record HostStatus(Set<Integer> interfaces, RouteStatus routes, Set<IpAddress> missing, Set<Prefix> forwarded,
        NameStatus names, StatusReport.@Nullable Userspace proxy) {
    static final HostStatus NONE = new HostStatus(Set.of(), RouteStatus.NO_INTERFACE, Set.of(), Set.of(),
            NameStatus.NONE, null);
}
