package io.meshd.identity;

import java.util.List;
import java.util.Set;

/**
 * This host as the name server of WireGuard devices.
 *
 * @param addresses this host's own in the mesh, at which it answers
 * @param devices   the addresses from which the devices ask
 */
public record NameService(List<IpAddress> addresses, Set<IpAddress> devices) {
    public static final NameService NONE = new NameService(List.of(), Set.of());
    public static final int PORT = 53;

    public NameService {
        addresses = List.copyOf(addresses);
        devices = Set.copyOf(devices);
    }

    /** Whether a packet to {@link #PORT} is for this service. */
    public boolean has(IpAddress source, IpAddress destination) {
        return devices.contains(source) && addresses.contains(destination);
    }
}
