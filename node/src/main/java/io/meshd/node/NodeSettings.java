package io.meshd.node;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.RecordExtension.Release;
import io.meshd.protocol.status.Platform;
import java.util.List;

/**
 * The operator's settings for the node itself.
 *
 * @param name         the name by which it introduces itself
 * @param networkId    the mesh it belongs to
 * @param addresses    its own addresses inside the mesh
 * @param prefixes     the prefixes that it owns and claims
 * @param mtu          largest inner packet in bytes
 * @param capabilities bit set of {@code Capability}
 * @param relay        how it uses relays and serves as one
 * @param release      the version of the program
 * @param platform     what it runs on
 */
public record NodeSettings(String name, String networkId, List<IpAddress> addresses, List<Prefix> prefixes, int mtu,
        long capabilities, RelaySettings relay, Release release, Platform platform) {
    public NodeSettings {
        addresses = List.copyOf(addresses);
        prefixes = List.copyOf(prefixes);
    }

    /** For a program that does not tell its version. */
    public NodeSettings(String name, String networkId, List<IpAddress> addresses, List<Prefix> prefixes, int mtu,
            long capabilities, RelaySettings relay) {
        this(name, networkId, addresses, prefixes, mtu, capabilities, relay, Release.UNTOLD, Platform.UNKNOWN);
    }
}
