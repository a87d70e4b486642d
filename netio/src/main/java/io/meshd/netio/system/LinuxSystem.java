package io.meshd.netio.system;

import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.host.Sysctls;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.RoutingConfiguration;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The settings of the Linux host on which this process runs. */
public record LinuxSystem(RoutingConfiguration routing) implements HostSystem {
    @Override
    public Sysctls sysctls() {
        return Sysctls.ofThisHost();
    }

    @Override
    public boolean areSysctlsReadOnly() {
        try {
            return Integer.valueOf(0).equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"))
                    && !Files.isWritable(Path.of("/proc/sys/net/ipv4/ip_forward"));
        } catch (IOException _) {
            return false;
        }
    }

    @Override
    public boolean hasIpv6() {
        return Files.exists(Path.of("/proc/net/if_inet6"));
    }

    @Override
    public boolean isNetworkCard(Link link) {
        return Files.exists(Path.of("/sys/class/net", link.name(), "device"));
    }

    @Override
    public List<InetSocketAddress> nameServers() {
        return NameServerCheck.configured();
    }

    @Override
    public boolean areQueriesSentByHost() {
        return NameServerCheck.isAskedFromHost();
    }

    @Override
    public @Nullable Duration uptime() {
        try {
            String seconds = Files.readString(Path.of("/proc/uptime")).split(" ", -1)[0];
            return Duration.ofSeconds((long) Double.parseDouble(seconds));
        } catch (IOException | NumberFormatException _) {
            return null;
        }
    }
}
