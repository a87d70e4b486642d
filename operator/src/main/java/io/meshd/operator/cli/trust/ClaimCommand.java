package io.meshd.operator.cli.trust;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.GatewayConfig;
import io.meshd.config.InterfaceAddress;
import io.meshd.config.SameNetwork;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DecideReport;
import io.meshd.control.DecideRequest;
import io.meshd.control.Delivery;
import io.meshd.control.NotRunningException;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.common.OwnKey;
import io.meshd.protocol.Warning;
import io.meshd.trust.GrantLimits;
import io.meshd.trust.policy.Parties;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows and changes the prefixes that this host claims: its own addresses, and the networks behind it. */
public final class ClaimCommand implements Command {
    private static final String REMOVE = "remove";
    private static final String ROUTED = "no-masquerade";

    private final NodeRunner runner;

    public ClaimCommand(NodeRunner runner) {
        this.runner = runner;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("claim", "Give other hosts access to a network behind this host.")
                .taking("[PREFIX…]", 0, Integer.MAX_VALUE)
                .saying("An exit node claims 0.0.0.0/0 and ::/0. Without PREFIX, the command shows what this host",
                        "claims. Other hosts must also grant the prefix to this host: the command prints what to",
                        "run there.",
                        "",
                        "While the daemon runs, this host forwards packets between the mesh and PREFIX, also where",
                        "its firewall drops them by default. Rules with a condition stay in force, and the command names",
                        "one that is in the way. Hosts in PREFIX see this host as the sender.",
                        "",
                        "The command changes node.prefixes and the table gateway in the configuration, and reloads a",
                        "running daemon.")
                .with(CommandSpec.flag(REMOVE, "stop claiming PREFIX, and restore what the daemon has changed for it"),
                        CommandSpec.flag(ROUTED,
                                "show the peers' own addresses in PREFIX, which needs a route to the mesh"))
                .example("sudo meshd claim 192.168.50.0/24", "give access to this LAN")
                .example("sudo meshd claim --remove 192.168.50.0/24", "end this access")
                .example("sudo meshd claim 0.0.0.0/0 ::/0", "give access to the internet");
    }

