package io.meshd.node.sim;

import io.meshd.identity.PublicKey;
import io.meshd.nat.rendezvous.DhtPlan;
import io.meshd.node.PeerGrant;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.InvitationToken;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A mesh of homes with one administrator host. Each host knows a part of the administrator's decisions, and gets the
 * others only from a peer that it reaches. That is a model of the log.
 */
final class Family {
    final DhtHomes homes;
    final SimulatedNetwork network;
    final SimulatedHost administrator;
    private final List<Decision> log = new ArrayList<>();
    /** How many decisions each host has. */
    private final Map<SimulatedHost, Integer> known = new LinkedHashMap<>();
    private final Map<SimulatedHost, DhtPlan> invited = new HashMap<>();

    private record Decision(SimulatedHost host, boolean isRemoval) {}

    Family(DhtHomes homes, SimulatedHost administrator) {
        this.homes = homes;
        this.network = homes.network;
        this.administrator = administrator;
        prepare(administrator);
        decide(new Decision(administrator, false));
        administrator.start();
        exchangeLogs();
    }

    private static void prepare(SimulatedHost host) {
        host.relaying(RelayedMesh.SERVING);
        host.discoverLan(host.segment().gateway != null);
    }

    /** All that have joined, also the removed ones. */
    List<SimulatedHost> hosts() {
        return List.copyOf(known.keySet());
    }

    /** The members, as far as a host knows them. */
    List<SimulatedHost> members(SimulatedHost host) {
        List<Decision> its = log.subList(0, known.get(host));
        return its.stream().map(Decision::host).filter(one -> !its.contains(new Decision(one, true))).toList();
    }

    boolean hasMissedARemoval(SimulatedHost host) {
        int admission = log.indexOf(new Decision(host, false));
        return log.stream().skip(Math.max(admission, known.get(host))).anyMatch(Decision::isRemoval);
    }

    /** Invites a host, and runs until its daemon starts. Returns how long {@code meshd join} has taken so far. */
    long join(SimulatedHost newcomer) {
        prepare(newcomer);
        InvitationToken token = homes.invite(administrator, false, host -> decide(new Decision(host, false)));
        homes.join(newcomer, token, (answer, nodes) -> {
            invited.put(newcomer, new DhtPlan(List.of(), nodes, List.of(), ((Frame.Welcome) answer).firstPeers()));
            learn(newcomer, 0);
            homes.closeInvitations(administrator);
            network.in(DhtHomes.START_NANOS, newcomer::start);
        });
        return network.await(DhtHomes.PATIENCE_NANOS, "the admission of " + newcomer, newcomer::isUp);
    }

    void remove(SimulatedHost host) {
        decide(new Decision(host, true));
    }

    private void decide(Decision decision) {
        if (!log.contains(decision)) {
            log.add(decision);
            learn(administrator, log.size());
        }
    }

    private void learn(SimulatedHost host, int decisions) {
        known.put(host, decisions);
        DhtPlan usual = SimulatedDht.plan(List.of(), List.of());
        DhtPlan invitation = invited.getOrDefault(host, usual);
        List<PublicKey> firstPeers = decisions == 0 ? invitation.firstPeers() : List.of();
        List<SimulatedHost> members = decisions == 0 ? List.of(administrator) : members(host);
        host.trustOnly(Stream.concat(
                members.stream().filter(one -> one != host).map(one -> one.asMember(one == administrator)),
                firstPeers.stream()
                        .map(key -> new PeerGrant("first", key, key.tunnelKey(), List.of(), false, null, null, 0)))
                .toList());
        host.offerFallback(decisions > 0);
        host.useDht(new DhtPlan(usual.bootstrap(), invitation.invited(),
                members(host).stream().map(one -> one.key).toList(), firstPeers), homes.dht::resolve);
    }

    private void exchangeLogs() {
        for (SimulatedHost from : hosts()) {
            for (SimulatedHost to : hosts()) {
                if (known.get(from) > known.get(to) && from.shouldKnow(to) && from.hasSession(to)) {
                    if (hears(from, to, SimulatedNetwork.SECOND) && hears(to, from, SimulatedNetwork.SECOND)) {
                        learn(to, known.get(from));
                    } else if (from.considersAlive(to)) {
                        from.ping(to);
                    }
                }
            }
        }
        network.in(SimulatedNetwork.SECOND, this::exchangeLogs);
    }

    static boolean hears(SimulatedHost host, SimulatedHost other, long withinNanos) {
        Long heardNanos = host.view(other).lastHeardNanos();
        return heardNanos != null && host.clockNanos() - heardNanos <= withinNanos;
    }
}
