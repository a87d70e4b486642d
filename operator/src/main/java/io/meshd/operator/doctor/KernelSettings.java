package io.meshd.operator.doctor;

import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import java.io.IOException;
import java.net.Inet6Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Creates commands that change kernel settings permanently. */
public final class KernelSettings {
    private static final String FILE = "/etc/sysctl.d/meshd.conf";
    private static final String FORWARD_V4 = "net/ipv4/ip_forward";
    private static final String FORWARD_V6 = "net/ipv6/conf/all/forwarding";
    private static final String FORWARD_V6_LATER = "net/ipv6/conf/default/forwarding";
    /**
     * With this value, the kernel accepts router advertisements only while it does not forward packets itself
     * (ip-sysctl, accept_ra).
     */
    private static final int UNLESS_FORWARDING = 1;
    private static final int ALWAYS = 2;

    private KernelSettings() {}

    /**
     * Whether the host has a family but does not forward its packets in general. For claimed networks, the daemon may
     * have turned on forwarding nevertheless: for IPv6, the setting for new interfaces then stays off.
     */
    public static boolean isForwardingOff(HostView host, boolean isV6) {
        return isV6
                ? host.hasIpv6() && (host.number(FORWARD_V6) == 0 || host.number(FORWARD_V6_LATER) == 0)
                : host.number(FORWARD_V4) == 0;
    }

    /** Returns a command line that enables forwarding and keeps the host's existing routes. */
    public static String forward(HostView host, boolean v4, boolean v6) {
        List<String> settings = new ArrayList<>();
        if (v6) {
            // These settings come first. Otherwise the kernel removes default routes from router advertisements when
            // forwarding is enabled.
            listening(host).forEach(device -> settings.add(setting(acceptRa(device), ALWAYS)));
        }
        if (v4) {
            settings.add(setting(FORWARD_V4, 1));
        }
        if (v6) {
            settings.add(setting(FORWARD_V6, 1));
        }
        // Other settings are the same for all networks of a host, and writable only there.
        String where = where(host);
        return lasting(settings) + where
                + (where.isEmpty() ? "" : ", or by --sysctl if the container has a network of its own");
    }

    /** Returns what follows a command for kernel settings: empty, unless they are read-only as in most containers. */
    static String where(HostView host) {
        return host.isRoot() && !host.isWritable(Path.of("/proc/sys", FORWARD_V4))
                ? ", on the host of this container"
                : "";
    }

    /** Returns a command line that gives each of these settings a value, now and at each boot. */
    static String lasting(List<String> paths, long value) {
        return lasting(paths.stream().map(path -> setting(path, value)).toList());
    }

    /** sysctl(8) prints settings in the format that sysctl.d(5) reads. */
    private static String lasting(List<String> settings) {
        return "sysctl -w " + String.join(" ", settings) + " | tee -a " + FILE;
    }

    /** Uses dots as separators, as is usual, unless the name of an interface contains dots (sysctl.d(5)). */
    private static String setting(String path, long value) {
        return (path.contains(".") ? path : path.replace('/', '.')) + "=" + value;
    }

    /** The interfaces whose addresses and default route may come from router advertisements. */
    private static List<String> listening(HostView host) {
        try {
            Set<Integer> numbered = host.addresses().stream().filter(local -> local.address() instanceof Inet6Address
                    && !local.address().isLinkLocalAddress()).map(LocalAddress::interfaceIndex)
                    .collect(Collectors.toSet());
            return host.links().stream().filter(link -> numbered.contains(link.index()) && !link.isLoopback()
                    && !link.isTunnel()).map(Link::name)
                    .filter(name -> host.number(acceptRa(name)) == UNLESS_FORWARDING).toList();
        } catch (IOException _) {
            // The host's networks cannot be read, which other checks report.
            return List.of();
        }
    }

    private static String acceptRa(String device) {
        return "net/ipv6/conf/" + device + "/accept_ra";
    }
}
