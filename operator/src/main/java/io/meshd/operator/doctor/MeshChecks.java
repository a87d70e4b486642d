package io.meshd.operator.doctor;

import io.meshd.control.CountersReport;
import io.meshd.control.DhtReport;
import io.meshd.control.Overview;
import io.meshd.control.PeersReport;
import io.meshd.control.RoutesReport;
import io.meshd.control.SnapshotReport;
import io.meshd.control.StatusReport;
import io.meshd.identity.NaturalOrder;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks the mesh, based on what the running daemon reports about itself and its peers. */
final class MeshChecks {
    /** A host that wants to connect tries more often than this. */
    private static final long KNOCK_SECONDS = 60;
    /** A warning of the daemon, and from its last clause before the first command on, the remedy. */
    private static final Pattern WITH_COMMAND = Pattern.compile("([^`]+)[:.] ([^`]*`[^`]+ [^`]+`.*)");
    private static final String CONNECTED = "connected";
    /** From this loss on, a relay is better than the path. */
    private static final double LOSS_MAX = 0.05;
    private static final double PERCENT = 100;

    private final SnapshotReport snapshot;
    private final StatusReport status;
    private final String version;
    private final StartCommands service;
    private final List<TrustedPeer> peers;
    private final boolean hasEnded;
    private final Findings findings;

    /**
     * Creates the checks.
     *
     * @param peers    those that this host trusts
     * @param hasEnded whether it trusted others before
     */
    MeshChecks(SnapshotReport snapshot, String version, StartCommands service, List<TrustedPeer> peers,
            boolean hasEnded, Findings findings) {
        this.snapshot = snapshot;
        this.status = snapshot.status();
        this.version = version;
        this.service = service;
        this.peers = peers;
        this.hasEnded = hasEnded;
        this.findings = findings;
    }

    void run() {
        findings.pass(Topic.DAEMON,
                status.daemon().phase().name().toLowerCase(Locale.ROOT) + " with pid " + status.daemon().pid()
                        + " as " + status.node().name() + " in network " + status.node().networkId());
        if (status.daemon().version().equals(version)) {
            findings.pass(Topic.VERSION, "the daemon is " + version + ", the same as this program");
        } else {
            findings.warn(Topic.VERSION,
                    "the daemon is still version " + status.daemon().version() + ", but " + version + " is installed",
                    service.restart(status.daemon().pid()));
        }
        seeds();
        tunnels();
        oneSidedTrust();
        counted();
        routes();
        warnings();
    }

    private void seeds() {
        if (findsPeersByDht(status) && status.seeds().stream().allMatch(seed -> seed.source().equals("disk"))) {
            findings.pass(Topic.SEEDS, "none is needed, because the DHT is reached");
            return;
        }
        if (isCutOff()) {
            findings.warn(Topic.SEEDS, "neither a peer nor the DHT answers",
                    "check that this host has internet access; "
                            + "if its network blocks BitTorrent, it needs a seed with a public address");
            return;
        }
        List<StatusReport.Seed> seeds = status.seeds();
        for (StatusReport.Seed seed : seeds) {
            // A host that is switched off is normal, and one that is alive needs no seed.
            if (isFailing(seed) && !(status.peers().alive() > 0 && seed.source().equals("disk")) && !isAlive(seed)) {
                boolean anybody = seed.peer() == null && seed.lastAttempt() != null;
                findings.warn(Topic.SEEDS, seed.address() + " (" + seed.source() + ") is not reachable: "
                        + seed.lastError(),
                        anybody
                                ? oneSided()
                                : "meshd " + (seed.peer() == null ? "status" : "why " + seed.peer()));
            }
        }
        if (seeds.isEmpty() && status.peers().alive() == 0) {
            findings.warn(Topic.SEEDS, "there is no seed, and no peer is alive",
                    peers.isEmpty()
                            ? "meshd invite, then run the command that it prints on another host"
                            : "meshd trust " + peers.getFirst().name()
                                    + " --add --seed HOST:PORT, with the address of that peer");
        }
        findings.passUnlessFound(Topic.SEEDS, seeds.isEmpty()
                ? "none, and none is needed while a peer is alive"
                : Phrases.count(seeds.size(), "seed") + " known, none fails");
    }

