package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.core.EarlierExchanges;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.Removal;
import io.meshd.trust.earlier.DecisionStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the decisions of administrators reach all members, and that one administrator alone rules nobody. */
class MeshDecisionTest {
    private static final int SEEDS = 4;
    private static final String MESH = "home-net";

    /** A mesh whose first host has admitted the others. */
    private static final class Scene {
        final SimulatedNetwork network;
        final List<SimulatedHost> hosts;
        final Identity recovery;
        private long extraMillis;

        Scene(SimulatedNetwork network, int size) {
            this.network = network;
            this.hosts = network.mesh(size);
            this.recovery = Identity.generate(network.random.split());
            hosts.forEach(SimulatedHost::decides);
            network.startAll();
            SimulatedHost alpha = hosts.getFirst();
            hosts.forEach(host -> follow(host, alpha));
            decide(alpha, administrators(0, List.of(alpha)).votedBy(alpha.identity, millis()),
                    hosts.stream().<MemberDecision>map(host -> admit(alpha, host.key, host.name)).toList());
            awaitAll("all are members", host -> names(host).size() == hosts.size());
        }

        static void follow(SimulatedHost host, SimulatedHost administrator) {
            host.turn(node -> EarlierExchanges.decisions(node).follow(host.clockNanos(), List.of(administrator.key),
                    List.of()));
        }

        long millis() {
            return (SimulatedNetwork.WALL_NANOS + network.nowNanos()) / MILLI + extraMillis++;
        }

        AdministratorList administrators(int number, Collection<SimulatedHost> who) {
            return AdministratorList.of(MESH, number, who.stream().map(host -> host.key).toList(),
                    recovery.publicKey());
        }

        void decide(SimulatedHost host, AdministratorList list, List<MemberDecision> decisions) {
            host.turn(node -> EarlierExchanges.decisions(node).add(host.clockNanos(), list, decisions));
        }

        Introduction admit(SimulatedHost by, PublicKey who, String name) {
            return Introduction.sign(by.identity, who, MESH, name, List.of(), false, millis());
        }

        Removal remove(SimulatedHost by, PublicKey who) {
            return Removal.sign(by.identity, who, MESH, millis());
        }

        /** Returns the names of the nodes that a host should trust. */
        static List<String> names(SimulatedHost host) {
            DecisionStore.View view = host.decided();
            return view.meshes().stream().flatMap(mesh -> mesh.decided().values().stream())
                    .filter(Introduction.class::isInstance).map(Introduction.class::cast).map(Introduction::name)
                    .sorted().toList();
        }

        static Set<PublicKey> administrators(SimulatedHost host) {
            return host.decided().meshes().getFirst().administrators();
        }

        void awaitAll(String what, Predicate<SimulatedHost> holds) {
            network.await(5 * SECOND, what, () -> hosts.stream().filter(SimulatedHost::isAwake).allMatch(holds));
        }

        /** Makes the first three hosts administrators. */
        void three() {
            SimulatedHost alpha = hosts.getFirst();
            List<SimulatedHost> three = hosts.subList(0, 3);
            decide(alpha, administrators(1, three).votedBy(recovery, millis()), List.of());
            awaitAll("all follow three", host -> administrators(host).size() == 3);
        }
    }

    private static void simulate(String name, int size, Consumer<Scene> play) {
        Simulation.run(name, SEEDS, network -> play.accept(new Scene(network, size)));
    }

    @Test
    @Tag("long")
    void newsOfAnAbsentAdministratorComeFromTheOthers() {
        simulate("decisions-away", 5, scene -> {
            SimulatedHost alpha = scene.hosts.getFirst();
            SimulatedHost epsilon = scene.hosts.getLast();
            scene.network.run(10 * SECOND);
            epsilon.crash();
            PublicKey phone = Identity.generate(scene.network.random.split()).publicKey();
            scene.decide(alpha, null, List.of(scene.admit(alpha, phone, "phone")));
            scene.awaitAll("the phone is known", host -> Scene.names(host).contains("phone"));
            scene.decide(alpha, null, List.of(scene.remove(alpha, scene.hosts.get(1).key)));
            scene.awaitAll("beta is out", host -> !Scene.names(host).contains("beta"));
            alpha.crash();

            scene.network.run(200 * SECOND);
            epsilon.start();
            Scene.follow(epsilon, alpha);
            scene.awaitAll("the news are known", host -> Scene.names(host).contains("phone")
                    && !Scene.names(host).contains("beta"));
        });
    }

