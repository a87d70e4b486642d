package io.meshd.daemon.core;

import io.meshd.config.BootstrapPeer;
import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.ExitGrants;
import io.meshd.config.KnownPeers;
import io.meshd.config.NameConflicts;
import io.meshd.config.Problem;
import io.meshd.config.Setup;
import io.meshd.config.TrustReading;
import io.meshd.config.TrustStore;
import io.meshd.config.TrustWatcher;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.DhtHintFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.Version;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.control.plan.Devices;
import io.meshd.discovery.Seed;
import io.meshd.discovery.SeedSource;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.NameService;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.rendezvous.DhtPlan;
import io.meshd.netio.dns.DnsServer;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeSettings;
import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import io.meshd.protocol.Capability;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension.Release;
import io.meshd.protocol.Warning;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.status.Platform;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.EphemeralHosts;
import io.meshd.trust.TrustMap;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.replay.DhtChoice;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads configuration, identity and trust, and translates them into the settings of the node. */
public final class ConfigurationSources implements AutoCloseable {
    /** The log identifies a peer without a name by as many characters of its key. */
    private static final int EXPECTED_NAME_CHARACTERS = 8;

    private final Home home;
    private final ConfigLoader loader;
    private final InstantSource clock;
    private final KnownPeers known;
    private final DeviceNames names = new DeviceNames();
    private final PeerAddresses peerAddresses = new PeerAddresses();

    private @Nullable TrustWatcher watcher;
    private volatile boolean isDhtTried;
    private volatile boolean offersFallback = true;
    /** When the configuration was changed that was found valid last. */
    private volatile long validTime = -1;

    public ConfigurationSources(Home home, ConfigLoader loader, InstantSource clock) {
        this.home = home;
        this.loader = loader;
        this.clock = clock;
        this.known = KnownPeers.of(home);
    }

    /** What later snapshots know from the records of peers. */
    public PeerAddresses peerAddresses() {
        return peerAddresses;
    }

    /** Whether the command line forbids an interface. */
    public boolean isWithoutTun() {
        return loader.overrides().noTun();
    }

    /** When the configuration file was last changed; 0 if there is none. */
    public long configTime() {
        return loader.file().toFile().lastModified();
    }

    /** Reads the configuration as the next start would, if it has changed, and does not apply it. */
    public void validate() throws ConfigException, IOException {
        long time = configTime();
        if (time != validTime) {
            Config _ = loader.load();
            validTime = time;
        }
    }

    /** Reads everything; creates an identity if there is none. */
    public Snapshot load() throws ConfigException, IOException {
        long time = configTime();
        Setup setup = Setup.read(home, loader, clock.instant());
        validTime = time;
        return snapshot(setup, setup.trust(), TrustMap.unknown(MeshPolicy.NONE));
    }

    /**
     * A new configuration that could replace the loaded one.
     *
     * @param key of the identity on disk, which may differ from that of the running node
     */
    public record Reread(Snapshot snapshot, PublicKey key) {}

    /** Reads everything again, without applying anything. */
    public Reread reread(Snapshot before) throws ConfigException, IOException {
        return reread(before, loader, home.trustDirectories(), before.map());
    }

    /**
     * The same from another configuration file, and with another directory in place of the operator's trust directory,
     * if given.
     */
    public Reread reread(Snapshot before, @Nullable String config, @Nullable String trust)
            throws ConfigException, IOException {
        ConfigLoader other = config == null ? loader : new ConfigLoader(home, Path.of(config), loader.overrides());
        List<Path> directories = new ArrayList<>(home.trustDirectories());
        if (trust != null) {
            directories.set(directories.indexOf(home.operatorTrust()), Path.of(trust));
        }
        // The other directory replaces the files of the admitted hosts too, if they are in the operator's.
        return reread(before, other, directories, trust == null ? before.map() : before.map().withoutAdmitted());
    }

    private Reread reread(Snapshot before, ConfigLoader from, List<Path> trustDirectories, TrustMap map)
            throws ConfigException, IOException {
        Setup.Reread next = before.setup().reread(home, from, trustDirectories, clock.instant());
        return new Reread(snapshot(next.setup(), next.setup().trust(), map), next.key());
    }

