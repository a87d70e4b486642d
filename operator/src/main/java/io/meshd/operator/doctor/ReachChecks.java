package io.meshd.operator.doctor;

import io.meshd.control.DhtReport;
import io.meshd.control.NetcheckReport;
import io.meshd.control.PeersReport;
import io.meshd.control.SnapshotReport;
import io.meshd.control.StatusReport;
import io.meshd.identity.NaturalOrder;
import io.meshd.netio.host.Container;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.Distrust;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks how this host can be reached, based on what the daemon has just found out about the network. */
final class ReachChecks {
    /** The smallest MTU with which IPv6 works (RFC 8200 section 5). */
    private static final int MTU_MIN = 1280;

    private final SnapshotReport snapshot;
    private final @Nullable NetcheckReport netcheck;
    private final boolean mayRelay;
    private final @Nullable Container container;
    private final Findings findings;

    ReachChecks(SnapshotReport snapshot, @Nullable NetcheckReport netcheck, boolean mayRelay,
            @Nullable Container container, Findings findings) {
        this.container = container;
        this.snapshot = snapshot;
        this.netcheck = netcheck;
        this.mayRelay = mayRelay;
        this.findings = findings;
    }

    void run() {
        if (netcheck == null) {
            findings.unseen(Topic.NAT, "the daemon did not report its view of the network", "meshd netcheck");
            return;
        }
        nat(netcheck);
        relays(netcheck);
        servers(netcheck);
        dht(netcheck.dht());
        mappings(netcheck);
        sizes(netcheck);
    }

    private void nat(NetcheckReport look) {
        StatusReport status = snapshot.status();
        int port = status.node().listenPort();
        RouterAdvice router = new RouterAdvice(status, container);
        boolean isDistrusted = !status.warnings(Warning.Kind.DISTRUSTED).isEmpty();
        if (look.families().stream().noneMatch(NetcheckReport.Family::usable)) {
            findings.fail(Topic.NAT, "this host has no address that others can reach", "ip address");
        } else if (router.needsForward() && !isDistrusted) {
            needsForward(status, router);
        } else if (isSilent(status) && !isDistrusted && !router.letsPeersIn()) {
            findings.fail(Topic.NAT,
                    "no seed answers: the seeds are offline or behind a router that no longer forwards "
                            + "their port, UDP is blocked on the way, or they do not trust this key",
                    "if a seed runs, see `meshd doctor` there. Here, open a web page, in case this network wants a login "
                            + "first; otherwise allow outgoing packets of UDP port " + port
                            + " in its firewall; then: meshd netcheck");
        } else if (status.peers().alive() > 0 && !router.letsPeersIn() && isHard(status.nat().mapping())) {
            findings.warn(Topic.NAT,
                    "this NAT uses another port for each destination, so peers behind a similar NAT are reached only "
                            + "by a relay, unless a port is forwarded",
                    "let the router " + router.forward()
                            + (container != null && container.hasOwnNetwork()
                                    ? ""
                                    : ", or enable UPnP or NAT-PMP there"));
        } else if (router.letsPeersIn() && !status.nat().portMapped()) {
            findings.pass(Topic.NAT, "peers connect through the router from outside");
        }
        findings.passUnlessFound(Topic.NAT, look.families().stream().filter(NetcheckReport.Family::usable)
                .map(family -> family.family() + ": " + family.nat().meaning()).reduce((a, b) -> a + "; " + b)
                .orElse("not known yet"));
    }

    private void needsForward(StatusReport status, RouterAdvice router) {
        String message = "no peer outside has connected by itself at this address. This host is behind a NAT and knows no "
                + "member with a public address, so they are offline, or the router does not let them in";
        String remedy = "if they are online, let the router " + router.forward()
                + ". If the router has a new public address, they need that address, so run there: meshd trust "
                + status.node().name()
                + " --add --seed ADDRESS:" + status.node().listenPort();
        if (isSilent(status)) {
            findings.fail(Topic.NAT, message, remedy);
        } else {
            findings.warn(Topic.NAT, message, remedy);
        }
    }

    private static boolean isSilent(StatusReport status) {
        return status.peers().alive() == 0 && status.publicEndpoints().isEmpty() && !status.seeds().isEmpty()
                && status.seeds().stream().allMatch(seed -> seed.lastError() != null);
    }

    private static boolean isHard(MappingBehaviour mapping) {
        return switch (mapping) {
            case ADDRESS_DEPENDENT, ADDRESS_AND_PORT_DEPENDENT -> true;
            case ENDPOINT_INDEPENDENT, NONE, UNKNOWN -> false;
        };
    }

