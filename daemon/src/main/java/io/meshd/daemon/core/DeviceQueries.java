package io.meshd.daemon.core;

import io.meshd.config.Config;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.identity.TrustedPeer;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the WireGuard devices whose name server this host is. Only its operator decides that, no administrator. */
public final class DeviceQueries {
    private DeviceQueries() {}

    /** The service for those of the peers whose printed configuration names this host. */
    public static NameService service(Config config, List<Overlay> own, Collection<TrustedPeer> peers) {
        Set<IpAddress> devices = peers.stream().filter(DeviceProfile::asksForNames)
                .flatMap(peer -> config.addressesOf(peer).stream()).collect(Collectors.toSet());
        return devices.isEmpty()
                ? NameService.NONE
                : new NameService(own.stream().map(Overlay::address).toList(), devices);
    }
}
