package io.meshd.daemon.lab;

import org.jspecify.annotations.Nullable;

/**
 * A switch with an address range of each family and a gateway. It is the outside network or the network behind a
 * router.
 */
final class Switch {
    private static final String PREFIX_LENGTH_V4 = "/24";
    private static final String PREFIX_LENGTH_V6 = "/64";

    private final String namespace;
    private final String bridge;
    private final String prefix4;
    private final String prefix6;
    private final int gateway;
    private final @Nullable Router router;
    private int plugs;

    /**
     * Creates the switch in an existing namespace.
     *
     * @param prefix4 the first three numbers of its IPv4 addresses, each with a dot
     * @param prefix6 the beginning of its IPv6 addresses, up to the two colons
     * @param gateway the number of the namespace itself in both families
     * @param router  the router whose inside network it is; null for the outside
     */
    Switch(String namespace, String bridge, String prefix4, String prefix6, int gateway, @Nullable Router router) {
        this.namespace = namespace;
        this.bridge = bridge;
        this.prefix4 = prefix4;
        this.prefix6 = prefix6;
        this.gateway = gateway;
        this.router = router;
        // A bridge without a fixed address takes the lowest one of its ports. When this changes, others still send to
        // the old one.
        int id = namespace.hashCode();
        Lab.ip("-n", namespace, "link", "add", bridge, "address",
                "02:18:%02x:%02x:%02x:%02x".formatted(id >>> 24, id >>> 16 & 0xff, id >>> 8 & 0xff, id & 0xff), "type",
                "bridge");
        Lab.ip("-n", namespace, "addr", "add", v4(gateway) + PREFIX_LENGTH_V4, "dev", bridge);
        Lab.ip("-n", namespace, "addr", "add", v6(gateway) + PREFIX_LENGTH_V6, "dev", bridge, "nodad");
        Lab.ip("-n", namespace, "link", "set", bridge, "up");
        Lab.allowForwarding(namespace);
    }

    String v4(int number) {
        return prefix4 + number;
    }

    String v6(int number) {
        return prefix6 + Integer.toHexString(number);
    }

    String gateway4() {
        return v4(gateway);
    }

    String gateway6() {
        return v6(gateway);
    }

    /** The IPv4 range, in the form for routes. */
    String range4() {
        return prefix4 + "0" + PREFIX_LENGTH_V4;
    }

    String range6() {
        return prefix6 + PREFIX_LENGTH_V6;
    }

    boolean isOutside() {
        return router == null;
    }

    boolean hasV4() {
        return router == null || router.hasV4();
    }

    boolean hasV6() {
        return router == null || router.hasV6();
    }

    /** Returns the next unused number. */
    int nextNumber() {
        plugs++;
        return plugs == gateway ? ++plugs : plugs;
    }

    /** Connects an interface of another namespace, with the addresses for a number. */
    void plug(String other, String device, int number) {
        String port = "p" + number;
        Lab.ip("-n", other, "link", "add", device, "type", "veth", "peer", "name", port, "netns", namespace);
        Lab.ip("-n", namespace, "link", "set", port, "master", bridge, "up");
        if (hasV4()) {
            Lab.ip("-n", other, "addr", "add", v4(number) + PREFIX_LENGTH_V4, "dev", device);
        }
        if (hasV6()) {
            Lab.ip("-n", other, "addr", "add", v6(number) + PREFIX_LENGTH_V6, "dev", device, "nodad");
        }
        Lab.ip("-n", other, "link", "set", device, "up");
    }

    /** Adds a route to a range through an address of this network, here and on every router towards the outside. */
    void announce(String range, String via) {
        Lab.ip("-n", namespace, "route", "add", range, "via", via);
        if (router != null) {
            router.announce(range);
        }
    }
}
