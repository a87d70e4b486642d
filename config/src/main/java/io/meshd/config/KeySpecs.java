package io.meshd.config;

import io.meshd.config.files.InterfaceName;
import io.meshd.config.ports.HttpsSite;
import io.meshd.config.ports.PortForward;
import io.meshd.identity.Expiry;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.PublicKeyText;
import io.meshd.identity.SecretText;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.protocol.NetworkId;
import io.meshd.trust.model.DomainName;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Defines every key of the configuration. {@link Config} reads them. */
public final class KeySpecs {
    static final String NODE = "node";
    static final String GATEWAY = "gateway";
    static final String TUN = "tun";
    static final String USERSPACE = "userspace";
    static final String SERVICES = "services";
    static final String SEEDS = "bootstrap_peers";
    static final String ALLOWED = "allowed_peers";
    static final String POLICY = "policy";
    static final String RELAY = "relay";
    static final String NAT = "nat";
    static final String TUNNEL = "tunnel";
    static final String NAMES = "names";
    static final String LOG = "log";
    static final String METRICS = "metrics";

    // IPv6 needs at least 1280 bytes. The upper limit is the largest datagram without the tunnel's overhead of 80
    // bytes.
    private static final int MTU_MIN = 1280;
    private static final int MTU_MAX = 65_455;
    private static final int RELAYED_MAX = 4096;
    private static final int BITS_MAX = 128;
    private static final Pattern FINGERPRINT = Pattern.compile("SHA256:[A-Za-z0-9+/]{43}");
    private static final List<String> LEVELS = List.of("trace", "debug", "info", "warn", "error");
    private static final ValueType<Prefix> PREFIX = ValueType.parsed("a prefix such as \"10.42.1.0/24\"",
            Prefix::parse);
    private static final ValueType<HostPort> HOST_PORT = ValueType.parsed("HOST:PORT", HostPort::parse);

    /** As in the names of trust files, "Büro" means "buro". */
    static final KeySpec.One<String> NAME = varying("node.name",
            ValueType.parsed("a name with letters or digits",
                    text -> text.chars().anyMatch(Character::isLetterOrDigit) && SecretText.hide(text).equals(text)
                            ? Parsed.valid(NodeName.fit(text))
                            : Parsed.invalid("")),
            "the name that it has in its mesh, else the hostname", "\"alpha\"", "Name of this host.");
    static final KeySpec.One<String> NETWORK_ID = one("node.network_id",
            ValueType.name("1 to 63 of a-z 0-9 . _ -", NetworkId::isValid), "default",
            "ID of the mesh. Hosts with another ID are refused.")
            .restarting("it means another mesh, with other sessions and peers");
    static final KeySpec.One<Path> IDENTITY_PATH = varying("node.identity_path",
            ValueType.parsed("an absolute path", KeySpecs::absolutePath),
            "/var/lib/meshd/identity, or identity in the directory of --home",
            "\"/var/lib/meshd/identity\"", "File with the secret key of this host, mode 0600.")
            .restarting("another key is another host");
    static final KeySpec.One<String> FINGERPRINT_KEY = one("node.fingerprint",
            ValueType.text("\"\" or a fingerprint such as \"SHA256:…\"",
                    text -> text.isEmpty() || FINGERPRINT.matcher(text).matches()),
            "", "If set, the daemon refuses a key with another fingerprint.");
    static final KeySpec.One<Integer> LISTEN_PORT = one("node.listen_port", ValueType.number(0, 65_535),
            Config.PORT_DEFAULT,
            "UDP port; 0 chooses a free one.");
    static final KeySpec.One<List<HostPort>> PUBLIC_ENDPOINT = varying("node.public_endpoint",
            optional("\"\" or HOST:PORT", HostPort::parse), "the address that others see", "\"\"",
            "Public DNS name and UDP port at which WireGuard devices reach this host, such as \"home.example:51821\".");
    static final KeySpec.Many<Prefix> PREFIXES = many("node.prefixes", PREFIX, List.of(),
            "network of tun.address, or the derived addresses",
            "Prefixes that this host owns. Peers accept those that their trust files grant. `meshd claim` changes this "
                    + "list.");