    private void relays(NetcheckReport look) {
        List<String> stranded = snapshot.peers().peers().stream()
                .filter(peer -> peer.state() == MemberState.ALIVE && peer.path().pathClass() == PathClass.NONE
                        && peer.why() != null && peer.distrust() != Distrust.LIKELY)
                .map(PeersReport.Peer::name).sorted(NaturalOrder.INSTANCE).toList();
        List<String> usable = look.relays().stream().filter(NetcheckReport.Relay::usable)
                .map(NetcheckReport.Relay::relay).sorted(NaturalOrder.INSTANCE).toList();
        List<String> lost = lostRelays();
        if (stranded.isEmpty() && mayRelay && !lost.isEmpty()) {
            findings.warn(Topic.RELAYS, "no marked relay is online (" + Phrases.list(lost)
                    + "), so peers without a direct path depend on other members", "meshd why " + lost.getFirst());
        } else if (stranded.isEmpty() && usable.isEmpty()
                && snapshot.peers().peers().stream().anyMatch(MeshChecks::isAway)) {
            findings.pass(Topic.RELAYS, "none is reached; `meshd why NAME` says whether a missing peer needs one");
        } else if (stranded.isEmpty()) {
            findings.pass(Topic.RELAYS, usable.isEmpty()
                    ? "none, and none is needed"
                    : Phrases.list(usable)
                            + " can relay");
        } else if (!mayRelay) {
            findings.fail(Topic.RELAYS,
                    Phrases.list(stranded) + " can only be reached by a relay, but policy.allow_relay is false",
                    "set policy.allow_relay = true on both hosts, then: meshd reload");
        } else if (usable.isEmpty()) {
            List<NetcheckReport.Relay> others = look.relays().stream().filter(one -> !stranded.contains(one.relay()))
                    .toList();
            findings.fail(Topic.RELAYS, Phrases.list(stranded) + " can only be reached by a relay, but "
                    + (others.isEmpty() ? "no peer is trusted as a relay and offers that" : reasons(others)),
                    "meshd why " + stranded.getFirst() + ", and if you need a new relay: "
                            + MeshChecks.trustRelay(snapshot.peers(), stranded));
        } else {
            findings.pass(Topic.RELAYS, Phrases.list(usable) + " can relay; `meshd why " + stranded.getFirst()
                    + "` says why that does not help there");
        }
    }

    /** Returns the marked relays if none of them is online, although other peers are. */
    private List<String> lostRelays() {
        List<PeersReport.Peer> all = snapshot.peers().peers();
        List<PeersReport.Peer> marked = all.stream().filter(PeersReport.Peer::relayCapable).toList();
        return marked.stream().allMatch(MeshChecks::isAway)
                && all.stream().anyMatch(peer -> peer.peerId() != null && peer.state() == MemberState.ALIVE)
                        ? marked.stream().map(PeersReport.Peer::name).sorted(NaturalOrder.INSTANCE).toList()
                        : List.of();
    }

    private static String reasons(List<NetcheckReport.Relay> relays) {
        return Phrases.list(relays.stream().map(relay -> relay.relay() + " cannot relay: " + relay.reason())
                .toList());
    }

    private void servers(NetcheckReport look) {
        look.stunServers().stream().filter(server -> server.error() != null && server.address() != null).forEach(
                server -> findings.warn(Topic.STUN, server.server() + " does not answer",
                        "replace it in nat.stun_servers, then: meshd reload"));
        findings.passUnlessFound(Topic.STUN, look.stunServers().isEmpty()
                ? "none configured, and none needed if a peer can be reached"
                : "all that have an address answer");
    }

    private void dht(@Nullable DhtReport dht) {
        DhtReport.Check check = dht == null ? null : dht.check();
        if (dht == null || check == null) {
            findings.pass(Topic.DHT, dht == null ? "off" : dht.meaning());
        } else if (check.readBack()) {
            findings.pass(Topic.DHT, "a value was written and read back");
        } else {
            findings.warn(Topic.DHT, dht.state() == DhtReport.State.UNREACHED
                    ? "the DHT is " + dht.meaning()
                    : "the DHT did not give a value back, so lost peers may stay lost", "meshd netcheck");
        }
    }

    private void mappings(NetcheckReport look) {
        look.portMapping().mappings().stream().filter(mapping -> !mapping.isPublic()).forEach(
                mapping -> findings.warn(Topic.PORT_MAPPING, "the router at " + mapping.router() + " maps "
                        + mapping.external() + ", which is not a public address: there is a second NAT",
                        "set that router to bridge mode, ask the provider for a public address, or use IPv6"));
        findings.passUnlessFound(Topic.PORT_MAPPING, !look.portMapping().enabled()
                ? "nat.port_mapping is false"
                : look.portMapping().mappings().isEmpty()
                        ? "no router maps a port, or none is needed"
                        : "the router maps "
                                + Phrases.list(look.portMapping().mappings().stream()
                                        .map(NetcheckReport.Mapping::external).toList()));
    }

    private void sizes(NetcheckReport look) {
        look.paths().stream().filter(path -> path.mtuBytes() < MTU_MIN).forEach(
                path -> findings.warn(Topic.PATH_MTU, "the path to " + path.peer() + " carries only "
                        + path.mtuBytes() + " bytes: larger packets are sent in fragments",
                        path.path().contains(":")
                                ? "tracepath " + host(path.path())
                                        + ", and look for another tunnel or a small MTU on the way"
                                : "meshd why " + path.peer()));
        findings.passUnlessFound(Topic.PATH_MTU, look.paths().isEmpty()
                ? "no path is in use"
                : "all carry packets of 1280 bytes or more");
    }

    private static String host(String endpoint) {
        return endpoint.substring(0, endpoint.lastIndexOf(':')).replace("[", "").replace("]", "");
    }
}