    private static boolean findsPeersByDht(StatusReport status) {
        DhtReport dht = status.nat().dht();
        return dht != null && dht.state() == DhtReport.State.REACHED;
    }

    private boolean isDistrusted() {
        return !status.warnings(Warning.Kind.DISTRUSTED).isEmpty();
    }

    private boolean isCutOff() {
        DhtReport dht = status.nat().dht();
        return dht != null && dht.state() == DhtReport.State.UNREACHED && status.peers().alive() == 0
                && !peers.isEmpty()
                && status.seeds().stream().allMatch(seed -> seed.source().equals("disk"));
    }

    private boolean isAlive(StatusReport.Seed seed) {
        return snapshot.peers().peers().stream()
                .anyMatch(peer -> peer.name().equals(seed.peer()) && peer.state() == MemberState.ALIVE);
    }

    private static boolean isFailing(StatusReport.Seed seed) {
        return seed.lastError() != null && !seed.state().equals(CONNECTED);
    }

    private String oneSided() {
        return "if that host does not trust this key, run there: meshd trust " + status.node().peerId()
                + " --add --name " + status.node().name();
    }

    private void tunnels() {
        int without = 0;
        List<PeersReport.Peer> all = NaturalOrder.sorted(snapshot.peers().peers(), PeersReport.Peer::name);
        for (PeersReport.Peer peer : all) {
            if (lacksPath(peer) && peer.why() != null) {
                without++;
                findings.fail(Topic.TUNNELS, peer.name() + " is alive but not reached: " + peer.why(),
                        "meshd why " + peer.name());
            }
            if (peer.path().pathClass() == PathClass.RELAY && peer.why() != null) {
                findings.warn(Topic.RELAYED, peer.name() + " is reached only by the relay " + peer.path().relay()
                        + ": " + peer.why(), "meshd why " + peer.name());
            }
            loss(peer);
        }
        List<String> away = all.stream().filter(MeshChecks::isAway).map(PeersReport.Peer::name)
                .toList();
        if (status.peers().alive() == 0 && !away.isEmpty()) {
            String first = isDistrusted() ? "" : "start meshd there, or if it runs: ";
            findings.warn(Topic.TUNNELS, "no peer is alive: " + Phrases.list(away),
                    isCutOff()
                            ? "meshd netcheck"
                            : first + "meshd why " + (away.size() == 1 ? away.getFirst() : "NAME"));
        } else if (without == 0) {
            findings.pass(Topic.TUNNELS, Phrases.count(status.peers().alive(), "peer") + " alive, all reachable"
                    + (all.stream().anyMatch(MeshChecks::lacksPath)
                            ? "; the first packet to an idle one opens a session"
                            : "")
                    + (away.isEmpty() ? "" : "; not alive: " + Phrases.list(away)));
        }
        findings.passUnlessFound(Topic.RELAYED,
                all.stream().anyMatch(peer -> peer.path().pathClass() == PathClass.RELAY)
                        ? "no traffic depends on a relay"
                        : "no peer is reached by a relay");
        findings.passUnlessFound(Topic.LOSS, "no path loses many packets");
    }

    private static boolean lacksPath(PeersReport.Peer peer) {
        return peer.state() == MemberState.ALIVE && peer.path().pathClass() == PathClass.NONE;
    }

    /** Whether a peer is no member now. WireGuard devices, which have no key of meshd, never are. */
    static boolean isAway(PeersReport.Peer peer) {
        return peer.peerId() != null && peer.state() != MemberState.ALIVE && peer.state() != MemberState.SUSPECT;
    }