    static final KeySpec.Many<Prefix> FORWARD = many("gateway.forward", PREFIX, List.of(), "",
            "Prefixes among node.prefixes to which the daemon forwards packets of peers. `meshd claim` changes this "
                    + "list.");
    static final KeySpec.Many<Prefix> MASQUERADE = many("gateway.masquerade", PREFIX, List.of(), "",
            "Those among them in which this host appears as the sender. The hosts there need no route to the mesh.");
    static final KeySpec.One<String> FIREWALL = one("gateway.firewall", ValueType.oneOf(List.of("auto", "off")), "auto",
            "Whether the daemon lets forwarded packets pass the default of other firewalls.");
    static final KeySpec.Many<String> FIREWALL_TABLES = many("gateway.firewall_tables",
            ValueType.text("the name of a table", name -> name.matches("[A-Za-z_.][A-Za-z0-9_./-]{0,254}")), List.of(),
            "",
            "The tables in which it may do so, beside filter and fw4.");
    static final KeySpec.One<List<PublicKey>> EXIT = varying("gateway.exit",
            optional("\"\" or a peer_id of 52 characters", KeySpecs::soundKey), "none", "\"\"",
            "The peer that carries this host's packets to the internet. `meshd exit` sets it.");
    static final KeySpec.One<Boolean> WG_QUICK_BYPASS = one("gateway.wg_quick_bypass", ValueType.flag(), true,
            "false: packets with wg-quick's mark, 51820, bypass the exit node only while such a VPN runs. wg-quick then "
                    + "cannot connect while the daemon is stopped.");

    static final KeySpec.One<String> INTERFACE = one("tun.name",
            ValueType.text("1 to 15 bytes without \"/\", \":\" and spaces, not \".\" or \"..\"",
                    InterfaceName::isValid),
            "mesh0", "Name of the interface; in an additional network mesh-NAME.")
            .restarting("the interface must be created again");
    static final KeySpec.One<IpAddress> ADDRESS = varying("tun.address",
            ValueType.parsed("an address such as \"10.42.0.1\"",
                    text -> text.contains("/")
                            ? Parsed.invalid("set its length with prefix_len")
                            : IpAddress.parse(text)),
            "derived from the key", "\"10.42.0.1\"", "Address of this host in the mesh, without prefix length.");
    static final KeySpec.One<Integer> PREFIX_LEN = varying("tun.prefix_len", ValueType.number(0, BITS_MAX),
            "24, for IPv6 64", "24", "Prefix length of that address.");
    static final KeySpec.Many<InterfaceAddress> ADDRESSES = many("tun.addresses",
            ValueType.parsed("an address with its length such as \"10.42.0.1/24\"", InterfaceAddress::parse), List.of(),
            "",
            "Several addresses, IPv4 and IPv6, in place of address and prefix_len.");
    static final KeySpec.Many<Prefix> DERIVE_FROM = many("tun.derive_from", PREFIX,
            Stream.of(OverlayAddresses.DEFAULT.v4(), OverlayAddresses.DEFAULT.v6()).filter(Objects::nonNull).toList(),
            "",
            "Ranges for the addresses that are derived from keys, at most one for IPv4 and one for IPv6. They must "
                    + "be the same on every host.")
            .restarting("the derived addresses of all hosts change");
    static final KeySpec.One<Integer> MTU = one("tun.mtu", ValueType.number(MTU_MIN, MTU_MAX), 1420,
            "Largest packet on the interface, in bytes.");
    static final KeySpec.One<Boolean> IN_USERSPACE = one("tun.userspace", ValueType.flag(), false,
            "true: without interface and root; programs use a proxy and forwarded ports. --userspace sets it.")
            .restarting("the interface is created at the start");
    static final KeySpec.One<Boolean> ENABLED = one("tun.enabled", ValueType.flag(), true,
            "false: without interface, only for discovery and as a relay, as with --no-tun.")
            .restarting("the interface is created at the start");

