package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.RelaySettings;
import io.meshd.node.diagnosis.Cause;
import io.meshd.node.diagnosis.Verdict;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the node explains why a peer is reached in the way that it is, and what would change it, for each cause.
 */
class MeshVerdictTest {
    private static final int SEEDS = 3;

    private static Verdict verdict(SimulatedHost host, SimulatedHost about) {
        return Objects.requireNonNull(host.node().inspection().verdict(host.clockNanos(), host.view(about)));
    }

    /** Sends a packet each way every 100 ms. */
    private static void talk(SimulatedNetwork network, SimulatedHost a, SimulatedHost b, long forNanos) {
        for (long t = 0; t < forNanos; t += 100 * MILLI) {
            network.in(t, () -> {
                a.send(b);
                b.send(a);
            });
        }
        network.run(forNanos);
    }

    private static void relayed(String name, Consumer<RelayedMesh> change, Cause cause, String... words) {
        Simulation.run("verdict-" + name, SEEDS, network -> {
            // Needs two relays, because a single observer cannot tell how a NAT maps.
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 2);
            change.accept(mesh);
            mesh.start();
            talk(network, mesh.alpha, mesh.gamma, 25 * SECOND);
            Verdict verdict = verdict(mesh.alpha, mesh.gamma);
            assertThat(verdict.cause()).as(verdict.text()).isEqualTo(cause);
            assertThat(verdict.text()).contains(words);
        });
    }

    private static void behind(SimulatedNetwork network, SimulatedHost host, NatBoxBehaviour behaviour) {
        host.roam(network.nat("router-" + host.name, behaviour).inside());
    }

    private static Consumer<RelayedMesh> natted(NatBoxBehaviour alphas, NatBoxBehaviour gammas) {
        return mesh -> {
            behind(mesh.network, mesh.alpha, alphas);
            behind(mesh.network, mesh.gamma, gammas);
        };
    }

    @Test
    void directIsDirect() {
        relayed("direct", _ -> {}, Cause.DIRECT, "gamma is reached directly at 198.18.0.2:51821 (", "ms, 0 % lost)");
    }

    @Test
    void punchNamesWhoHelped() {
        relayed("punched", natted(NatBoxBehaviour.PORT_RESTRICTED, NatBoxBehaviour.PORT_RESTRICTED), Cause.PUNCHED,
                "gamma is reached directly", "hole punching with the help of relay");
    }

    @Test
    @Tag("long")
    void twoHardNatsLeaveOnlyTheRelay() {
        relayed("hard-nats", natted(NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.SYMMETRIC_RANDOM),
                Cause.HARD_NATS,
                "gamma is reached by the relay relay", "for 2",
                "Both NATs use another port for each destination", "on one of the routers");
    }

    @Test
    @Tag("long")
    void hostsShareANatOnlyUntilOneMoves() {
        Simulation.run("verdict-same-nat", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 2);
            Segment office = network.nat("office", NatBoxBehaviour.SYMMETRIC_RANDOM).inside();
            mesh.alpha.roam(office);
            mesh.gamma.roam(office);
            network.cut(mesh.alpha, mesh.gamma);
            mesh.start();
            talk(network, mesh.alpha, mesh.gamma, 25 * SECOND);
            assertThat(verdict(mesh.alpha, mesh.gamma).text()).contains("same outside address");

            behind(network, mesh.gamma, NatBoxBehaviour.SYMMETRIC_RANDOM);
            talk(network, mesh.alpha, mesh.gamma, 25 * SECOND);

            assertThat(verdict(mesh.alpha, mesh.gamma).text()).doesNotContain("same outside address");
            assertThat(verdict(mesh.gamma, mesh.alpha).text()).doesNotContain("same outside address");
        });
    }

    @Test
    @Tag("long")
    void oneHardNatIsNamed() {
        relayed("hard-nat", natted(NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.PORT_RESTRICTED)
                .andThen(mesh -> mesh.network.cut(mesh.alpha, mesh.gamma)), Cause.HARD_NAT,
                "The NAT here uses another port for each destination", "meshd searches for the port");
    }

    @Test
    void natsOfWhichTooLittleIsKnownAreNotJudged() {
        Simulation.run("verdict-unknown-nats", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            natted(NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.SYMMETRIC_RANDOM).accept(mesh);
            mesh.start();
            talk(network, mesh.alpha, mesh.gamma, 15 * SECOND);
            assertThat(verdict(mesh.alpha, mesh.gamma).cause()).isEqualTo(Cause.NO_ANSWER);
            assertThat(verdict(mesh.alpha, mesh.gamma).text()).contains("meshd cannot tell yet which");
        });
    }

    @Test
    @Tag("long")
    void policyAgainstSignalsIsNamedOnBothSides() {
        Consumer<RelayedMesh> nats = natted(NatBoxBehaviour.PORT_RESTRICTED, NatBoxBehaviour.PORT_RESTRICTED);
        relayed("signals-off", nats.andThen(mesh -> mesh.alpha.forbidSignals()), Cause.SIGNALS_OFF_HERE,
                "policy.allow_signaling_upgrade is false here");
        relayed("signals-off-there", nats.andThen(mesh -> mesh.gamma.forbidSignals()), Cause.SIGNALS_OFF_THERE,
                "policy.allow_signaling_upgrade is false on gamma");
    }

    @Test
    void blockedUdpBetweenTwoNetworksIsSeen() {
        relayed("blocked", mesh -> mesh.network.cut(mesh.alpha, mesh.gamma), Cause.NO_ANSWER,
                "No answer from its only known address (198.18.0.2:51821)", "UDP between this network and gamma's");
    }

    @Test
    void familiesThatDoNotMeetAreNamed() {
        Simulation.run("verdict-family", SEEDS, network -> {
            SimulatedHost alpha = network.host("alpha");
            SimulatedHost gamma = network.v6Host("gamma");
            SimulatedHost relay = network.dualHost("relay1");
            network.trustAll();
            RelayedMesh.serve(relay, alpha, gamma);
            network.hosts().forEach(SimulatedHost::start);
            network.await(10 * SECOND, "the mesh", network::isWhole);
            talk(network, alpha, gamma, 15 * SECOND);
            assertThat(verdict(alpha, gamma).cause()).isEqualTo(Cause.NO_COMMON_FAMILY);
            assertThat(verdict(alpha, gamma).text()).contains("by the relay relay1", "has no IPv6 address");
        });
    }

    @Test
    @Tag("long")
    void deadAndLossyDirectPathsAreNamed() {
        Simulation.run("verdict-path", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 2);
            mesh.start();
            mesh.flow(120 * SECOND);
            network.run(10 * SECOND);
            network.conditions(mesh.alpha, mesh.gamma, LinkConditions.CLEAN.withLoss(0.2));
            network.await(15 * SECOND, "a relay", () -> mesh.isRelayed(mesh.alpha, mesh.gamma));
            network.await(30 * SECOND, "judgement of the direct path",
                    () -> verdict(mesh.alpha, mesh.gamma).cause() == Cause.PATH_LOSSY);
            assertThat(verdict(mesh.alpha, mesh.gamma).text()).contains("The direct path at 198.18.0.2:51821 loses");
            network.conditions(mesh.alpha, mesh.gamma, LinkConditions.CLEAN);
            network.await(80 * SECOND, "the direct path", () -> !mesh.isRelayed(mesh.alpha, mesh.gamma));
            network.cut(mesh.alpha, mesh.gamma);
            network.await(5 * SECOND, "a relay", () -> mesh.isRelayed(mesh.alpha, mesh.gamma));
            network.run(2 * SECOND);
            assertThat(verdict(mesh.alpha, mesh.gamma).cause()).isEqualTo(Cause.PATH_DIED);
            network.mend(mesh.alpha, mesh.gamma);
        });
    }

    /** Checks the verdict of one of two hosts that cannot reach each other directly. */
    private static void cut(String name, Consumer<RelayedMesh> change, Cause cause, String... words) {
        relayed(name, change.andThen(mesh -> mesh.network.cut(mesh.alpha, mesh.gamma)), cause, words);
    }

    @Test
    @Tag("long")
    void missingRelaysAreNamed() {
        cut("no-relay", mesh -> mesh.relays.forEach(mesh.alpha::trust), Cause.NO_RELAY, "gamma is not reached now.",
                "No answer from its only known address", "although others reach it",
                "No other peer is trusted as a relay here",
                "meshd trust NAME --add --relay");
        cut("serves-not", mesh -> mesh.relays.forEach(relay -> relay.relaying(RelaySettings.GUEST)), Cause.NO_RELAY,
                "No trusted relay offers to relay (relay1, relay2)", "relay.serve");
    }

    @Test
    @Tag("long")
    void policyAgainstRelaysIsNamedOnBothSides() {
        RelaySettings none = new RelaySettings(false, false, 0, 0);
        cut("relays-off", mesh -> mesh.alpha.relaying(none), Cause.RELAYS_OFF_HERE, "policy.allow_relay is false here");
        cut("relays-off-there", mesh -> mesh.gamma.relaying(none), Cause.RELAYS_OFF_THERE,
                "policy.allow_relay is false on gamma");
    }

    @Test
    @Tag("long")
    void refusalOfARelayIsNamed() {
        cut("refused", mesh -> mesh.relays.forEach(mesh.gamma::trust), Cause.RELAY_REFUSES,
                "as a relay, or does not trust this host", "run on gamma: meshd trust ");
        cut("full", mesh -> mesh.relays.forEach(relay -> relay.relaying(new RelaySettings(true, true, 1, 0))),
                Cause.RELAY_REFUSES, "already serves as many peers as relay.max_peers allows",
                "Increase relay.max_peers on relay");
        Simulation.run("verdict-unknown-peer", SEEDS, network -> {
            RelayedMesh mesh = new RelayedMesh(network, 1);
            mesh.start();
            mesh.relays.getFirst().untrust(mesh.gamma);
            network.run(200 * SECOND);
            talk(network, mesh.alpha, mesh.gamma, 15 * SECOND);
            assertThat(verdict(mesh.alpha, mesh.gamma).cause()).isEqualTo(Cause.RELAY_REFUSES);
            assertThat(verdict(mesh.alpha, mesh.gamma).text()).contains("The relay relay1 does not trust gamma",
                    "run on relay1: meshd trust " + mesh.gamma.key.peerId() + " --add --name gamma");
        });
    }

    @Test
    void oneSidedTrustIsSuspected() {
        relayed("one-sided", mesh -> mesh.gamma.untrust(mesh.alpha), Cause.UNTRUSTED_THERE,
                "It may not trust this host", "run there: meshd trust ", " --name alpha");
    }

    @Test
    void slowPeerIsNotSuspectedOfDistrust() {
        Simulation.run("verdict-slow", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 2);
            mesh.start();
            mesh.alpha.crash();
            mesh.gamma.pause(18 * SECOND);
            mesh.alpha.start();
            for (int second = 0; second < 25; second++) {
                mesh.alpha.send(mesh.gamma);
                network.run(SECOND);
                Verdict verdict = verdict(mesh.alpha, mesh.gamma);
                assertThat(verdict.text()).doesNotContain("trust this host");
                assertThat(verdict.distrust()).isNull();
            }
        });
    }

    @Test
    void peerThatHasEndedItsTrustIsQuotedUntilItTrustsAgain() {
        Simulation.run("verdict-removed", 1, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            hosts.getFirst().untrust(hosts.getLast());
            network.run(SECOND);
            assertThat(verdict(hosts.getLast(), hosts.getFirst()).text()).contains("no longer trusts this host");

            hosts.getFirst().trust(hosts.getLast());
            talk(network, hosts.getLast(), hosts.getFirst(), 40 * SECOND);
            assertThat(verdict(hosts.getLast(), hosts.getFirst()).cause()).isEqualTo(Cause.DIRECT);
        });
    }

    @Test
    void networkThatLetsNoUdpThroughIsSuspected() {
        Simulation.run("verdict-udp", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            NatBox box = network.nat("router", NatBoxBehaviour.PORT_RESTRICTED);
            mesh.alpha.roam(box.inside());
            box.refuseUdp(true);
            network.hosts().forEach(SimulatedHost::start);
            network.run(30 * SECOND);
            SimulatedHost relay = mesh.relays.getFirst();
            assertThat(verdict(mesh.alpha, relay).cause()).isEqualTo(Cause.UDP_BLOCKED);
            assertThat(verdict(mesh.alpha, relay).text()).contains("no other peer answers either");
            assertThat(verdict(mesh.alpha, mesh.gamma).cause()).isEqualTo(Cause.UNKNOWN_PLACE);
        });
    }

    @Test
    void whoIsGoneOrWasNeverThereIsNamed() {
        Simulation.run("verdict-gone", SEEDS, network -> {
            List<SimulatedHost> hosts = network.mesh(4);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost leaver = hosts.get(1);
            SimulatedHost victim = hosts.get(2);
            SimulatedHost absent = hosts.get(3);
            hosts.subList(1, 3).forEach(host -> host.seed(alpha));
            hosts.subList(0, 3).forEach(SimulatedHost::start);
            network.await(10 * SECOND, "the mesh", network::isWhole);
            leaver.leave();
            victim.crash();
            for (int seconds = 0; seconds < 400; seconds += 5) {
                network.run(5 * SECOND);
                assertThat(verdict(alpha, leaver).cause()).isEqualTo(Cause.LEFT);
            }
            assertThat(verdict(alpha, victim).cause()).isEqualTo(Cause.GONE);
            assertThat(verdict(alpha, absent).cause()).isEqualTo(Cause.UNKNOWN_PLACE);
            assertThat(verdict(alpha, absent).text()).contains("--seed HOST:PORT");
        });
    }

    @Test
    void otherNetworkIsNamed() {
        Simulation.run("verdict-network", SEEDS, network -> {
            List<SimulatedHost> hosts = network.mesh(2);
            hosts.get(1).networkId("work-net");
            hosts.get(1).seed(hosts.get(0));
            hosts.forEach(SimulatedHost::start);
            network.run(5 * SECOND);
            assertThat(verdict(hosts.get(0), hosts.get(1)).cause()).isEqualTo(Cause.OTHER_NETWORK);
        });
    }
}