    @Test
    void secondAdministratorReplacesTheFirst() {
        simulate("decisions-second", 4, scene -> {
            SimulatedHost alpha = scene.hosts.getFirst();
            SimulatedHost beta = scene.hosts.get(1);
            scene.decide(alpha, scene.administrators(1, List.of(alpha, beta)).votedBy(scene.recovery, scene.millis()),
                    List.of());
            scene.awaitAll("all follow both", host -> Scene.administrators(host).size() == 2);
            alpha.crash();

            PublicKey phone = Identity.generate(scene.network.random.split()).publicKey();
            scene.decide(beta, null, List.of(scene.admit(beta, phone, "phone"),
                    scene.admit(beta, scene.hosts.get(2).key, "attic"), scene.remove(beta, scene.hosts.get(3).key)));
            List<String> names = List.of("alpha", "attic", "beta", "phone");
            scene.awaitAll("beta decides", host -> Scene.names(host).equals(names));

            // A host that knows only beta follows both.
            SimulatedHost gamma = scene.hosts.get(2);
            gamma.crash();
            gamma.start();
            Scene.follow(gamma, beta);
            scene.awaitAll("all is known again", host -> Scene.names(host).equals(names));
        });
    }

    /** It follows only the first administrator, whom nobody mentions any more. */
    @Test
    void hostThatWasAwayLearnsWhoTookThePlaceOfTheFirstAdministrator() {
        simulate("decisions-heir", 4, scene -> {
            SimulatedHost alpha = scene.hosts.getFirst();
            SimulatedHost beta = scene.hosts.get(1);
            SimulatedHost delta = scene.hosts.getLast();
            DecisionStore.View known = delta.decided();
            delta.crash();
            scene.decide(alpha, scene.administrators(1, List.of(alpha, beta)).votedBy(scene.recovery, scene.millis()),
                    List.of());
            scene.awaitAll("all follow both", host -> Scene.administrators(host).size() == 2);
            scene.decide(beta, scene.administrators(2, List.of(beta)).votedBy(scene.recovery, scene.millis()),
                    scene.hosts.stream().<MemberDecision>map(host -> scene.admit(beta, host.key, host.name)).toList());
            scene.awaitAll("all follow beta", host -> Scene.administrators(host).equals(Set.of(beta.key)));
            alpha.crash();

            delta.start();
            Scene.follow(delta, alpha);
            delta.turn(node -> EarlierExchanges.decisions(node).restore(delta.clockNanos(), known));
            scene.awaitAll("beta is followed", host -> Scene.administrators(host).equals(Set.of(beta.key))
                    && Scene.names(host).size() == 4);
        });
    }

    @Test
    @Tag("long")
    void hostWhosePeersAreTooBusyToAnswerAsksAgain() {
        simulate("decisions-busy", 3, scene -> {
            SimulatedHost alpha = scene.hosts.getFirst();
            SimulatedHost gamma = scene.hosts.getLast();
            scene.decide(alpha, null, IntStream.range(0, 300).<MemberDecision>mapToObj(i -> scene.admit(alpha,
                    Identity.generate(scene.network.random.split()).publicKey(), "host" + i)).toList());
            scene.network.run(200 * MILLI);
            scene.network.partition(List.of(gamma));
            scene.network.run(20 * SECOND);
            assertThat(Scene.names(gamma)).hasSizeLessThan(303);
            scene.network.mendAll();
            scene.network.await(20 * SECOND, "gamma knows all", () -> Scene.names(gamma).size() == 303);
        });
    }