    static final KeySpec.One<Integer> PROXY_PORT = one("userspace.proxy_port", ValueType.number(0, 65_535), 0,
            "Port of the SOCKS5 and HTTP proxy at 127.0.0.1; 0: none. --userspace sets the first free one from 1080.");
    static final KeySpec.One<IpAddress> PROXY_ADDRESS = one("userspace.proxy_address",
            ValueType.parsed("an IP address", IpAddress::parse), IpAddress.of(UserspaceConfig.LOOPBACK),
            "Where the proxy listens too, such as \"0.0.0.0\" for other containers. They need its password.");
    static final KeySpec.Many<PortForward> FORWARDED = many("userspace.forward",
            ValueType.parsed("a port with its target, such as \"tcp/5432=db:5432\"", PortForward::parse), List.of(), "",
            "Ports at 127.0.0.1 that lead into the mesh. `meshd forward` changes this list.");
    static final KeySpec.Many<PortForward> EXPOSED = many("userspace.expose",
            ValueType.parsed("a port with its target, such as \"tcp/80=localhost:8080\"", PortForward::parse),
            List.of(), "",
            "Ports in the mesh that lead to local services, on any host. `meshd expose` changes this list.");
    static final KeySpec.Many<PortForward.Port> ALL_USERS = many("userspace.all_users",
            ValueType.parsed("a port such as \"tcp/1080\"", PortForward.Port::parse), List.of(), "",
            "Forwarded ports, or that of the proxy, which all users of this host may use.");
    static final KeySpec.One<Integer> APP_PORT = one("userspace.app_port", ValueType.number(0, 65_534), 0,
            "UDP port for the WireGuard app, which itself uses the next one; 0: none. `meshd wireguard-app` sets it.");
    static final KeySpec.One<Boolean> APP_LANS = one("userspace.app_lans", ValueType.flag(), false,
            "true: the WireGuard app also routes the LANs of gateways. `meshd wireguard-app --lans` sets it.");

    static final KeySpec.Many<HttpsSite> HTTPS = many("services.https",
            ValueType.parsed("a name with its target, such as \"wiki=localhost:3000\"", HttpsSite::parse), List.of(),
            "",
            "Names that this host serves by HTTPS. `meshd expose --https` changes this list. Its options follow "
                    + "the target, as in \"wiki=localhost:3000+redirect\".");
    static final KeySpec.Many<String> CERTIFICATES = many("services.certificates",
            ValueType.parsed("a name such as \"wiki\"", HttpsSite::parseName), List.of(), "",
            "Names whose certificate files other programs use. `meshd cert` changes this list.");
    static final KeySpec.One<List<Path>> OWN_CERTIFICATE = varying("services.tls_certificate",
            optional("\"\" or an absolute path", KeySpecs::absolutePath), "none", "\"\"",
            "File with a chain of your own, PEM, for those names in https that it covers.");
    static final KeySpec.One<List<Path>> OWN_KEY = varying("services.tls_key",
            optional("\"\" or an absolute path", KeySpecs::absolutePath), "none", "\"\"",
            "File with the secret key of that certificate, PEM.");
    static final KeySpec.One<String> WAKE = one("services.wake",
            ValueType.oneOf(List.of("command", "connection", "never")), "command",
            "What wakes this host: `meshd wake`, also a TCP connection to it, or nothing.");
    static final KeySpec.One<Boolean> HEALTH = one("services.health", ValueType.flag(), true,
            "false: do not tell administrators the kinds of this host's warnings.");

    static final KeySpec.One<String> SEED_PEER = varying("bootstrap_peers.peer_id",
            ValueType.name("a peer_id or the name of a peer", BootstrapPeer::isPeer), "all trusted keys are tried",
            "\"beta\"", "The peer at this address.");
    static final KeySpec.One<BootstrapPeer.Address> SEED_ADDRESS = varying("bootstrap_peers.address",
            ValueType.parsed(BootstrapPeer.EXPECTED, BootstrapPeer::address), KeySpec.REQUIRED,
            "\"udp://198.51.100.10:51821\"",
            "Address of another host to contact first: IPv4, [IPv6] or DNS name, or a domain with TXT records.");

