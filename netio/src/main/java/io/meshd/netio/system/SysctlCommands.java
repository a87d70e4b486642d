package io.meshd.netio.system;

import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import java.net.Inet6Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Creates commands for the operator that change kernel settings, now and at each boot. */
public final class SysctlCommands {
    public static final String FORWARD_V4 = "net/ipv4/ip_forward";
    public static final String FORWARD_V6 = "net/ipv6/conf/all/forwarding";
    private static final String FILE = "/etc/sysctl.d/meshd.conf";
    /**
     * With this value, the kernel accepts router advertisements only while it does not forward packets itself
     * (ip-sysctl, accept_ra).
     */
    private static final int UNLESS_FORWARDING = 1;
    private static final int ALWAYS = 2;

    private SysctlCommands() {}

    /**
     * Returns a command line that enables forwarding and keeps the host's existing routes.
     *
     * @param autoconfigured see {@link #autoconfigured}
     * @param isReadOnly     see {@link HostSystem#areSysctlsReadOnly}
     */
    public static String forward(boolean v4, boolean v6, List<String> autoconfigured, boolean isReadOnly) {
        List<String> settings = new ArrayList<>();
        if (v6) {
            // These settings come first. Otherwise the kernel removes default routes from router advertisements when
            // forwarding is enabled.
            autoconfigured.forEach(device -> settings.add(setting(acceptRa(device), ALWAYS)));
        }
        if (v4) {
            settings.add(setting(FORWARD_V4, 1));
        }
        if (v6) {
            settings.add(setting(FORWARD_V6, 1));
        }
        // Other settings are the same for all networks of a host, and writable only there.
        return lasting(settings) + where(isReadOnly)
                + (isReadOnly ? ", or by --sysctl if the container has a network of its own" : "");
    }

    /** Returns what follows a command: nothing, unless the settings are read-only as in most containers. */
    public static String where(boolean isReadOnly) {
        return isReadOnly ? ", on the host of this container" : "";
    }

    /** Returns a command line that gives each of these settings a value. */
    public static String lasting(List<String> paths, long value) {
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

    /**
     * The interfaces whose addresses and default route may come from router advertisements.
     *
     * @param settings reads a number by its path below {@code /proc/sys}
     */
    public static List<String> autoconfigured(List<Link> links, List<LocalAddress> addresses,
            ToLongFunction<String> settings) {
        Set<Integer> numbered = addresses.stream()
                .filter(local -> local.address() instanceof Inet6Address && !local.address().isLinkLocalAddress())
                .map(LocalAddress::interfaceIndex).collect(Collectors.toSet());
        return links.stream().filter(link -> numbered.contains(link.index()) && !link.isLoopback() && !link.isTunnel())
                .map(Link::name).filter(name -> settings.applyAsLong(acceptRa(name)) == UNLESS_FORWARDING).toList();
    }

    private static String acceptRa(String device) {
        return "net/ipv6/conf/" + device + "/accept_ra";
    }
}