    @Test
    @Tag("long")
    void oneAdministratorAloneNeitherAddsNorRemovesAnother() {
        simulate("decisions-alone", 5, scene -> {
            scene.three();
            SimulatedHost gamma = scene.hosts.get(2);
            SimulatedHost beta = scene.hosts.get(1);
            scene.decide(gamma, scene.administrators(2, List.of(beta, gamma)).votedBy(gamma.identity, scene.millis()),
                    List.of(scene.remove(gamma, scene.hosts.getFirst().key),
                            scene.admit(gamma, scene.hosts.get(1).key, "stolen")));
            scene.network.run(10 * SECOND);
            for (SimulatedHost host : scene.hosts) {
                assertThat(Scene.administrators(host)).hasSize(3);
                assertThat(Scene.names(host)).contains("alpha");
            }
            // The vote alone is a proposal. With a second one it counts.
            AdministratorList proposal = Objects.requireNonNull(beta.decided().lists().get(beta.key)).getLast();
            assertThat(proposal.number()).isEqualTo(2);
            scene.decide(beta, proposal.votedBy(beta.identity, scene.millis()),
                    scene.hosts.stream().<MemberDecision>map(host -> scene.admit(beta, host.key, host.name)).toList());
            scene.awaitAll("two decided", host -> Scene.administrators(host).equals(Set.of(beta.key, gamma.key)));
        });
    }

    @Test
    @Tag("long")
    void nothingRemainsOfWhatAThiefDid() {
        simulate("decisions-thief", 7, scene -> {
            scene.three();
            SimulatedHost alpha = scene.hosts.getFirst();
            SimulatedHost beta = scene.hosts.get(1);
            SimulatedHost gamma = scene.hosts.get(2);
            SimulatedHost zeta = scene.hosts.get(5);
            scene.network.run(10 * SECOND);
            List<String> before = Scene.names(alpha);
            // One host is away the whole time, and one side cannot hear the other for a while.
            SimulatedHost eta = scene.hosts.get(6);
            eta.crash();
            scene.network.partition(List.of(alpha, zeta));

            List<MemberDecision> done = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                long wrong = scene.millis() + (i % 3 - 1) * 400L * 86_400_000;
                List<MemberDecision> some = List.of(
                        Introduction.sign(gamma.identity, Identity.generate(scene.network.random.split()).publicKey(),
                                MESH, "x" + i, List.of(), true, wrong),
                        Removal.sign(gamma.identity, scene.hosts.get(3 + i % 3).key, MESH, wrong + 1),
                        Introduction.sign(gamma.identity, scene.hosts.get(3 + (i + 1) % 3).key, MESH, "y" + i,
                                List.of(), false, MemberDecision.MILLIS_MAX - 1 - i));
                done.addAll(some);
                AdministratorList fake = scene.administrators(2 + i, List.of(gamma)).votedBy(gamma.identity,
                        scene.millis());
                scene.decide(gamma, fake, some);
                scene.network.run(50 * MILLI);
            }
            scene.network.mendAll();
            scene.network.run(15 * SECOND);
            assertThat(Scene.names(beta)).isNotEqualTo(before);

            // Both owners type the same command.
            AdministratorList without = scene.administrators(2, List.of(alpha, beta));
            scene.decide(alpha, without.votedBy(alpha.identity, scene.millis()),
                    List.of(scene.remove(alpha, gamma.key)));
            scene.decide(beta, without.votedBy(beta.identity, scene.millis()),
                    List.of(scene.remove(beta, gamma.key)));
            List<String> after = before.stream().filter(name -> !name.equals("gamma")).toList();
            Predicate<SimulatedHost> isOut = host -> host == gamma
                    || (Scene.names(host).equals(after) && Scene.administrators(host).size() == 2);
            scene.awaitAll("the thief is out", isOut);

            // Its statements come again, also to the host that was away.
            eta.start();
            Scene.follow(eta, alpha);
            scene.decide(gamma, scene.administrators(3, List.of(gamma)).votedBy(gamma.identity, scene.millis()),
                    done.stream().filter(one -> one.millis() % 2 == 0).toList());
            scene.network.run(5 * SECOND);
            assertThat(scene.hosts).allMatch(isOut);
        });
    }
}
