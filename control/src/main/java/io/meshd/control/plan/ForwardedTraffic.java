package io.meshd.control.plan;

import io.meshd.config.Config;
import io.meshd.config.GatewayConfig;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.netio.firewall.Forwarded;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the parts of a {@link Forwarded} from the configuration and the trust, for the daemon and {@code doctor}. */
public final class ForwardedTraffic {
    private ForwardedTraffic() {}

    /** See {@link Forwarded#peers}. */
    public static List<Prefix> peers(Config config, List<TrustedPeer> trusted) {
        OverlayAddresses derived = config.tun().deriveFrom();
        List<Prefix> ranges = Stream.of(derived.v4(), derived.v6()).filter(Objects::nonNull).toList();
        return Stream.concat(ranges.stream(), trusted.stream().flatMap(peer -> peer.prefixes().stream())
                .filter(prefix -> !prefix.isDefaultRoute() && ranges.stream().noneMatch(prefix::overlaps))).distinct()
                .toList();
    }

    /** See {@link Forwarded#tables}. */
    public static Set<String> tables(GatewayConfig gateway) {
        return Stream.concat(Forwarded.GENERAL_TABLES.stream(), gateway.tables().stream())
                .filter(_ -> gateway.firewall()).collect(Collectors.toSet());
    }
}
