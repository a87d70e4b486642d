package io.meshd.netio.system;

import io.meshd.netio.host.Sysctls;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.RoutingConfiguration;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The network settings of a host. No method runs a program or waits for another host, so code that has only this
 * interface cannot be delayed by them. Tests have a model of it.
 */
public interface HostSystem {
    RoutingConfiguration routing();

    Sysctls sysctls();

    /** Whether not even root can change the {@link #sysctls}, as in most containers. */
    boolean areSysctlsReadOnly();

    /** False if the kernel was booted without IPv6. */
    boolean hasIpv6();

    /** Whether an interface is hardware, and not a bridge, a tunnel or one end of a virtual cable. */
    boolean isNetworkCard(Link link);

    /** The name servers that the resolver is configured to ask. */
    List<InetSocketAddress> nameServers();

    /** Whether this is a container whose engine sends its DNS queries from the network of the host. */
    boolean areQueriesSentByHost();

    /** The time since the boot; null if it is unknown. */
    @Nullable
    Duration uptime();
}