    /** Changes this host's name in the configuration file. */
    public void rename(String name) throws ConfigException, IOException {
        Path file = loader.file();
        ConfigEdit edit = new ConfigEdit().set("node", "name", "\"" + name + "\"");
        String edited = edit.apply(Files.exists(file) ? edit.text(file, "run `meshd reload`") : "[node]\n");
        if (edited == null) {
            throw new IOException(file + " has a form that meshd cannot edit: " + String.join(", ", edit.lines()));
        }
        AtomicFile.write(file, edited, Access.KEPT);
    }

    /** Makes the watched trust store use the new configuration. */
    public void adopt(Snapshot now) {
        now.setup().store().reconfigure(now.config().allowedPeers(), now.config().policy().accept(),
                now.config().self(now.identity().publicKey()));
    }

    /** Combines a configuration with the operator's entries and the decisions; reads an open node's newcomers again. */
    public Snapshot snapshot(Setup setup, TrustReading reading, TrustMap map) {
        Config config = setup.config();
        boolean open = !config.policy().strictAllowlist();
        List<String> warnings = new ArrayList<>();
        List<TrustEntry> admitted = map.admitted();
        Trust entries = admitted == null ? reading.trust() : reading.with(admitted, clock.instant());
        Set<PublicKey> ended = open ? ended(setup, entries, warnings) : null;
        MeshPolicy policy = map.policy();
        Trust lasting = ended == null ? entries : joined(entries, ended, warnings);
        Trust trust = MemberDevices.applied(MapGrants.withEphemeral(lasting, map, clock.instant()), policy, warnings);

        List<Overlay> overlays = config.interfaceAddresses(setup.identity().publicKey()).stream()
                .map(address -> new Overlay(address.address(), address.length())).toList();
        warnings.addAll(Setup.untrustedSeedWarnings(config, trust));
        NameConflicts.find(config.names().domain(), config.node().name(), setup.identity().publicKey(), trust)
                .forEach(conflict -> warnings.add(conflict.text()));
        boolean isExit = trust.ownPrefixes().stream().anyMatch(Prefix::isDefaultRoute);
        List<PeerGrant> grants = new ArrayList<>();
        for (TrustedPeer peer : trust.peers()) {
            List<Prefix> prefixes = Stream.concat(peer.prefixes().stream(),
                    MapGrants.ofDevices(map, peer, trust, config.tun().deriveFrom()).stream()).toList();
            PeerGrant grant = grant(peer, prefixes, config.policy().accept(), isExit,
                    DeviceQueries.service(config, overlays, List.of(peer)), isFallbackRelay(peer, config, map),
                    setup.store().described(new TrustEntry(peer.entry(), peer.source())).withdrawn(), warnings);
            if (grant != null) {
                grants.add(grant);
            }
        }
        List<PeerGrant> held = MapGrants.held(map, trust);
        grants.addAll(held);
        if (ended != null) {
            held.stream().map(PeerGrant::key).filter(Objects::nonNull).forEach(ended::add);
            grants.addAll(expected(setup, trust, ended));
        }
        PublicKey self = setup.identity().publicKey();
        List<PeerGrant> firstPeers = FirstPeers.grants(home, self, map, grants, warnings);
        grants.addAll(firstPeers);
        DhtPlan dht = dht(config, map.dht(), firstPeers, warnings);
        boolean isFallbackRelay = offersFallback && config.relay().serve() && config.policy().allowRelay()
                && map.fallbackRelays().contains(self);
        NodeSettings settings = new NodeSettings(config.node().name(), config.node().networkId(),
                overlays.stream().map(Overlay::address).toList(),
                claims(trust, config.tun().deriveFrom(), warnings),
                config.tun().mtu(),
                capabilities(config) | (dht == null ? 0 : Capability.DHT)
                        | (isFallbackRelay ? Capability.FALLBACK_RELAY : 0)
                        | (isFallbackRelay && map.isAdministrator() ? Capability.STANDBY_RELAY : 0),
                relaySettings(config, map), Release.parse(Version.text()),
                Platform.of(System.getProperty("os.name", ""), System.getProperty("os.arch", ""),
                        config.tun().mode().hasProxy() && !config.userspace().app().isOn()));
        Map<TunnelKey, List<IpAddress>> addresses = peerAddresses.of(config, trust, grants);
        Parties parties = MeshParties.of(policy, config, self, trust, grants, addresses);
        NodePlan node = new NodePlan(settings, grants, open, seeds(config, trust), txtDomains(config),
                config.nat().stunServers(), config.policy().allowSignalingUpgrade(),
                MeshParties.access(policy, parties, self, isExit), dht, map.withdrawn().of(self),
                forwardedDevices(setup, trust), map.isAdministrator());
        return new Snapshot(setup, reading, trust, node, map, addresses, parties, overlays,
                ExitGrants.of(config, setup.store(), ExitGrants.read(home.state().resolve(StateFiles.EXITS))),
                Stream.of(Warning.all(WarningCode.TRUST_FILE, reading.warnings()),
                        config.warnings().stream().map(ConfigurationSources::warning).toList(),
                        Warning.all(WarningCode.TRUST, warnings), ProxyExitCheck.warnings(config, trust, map),
                        PolicyChecks.warnings(map, parties, trust, self, config.names().domain(), clock.instant()))
                        .flatMap(List::stream).toList());
    }