    static final KeySpec.One<String> ALLOWED_NAME = varying("allowed_peers.name",
            ValueType.name("a name that matches " + NodeName.RULE, NodeName::isValid),
            "the first 8 characters of the peer_id", "\"beta\"", "Name of the peer on this host.");
    static final KeySpec.One<PublicKey> ALLOWED_PEER_ID = varying("allowed_peers.peer_id",
            ValueType.parsed("a peer_id of 52 characters", KeySpecs::soundKey), KeySpec.REQUIRED, "\"\"",
            "Key of the peer.");
    static final KeySpec.One<Prefix> ALLOWED_PREFIX = varying("allowed_peers.prefix", PREFIX,
            "the peer's derived addresses",
            "\"10.42.1.0/24\"", "Prefix that the peer owns.");
    static final KeySpec.Many<Prefix> ALLOWED_PREFIXES = many("allowed_peers.prefixes", PREFIX, List.of(), "",
            "Several prefixes, in place of prefix.");
    static final KeySpec.One<String> ALLOWED_AS = varying("allowed_peers.as",
            ValueType.text("\"\" or prefixes such as \"10.50.1.0/24\"", _ -> true), "the same addresses", "\"\"",
            "Other addresses for the peer's networks, if this host's own network has the same; see `meshd help "
                    + "trust`.");
    static final KeySpec.One<Integer> ALLOWED_METRIC = one("allowed_peers.metric",
            ValueType.number(0, TrafficOptions.METRIC_MAX), 0,
            "If several peers own a prefix, the reachable one with the least metric is used.");
    static final KeySpec.One<List<ServiceRules>> ALLOWED_ACCEPT = varying("allowed_peers.accept",
            optional("\"\" or port rules such as \"tcp/22,icmp\"", ServiceRules::parse), "policy.accept", "\"\"",
            "Connections that the peer may open to this host; see `meshd help service`.");
    static final KeySpec.One<Boolean> ALLOWED_RELAY = one("allowed_peers.relay_capable", ValueType.flag(), false,
            "Use the peer as a relay. If you write false, the peer is no fallback relay either.");
    static final KeySpec.One<List<Expiry>> ALLOWED_EXPIRES = varying("allowed_peers.expires",
            optional("\"\", YYYY-MM-DD or an RFC 3339 time", Expiry::parse), "never", "\"\"",
            "End of the trust; a date means the end of that day, UTC.");
    static final KeySpec.One<List<HostPort>> ALLOWED_SEED = varying("allowed_peers.seed",
            optional("\"\" or HOST:PORT", HostPort::parse), "none", "\"\"",
            "Address of the peer, to contact it first.");

    static final KeySpec.One<Boolean> STRICT = one("policy.strict_allowlist", ValueType.flag(), true,
            "false: admit any host, as with --open; see `meshd help up`.");
    static final KeySpec.One<Boolean> ALLOW_RELAY = one("policy.allow_relay", ValueType.flag(), true,
            "false: send and accept nothing through relays.");
    static final KeySpec.One<Boolean> ALLOW_SIGNALING = one("policy.allow_signaling_upgrade", ValueType.flag(), true,
            "false: do not exchange addresses with peers for hole punching.");

    static final KeySpec.One<ServiceRules> ACCEPT = varying("policy.accept",
            ValueType.parsed("port rules such as \"tcp/22,icmp\", all or none", ServiceRules::parse), "all", "\"all\"",
            "Connections that peers without port rules of their own may open to this host.");

    static final KeySpec.One<Boolean> SERVE = one("relay.serve", ValueType.flag(), true,
            "Relay encrypted packets between peers that this host trusts.");
    static final KeySpec.One<Integer> MAX_PEERS = one("relay.max_peers", ValueType.number(0, RELAYED_MAX), 32,
            "Largest number of peers at a time.");
    static final KeySpec.One<Long> MAX_RATE = one("relay.max_bytes_per_second", ValueType.size(), 0L,
            "Limit for all relayed packets together; 0: no limit.");
    static final KeySpec.One<Long> FALLBACK_RATE = one("relay.fallback_bytes_per_second", ValueType.size(), 1_000_000L,
            "Limit for the packets that this host relays as a last resort, without being marked as a relay; 0: no limit.");

