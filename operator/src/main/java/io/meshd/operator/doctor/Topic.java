package io.meshd.operator.doctor;

import java.util.Locale;

/**
 * What {@code doctor} checks, in the order of the report. Each comment says what must be true to pass. Scripts use the
 * labels, so they never change.
 */
public enum Topic {
    /** The configuration is valid. */
    CONFIG,
    /** Only trusted keys can join. */
    OPEN_DOOR,
    /** {@code /dev/net/tun} can be opened. */
    TUN_DEVICE,
    /** The daemon may configure the network. */
    RIGHTS,
    /** The mesh interface is unused, or the daemon uses it and it is up. */
    INTERFACE,
    /** Kernel and interface accept many packets in one system call. */
    OFFLOAD,
    /** The faster one encrypts the packets: the host's OpenSSL or Java's ciphers. */
    CIPHERS,
    /** The kernel's WireGuard carries packets, if this is configured. */
    KERNEL_PATH,
    /** The time of day is plausible. */
    CLOCK,
    /** The secret key exists, is valid, belongs only to its owner, and is the one that the daemon uses. */
    IDENTITY,
    /** The key has the fingerprint that the configuration expects. */
    FINGERPRINT,
    /** The trust files are valid and do not conflict. */
    TRUST,
    /** No trust has expired or will expire soon. */
    EXPIRY,
    /** The daemon can read the trust files, and nobody else can write them. */
    TRUST_FILES,
    /** Each peer has the address that is derived from its key. */
    DERIVED_ADDRESSES,
    /** The UDP port is free, or the daemon uses it. */
    UDP_PORT,
    /** No network of this host overlaps a prefix of the mesh. */
    LOCAL_NETWORKS,
    /** No other interface has this host's address in the mesh. */
    OVERLAY_ADDRESS,
    /** The host forwards packets for hosts behind it. */
    FORWARDING,
    /** There are routes to the hosts behind this one and back. */
    RETURN_ROUTE,
    /** No firewall rule drops forwarded packets. */
    FORWARD_FILTER,
    /** The host has IPv6. */
    IPV6,
    /** A default route over the mesh does not make the kernel drop the mesh's own packets. */
    REVERSE_PATH,
    /** No routing rule of another program takes packets for the mesh. */
    ROUTING_RULES,
    /** The host has a default route that does not lead into another tunnel. */
    DEFAULT_ROUTE,
    /** Packets of the mesh fit the MTU of the interface to the internet. */
    MTU,
    /** The socket buffers are large enough for bursts. */
    SOCKET_BUFFERS,
    /** The kernel's connection table has free entries. */
    CONNECTION_TABLE,
    /** The firewall accepts packets of the mesh. */
    FIREWALL,
    /** The daemon can write its state. */
    STATE,
    /** The daemon may open enough files. */
    OPEN_FILES,
    /** A killed daemon has left nothing. */
    LEFTOVERS,
    /** DNS names in the configuration and the trust files have addresses. */
    NAMES,
    /** Programs on this host can look up names of the mesh. */
    MESH_NAMES,
    /** The addresses of seeds are possible and have a route. */
    SEED_ADDRESSES,
    /** The daemon runs and answers. */
    DAEMON,
    /** The daemon has the installed version. */
    VERSION,
    /** Seeds answer. */
    SEEDS,
    /** All live peers are reachable. If this host trusts any, at least one is alive. */
    TUNNELS,
    /** All reachable peers have a direct path. */
    RELAYED,
    /** All trust is mutual, as far as this host can see. */
    ONE_SIDED_TRUST,
    /** No untrusted key has tried to connect. */
    KNOCKS,
    /** No peer is in another network. */
    NETWORKS,
    /** Peers claim only the prefixes that this host's trust grants them. */
    PREFIXES,
    /** The host's routing table contains the routes of the mesh. */
    ROUTES,
    /** No two hosts or devices use the same key. */
    CLONED_KEY,
    /** All packets come from addresses that their senders own. */
    SOURCES,
    /** No path loses many packets. */
    LOSS,
    /** UDP is not blocked, and the router lets in the peers that need it. */
    NAT,
    /** There is a relay for every peer that needs one. */
    RELAYS,
    /** Public STUN servers answer. */
    STUN,
    /** The DHT stores a value and gives it back, if it is on. */
    DHT,
    /** The addresses that the router maps are public. */
    PORT_MAPPING,
    /** Paths carry packets of 1280 bytes. */
    PATH_MTU,
    /** An administrator of the mesh is online. */
    ADMINISTRATORS,
    /** The mesh's only administrator has a backup with its present key. */
    BACKUP,
    /** The daemon reports no other warnings. */
    WARNINGS;

    private final String label = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** The name of the topic in JSON. */
    public String label() {
        return label;
    }
}
