package io.meshd.config;

import io.meshd.config.files.Home;
import io.meshd.config.files.InterfaceName;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.status.HostMode;
import io.meshd.trust.model.DomainName;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The effective configuration, combined from file, command line and defaults.
 *
 * @param file           the file that was read; null if there is none
 * @param node           identity, port and prefixes of the node
 * @param gateway        what it forwards for peers, and its exit node
 * @param tun            the interface
 * @param userspace      how programs use the mesh without an interface
 * @param services       HTTPS, certificates and waking
 * @param bootstrapPeers the seeds, those of the command line first
 * @param allowedPeers   the trusted peers that the configuration itself lists
 * @param refusedRelays  those of them with an explicit {@code relay_capable = false}
 * @param policy         what peers and strangers may do
 * @param relay          what this node does for others as a relay
 * @param nat            how the node passes NATs
 * @param tunnel         how it encrypts packets
 * @param names          DNS names for the hosts of the mesh
 * @param log            level and format of the log
 * @param metrics        metrics for Prometheus
 * @param settings       each value with its origin, in the order of {@link KeySpecs#ALL}
 * @param warnings       valid settings that the operator should check
 */
public record Config(@Nullable Path file, Node node, GatewayConfig gateway, Tun tun, UserspaceConfig userspace,
        ServicesConfig services,
        List<BootstrapPeer> bootstrapPeers,
        List<TrustEntry> allowedPeers, Set<PublicKey> refusedRelays, Policy policy, Relay relay, Nat nat, Tunnel tunnel,
        Names names, Log log,
        Metrics metrics, List<Setting> settings, List<Problem> warnings) {
    /** The default UDP port. */
    public static final int PORT_DEFAULT = 51821;
    /** For discovery on a LAN. Far from the tunnel's port, because a second daemon takes the one next to that. */
    public static final int LAN_PORT = 21_821;
    private static final int LENGTH_DEFAULT_V4 = 24;
    private static final int LENGTH_DEFAULT_V6 = 64;

    public Config {
        bootstrapPeers = List.copyOf(bootstrapPeers);
        allowedPeers = List.copyOf(allowedPeers);
        settings = List.copyOf(settings);
        warnings = List.copyOf(warnings);
    }

    /**
     * The prefixes that this node owns by configuration: {@code node.prefixes} and, in a family without any, the
     * network of the configured interface address. A family with neither has the derived address.
     */
    public List<Prefix> configuredPrefixes() {
        List<Prefix> prefixes = new ArrayList<>(node.prefixes());
        for (InterfaceAddress address : tun.addresses()) {
            boolean given = node.prefixes().stream()
                    .anyMatch(prefix -> prefix.address().isV6() == address.address().isV6());
            if (!given && !prefixes.contains(address.network())) {
                prefixes.add(address.network());
            }
        }
        return List.copyOf(prefixes);
    }

    /** This node's key, prefixes, address ranges and exit node, for the checks of trust. */
    public Trust.Self self(PublicKey key) {
        return new Trust.Self(key, configuredPrefixes(), tun.deriveFrom(), gateway.exit());
    }

    /**
     * The interface addresses of the node with this key: the configured ones and, in a family without any, the derived
     * address with the prefix length of its range. If the node's prefixes do not contain the derived address, the node
     * gets another of its own addresses, because peers drop packets from the derived one.
     */
    public List<InterfaceAddress> interfaceAddresses(PublicKey key) {
        List<InterfaceAddress> addresses = new ArrayList<>(tun.addresses());
        for (boolean isV6 : new boolean[]{false, true}) {
            InterfaceAddress address = tun.addresses().stream().anyMatch(given -> given.address().isV6() == isV6)
                    ? null
                    : unconfigured(key, node.prefixes().stream()
                            .filter(prefix -> prefix.address().isV6() == isV6).toList(), isV6);
            if (address != null) {
                addresses.add(address);
            }
        }
        return List.copyOf(addresses);
    }

    /**
     * The addresses of a peer in the mesh, as far as they follow from its trusted prefixes. These are its single
     * addresses. In a family in which it owns only networks, it is the address that the peer uses unless its
     * configuration sets another.
     */
    public List<IpAddress> addressesOf(TrustedPeer peer) {
        List<IpAddress> addresses = new ArrayList<>();
        for (boolean isV6 : new boolean[]{false, true}) {
            List<Prefix> owned = peer.prefixes().stream()
                    .filter(prefix -> prefix.address().isV6() == isV6).toList();
            List<IpAddress> single = owned.stream().filter(prefix -> prefix.length() == prefix.address().bits())
                    .map(Prefix::address).toList();
            InterfaceAddress other = single.isEmpty() && !owned.isEmpty()
                    ? unconfigured(peer.key(), owned, isV6)
                    : null;
            addresses.addAll(other == null ? single : List.of(other.address()));
        }
        return List.copyOf(addresses);
    }

    private @Nullable InterfaceAddress unconfigured(@Nullable PublicKey key, List<Prefix> owned, boolean isV6) {
        Prefix range = isV6 ? tun.deriveFrom().v6() : tun.deriveFrom().v4();
        for (IpAddress derived : key == null ? List.<IpAddress>of() : tun.deriveFrom().of(key)) {
            if (range != null && derived.isV6() == isV6
                    && (owned.isEmpty() || owned.stream().anyMatch(prefix -> prefix.contains(derived)))) {
                return new InterfaceAddress(derived, range.length());
            }
        }
        return owned.stream().map(prefix -> ownAddress(prefix, range)).filter(Objects::nonNull).findFirst()
                .orElse(null);
    }

    /**
     * The address that a node uses in one of its prefixes: the single address, or the first address of a network within
     * {@code range}. Null for other networks, where this address may belong to another host.
     */
    static @Nullable InterfaceAddress ownAddress(Prefix prefix, @Nullable Prefix range) {
        IpAddress address = prefix.address();
        if (prefix.length() == address.bits()) {
            return new InterfaceAddress(address, address.bits());
        }
        return range == null || !range.contains(address)
                ? null
                : new InterfaceAddress(new IpAddress(address.isV6(), address.high(), address.low() | 1),
                        address.bits());
    }

    private static <T> @Nullable T first(List<T> optional) {
        return optional.isEmpty() ? null : optional.getFirst();
    }

    /**
     * The node itself.
     *
     * @param name         the node's name for itself
     * @param networkId    the ID of the mesh; nodes of other networks are refused
     * @param identityPath the file of the secret key
     * @param fingerprint  the only fingerprint that the identity may have; null if any is allowed
     * @param listenPort   the UDP port; 0 chooses a free one
     * @param publicEndpoint where WireGuard devices reach this host; null: where other hosts see it
     * @param prefixes     {@code node.prefixes}; empty if it is not set
     */
    public record Node(String name, String networkId, Path identityPath, @Nullable String fingerprint, int listenPort,
            @Nullable HostPort publicEndpoint, List<Prefix> prefixes) {
        public Node {
            prefixes = List.copyOf(prefixes);
        }

        /** {@code hostName} is the default name. */
        static Node read(Section section, Home home, String hostName) {
            String name = section.read(KeySpecs.NAME, NodeName.fit(hostName));
            String network = section.read(KeySpecs.NETWORK_ID);
            Path identity = section.read(KeySpecs.IDENTITY_PATH, home.identity());
            String fingerprint = section.read(KeySpecs.FINGERPRINT_KEY);
            int port = section.read(KeySpecs.LISTEN_PORT);
            List<HostPort> endpoint = section.read(KeySpecs.PUBLIC_ENDPOINT, List.of());
            List<Prefix> prefixes = section.readList(KeySpecs.PREFIXES);
            requireDisjoint(section, prefixes);
            section.close();
            return new Node(name, network, identity, fingerprint.isEmpty() ? null : fingerprint, port, first(endpoint),
                    prefixes);
        }

        private static void requireDisjoint(Section section, List<Prefix> prefixes) {
            for (int i = 0; i < prefixes.size(); i++) {
                for (int j = 0; j < i; j++) {
                    if (isConflict(prefixes.get(i), prefixes.get(j))) {
                        section.problem("prefixes[" + i + "]",
                                prefixes.get(i) + " overlaps " + prefixes.get(j) + ": remove one of them");
                    }
                }
            }
        }

        /** A default route may overlap other prefixes, because longer prefixes take precedence. */
        private static boolean isConflict(Prefix one, Prefix other) {
            return one.overlaps(other) && (one.equals(other) || !(one.isDefaultRoute() || other.isDefaultRoute()));
        }
    }

    /**
     * The interface.
     *
     * @param name       the name of the TUN device
     * @param addresses  the configured addresses; a family without any gets the derived one
     * @param deriveFrom the ranges of derived addresses, one for each family
     * @param mtu        in bytes
     * @param enabled    whether the host has the interface
     * @param userspace  whether TCP and UDP end in the process instead; with neither, the node only helps others
     */
    public record Tun(String name, List<InterfaceAddress> addresses, OverlayAddresses deriveFrom, int mtu,
            boolean enabled, boolean userspace) {
        public Tun {
            addresses = List.copyOf(addresses);
        }

        public HostMode mode() {
            return HostMode.of(enabled, userspace);
        }

        /** {@code owned} are the prefixes of the node. */
        static Tun read(Section section, List<Prefix> owned, Home home, Overrides overrides, ConfigDraft draft) {
            String network = home.network();
            String name = network == null
                    ? section.read(KeySpecs.INTERFACE)
                    : section.read(KeySpecs.INTERFACE, InterfaceName.ofNetwork(network));
            List<InterfaceAddress> addresses = addresses(section);
            for (InterfaceAddress address : addresses) {
                boolean sameFamily = owned.stream().anyMatch(p -> p.address().isV6() == address.address().isV6());
                if (sameFamily && owned.stream().noneMatch(prefix -> prefix.contains(address.address()))) {
                    section.warning(section.has("address") ? "address" : "addresses", address
                            + " is not in node.prefixes, so peers drop packets from it: add it there");
                }
            }
            OverlayAddresses deriveFrom = ranges(section);
            int mtu = section.read(KeySpecs.MTU);
            boolean userspace = section.read(KeySpecs.IN_USERSPACE);
            boolean enabled = section.read(KeySpecs.ENABLED) && !overrides.noTun();
            if (enabled) {
                requireAddress(draft, false, owned, addresses, deriveFrom.v4());
                requireAddress(draft, true, owned, addresses, deriveFrom.v6());
            }
            section.close();
            if (overrides.noTun()) {
                draft.setting(new Setting("tun.enabled", false, new Origin.Option("--no-tun")));
            }
            return new Tun(name, addresses, deriveFrom, mtu, enabled && !userspace, enabled && userspace);
        }

        /** Warns if the prefixes of a node leave the node itself without an address. */
        private static void requireAddress(ConfigDraft draft, boolean isV6, List<Prefix> owned,
                List<InterfaceAddress> addresses, @Nullable Prefix range) {
            List<Prefix> family = owned.stream().filter(prefix -> prefix.address().isV6() == isV6).toList();
            boolean has = family.isEmpty() || addresses.stream().anyMatch(given -> given.address().isV6() == isV6)
                    || family.stream().anyMatch(prefix -> ownAddress(prefix, range) != null
                            || (range != null && prefix.contains(range.address())));
            if (!has) {
                draft.warning("node.prefixes",
                        "this host has no " + (isV6 ? "IPv6" : "IPv4") + " address in the mesh, because this key lists "
                                + "only networks: add a free address, such as \""
                                + (isV6 ? "fd42::1/128" : "10.42.0.1/32")
                                + "\", and grant it to this host on the peers");
            }
        }

        private static OverlayAddresses ranges(Section section) {
            List<Prefix> ranges = section.readList(KeySpecs.DERIVE_FROM);
            return switch (OverlayAddresses.of(ranges)) {
                case Parsed.Valid(var valid) -> valid;
                case Parsed.Invalid<OverlayAddresses> invalid -> {
                    section.problem("derive_from", invalid.message());
                    yield OverlayAddresses.DEFAULT;
                }
            };
        }

        private static List<InterfaceAddress> addresses(Section section) {
            IpAddress single = section.readOrNull(KeySpecs.ADDRESS);
            int otherwise = single != null && single.isV6() ? LENGTH_DEFAULT_V6 : LENGTH_DEFAULT_V4;
            int length = section.read(KeySpecs.PREFIX_LEN, otherwise);
            if (single != null && length > single.bits()) {
                section.problem("prefix_len",
                        "expected a whole number from 0 to " + single.bits() + ", found " + length);
            }
            List<InterfaceAddress> several = section.readList(KeySpecs.ADDRESSES);
            if (section.has("address") && !several.isEmpty()) {
                section.problem("addresses",
                        "cannot be used together with address and prefix_len: remove one or the other");
            }
            if (section.has("prefix_len") && !section.has("address")) {
                section.problem("prefix_len", "needs tun.address: set it too");
            }
            return single == null || length > single.bits() ? several : List.of(new InterfaceAddress(single, length));
        }
    }

    /**
     * What peers and strangers may do.
     *
     * @param strictAllowlist       if false, hosts without a trusted key are admitted
     * @param allowRelay            if false, nothing is sent or accepted through relays
     * @param allowSignalingUpgrade if false, the node sends no candidate addresses to peers and does not probe theirs
     * @param accept                the connections that a peer without rules of its own may open to this host
     */
    public record Policy(boolean strictAllowlist, boolean allowRelay, boolean allowSignalingUpgrade,
            ServiceRules accept) {
        static Policy read(Section section, Overrides overrides, ConfigDraft draft) {
            boolean strict = section.read(KeySpecs.STRICT);
            boolean relay = section.read(KeySpecs.ALLOW_RELAY);
            boolean signaling = section.read(KeySpecs.ALLOW_SIGNALING);
            ServiceRules accept = section.read(KeySpecs.ACCEPT, ServiceRules.ALL);
            section.close();
            if (overrides.open()) {
                draft.setting(new Setting("policy.strict_allowlist", false, new Origin.Option("--open")));
            }
            return new Policy(strict && !overrides.open(), relay, signaling, accept);
        }
    }

    /**
     * What this node does for others as a relay.
     *
     * @param serve             whether it forwards ciphertext between peers that it trusts
     * @param maxPeers          the largest number of peers at a time
     * @param maxBytesPerSecond the limit for forwarded packets; 0: no limit
     * @param fallbackBytesPerSecond the same for those that it forwards as a last resort
     * @param listenTcp         where it accepts datagrams over TCP, for peers whose networks block UDP; null: nowhere
     * @param tcpAddress        the address that peers use for that; null: this node's own addresses
     * @param tlsCertificate    the certificate that strangers see there; null: a new one at each start
     * @param tlsKey            the secret key of the certificate
     */
    public record Relay(boolean serve, int maxPeers, long maxBytesPerSecond, long fallbackBytesPerSecond,
            @Nullable HostPort listenTcp,
            @Nullable HostPort tcpAddress, @Nullable Path tlsCertificate, @Nullable Path tlsKey) {
        static Relay read(Section section) {
            boolean serve = section.read(KeySpecs.SERVE);
            int peers = section.read(KeySpecs.MAX_PEERS);
            long rate = section.read(KeySpecs.MAX_RATE);
            long fallbackRate = section.read(KeySpecs.FALLBACK_RATE);
            List<HostPort> listen = section.read(KeySpecs.LISTEN_TCP, List.of());
            List<HostPort> address = section.read(KeySpecs.TCP_ADDRESS, List.of());
            List<Path> certificate = section.read(KeySpecs.TLS_CERTIFICATE, List.of());
            List<Path> key = section.read(KeySpecs.TLS_KEY, List.of());
            if (certificate.isEmpty() != key.isEmpty()) {
                section.problem(key.isEmpty() ? "tls_certificate" : "tls_key",
                        "relay.tls_certificate and relay.tls_key need each other: set both");
            }
            section.close();
            return new Relay(serve, peers, rate, fallbackRate, first(listen), first(address), first(certificate),
                    first(key));
        }
    }

    /** The setting by which this host refuses the DHT, in words; null if it does not. */
    public @Nullable String dhtRefusal() {
        return nat.dht == Nat.DhtUse.NEVER
                ? "nat.dht is \"never\""
                : policy.allowSignalingUpgrade() ? null : "policy.allow_signaling_upgrade is false";
    }

    /**
     * How the node passes NATs.
     *
     * @param stunServers  public STUN servers, in addition to the peers
     * @param portMapping  whether to ask the router to map the port
     * @param lanDiscovery whether to look for peers on the same link
     * @param dht          when to use the DHT
     * @param dhtBootstrap its nodes for a host that knows no others
     * @param proxy        the HTTP proxy for reaching relays over TCP; null: the proxy that the environment names
     */
    public record Nat(List<HostPort> stunServers, boolean portMapping, boolean lanDiscovery, DhtUse dht,
            List<HostPort> dhtBootstrap,
            @Nullable ProxySetting proxy) {

        /** The values of {@code nat.dht}. */
        public enum DhtUse {
            MESH, NEVER, ALWAYS
        }

        public Nat {
            stunServers = List.copyOf(stunServers);
            dhtBootstrap = List.copyOf(dhtBootstrap);
        }

        static Nat read(Section section) {
            List<HostPort> servers = section.readList(KeySpecs.STUN_SERVERS);
            boolean mapping = section.read(KeySpecs.PORT_MAPPING);
            boolean lan = section.read(KeySpecs.LAN_DISCOVERY);
            DhtUse dht = DhtUse.valueOf(section.read(KeySpecs.DHT).toUpperCase(Locale.ROOT));
            List<HostPort> bootstrap = section.readList(KeySpecs.DHT_BOOTSTRAP);
            List<ProxySetting> proxy = section.read(KeySpecs.PROXY, List.of());
            section.close();
            return new Nat(servers, mapping, lan, dht, bootstrap, first(proxy));
        }
    }

    /**
     * The tunnels between nodes.
     *
     * @param allowsAes whether packets may be encrypted with AES-256-GCM
     * @param kernel    whether the kernel's WireGuard carries packets where possible
     * @param repeats   whether small packets are sent again on paths that lose some
     * @param shapes    whether packets wait in the daemon when they fill a line
     */
    public record Tunnel(boolean allowsAes, boolean kernel, boolean repeats, boolean shapes) {
        static Tunnel read(Section section, Overrides overrides, ConfigDraft draft) {
            String cipher = section.read(KeySpecs.CIPHER);
            boolean kernel = section.read(KeySpecs.KERNEL);
            boolean repeats = section.read(KeySpecs.REPEATS);
            boolean shapes = section.read(KeySpecs.SHAPES);
            section.close();
            if (overrides.kernel()) {
                draft.setting(new Setting("tunnel.kernel", true, new Origin.Option("--kernel")));
            }
            return new Tunnel(cipher.equals("auto"), kernel || overrides.kernel(), repeats, shapes);
        }
    }

    /**
     * DNS names for the hosts of the mesh.
     *
     * @param enabled     whether the daemon answers queries for them
     * @param domain      the domain of the names, without dots at its ends
     * @param throughExit whether an exit node gets the host's queries for all other names
     */
    public record Names(boolean enabled, String domain, boolean throughExit) {
        /** Returns the name of a host without the domain: "beta" for "beta.mesh". */
        public String withoutDomain(String name) {
            return DomainName.without(domain, name);
        }

        static Names read(Section section, Home home) {
            boolean enabled = section.read(KeySpecs.ANSWERS_NAMES);
            String network = home.network();
            String domain = network == null
                    ? section.read(KeySpecs.DOMAIN)
                    : section.read(KeySpecs.DOMAIN, DomainName.ofNetwork(network));
            boolean throughExit = section.read(KeySpecs.THROUGH_EXIT);
            section.close();
            return new Names(enabled, domain, throughExit);
        }
    }

    /**
     * The log.
     *
     * @param level  the lowest level that is logged
     * @param format "text" or "json"
     */
    public record Log(Level level, String format) {
        static Log read(Section section) {
            String level = section.read(KeySpecs.LEVEL);
            String format = section.read(KeySpecs.FORMAT);
            section.close();
            return new Log(Level.valueOf(level.toUpperCase(Locale.ROOT)), format);
        }
    }

    /** Log levels, the most verbose first. */
    public enum Level {
        TRACE,
        /** For finding defects of meshd. */
        DEBUG,
        INFO,
        /** Conditions that an operator should check. */
        WARN,
        /** Failures. */
        ERROR;

        /**
         * Returns the level with this name in lower case.
         *
         * @throws IllegalArgumentException if there is none
         */
        public static Level of(String name) {
            for (Level level : values()) {
                if (level.name().toLowerCase(Locale.ROOT).equals(name)) {
                    return level;
                }
            }
            throw new IllegalArgumentException("level must be trace, debug, info, warn or error");
        }
    }

    /**
     * Metrics for Prometheus.
     *
     * @param listen the address of the metrics port; null: none
     */
    public record Metrics(@Nullable HostPort listen) {
        static Metrics read(Section section) {
            String listen = section.read(KeySpecs.LISTEN);
            section.close();
            HostPort where = listen.isEmpty() ? null : HostPort.parse(listen).orNull();
            if (where != null && !isLoopback(where)) {
                section.warning("listen",
                        "everybody who reaches " + where
                                + " can read the names and traffic volumes of the mesh: let the "
                                + "firewall accept only the monitoring host, or use 127.0.0.1");
            }
            return new Metrics(where);
        }

        private static boolean isLoopback(HostPort where) {
            IpAddress address = where.address();
            return address == null || address.toInetAddress().isLoopbackAddress();
        }
    }
}