    private static Warning warning(Problem problem) {
        boolean isOpen = Set.of("policy.strict_allowlist", "--open").contains(problem.key());
        return Warning.of(isOpen ? WarningCode.OPEN : WarningCode.CONFIG, problem.toString());
    }

    private static NodePlan.ForwardedDevices forwardedDevices(Setup setup, Trust trust) {
        Set<TunnelKey> keys = trust.peers().stream().filter(Devices::isForwarded).map(TrustedPeer::tunnelKey)
                .collect(Collectors.toSet());
        return keys.isEmpty()
                ? NodePlan.ForwardedDevices.NONE
                : new NodePlan.ForwardedDevices(keys, Devices.leftOutLans(setup.store(),
                        new ComparedSetup(setup.config(), trust, setup.identity().publicKey())));
    }

    private static RelaySettings relaySettings(Config config, TrustMap map) {
        Config.Relay relay = config.relay();
        return new RelaySettings(config.policy().allowRelay(), relay.serve(), relay.maxPeers(),
                relay.maxBytesPerSecond(), relay.listenTcp(), relay.tcpAddress(), relay.fallbackBytesPerSecond(),
                map.isMarkedRelay());
    }

    private static boolean isFallbackRelay(TrustedPeer peer, Config config, TrustMap map) {
        PublicKey key = peer.key();
        return key != null && map.fallbackRelays().contains(key) && !config.refusedRelays().contains(key);
    }

    /** For a node within another program, whose author does not expect it to carry the traffic of others. */
    public void offerNoFallbackRelay() {
        offersFallback = false;
    }

    /** Sets whether later snapshots use the DHT in any case. An invitation turns it on only if it is reached. */
    public void tryDht(boolean isTried) {
        isDhtTried = isTried;
    }

    /** Null if the DHT is off. An invitation turns it on until a decision comes that its author did not know. */
    private @Nullable DhtPlan dht(Config config, DhtChoice choice, List<PeerGrant> firstPeers, List<String> warnings) {
        DhtHint hint = null;
        try {
            hint = DhtHintFile.read(home);
        } catch (IOException e) {
            warnings.add("cannot read how this host was invited: " + FileException.line(e));
        }

        boolean isOn = choice.isOn() || isDhtTried || config.nat().dht() == Config.Nat.DhtUse.ALWAYS
                || (hint != null && choice.turnedOff() <= hint.turnedOff());
        return isOn && config.dhtRefusal() == null
                ? new DhtPlan(config.nat().dhtBootstrap(), hint == null ? List.of() : hint.nodes(), choice.seniority(),
                        firstPeers.stream().map(PeerGrant::key).filter(Objects::nonNull).toList())
                : null;
    }

