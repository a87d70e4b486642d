package io.meshd.daemon.host.gateway;

import io.meshd.config.GatewayConfig;
import io.meshd.control.plan.Devices;
import io.meshd.control.plan.ForwardedTraffic;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Prefix;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the operator wants to be forwarded.
 *
 * @param devices the addresses of WireGuard devices that exchange packets with the other peers
 * @param peers   the ranges of the mesh, and the networks of peers
 */
public record GatewaySettings(GatewayConfig config, List<Prefix> devices, List<Prefix> peers) {
    static final GatewaySettings NOTHING = new GatewaySettings(GatewayConfig.NONE, List.of(), List.of());

    static GatewaySettings of(Snapshot now) {
        return new GatewaySettings(now.config().gateway(), GatewayPlan.joined(now.trust().peers().stream()
                .filter(Devices::isForwarded).flatMap(device -> device.prefixes().stream())
                .filter(prefix -> !prefix.isDefaultRoute()).toList()),
                GatewayPlan.joined(ForwardedTraffic.peers(now.config(), now.trust().peers())));
    }

    boolean isNothing() {
        return config.forward().isEmpty() && devices.isEmpty();
    }

    /** The networks and the devices. */
    List<Prefix> destinations() {
        return Stream.concat(config.forward().stream(), devices.stream()).toList();
    }
}