    /** The path to an idle peer gets so few probes that a single late answer would count as heavy loss. */
    private void loss(PeersReport.Peer peer) {
        Double lost = peer.path().loss();
        if (!peer.idle() && lost != null && lost >= LOSS_MAX) {
            findings.warn(Topic.LOSS, "the path to " + peer.name() + " loses "
                    + String.format(Locale.ROOT, "%.0f %%", lost * PERCENT) + " of the probes",
                    "meshd why " + peer.name() + ", and to use a relay meanwhile: "
                            + trustRelay(snapshot.peers(), List.of(peer.name())));
        }
    }

    /** The command that makes a peer a relay to those that are hard to reach: one that is reached directly itself. */
    static String trustRelay(PeersReport all, List<String> hardToReach) {
        return all.peers().stream()
                .filter(peer -> peer.peerId() != null && peer.state() == MemberState.ALIVE
                        && peer.path().pathClass() != PathClass.NONE
                        && peer.path().pathClass() != PathClass.RELAY && !hardToReach.contains(peer.name()))
                .findFirst()
                .map(peer -> "meshd trust " + peer.name() + " --relay --add, here and on " + Phrases.list(hardToReach))
                .orElse("invite a host that both can reach, such as a rented server, with `meshd invite --relay`");
    }

    /**
     * Reports peers that probably do not trust this host. They have never answered, although they are expected at the
     * address of a seed, or other peers hear them.
     */
    private void oneSidedTrust() {
        List<String> expected = status.seeds().stream().filter(MeshChecks::isFailing)
                .filter(seed -> !findsPeersByDht(status) && !seed.source().equals("disk")).map(MeshChecks::nameOf)
                .filter(name -> !isRemembered(name)).toList();
        for (PeersReport.Peer peer : snapshot.peers().peers()) {
            boolean isSuspected = peer.distrust() != null;
            if (peer.path().pathClass() == PathClass.NONE && (isSuspected
                    || (isAway(peer) && peer.lastHandshake() == null && expected.contains(peer.name())))) {
                findings.warn(Topic.ONE_SIDED_TRUST, peer.name() + " does not answer",
                        isDistrusted() ? "meshd why " + peer.name() : oneSided());
            }
        }
        findings.passUnlessFound(Topic.ONE_SIDED_TRUST, "no peer seems to distrust this host");
    }

    /** Such a peer has answered before the last start, so its silence says nothing about its trust. */
    private boolean isRemembered(String peer) {
        return status.seeds().stream().anyMatch(seed -> seed.source().equals("disk") && peer.equals(seed.peer()));
    }

    private static String nameOf(StatusReport.Seed seed) {
        @Nullable
        String peer = seed.peer();
        return peer == null ? "" : peer;
    }

    private static String since(long number, String thing) {
        return "since the daemon started, " + Phrases.count(number, thing);
    }

    private void counted() {
        CountersReport counters = snapshot.counters();
        for (PeersReport.Peer peer : snapshot.peers().peers()) {
            if (snapshot.routes().routes().stream()
                    .anyMatch(route -> route.peer().equals(peer.name())
                            && route.cause() == RouteProblem.Cause.OTHER_MESH)) {
                findings.warn(Topic.NETWORKS, peer.name() + " is in another mesh than " + status.node().networkId(),
                        "set node.network_id = \"" + status.node().networkId()
                                + "\" on that host, or `meshd untrust` it here");
            }
        }
        Overview overview = status.overview();
        for (Overview.Offer offer : overview == null ? List.<Overview.Offer>of() : overview.offers()) {
            if (!offer.undecided().isEmpty()) {
                findings.warn(Topic.PREFIXES, offer.peer() + " claims " + Phrases.list(offer.undecided())
                        + (offer.ofDevices().containsAll(offer.undecided()) ? " for its WireGuard devices" : "")
                        + ", which the trust here does not grant",
                        offer.command() + (offer.failoverMetric() == null
                                ? ", if it belongs there"
                                : ", if it is a further gateway to the same LAN")
                                + ". On an administrator, this applies to all hosts");
            }
        }
        Long quiet = snapshot.secondsSinceRejectedHandshake();
        boolean isKnocking = quiet != null && quiet < KNOCK_SECONDS;
        if (isKnocking && hasEnded) {
            findings.pass(Topic.KNOCKS, since(counters.rejectedHandshakes(), "handshake")
                    + " of keys that are not trusted here, as from the peers that were removed");
        } else if (isKnocking) {
            findings.warn(Topic.KNOCKS, since(counters.rejectedHandshakes(), "handshake") + " of keys that are not "
                    + "trusted here",
                    "if one of your hosts cannot connect, run `meshd export` there, then here: meshd trust KEY");
        }
        findings.passUnlessFound(Topic.NETWORKS, "no peer is in another mesh");
        findings.passUnlessFound(Topic.PREFIXES, "no peer claims more than it was granted");
        findings.passUnlessFound(Topic.KNOCKS, "no untrusted key tries to connect");

    }

