package io.meshd.operator.doctor;

import io.meshd.netio.system.SysctlCommands;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Examines the kernel's settings of a host, and applies {@link SysctlCommands} to it. */
public final class KernelSettings {
    private static final String FORWARD_V6_LATER = "net/ipv6/conf/default/forwarding";

    private KernelSettings() {}

    /**
     * Whether the host has a family but does not forward its packets in general. For claimed networks, the daemon may
     * have turned on forwarding nevertheless: for IPv6, the setting for new interfaces then stays off.
     */
    public static boolean isForwardingOff(HostView host, boolean isV6) {
        return isV6
                ? host.hasIpv6() && (host.number(SysctlCommands.FORWARD_V6) == 0 || host.number(FORWARD_V6_LATER) == 0)
                : host.number(SysctlCommands.FORWARD_V4) == 0;
    }

    /** See {@link SysctlCommands#forward}. */
    static String forward(HostView host, boolean v4, boolean v6) {
        return SysctlCommands.forward(v4, v6, v6 ? autoconfigured(host) : List.of(), isReadOnly(host));
    }

    /** See {@link SysctlCommands#where}. */
    static String where(HostView host) {
        return SysctlCommands.where(isReadOnly(host));
    }

    private static boolean isReadOnly(HostView host) {
        return host.isRoot() && !host.isWritable(Path.of("/proc/sys", SysctlCommands.FORWARD_V4));
    }

    private static List<String> autoconfigured(HostView host) {
        try {
            return SysctlCommands.autoconfigured(host.links(), host.addresses(), host::number);
        } catch (IOException _) {
            // The host's networks cannot be read, which other checks report.
            return List.of();
        }
    }
}
