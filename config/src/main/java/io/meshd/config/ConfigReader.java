package io.meshd.config;

import io.meshd.config.files.Home;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.protocol.NodeRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Converts a parsed file to a {@link Config}, whose parts read their own tables, and checks what concerns several. */
final class ConfigReader {
    private static final String OPEN = "this host is open: any host that reaches its UDP port and knows its key can "
            + "join the mesh. To close it, trust the peers with `meshd trust`, and remove this setting";

    /** Settings that are the same for all networks of a process. */
    private static final Set<String> SHARED = Set.of(KeySpecs.LISTEN_PORT.path(), KeySpecs.PORT_MAPPING.path(),
            KeySpecs.LEVEL.path(), KeySpecs.FORMAT.path());

    private final ConfigDraft draft;
    private final Section root;
    private final Home home;
    private final Overrides overrides;
    private final String hostName;

    ConfigReader(ConfigDraft draft, JsonNode document, Home home, Overrides overrides, String hostName) {
        this.draft = draft;
        this.root = new Section(draft, "", document);
        this.home = home;
        this.overrides = overrides;
        this.hostName = hostName;
    }

    /** Reads the whole file. Puts errors into the draft; the result is valid only if there are none. */
    Config read(@Nullable Path file) {
        Config.Node node = Config.Node.read(root.section(KeySpecs.NODE), home, hostName);
        GatewayConfig gateway = GatewayConfig.read(root.section(KeySpecs.GATEWAY), node.prefixes());
        Config.Tun tun = Config.Tun.read(root.section(KeySpecs.TUN), node.prefixes(), home, overrides, draft);
        UserspaceConfig userspace = UserspaceConfig.read(root.section(KeySpecs.USERSPACE));
        if (tun.mode().forwardsBySockets()) {
            checkUserspace(gateway, userspace);
        }
        ServicesConfig services = ServicesConfig.read(root.section(KeySpecs.SERVICES), userspace.expose());
        List<BootstrapPeer> seeds = seeds(root.sections(KeySpecs.SEEDS));
        AllowedPeers.Listed allowed = AllowedPeers.read(root.sections(KeySpecs.ALLOWED), file);
        Config.Policy policy = Config.Policy.read(root.section(KeySpecs.POLICY), overrides, draft);
        Config.Relay relay = Config.Relay.read(root.section(KeySpecs.RELAY));
        Config.Nat nat = Config.Nat.read(root.section(KeySpecs.NAT));
        Config.Tunnel tunnel = Config.Tunnel.read(root.section(KeySpecs.TUNNEL), overrides, draft);
        Config.Names names = Config.Names.read(root.section(KeySpecs.NAMES), home);
        Config.Log log = Config.Log.read(root.section(KeySpecs.LOG));
        Config.Metrics metrics = Config.Metrics.read(root.section(KeySpecs.METRICS));
        root.close();
        warnOfWhatIsOpen();
        if (home.network() != null) {
            warnOfWhatIsShared();
        }
        Config config = new Config(file, node, gateway, tun, userspace, services, seeds, allowed.entries(),
                allowed.refusedRelays(), policy, relay, nat, tunnel, names, log, metrics, draft.settings(),
                draft.warnings());
        requireClaimable(config);
        return config;
    }

    /**
     * Checks that one node record has space for all prefixes of this node, and for a derived address in each family
     * without a prefix.
     */
    private void requireClaimable(Config config) {
        List<Prefix> owned = config.configuredPrefixes();
        OverlayAddresses ranges = config.tun().deriveFrom();
        long derived = Stream.of(ranges.v4(), ranges.v6()).filter(range -> range != null
                && owned.stream().noneMatch(prefix -> prefix.address().isV6() == range.address().isV6())).count();
        if (owned.size() + derived > NodeRecord.PREFIXES_MAX) {
            draft.problem(config.node().prefixes().isEmpty() ? "tun.addresses" : "node.prefixes",
                    "expected at most " + (NodeRecord.PREFIXES_MAX - derived) + " prefixes to claim, found "
                            + owned.size()
                            + ": replace several by a larger one");
        }
    }

    private void warnOfWhatIsShared() {
        draft.settings().stream().filter(setting -> setting.origin() instanceof Origin.File)
                .filter(setting -> SHARED.contains(setting.key()))
                .forEach(setting -> draft.warning(setting.key(),
                        "has no effect here, because all networks of a daemon use the value in "
                                + home.first().config()));
    }

    private void warnOfWhatIsOpen() {
        if (overrides.open()) {
            draft.warning(new Problem(null, 0, "--open", OPEN));
        } else if (draft.settings().stream().anyMatch(ConfigReader::opens)) {
            draft.warning("policy.strict_allowlist", OPEN);
        }
    }

    private static boolean opens(Setting setting) {
        return setting.key().equals("policy.strict_allowlist") && Boolean.FALSE.equals(setting.value());
    }

    private List<BootstrapPeer> seeds(List<Section> sections) {
        List<BootstrapPeer> seeds = new ArrayList<>(overrides.seeds());
        for (Section section : sections) {
            String peer = section.readOrNull(KeySpecs.SEED_PEER);
            BootstrapPeer.Address address = section.readRequired(KeySpecs.SEED_ADDRESS);
            section.close();
            if (address != null) {
                seeds.add(new BootstrapPeer(peer, address));
            }
        }
        for (int i = 0; i < overrides.seeds().size(); i++) {
            draft.setting(new Setting("seed[" + i + "]", overrides.seeds().get(i).toString(),
                    new Origin.Option("--seed")));
        }
        return seeds;
    }

    private void checkUserspace(GatewayConfig gateway, UserspaceConfig userspace) {
        for (Prefix prefix : gateway.forward()) {
            if (prefix.isDefaultRoute()) {
                draft.warning("gateway.forward",
                        "a host in user space cannot be an exit node: run `meshd claim --remove " + prefix + "`");
            } else if (!gateway.masquerade().contains(prefix)) {
                draft.warning("gateway.forward",
                        "a host in user space always masquerades: run `meshd claim " + prefix + "`");
            }
        }
        if (userspace.app().isOn() && gateway.exit() != null) {
            draft.warning("gateway.exit",
                    "only the proxy uses the exit node, and the WireGuard app does not: run `meshd exit off`");
        }
    }
}