    private void routes() {
        boolean lacksV6 = status.warningDetails().stream().anyMatch(one -> Warning.NO_IPV6.equals(one.subject()));
        for (RoutesReport.Route route : snapshot.routes().routes()) {
            boolean isMissed = route.pathClass() != PathClass.NONE && isFault(route.cause()) && !isOfOtherFamily(route)
                    && !(lacksV6 && route.prefix().contains(":"));
            if (isWithdrawn(route)) {
                findings.pass(Topic.ROUTES, route.peer() + " does not claim " + route.prefix() + " now; `meshd approve "
                        + route.peer() + " --remove` takes the approval back");
            } else if (isOwnNetwork(route)) {
                findings.pass(Topic.ROUTES, "this host is itself in " + route.prefix() + " of " + route.peer());
            } else if (!route.installed() && route.cause() == null && route.pathClass() != PathClass.NONE) {
                findings.warn(Topic.ROUTES, "the route to " + route.prefix() + " of " + route.peer()
                        + " is not installed: " + route.reason(),
                        service.restart(status.daemon().pid()) + ", then check again");
            } else if (!route.installed() && isMissed) {
                findings.fail(Topic.ROUTES, "the route to " + route.prefix() + " of " + route.peer()
                        + " is not installed: " + route.reason(), remedy(route));
            }
        }
        findings.passUnlessFound(Topic.ROUTES, status.routes().installed() + " of " + status.routes().total()
                + " routes are installed");
    }

    /** The daemon warns of another route unless it reaches the gateway within that network. */
    private boolean isOwnNetwork(RoutesReport.Route route) {
        return route.cause() == RouteProblem.Cause.OWN_ROUTE && status.warningDetails().stream()
                .noneMatch(warning -> route.prefix().equals(warning.subject()));
    }

    /** Whether the owner has ended the access to a network, and is itself still reached in that family. */
    private boolean isWithdrawn(RoutesReport.Route route) {
        return route.cause() == RouteProblem.Cause.UNCLAIMED && !route.prefix().endsWith("/0")
                && snapshot.routes().routes().stream().anyMatch(other -> other.installed()
                        && other.peer().equals(route.peer())
                        && other.prefix().contains(":") == route.prefix().contains(":"));
    }

    /** Whether this is a default route of an exit node that carries the other family, as most carry only IPv4. */
    private boolean isOfOtherFamily(RoutesReport.Route route) {
        return route.prefix().endsWith("/0") && snapshot.routes().routes().stream()
                .anyMatch(other -> other.installed() && other.prefix().endsWith("/0")
                        && other.peer().equals(route.peer()));
    }

    /** An older daemon names no cause. */
    private static boolean isFault(RouteProblem.@Nullable Cause cause) {
        return cause != null && switch (cause) {
            case OWNER_GONE, OTHER_MESH, STANDBY, NO_INTERFACE -> false;
            case OTHER, UNCLAIMED, OWN_ROUTE -> true;
        };
    }

