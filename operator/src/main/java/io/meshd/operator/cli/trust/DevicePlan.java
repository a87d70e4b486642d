package io.meshd.operator.cli.trust;

import io.meshd.config.Config;
import io.meshd.config.InterfaceAddress;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.TrustedPeer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a WireGuard device for this node, without the secrets.
 *
 * @param device           name of the device on this node
 * @param node             name of this node
 * @param addresses        of the device, as single addresses, because the networks behind it are not on its interface
 * @param behind           networks that are reached through the device
 * @param mtu              of the device's interface
 * @param dns              its name servers, then its search domain; empty if it keeps its own
 * @param nodeKey          this node's tunnel key
 * @param allowedIps       destinations whose packets the device sends to this node
 * @param endpoint         address where the device reaches this node; null if unknown
 * @param keepaliveSeconds interval of the device's keepalives, which let packets from this node pass NATs; 0: none
 */
public record DevicePlan(String device, String node, List<Prefix> addresses, List<Prefix> behind, int mtu,
        List<String> dns, String nodeKey,
        List<Prefix> allowedIps, @Nullable String endpoint, int keepaliveSeconds) {
    /** The interval that WireGuard's own documentation recommends for hosts behind NATs. */
    public static final int KEEPALIVE_SECONDS = 25;

    public DevicePlan {
        addresses = List.copyOf(addresses);
        behind = List.copyOf(behind);
        dns = List.copyOf(dns);
        allowedIps = List.copyOf(allowedIps);
    }

    /** Creates the configuration for a device of this node. */
    static DevicePlan of(ComparedSetup node, TrustedPeer device, DeviceProfile profile, @Nullable String endpoint) {
        List<Prefix> addresses = new ArrayList<>();
        List<Prefix> behind = new ArrayList<>();
        for (Prefix here : device.prefixes()) {
            Prefix prefix = PrefixMapping.there(here, device.entry().traffic().mappings());
            if (prefix.length() == prefix.address().bits()) {
                addresses.add(prefix);
            } else if (!prefix.isDefaultRoute()) {
                behind.add(prefix);
            }
        }
        boolean calls = device.entry() instanceof AuthorizedKey.Stock stock && stock.endpoint() == null;
        return new DevicePlan(device.name(), node.config().node().name(), addresses, behind, profile.mtu(),
                profile.hasDns() ? dns(node, device, profile) : List.of(),
                node.key().tunnelKey().base64(),
                profile.allowedIps(), endpoint, calls ? KEEPALIVE_SECONDS : 0);
    }

    /** The apps send all queries to these servers, so one that cannot answer would take all names from the device. */
    private static List<String> dns(ComparedSetup node, TrustedPeer device, DeviceProfile profile) {
        Config config = node.config();
        List<String> servers = config.interfaceAddresses(node.key()).stream().map(InterfaceAddress::address)
                .filter(address -> profile.sends(Prefix.host(address))
                        && device.prefixes().stream().anyMatch(own -> own.address().isV6() == address.isV6()))
                .map(IpAddress::toString).toList();
        boolean answers = config.names().enabled() && config.tun().mode().hasAddresses();
        return servers.isEmpty() || !answers
                ? List.of()
                : Stream.concat(servers.stream(), Stream.of(config.names().domain())).toList();
    }

    /**
     * Returns the configuration in the format of {@code wg-quick} and the WireGuard apps.
     *
     * @param privateKey   in base64; null leaves a placeholder for the operator
     * @param presharedKey in base64; null if there is none
     */
    String text(@Nullable String privateKey, @Nullable String presharedKey) {
        StringBuilder text = new StringBuilder("# ").append(device).append(", a device of the meshd host ").append(node)
                .append("\n[Interface]\n");
        text.append(privateKey == null
                ? "# PrivateKey = (put the private key of the device here)\n"
                : "PrivateKey = " + privateKey + "\n");
        text.append(addresses.isEmpty()
                ? "# Address = (an address of the device in " + joined(behind) + ")\n"
                : "Address = " + joined(addresses) + "\n");
        if (!dns.isEmpty()) {
            text.append("# Without resolvconf, wg-quick fails at the next line: delete it there.\nDNS = ")
                    .append(String.join(", ", dns)).append('\n');
        }
        text.append("MTU = ").append(mtu).append("\n\n[Peer]\nPublicKey = ").append(nodeKey).append('\n');
        if (presharedKey != null) {
            text.append("PresharedKey = ").append(presharedKey).append('\n');
        }
        text.append("AllowedIPs = ").append(joined(allowedIps)).append('\n');
        text.append(endpoint == null
                ? "# Endpoint = (HOST:PORT where the device reaches this host)\n"
                : "Endpoint = " + endpoint + "\n");
        if (keepaliveSeconds > 0) {
            text.append("PersistentKeepalive = ").append(keepaliveSeconds).append('\n');
        }
        return text.toString();
    }

    /** Removes comments and blank lines from a configuration, which keeps its QR code small. */
    public static String bare(String text) {
        StringBuilder bare = new StringBuilder();
        text.lines().filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .forEach(line -> bare.append(line).append('\n'));
        return bare.toString();
    }

    private static String joined(List<Prefix> prefixes) {
        return prefixes.isEmpty() ? "…" : String.join(", ", prefixes.stream().map(Prefix::toString).toList());
    }
}