    static final KeySpec.One<List<HostPort>> LISTEN_TCP = varying("relay.listen_tcp",
            optional("\"\" or ADDRESS[:PORT]", KeySpecs::listenTcp), "none", "\"\"",
            "Address where this relay accepts TCP, for peers whose networks block UDP, such as \"0.0.0.0\". The "
                    + "default port is 443.");
    static final KeySpec.One<List<HostPort>> TCP_ADDRESS = varying("relay.tcp_address",
            optional("\"\" or HOST[:PORT]", KeySpecs::tcpAddress),
            "this host's own address, and the port of listen_tcp",
            "\"\"", "Address that peers use for that, if the relay is behind a web server or router.");
    static final KeySpec.One<List<Path>> TLS_CERTIFICATE = varying("relay.tls_certificate",
            optional("\"\" or an absolute path", KeySpecs::absolutePath), "a new one at each start", "\"\"",
            "File with the certificates for listen_tcp, PEM. Peers do not check them, but strangers see them.");
    static final KeySpec.One<List<Path>> TLS_KEY = varying("relay.tls_key",
            optional("\"\" or an absolute path", KeySpecs::absolutePath), "none", "\"\"",
            "File with the secret key of the certificate, PEM.");

    private static Parsed<HostPort> listenTcp(String text) {
        Parsed<HostPort> place = tcpAddress(text);
        HostPort at = place.orNull();
        return at != null && at.address() == null
                ? Parsed.invalid("\"" + at.host() + "\" is not an address of this host")
                : place;
    }