    /**
     * The prefixes that this node claims: its own, and those of its WireGuard devices outside of them, since no other
     * node leads to these devices. Default routes are claimed only by configuration.
     */
    private static List<Prefix> claims(Trust trust, OverlayAddresses ranges, List<String> warnings) {
        List<Prefix> claims = new ArrayList<>(trust.ownPrefixes());
        // Forwarded devices come first, because administrators and approvals name their prefixes.
        List<TrustedPeer> devices = trust.peers().stream()
                .sorted(Comparator.comparing(peer -> !Devices.isForwarded(peer))).toList();
        for (TrustedPeer peer : devices) {
            for (Prefix prefix : Devices.claimed(trust, ranges, peer)) {
                if (claims.contains(prefix)) {
                    continue;
                }
                if (claims.size() < NodeRecord.PREFIXES_MAX) {
                    claims.add(prefix);
                } else {
                    warnings.add("this host does not announce " + prefix + " of " + peer.name()
                            + ": a host can claim at most " + NodeRecord.PREFIXES_MAX
                            + " prefixes. Give the devices addresses in node.prefixes");
                }
            }
        }
        return claims;
    }

    /** Returns rules that also allow queries to an exit node if they allow DNS queries at all. */
    static ServiceRules acceptingQueries(ServiceRules rules) {
        ServiceRules accepted = rules;
        for (ServiceRules.Protocol protocol : List.of(ServiceRules.Protocol.UDP, ServiceRules.Protocol.TCP)) {
            if (rules.allows(protocol, DnsServer.PORT)) {
                accepted = accepted.with(
                        new ServiceRules.Rule(true, protocol, DnsServer.EXIT_PORT, DnsServer.EXIT_PORT));
            }
        }
        return accepted;
    }

    private static long capabilities(Config config) {
        return (config.relay().serve() ? Capability.RELAY : 0)
                | (config.policy().allowRelay() ? 0 : Capability.NO_RELAYED)
                | (config.policy().allowSignalingUpgrade() ? 0 : Capability.NO_SIGNALS)
                | Capability.SERVICES | Capability.HEALTH | Capability.COUNTS_FLOWS
                | (config.tunnel().shapes() ? Capability.SHAPES : 0)
                | (config.tunnel().repeats() ? Capability.REPEATS : 0) | Capability.DECISIONS | Capability.LOG
                | Capability.POLICY | Capability.COMPLETES_CHECKSUMS | Capability.PARTIAL_ENCRYPTION
                // An open node takes every unknown key for a newcomer.
                | (config.policy().strictAllowlist() ? Capability.FORWARDS_GUESTS : 0);
    }

    /**
     * The keys that an open node admits only if the operator trusts them. Null if the list cannot be read; then the
     * node admits no newcomer.
     */
    private @Nullable Set<PublicKey> ended(Setup setup, Trust trust, List<String> warnings) {
        try {
            return known.ended(setup.store().entries(), trust);
        } catch (IOException e) {
            warnings.add("cannot read the list of untrusted keys, so newcomers are refused: " + FileException.line(e));
            return null;
        }
    }

    private Trust joined(Trust trust, Set<PublicKey> ended, List<String> warnings) {
        try {
            return known.join(trust, ended, clock.instant(), warnings);
        } catch (IOException e) {
            warnings.add("cannot read the known newcomers, so they are ignored: " + FileException.line(e));
            return trust;
        }
    }

    /**
     * Grants for the keys that the operator of an open node configured as seeds. They own nothing until they have told
     * their name.
     */
    private static Collection<PeerGrant> expected(Setup setup, Trust trust, Set<PublicKey> ended) {
        Map<TunnelKey, PeerGrant> expected = new LinkedHashMap<>();
        for (BootstrapPeer seed : setup.config().bootstrapPeers()) {
            PublicKey key = seed.peer() == null ? null : PublicKey.ofPeerId(seed.peer());
            if (key != null && !ended.contains(key) && KeyCheck.weakness(key) == null
                    && trust.peer(key.tunnelKey()) == null
                    && !key.tunnelKey().equals(setup.identity().publicKey().tunnelKey())) {
                expected.putIfAbsent(key.tunnelKey(), new PeerGrant(key.peerId().substring(0, EXPECTED_NAME_CHARACTERS),
                        key, key.tunnelKey(), List.of(), false, null, null, 0));
            }
        }
        return expected.values();
    }

