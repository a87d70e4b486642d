package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.HostMachine;
import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Listens for DNS queries of peers while this host is an exit node. */
final class PeerQueries implements HostMachine {
    private final DnsListeners listeners;
    private List<InetSocketAddress> wanted = List.of();
    private @Nullable String problem;

    PeerQueries(DnsListeners listeners) {
        this.listeners = listeners;
    }

    /** Sets this host's addresses in the mesh; none if it is no exit node. */
    void want(List<IpAddress> addresses) {
        wanted = addresses.stream().map(address -> DnsListeners.at(address, DnsServer.EXIT_PORT)).toList();
    }

    @Override
    public Result step(long nowNanos) {
        listeners.retain(wanted);
        problem = null;
        for (InetSocketAddress address : wanted) {
            try {
                listeners.open(address);
            } catch (IOException e) {
                problem = "peers that use this host as exit node get no answers to DNS queries: "
                        + IpAddress.of(address.getAddress()) + " port " + address.getPort() + ": " + e.getMessage()
                        + ". Stop the program that uses the port; the daemon keeps trying";
            }
        }
        return problem == null ? Result.DONE : Result.FAILED;
    }

    @Override
    public List<Warning> warnings() {
        return problem == null ? List.of() : List.of(Warning.of(WarningCode.DNS_PORT, problem));
    }

    @Override
    public void stop() {
        listeners.retain(List.of());
    }
}
