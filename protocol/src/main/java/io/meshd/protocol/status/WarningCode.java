package io.meshd.protocol.status;

/**
 * What a warning is about. A member tells its administrators only these codes, never the texts. Their numbers are sent,
 * so new ones go to the end.
 */
public enum WarningCode {
    OTHER,
    /** The disk of the state directory is full, or nearly so. */
    DISK_FULL,
    /** State or history cannot be read or saved. */
    STATE,
    /** The clock differs from that of the administrator. */
    CLOCK,
    /** The configuration on the disk is invalid, so the next start fails. */
    CONFIG_INVALID,
    /** The configuration is valid, and has a warning. */
    CONFIG,
    /** Hosts that are not trusted can join. */
    OPEN,
    /** The file of the host's key is gone. */
    KEY_MISSING,
    /** The host's key is in a place that does not last. */
    KEY_STORAGE,
    /** A trust file is invalid. */
    TRUST_FILE,
    /** All else about trust, decisions and invitations. */
    TRUST,
    /** Another member says that it follows a new administrator. */
    TAKEOVER_CLAIM,
    /** Two daemons use one key. */
    CLONED_KEY,
    /** Two WireGuard devices use one key. */
    CLONED_DEVICE,
    /** A WireGuard device lacks access, or its configuration is outdated. */
    DEVICE,
    OVERLOADED,
    /** A thread of the daemon has caught an exception. */
    DEFECT,
    /** The mesh interface is not as the daemon needs it. */
    INTERFACE,
    /** A route or routing rule is missing. */
    ROUTE,
    /** A network of a gateway overlaps a network of this host. */
    OVERLAP,
    /** A gateway has no route to the network that it claims. */
    NETWORK_LOST,
    NOT_FORWARDED,
    FORWARD_DROPPED,
    /** The use or the offer of an exit node does not work. */
    EXIT_NODE,
    /** A port for DNS queries cannot be bound. */
    DNS_PORT,
    DNS,
    METRICS,
    /** A proxy, a forwarded or an exposed port does not work. */
    PORT,
    HTTPS,
    WAKE,
    /** The kernel's WireGuard is configured, and not used. */
    KERNEL,
    /** A peer is not reached, or only through a relay. */
    PATH,
    /** Packets of a peer are dropped because of their addresses. */
    REFUSED_PACKETS,
    UDP_BLOCKED,
    /** A relay cannot be used or offered over TCP. */
    RELAY_TCP,
    DHT,
    LOCAL_DISCOVERY,
    WIREGUARD_APP,
    /** An additional network does not run. */
    ADDITIONAL_NETWORK,
    /** The router forwards the port to a former address of this host. */
    PORT_FORWARD,
    /** A relay refuses peers because of its limit. */
    RELAY_FULL
}
