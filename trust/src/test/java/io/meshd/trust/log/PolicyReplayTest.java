package io.meshd.trust.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyText;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.replay.DhtChoice;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.WithdrawnNetworks;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PolicyReplayTest {

    private final SplittableRandom random = TestSeeds.random(1);
    private final Identity recovery = Identity.generate(random);
    private final Signer alpha = new Signer(random);
    private final Signer beta;
    private final Signer carl;
    private final Statement rule;

    PolicyReplayTest() {
        alpha.decide(Signer.admission(alpha.key, "alpha"));
        alpha.decide(new Change.Begin());
        beta = alpha.admit("beta", random);
        alpha.vote(new Change.Proposal(beta.key, null, false, recovery.publicKey()));
        carl = alpha.admit("carl", random);
        beta.learn(alpha);
        rule = new Statement.Allow(new Subject.Host(carl.key), new Subject.All(), Ports.ALL);
    }

    private static void add(Signer author, Statement... statements) {
        author.decide(new Change.Amend(List.of(), List.of(statements), false, Change.Amend.Form.BY_PORTS, null));
    }

    private static void remove(Signer author, Statement... statements) {
        author.decide(new Change.Amend(List.of(statements), List.of(), false, Change.Amend.Form.BY_PORTS, null));
    }

    private static MeshPolicy at(Signer host, Instant now) {
        return new Replay(host.log, Map.of(), OverlayAddresses.DEFAULT).policy().at(now);
    }

    private static Set<Statement> statements(Signer host) {
        return at(host, Signer.TIME).policy().statements();
    }

    @Test
    void aMemberCannotPutItselfIntoAGroupOrGiveItselfADevice() {
        add(carl, rule, new Statement.InGroup("admins", carl.key), device(carl, null));

        alpha.fetch(carl);
        assertThat(statements(alpha)).isEmpty();
        assertThat(statements(alpha.learn(carl))).as("even if its decision is stored").isEmpty();
    }

    @Test
    void removalWinsAgainstAConcurrentAdditionAndNotAgainstALaterOne() {
        add(alpha, rule);
        remove(alpha, rule);
        add(beta, rule);
        assertThat(statements(alpha.learn(beta))).isEqualTo(statements(beta.learn(alpha)))
                .containsOnly(new Statement.Closed());

        add(beta, rule);
        assertThat(statements(beta)).contains(rule);
    }

    @Test
    void aRuleAtTheSameTimeKeepsTheMeshClosed() {
        add(alpha, new Statement.Closed());
        add(beta.learn(alpha), rule);
        remove(alpha, new Statement.Closed());

        assertThat(statements(alpha.learn(beta))).containsOnly(new Statement.Closed(), rule);
    }

    @Test
    void aHostKeepsItsRightsWithANewKeyAndLosesThemByItsRemoval() {
        add(alpha, new Statement.InGroup("staff", carl.key));
        Identity next = Identity.generate(random);
        alpha.decide(new Change.Renew(KeyRenewal.sign(carl.identity, next, 1)));
        assertThat(statements(alpha)).containsOnly(new Statement.InGroup("staff", next.publicKey()));

        alpha.decide(new Change.Remove(next.publicKey()));
        alpha.decide(Signer.admission(next.publicKey(), "carl"));
        assertThat(statements(alpha)).isEmpty();
    }

    @Test
    void whatIsSaidAboutAnInvitationAppliesToItsHostOrEndsWithIt() {
        PublicKey guest = Identity.generate(random).publicKey();
        PublicKey dora = Identity.generate(random).publicKey();
        Instant end = Signer.TIME.plusSeconds(60);
        alpha.decide(new Change.Invite(guest, "dora", end));
        add(beta.learn(alpha), new Statement.InGroup("staff", guest));
        assertThat(statements(beta)).hasSize(1);
        assertThat(at(beta, end).policy().statements()).isEmpty();

        alpha.decide(new Change.Admit(new Facts(dora, "dora", List.of(), false, null), false, false, guest));
        assertThat(at(alpha.learn(beta), end).policy().statements()).containsOnly(new Statement.InGroup("staff", dora));
    }

    @Test
    void ofAStolenAdministratorOnlyWhatClosesStays() {
        Statement own = new Statement.Allow(new Subject.All(), new Subject.All(), Ports.DNS.ranges().getFirst());
        add(alpha, own);
        beta.learn(alpha).decide(
                new Change.Amend(List.of(new Statement.Closed()), List.of(), false, Change.Amend.Form.BY_PORTS, null));
        add(beta, rule);
        alpha.learn(beta).vote(new Change.Proposal(null, beta.key, true, null), null, recovery);

        assertThat(statements(alpha)).containsOnly(new Statement.Closed(), own);
    }

    @Test
    void aLargeChangeTakesEffectAsAWhole() {
        alpha.decide(
                new Change.Amend(List.of(), List.of(new Statement.Closed()), true, Change.Amend.Form.BY_PORTS, null));
        assertThat(statements(alpha)).isEmpty();

        add(alpha, rule);
        assertThat(statements(alpha)).containsOnly(new Statement.Closed(), rule);
    }

    private Statement.Device device(Signer home, Instant expires) {
        return new Statement.Device(Identity.generate(random).publicKey(), "phone", home.key,
                List.of(Prefix.parse("10.99.0.17/32").orThrow()), expires);
    }

    @Test
    void aDeviceEndsByItsExpiryAndByItsRemovalAlsoAgainstAConcurrentChange() {
        Statement.Device phone = device(alpha, Signer.TIME.plusSeconds(60));
        add(alpha, phone, new Statement.InGroup("staff", phone.key()));
        assertThat(statements(alpha)).hasSize(2);
        assertThat(at(alpha, phone.expires()).removedDevices()).containsOnly(phone.key());

        remove(beta.learn(alpha), phone);
        add(alpha, new Statement.Device(phone.key(), "phone", alpha.key, phone.prefixes(), null));
        assertThat(statements(alpha.learn(beta))).isEmpty();
        assertThat(at(alpha, Signer.TIME).removedDevices()).containsOnly(phone.key());
    }

    @Test
    void renameOfADeviceDoesNotUndoAConcurrentExpiry() {
        Statement.Device phone = device(alpha, null);
        Instant end = Signer.TIME.plusSeconds(60);
        add(alpha, phone);
        beta.learn(alpha);
        add(alpha, new Statement.Device(phone.key(), phone.name(), phone.home(), phone.prefixes(), end));
        add(beta, phone.named("mobile"));
        add(beta, phone.named("handy"));
        assertThat(at(alpha.learn(beta), end).removedDevices()).containsOnly(phone.key());
        add(beta.learn(alpha), phone);
        assertThat(at(beta, end).removedDevices()).isEmpty();
    }

    @Test
    void deviceGivesWayToAHostThatGotItsNameAtTheSameTime() {
        Statement.Device phone = device(alpha, null).named("dora");
        add(alpha, phone);
        beta.admit("dora", random);
        assertThat(at(alpha.learn(beta), Signer.TIME).members()).extracting(Party::name).doesNotHaveDuplicates()
                .contains("dora", TakenNames.withKey("dora", phone.key()));
    }

    /** Earlier versions store any bytes of this kind, and the logs of all versions must be the same. */
    @Test
    void damagedStatementsAreLeftOutAndNeverMakeADecisionInvalid() {
        List<Statement> all = List.of(new Statement.Closed(), rule, new Statement.Group("staff"),
                device(alpha, Signer.TIME),
                new Statement.InGroup("staff", carl.key), new Statement.Name("wiki", new Subject.Host(beta.key)),
                new Statement.Test(new Subject.Group("staff"), new Subject.Name("wiki"), Ports.ALL, false),
                new Statement.Allow(new Subject.Network(Prefix.parse("fd00::/8").orThrow()), new Subject.Internet(),
                        Ports.ALL),
                new Statement.Forward("corp.example", IpAddress.parse("192.168.50.1").orThrow()));
        Change.Amend amend = new Change.Amend(all.subList(0, 2), all, true, Change.Amend.Form.BY_PORTS, null);
        byte[] sound = ChangeCodec.write(amend, new WireWriter(1)).toArray();
        assertThat(ChangeCodec.read(new WireReader(sound, 0, sound.length))).isEqualTo(amend);

        for (int i = 0; i < 5_000; i++) {
            byte[] damaged = Arrays.copyOf(sound, random.nextInt(2, sound.length + 9));
            damaged[random.nextInt(1, damaged.length)] = (byte) random.nextInt();
            WireReader reader = new WireReader(damaged, 0, damaged.length);
            Policy policy = new Policy(((Change.Amend) ChangeCodec.read(reader)).added());
            Parties nobody = new Parties(List.of(), List.of());

            assertThat(reader.isFaulty()).isFalse();
            assertThat(PolicyText.of(policy, nobody, new PolicyWords(policy, nobody, "mesh"))).matches("[ -~\n]+");
        }
    }

    @Test
    void networkStaysWithdrawnAsFarAsNoLaterGrantCoversIt() {
        List<List<String>> withdrawn = new ArrayList<>();
        for (String granted : List.of("192.168.0.0/24 0.0.0.0/0", "192.168.0.0/25", "0.0.0.0/0", "192.168.0.0/23")) {
            alpha.decide(new Change.Grant(carl.key, Prefix.parseList(granted).orThrow(), false));
            withdrawn.add(WithdrawnNetworks.of(alpha.replay(), alpha.key).of(carl.key).stream().map(Prefix::toString)
                    .toList());
        }
        assertThat(withdrawn).containsExactly(List.of(), List.of("192.168.0.128/25"),
                List.of("192.168.0.0/24", "192.168.0.0/25"), List.of());
    }

    @Test
    void dhtIsOnOnlyByADecisionThatKnewAllAgainstIt() {
        alpha.decide(new Change.UseDht(true));
        beta.learn(alpha);
        beta.decide(new Change.UseDht(false));
        alpha.decide(new Change.UseDht(true));
        alpha.decide(new Change.UseDht(true));
        assertThat(DhtChoice.of(alpha.replay())).returns(true, DhtChoice::isOn).returns(0, DhtChoice::turnedOff);

        alpha.learn(beta);
        assertThat(DhtChoice.of(alpha.replay())).returns(false, DhtChoice::isOn).returns(1, DhtChoice::turnedOff);
        alpha.decide(new Change.UseDht(true));
        assertThat(DhtChoice.of(alpha.replay()).isOn()).isTrue();
    }
}
