package io.meshd.node.sim;

import static io.meshd.node.sim.HostileScenario.ACT_NANOS;
import static io.meshd.node.sim.HostileScenario.requireRest;
import static io.meshd.node.sim.HostileScenario.run;
import static io.meshd.node.sim.HostileScenario.start;
import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.invitation.InvitationToken;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests hostile administrators and guests against nodes with trust in files, like that of a daemon. */
@Isolated("measures memory")
@Tag("long")
class HostileTrustTest {
    @Test
    void introducerTakesNothingFromAnybody() {
        run("introducer", network -> {
            List<SimulatedHost> hosts = network.mesh(3);
            SimulatedHost beta = hosts.get(1);
            HostileMember mallory = new HostileMember(network, "198.18.9.9", hosts);
            HostileIntroducer introducer = new HostileIntroducer(network, mallory, hosts);
            try (FiledTrust trust = new FiledTrust(network, beta)) {
                trust.disk.trust("alpha", hosts.get(0).key, "");
                trust.disk.trust("gamma", hosts.get(2).key, "");
                trust.disk.trust("mallory", mallory.line.key, "introducer ");
                mallory.line.witness(received -> {
                    mallory.heard(received);
                    if (received.frame() instanceof Frame.IntroductionsAsked asked) {
                        introducer.answer(received.from(), asked);
                    } else if (received.frame() instanceof Frame.DecisionsAsked asked) {
                        introducer.answer(received.from(), asked);
                    }
                });
                beta.decides();
                start(network, mallory);
                trust.begin();
                BackgroundTraffic talk = BackgroundTraffic.of(network, ACT_NANOS);
                for (int i = 0; i < 10; i++) {
                    introducer.change();
                    network.run(ACT_NANOS / 10);
                }
                network.run(2 * SECOND);
                talk.require(0.99, 500 * MILLI);
                requireRest(network);
            }
        });
    }

    @Test
    void administratorWithALogTakesNothingFromAnybody() {
        run("administrator", network -> {
            List<SimulatedHost> hosts = network.mesh(3);
            SimulatedHost beta = hosts.get(1);
            HostileMember mallory = new HostileMember(network, "198.18.9.9", hosts);
            HostileAdministrator administrator = new HostileAdministrator(network, mallory);
            try (FiledTrust trust = new FiledTrust(network, beta)) {
                trust.disk.trust("alpha", hosts.get(0).key, "");
                trust.disk.trust("gamma", hosts.get(2).key, "");
                trust.disk.trust("mallory", mallory.line.key, "introducer ");
                mallory.line.witness(received -> {
                    mallory.heard(received);
                    if (received.frame() instanceof Frame.LogAsked asked) {
                        administrator.answer(received.from(), asked);
                    }
                });
                start(network, mallory);
                trust.begin();
                PublicKey sound = Identity.generate(network.random.split()).publicKey();
                administrator.admit(beta.key, "beta");
                administrator.admit(sound, "sound");
                // The first state names the log. Only then does beta compare it.
                administrator.announce(beta);
                network.run(SECOND);
                administrator.announce(beta);
                network.await(5 * SECOND, "the first decisions", () -> beta.grants().containsKey(sound));

                BackgroundTraffic talk = BackgroundTraffic.of(network, ACT_NANOS);
                for (int i = 0; i < 10; i++) {
                    administrator.change();
                    administrator.announce(beta);
                    network.run(ACT_NANOS / 20);
                    Stream.of(Frame.LogState.class, Frame.LogAsked.class, Frame.LogTold.class)
                            .forEach(kind -> mallory.line.say(beta, mallory.frames.of(kind)));
                    network.run(ACT_NANOS / 20);
                }
                network.run(2 * SECOND);
                talk.require(0.99, 500 * MILLI);
                requireRest(network);
            }
        });
    }

    @Test
    void guestBringsWhomItLikes() {
        run("guest", network -> {
            List<SimulatedHost> hosts = network.mesh(2);
            SimulatedHost alpha = hosts.getFirst();
            try (FiledTrust trust = new FiledTrust(network, alpha)) {
                trust.disk.trust("beta", hosts.get(1).key, "");
                network.startAll();
                trust.begin();
                network.await(20 * SECOND, "the mesh", network::isWhole);
                BoundaryValues any = new BoundaryValues(network.random.split());
                List<HostileRelay> guests = new ArrayList<>();
                for (int i = 0; i < 4; i++) {
                    InvitationToken token = trust.invite();
                    HostileRelay guest = new HostileRelay(network, "198.18.9." + (1 + i), token.guest());
                    guest.knows(alpha);
                    guests.add(guest);
                }
                guests.forEach(HostileRelay::start);
                network.run(SECOND);
                BackgroundTraffic talk = BackgroundTraffic.of(network, ACT_NANOS);
                for (int i = 0; i < 200; i++) {
                    HostileRelay guest = any.one(guests);
                    Identity brought = any.flag()
                            ? any.one(guests).identity
                            : Identity.generate(network.random.split());
                    guest.say(alpha, JoinStatement.sign(brought, guest.key, alpha.key, "home-net", any.name()));
                    network.run(ACT_NANOS / 200);
                }
                network.run(2 * SECOND);
                talk.require(0.99, 500 * MILLI);
                requireRest(network);
            }
        });
    }
}