    private static Parsed<HostPort> tcpAddress(String text) {
        return switch (HttpsUrl.parse(text)) {
            case Parsed.Valid(HttpsUrl(HostPort address, String path)) when path.equals("/") -> Parsed.valid(address);
            case Parsed.Valid<HttpsUrl> _ -> Parsed.invalid("a path is not possible");
            case Parsed.Invalid<HttpsUrl>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    static final KeySpec.Many<HostPort> STUN_SERVERS = many("nat.stun_servers", HOST_PORT, List.of(), "",
            "Public STUN servers, which tell this host its outside address. Connected peers do the same.");
    static final KeySpec.One<Boolean> PORT_MAPPING = one("nat.port_mapping", ValueType.flag(), true,
            "Ask the router to map the port, by PCP, NAT-PMP or UPnP.");
    static final KeySpec.One<Boolean> LAN_DISCOVERY = one("nat.lan_discovery", ValueType.flag(), true,
            "Find trusted peers on the same link by multicast. Others there learn only that this host runs meshd.");

    static final KeySpec.One<String> DHT = one("nat.dht", ValueType.oneOf(List.of("mesh", "never", "always")), "mesh",
            "Find lost peers through BitTorrent's DHT: if an administrator has turned that on, never, or always.");
    static final KeySpec.Many<HostPort> DHT_BOOTSTRAP = many("nat.dht_bootstrap", HOST_PORT,
            List.of(new HostPort("dht.libtorrent.org", 25_401), new HostPort("dht.transmissionbt.com", 6_881),
                    new HostPort("router.bt.ouinet.work", 6_881)),
            "", "Where to enter the DHT while this host remembers no way in.");

    static final KeySpec.One<List<ProxySetting>> PROXY = varying("nat.proxy",
            optional("\"\" or http://[USER:PASSWORD@]HOST[:PORT]", ProxySetting::parse), "the variable HTTPS_PROXY",
            "\"\"",
            "HTTP proxy to reach relays over TCP when UDP is blocked.");

    static final KeySpec.One<String> CIPHER = one("tunnel.cipher", ValueType.oneOf(List.of("auto", "chacha20")),
            "auto",
            "Cipher between meshd hosts. auto: AES-256-GCM if both have AES instructions and OpenSSL, else "
                    + "ChaCha20-Poly1305. chacha20: always that one.");

    static final KeySpec.One<Boolean> KERNEL = one("tunnel.kernel", ValueType.flag(), false,
            "Let the kernel's WireGuard carry packets of WireGuard devices and of peers that also set this, as with "
                    + "--kernel. It uses the UDP port after listen_port.")
            .restarting("the kernel's interface is created at the start");

    static final KeySpec.One<Boolean> REPEATS = one("tunnel.repeat", ValueType.flag(), true,
            "On paths that lose packets, send small ones of slow flows again some milliseconds later, such as typed "
                    + "keys and calls.");

    static final KeySpec.One<Boolean> SHAPES = one("tunnel.shape", ValueType.flag(), true,
            "When a transfer fills the link to or from a peer, send no faster than the link carries, and let calls and "
                    + "typed keys go first.");

    static final KeySpec.One<Boolean> ANSWERS_NAMES = one("names.enabled", ValueType.flag(), true,
            "Answer DNS queries of this host for names of the mesh.");
    static final KeySpec.One<String> DOMAIN = one("names.domain",
            ValueType.parsed("a domain such as \"mesh\"", DomainName::parse), DomainName.DEFAULT,
            "Domain of the names: the peer beta is beta.mesh. It hides a public domain of that name. In an "
                    + "additional network, the default is NAME.mesh.");
    static final KeySpec.One<Boolean> THROUGH_EXIT = one("names.through_exit", ValueType.flag(), true,
            "While an exit node is in use, let it answer this host's DNS queries. false: ask this host's own name "
                    + "servers, also beside the exit node.");

    static final KeySpec.One<String> LEVEL = one("log.level", ValueType.oneOf(LEVELS), "info",
            "Lowest level that is logged.");
    static final KeySpec.One<String> FORMAT = one("log.format", ValueType.oneOf(List.of("text", "json")),
            "text",
            "Format of the log. A text line has time, level, component and message.");

    static final KeySpec.One<String> LISTEN = one("metrics.listen",
            ValueType.parsed("\"\", ADDRESS:PORT or localhost:PORT", KeySpecs::listen),
            "", "Address where Prometheus reads /metrics, such as \"127.0.0.1:9000\"; empty: off.");

    private static Parsed<String> listen(String text) {
        if (text.isEmpty()) {
            return Parsed.valid("");
        }
        return switch (HostPort.parse(text)) {
            case Parsed.Valid(HostPort where) when where.address() != null || where.host().equals("localhost") ->
                Parsed.valid(text);
            case Parsed.Valid(HostPort where) ->
                Parsed.invalid("\"" + where.host() + "\" is a name, whose address can change: use an address");
            case Parsed.Invalid<HostPort>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    /** All keys, in the order of the template and the reference. */
    public static final List<KeySpec> ALL = List.of(NAME, NETWORK_ID, IDENTITY_PATH, FINGERPRINT_KEY, LISTEN_PORT,
            PUBLIC_ENDPOINT,
            PREFIXES, FORWARD, MASQUERADE, FIREWALL, FIREWALL_TABLES, EXIT, WG_QUICK_BYPASS,
            INTERFACE, ADDRESS, PREFIX_LEN, ADDRESSES, DERIVE_FROM, MTU, IN_USERSPACE, ENABLED,
            PROXY_PORT, PROXY_ADDRESS, FORWARDED, EXPOSED, ALL_USERS, APP_PORT, APP_LANS,
            HTTPS, CERTIFICATES, OWN_CERTIFICATE, OWN_KEY, WAKE, HEALTH,
            SEED_PEER, SEED_ADDRESS, ALLOWED_NAME,
            ALLOWED_PEER_ID, ALLOWED_PREFIX, ALLOWED_PREFIXES, ALLOWED_AS, ALLOWED_METRIC,
            ALLOWED_ACCEPT, ALLOWED_RELAY, ALLOWED_EXPIRES, ALLOWED_SEED, STRICT,
            ALLOW_RELAY, ALLOW_SIGNALING, ACCEPT, SERVE, MAX_PEERS, MAX_RATE, FALLBACK_RATE, LISTEN_TCP, TCP_ADDRESS,
            TLS_CERTIFICATE, TLS_KEY, STUN_SERVERS, PORT_MAPPING, LAN_DISCOVERY, DHT, DHT_BOOTSTRAP, PROXY,
            CIPHER, KERNEL, REPEATS, SHAPES, ANSWERS_NAMES, DOMAIN, THROUGH_EXIT, LEVEL, FORMAT, LISTEN);

    private KeySpecs() {}

    /**
     * Returns the key of a setting, for example {@code allowed_peers.name} for {@code allowed_peers[2].name}.
     *
     * @return null if there is no such key
     */
    public static @Nullable KeySpec of(String setting) {
        String plain = setting.replaceAll("\\[\\d+]", "");
        return ALL.stream().filter(key -> key.path().equals(plain)).findFirst().orElse(null);
    }

    /** All keys that a reload cannot apply. */
    public static List<KeySpec> restarting() {
        return ALL.stream().filter(key -> key.whyRestart() != null).toList();
    }

    /** Describes a table for the operator. */
    public static String meaning(String table) {
        return switch (table) {
            case NODE -> "This host.";
            case GATEWAY -> "What this host forwards for peers, and its own exit node.";
            case TUN -> "The interface.";
            case USERSPACE -> "How programs use the mesh with tun.userspace.";
            case SERVICES -> "HTTPS, certificates, Wake-on-LAN, and answers to `meshd members`.";
            case SEEDS -> "Hosts to contact first, one table each.";
            case ALLOWED -> "Trusted peers, one table each. Files in authorized_keys/ do the same, and `meshd trust` "
                    + "writes them.";
            case POLICY -> "What peers and strangers may do on this host. This is not the policy of the mesh.";
            case RELAY -> "This host as a relay for others.";
            case NAT -> "Ways through NATs.";
            case TUNNEL -> "How packets travel between hosts.";
            case NAMES -> "Names of the hosts in the mesh.";
            case LOG -> "The log.";
            case METRICS -> "Metrics for Prometheus.";
            default -> throw new IllegalArgumentException("no table " + table);
        };
    }

    /** Whether the table can occur several times, each with its name in double brackets. */
    public static boolean isRepeated(String table) {
        return table.equals(SEEDS) || table.equals(ALLOWED);
    }

    /** The line that begins the table. */
    static String heading(String table) {
        return isRepeated(table) ? "[[" + table + "]]" : "[" + table + "]";
    }

    private static <T> KeySpec.One<T> one(String path, ValueType<T> kind, T otherwise, String meaning) {
        return new KeySpec.One<>(path, kind, otherwise, "", "", meaning, null);
    }

    private static <T> KeySpec.One<T> varying(String path, ValueType<T> kind, String words, String example,
            String meaning) {
        return new KeySpec.One<>(path, kind, null, words, example, meaning, null);
    }

    private static <T> KeySpec.Many<T> many(String path, ValueType<T> kind, List<T> otherwise, String words,
            String meaning) {
        return new KeySpec.Many<>(path, kind, otherwise, words, meaning, null);
    }

    private static Parsed<Path> absolutePath(String text) {
        try {
            Path path = Path.of(text);
            return path.isAbsolute() ? Parsed.valid(path) : Parsed.invalid("");
        } catch (InvalidPathException _) {
            return Parsed.invalid("");
        }
    }

    /**
     * Accepts a key in any form. For other texts, explains the reason only if they look like a key of another program;
     * otherwise the error contains only the rule.
     */
    private static Parsed<PublicKey> soundKey(String text) {
        return switch (PublicKeyText.parse(text)) {
            case PublicKeyText.Recognised recognised -> Parsed.valid(recognised.key());
            case PublicKeyText.Refused(String why) -> Parsed.invalid(
                    text.contains(" ") || text.length() >= PublicKey.BYTES ? why : "");
        };
    }

    /** Creates a type for texts that may be empty, which means no value. */
    private static <T> ValueType<List<T>> optional(String expected, Function<String, Parsed<T>> parser) {
        return ValueType.parsed(expected, text -> {
            if (text.isEmpty()) {
                return Parsed.valid(List.of());
            }
            return switch (parser.apply(text)) {
                case Parsed.Valid<T>(var value) -> Parsed.valid(List.of(value));
                case Parsed.Invalid<T>(var faults) -> new Parsed.Invalid<>(faults);
            };
        });
    }
}