    @Override
    public boolean edits(Invocation invocation) {
        return !invocation.arguments().isEmpty();
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, ControlException, IOException {
        List<Prefix> given = given(invocation);
        Config config = invocation.config();
        PublicKey key = OwnKey.read(invocation, config.node().identityPath());
        Claims claims = Claims.of(config, key);
        List<Prefix> claimed = claims.claimed();
        GatewayConfig gateway = config.gateway();
        if (invocation.has(REMOVE)) {
            claimed = claims.without(given);
            gateway = without(gateway, given);
        } else if (!given.isEmpty()) {
            if (config.tun().mode().forwardsBySockets()) {
                requirePossibleInUserspace(invocation, given);
            }
            if (status(invocation).filter(status -> status.node().ephemeral()).isPresent()) {
                throw CommandException.failed("this host is ephemeral, so it cannot be a gateway or an exit node");
            }
            claimed = claims.with(given, TrustFiles.of(invocation).side().trust().peers());
            gateway = with(gateway, given.stream().filter(prefix -> !claims.isOwn(prefix)).toList(),
                    !invocation.has(ROUTED));
        }
        if (!invocation.has(REMOVE)) {
            new PolicyNotes(invocation).tellWhoReaches(given);
        }
        String result = "this host claims " + text(claims.all(claimed));
        if (claimed.equals(claims.claimed()) && gateway.equals(config.gateway())) {
            invocation.line(result);
            if (!given.isEmpty() && !invocation.has(REMOVE)) {
                claimAgain(invocation);
            }
        } else {
            ServiceCommand.configure(invocation, edit(config, claimed, gateway), result);
        }
        if (invocation.has(REMOVE)) {
            // A killed daemon cannot take back what it has changed on this host.
            List<String> _ = runner.removeRemains(invocation.home().first());
        }
        List<Prefix> behind = claimed.stream().filter(prefix -> !claims.isOwn(prefix)).toList();
        if (!behind.isEmpty()) {
            tellOthers(invocation, config.node().name(), behind);
            warnOfObstacles(invocation);
            new PolicyNotes(invocation).tellFailedTests();
        }
        return ExitStatus.DONE;
    }

    private static void requirePossibleInUserspace(Invocation invocation, List<Prefix> given) throws CommandException {
        if (!given.stream().allMatch(Parties::isNetwork)) {
            throw CommandException
                    .failed("a host in user space cannot be an exit node: claim a LAN, such as 192.168.1.0/24");
        }
        if (invocation.has(ROUTED)) {
            throw CommandException
                    .failed("a host in user space can send only from its own address: leave out --" + ROUTED);
        }
        for (Prefix prefix : given) {
            InetAddress first = prefix.address().toInetAddress();
            if (first.isLoopbackAddress() || first.isLinkLocalAddress()) {
                throw CommandException.failed("peers cannot reach loopback or link-local addresses such as " + prefix
                        + ": offer single ports with `meshd expose PORT HOST:PORT`");
            }
        }
        invocation.note("in user space, peers reach a LAN by TCP and UDP. `ping` does not pass");
    }

    private static GatewayConfig without(GatewayConfig gateway, List<Prefix> given) {
        return gateway.claiming(without(gateway.forward(), given), without(gateway.masquerade(), given));
    }

    private static List<Prefix> without(List<Prefix> prefixes, List<Prefix> given) {
        return prefixes.stream().filter(prefix -> !given.contains(prefix)).toList();
    }

    private static GatewayConfig with(GatewayConfig gateway, List<Prefix> given, boolean masquerades) {
        return gateway.claiming(Stream.concat(gateway.forward().stream(), given.stream()).distinct().toList(),
                masquerades
                        ? Stream.concat(gateway.masquerade().stream(), given.stream()).distinct().toList()
                        : without(gateway.masquerade(), given));
    }

    private static List<Prefix> given(Invocation invocation) throws CommandException {
        List<Prefix> given = new ArrayList<>();
        for (String text : invocation.arguments()) {
            switch (Prefix.parseList(text)) {
                case Parsed.Valid(List<Prefix> some) -> given.addAll(some);
                case Parsed.Invalid<List<Prefix>> invalid -> throw invocation.usage(invalid.message());
            }
        }
        if (given.isEmpty() && invocation.has(REMOVE)) {
            throw invocation.usage("option --remove needs a prefix");
        }
        if (invocation.has(ROUTED) && (given.isEmpty() || invocation.has(REMOVE))) {
            throw invocation.usage("option --" + ROUTED + " needs a prefix to claim");
        }
        return given;
    }

    private static ConfigEdit edit(Config before, List<Prefix> claimed, GatewayConfig gateway) {
        ConfigEdit edit = new ConfigEdit();
        change(edit, "node", "prefixes", before.node().prefixes(), claimed);
        change(edit, "gateway", "forward", before.gateway().forward(), gateway.forward());
        change(edit, "gateway", "masquerade", before.gateway().masquerade(), gateway.masquerade());
        return edit;
    }

    private static void change(ConfigEdit edit, String table, String key, List<Prefix> before, List<Prefix> now) {
        if (now.isEmpty() && !before.isEmpty()) {
            edit.remove(table, key);
        } else if (!now.equals(before)) {
            edit.set(table, key, now.stream().map(prefix -> "\"" + prefix + "\"")
                    .collect(Collectors.joining(", ", "[", "]")));
        }
    }

    private static String text(List<Prefix> prefixes) {
        return Texts.list(prefixes.stream().map(Prefix::toString).toList());
    }

    /** A restored configuration may have a network that the mesh has withdrawn. */
    private static void claimAgain(Invocation invocation) throws CommandException, IOException {
        try {
            if (invocation.daemon().ask(DecideRequest.of(DecideRequest.Action.CLAIM, (String) null), DecideReport.class)
                    .everywhere()) {
                invocation.warn("this opens again what the mesh had withdrawn: see `meshd decisions`");
                Delivery _ = new MeshDecisions(invocation).await();
            }
        } catch (NotRunningException | ControlException _) {
            // No daemon of this version runs. The next one warns.
        }
    }

    /** Prints the commands for other members, which must grant what this host claims. */
    private static void tellOthers(Invocation invocation, String name, List<Prefix> behind)
            throws CommandException, ConfigException, IOException {
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        // Each member chooses its exit node itself, so the line for all members leaves out default routes.
        List<String> outside = behind.stream().filter(prefix -> !GrantLimits.isNearPrivate(prefix))
                .map(Prefix::toString).toList();
        if (!outside.isEmpty() && administrators != null && administrators.includesThisHost()) {
            invocation.line("no administrator can grant public addresses. On each host that should use them, run:\n"
                    + "meshd trust " + name + " --add --prefix " + String.join(",", outside));
        } else if (outside.isEmpty()
                && DeviceReach.isAlone(administrators, TrustFiles.of(invocation).side().trust().peers())) {
            invocation.line("this host's devices, and the hosts that it invites, need no further command");
        } else if (!behind.stream().allMatch(Prefix::isDefaultRoute)) {
            invocation.line(administrators != null && administrators.includesThisHost()
                    ? "this host is an administrator, so the hosts that follow it need no further command"
                    : "on an administrator of the mesh, or else on each host, run:\nmeshd approve " + name);
        }

        if (behind.stream().anyMatch(Prefix::isDefaultRoute)) {
            invocation.line("on each host that is to use this exit node, run:\nmeshd exit " + name);
        }
    }

    /** Repeats what the running daemon could not change on this host. */
    private static void warnOfObstacles(Invocation invocation) throws CommandException, ControlException, IOException {
        status(invocation).stream()
                .flatMap(status -> status.warnings(Warning.Kind.NOT_FORWARDED, Warning.Kind.FORWARD_DROPPED).stream())
                .forEach(invocation::warn);
    }

    /** Empty if no daemon runs. */
    private static Optional<StatusReport> status(Invocation invocation)
            throws CommandException, ControlException, IOException {
        try {
            return Optional.of(invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class));
        } catch (NotRunningException _) {
            return Optional.empty();
        }
    }