    /** What the trust grants a peer; null if its preshared key cannot be read, since nothing may pass without it. */
    private @Nullable PeerGrant grant(TrustedPeer peer, List<Prefix> prefixes, ServiceRules accepted, boolean isExit,
            NameService queries, boolean isFallbackRelay, List<Prefix> withdrawn, List<String> warnings) {
        InetSocketAddress endpoint = null;
        int keepalive = 0;
        if (peer.entry() instanceof AuthorizedKey.Stock stock) {
            endpoint = stock.endpoint() == null ? null : resolve(stock.endpoint(), warnings);
            keepalive = stock.persistentKeepaliveSeconds();
        }
        TrafficOptions traffic = peer.entry().traffic();
        ServiceRules given = traffic.accept() == null ? accepted : traffic.accept();
        ServiceRules accept = isExit ? acceptingQueries(given) : given;
        try {
            return new PeerGrant(peer.name(), peer.key(), peer.tunnelKey(), prefixes,
                    traffic.accepting(accept.allowsEverything() ? null : accept.serving(queries)), peer.relay(),
                    TrustStore.presharedKey(peer), endpoint, keepalive, peer.source().equals(EphemeralHosts.SOURCE),
                    isFallbackRelay, withdrawn);
        } catch (IOException e) {
            warnings.add(peer.name() + " is ignored: " + FileException.line(e));
            return null;
        }
    }

    /** Returns null while a name has no address; {@link #watchNames} reports when it has one. */
    private @Nullable InetSocketAddress resolve(HostPort endpoint, List<String> warnings) {
        IpAddress address = endpoint.address();
        InetAddress host = address == null ? names.address(endpoint.host()) : address.toInetAddress();
        if (host == null && names.hasFailed(endpoint.host())) {
            warnings.add(
                    "endpoint " + endpoint + " cannot be resolved: check the name. The daemon tries again each minute");
        }
        return host == null ? null : new InetSocketAddress(host, endpoint.port());
    }

    /** Looks up the endpoint names of devices again if their last answer is old. */
    public void refreshNames(Trust trust) {
        for (TrustedPeer peer : trust.peers()) {
            if (peer.entry() instanceof AuthorizedKey.Stock stock && stock.endpoint() != null
                    && stock.endpoint().address() == null) {
                var _ = names.address(stock.endpoint().host());
            }
        }
    }

    /**
     * Calls {@code changed} when the endpoint name of a device has another address. The caller must then call
     * {@link #snapshot} again.
     */
    public void watchNames(Runnable changed) {
        names.listen(changed);
    }

    private List<Seed> seeds(Config config, Trust trust) {
        List<Seed> seeds = new ArrayList<>();
        int fromCommandLine = loader.overrides().seeds().size();
        int index = 0;
        for (BootstrapPeer peer : config.bootstrapPeers()) {
            boolean isTyped = index++ < fromCommandLine;
            if (peer.address() instanceof BootstrapPeer.Address.Udp(HostPort at)) {
                seeds.add(new Seed(isTyped ? SeedSource.COMMAND_LINE : SeedSource.BOOTSTRAP_PEERS, at,
                        key(peer.peer(), trust)));
            }
        }
        for (TrustedPeer peer : trust.peers()) {
            if (peer.entry() instanceof AuthorizedKey.Member member && member.seed() != null) {
                seeds.add(new Seed(SeedSource.TRUST, member.seed(), member.key()));
            }
        }
        return seeds;
    }

    private static @Nullable PublicKey key(@Nullable String named, Trust trust) {
        if (named == null) {
            return null;
        }
        PublicKey key = PublicKey.ofPeerId(named);
        TrustedPeer peer = key == null ? trust.peer(named) : trust.peer(key);
        return peer == null ? key : peer.key();
    }

    private static List<String> txtDomains(Config config) {
        return config.bootstrapPeers().stream()
                .flatMap(peer -> peer.address() instanceof BootstrapPeer.Address.Txt(String domain)
                        ? Stream.of(domain)
                        : Stream.empty())
                .toList();
    }

    /** Reports every change in the trust directories, and the end of a peer's trust, within a second. */
    public void watchTrust(Snapshot now, Consumer<TrustReading> changed) {
        watcher = TrustWatcher.start(now.setup().store(), clock, now.reading(), changed);
    }

    @Override
    public void close() throws IOException {
        names.close();
        if (watcher != null) {
            watcher.close();
        }
    }
}