    private String remedy(RoutesReport.Route route) {
        return route.cause() == RouteProblem.Cause.UNCLAIMED
                ? "on " + route.peer() + ": meshd claim " + there(route) + ", or remove it from the trust here: `meshd "
                        + "trust list` shows the file"
                : "ip route show " + route.prefix()
                        + ", which shows the other route; if it leads to another network, change the addresses of "
                        + "one of the two";
    }

    /** The prefix with the addresses that its owner uses. */
    private Prefix there(RoutesReport.Route route) {
        Prefix here = Prefix.parse(route.prefix()).orThrow();
        return peers.stream().filter(peer -> peer.name().equals(route.peer())).findFirst()
                .map(peer -> PrefixMapping.there(here, peer.entry().traffic().mappings())).orElse(here);
    }

    private void warnings() {
        Set<String> told = new HashSet<>();
        boolean isExpired = status.warningDetails().stream().anyMatch(one -> Warning.EXPIRED.equals(one.subject()));
        for (Warning warning : status.warningDetails()) {
            // Peers say the same of an expiry as of a removal, but only a removal needs a new invitation.
            if (isExpired && warning.kind() == Warning.Kind.DISTRUSTED) {
                continue;
            }
            // An exit node that is away has one warning for each address family.
            if (warning.code() == WarningCode.EXIT_NODE && !told.add(warning.text().replaceFirst("\\(.*\\)", ""))) {
                continue;
            }
            switch (warning.kind()) {
                // Do not propose a command: on the wrong host, or after a false alarm, a new key would cut that host off.
                case CLONED_KEY -> findings.fail(Topic.CLONED_KEY, "two daemons use the key of " + warning.subject(),
                        "find the copy, such as a cloned machine or a restored backup, stop meshd there, and make a "
                                + "new key there; the original keeps its key. The warning ends three minutes later");
                case FOREIGN_SOURCE ->
                    findings.warn(Topic.SOURCES, warning.problem(), String.valueOf(warning.advice()));
                // Other checks report these, with a remedy.
                case PEER, FORWARD_DROPPED, NAME_PORT, NAMES_UNKNOWN, NAMES_UNIT_OFF -> {}
                default -> other(warning);
            }
        }

        findings.passUnlessFound(Topic.SOURCES, "packets come from addresses of their senders");
        findings.passUnlessFound(Topic.CLONED_KEY, "no two machines seem to use the same key");
        findings.passUnlessFound(Topic.WARNINGS, "no others");
    }

    private void other(Warning warning) {
        if (warning.code() == WarningCode.CLONED_DEVICE) {
            findings.fail(Topic.CLONED_KEY, warning.problem(), String.valueOf(warning.advice()));
            return;
        }
        if (warning.code() == WarningCode.PORT_FORWARD) {
            findings.warn(Topic.NAT, warning.problem(), String.valueOf(warning.advice()));
            return;
        }
        if (warning.code() == WarningCode.DISK_FULL && findings.hasPassed(Topic.STATE)) {
            // The daemon notices the free space only at its next write.
            return;
        }
        Matcher parts = WITH_COMMAND.matcher(warning.text());
        boolean hasCommand = parts.matches();
        findings.repeat(hasCommand ? parts.group(1) : warning.text(),
                hasCommand ? parts.group(2) : "follow the warning, and check again with: meshd status",
                Causes.of(warning.code()));
        if (Warning.EXPIRED.equals(warning.subject())) {
            findings.lastIs(Findings.Role.EXPIRED);
        } else if (warning.kind() == Warning.Kind.DISTRUSTED) {
            findings.lastIs(Findings.Role.DISTRUSTED);
        } else if (warning.code() == WarningCode.TAKEOVER_CLAIM) {
            findings.lastIs(Findings.Role.TAKEOVER_CLAIMED);
        } else if (Warning.TCP_FAILED.equals(warning.subject())) {
            findings.lastIs(Findings.Role.OF_SILENCE);
        }
    }
}