    /**
     * The prefixes of this host.
     *
     * @param claimed   {@code node.prefixes}
     * @param unclaimed what the host owns in a family without any of these
     * @param addresses its addresses in the mesh
     */
    private record Claims(List<Prefix> claimed, List<Prefix> unclaimed, List<InterfaceAddress> addresses) {
        static Claims of(Config config, PublicKey key) {
            List<Prefix> networks = config.tun().addresses().stream().map(InterfaceAddress::network).toList();
            return new Claims(config.node().prefixes(),
                    Trust.empty(new Trust.Self(key, networks, config.tun().deriveFrom())).ownPrefixes(),
                    config.interfaceAddresses(key));
        }

        private static List<Prefix> family(List<Prefix> prefixes, boolean isV6) {
            return prefixes.stream().filter(prefix -> prefix.address().isV6() == isV6).toList();
        }

        /** Whether the prefix contains the host's own address, and is not the default route of an exit node. */
        boolean isOwn(Prefix prefix) {
            return !prefix.isDefaultRoute() && addresses.stream().anyMatch(own -> prefix.contains(own.address()));
        }

        /** All prefixes of a host that claims these. */
        List<Prefix> all(List<Prefix> claims) {
            return Stream.concat(claims.stream(), unclaimed.stream()
                    .filter(prefix -> family(claims, prefix.address().isV6()).isEmpty())).toList();
        }

        List<Prefix> with(List<Prefix> given, List<TrustedPeer> peers) throws CommandException {
            List<Prefix> changed = new ArrayList<>(claimed);
            for (Prefix prefix : given) {
                List<Prefix> all = all(changed);
                if (!all.contains(prefix)) {
                    for (Prefix other : all) {
                        if (isConflict(prefix, other)) {
                            throw CommandException.failed(prefix + " overlaps " + other + (isOwn(other)
                                    ? ", this host's own address in the mesh: claim smaller networks"
                                    : ", which this host claims already: first run `meshd claim --remove " + other
                                            + "`"));
                        }
                    }
                    requireNoOwner(prefix, peers);
                    changed.add(prefix);
                }
            }
            return completed(changed);
        }

        List<Prefix> without(List<Prefix> given) throws CommandException {
            List<Prefix> changed = new ArrayList<>(claimed);
            for (Prefix prefix : given) {
                if (isOwn(prefix)) {
                    throw CommandException.failed(prefix + " contains this host's own address in the mesh, so the "
                            + "host must claim it");
                }
                if (!changed.remove(prefix)) {
                    throw CommandException.failed("this host does not claim " + prefix + ": see `meshd claim`");
                }
            }
            return completed(changed);
        }

        /**
         * Adds the host's own prefixes in each family with claims, because these replace them. Leaves out a family in
         * which nothing else remains, so that the address there can follow from the key again.
         */
        private List<Prefix> completed(List<Prefix> claims) {
            List<Prefix> completed = new ArrayList<>();
            for (boolean isV6 : new boolean[]{false, true}) {
                List<Prefix> own = family(unclaimed, isV6);
                List<Prefix> some = family(claims, isV6);
                if (!some.isEmpty() && !some.equals(own)) {
                    completed.addAll(some.stream().anyMatch(this::isOwn) ? List.of() : own);
                    completed.addAll(some);
                }
            }
            return completed;
        }

        private static void requireNoOwner(Prefix prefix, List<TrustedPeer> peers) throws CommandException {
            List<Prefix> taken = new ArrayList<>(List.of(prefix));
            peers.forEach(peer -> taken.addAll(peer.prefixes()));
            for (TrustedPeer peer : peers) {
                for (Prefix other : peer.prefixes()) {
                    // This host may claim a network around the address of a WireGuard device that it serves.
                    boolean isLeaf = peer.isStock() && prefix.length() < other.length();
                    if (isConflict(prefix, other) && !isLeaf) {
                        throw CommandException.failed(peer.name() + " owns " + other + " already: "
                                + remedy(peer, other, taken));
                    }
                }
            }
        }

        private static String remedy(TrustedPeer peer, Prefix owned, List<Prefix> taken) {
            if (!peer.entry().prefixesHere().contains(owned)) {
                return "claim smaller networks";
            }
            return "remove it from " + peer.source() + (owned.isDefaultRoute()
                    ? ""
                    : " if both hosts are in the same network, or " + SameNetwork.remedy(peer, owned, taken));
        }

        /** A default route may overlap other prefixes, because longer prefixes take precedence. */
        private static boolean isConflict(Prefix one, Prefix other) {
            return one.overlaps(other) && one.isDefaultRoute() == other.isDefaultRoute();
        }
    }
}
