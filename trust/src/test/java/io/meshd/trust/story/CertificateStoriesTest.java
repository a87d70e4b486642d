package io.meshd.trust.story;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.CertificateCommands;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.certificates.CertificateKey;
import io.meshd.trust.certificates.CertificateRequests;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.replay.RootChoice;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random stories of three years, with clocks that are a day wrong. The JDK judges whether the name always has a valid
 * certificate. Hosts 0 to 3 can be administrators, and 4 and 5 both want to serve the name.
 */
@Tag("slow")
class CertificateStoriesTest {

    private static final String NAME = "wiki";
    private static final int DAYS = 3 * 365;
    private static final int STEP_DAYS = 5;

    private final List<Integer> administrators = new ArrayList<>(List.of(0));
    private final Queue<Integer> spare = new ArrayDeque<>(List.of(1, 2, 3));
    private final List<String> told = new ArrayList<>();
    private final List<Server> servers = List.of(new Server(4), new Server(5));
    private SimulatedHosts hosts;
    private SplittableRandom random;
    private Server owner = servers.getFirst();
    /** The root that a browser has. */
    private MeshRoot trusted;
    private int day;

    private final class Server implements CertificateRequests.Store {
        final int number;
        final CertificateRequests requests = new CertificateRequests(this);
        List<X509Certificate> chain = List.of();
        int saved;

        Server(int number) {
            this.number = number;
        }

        @Override
        public Bytes key(String name, MeshRoot root) {
            return CertificateKey.of(BigInteger.valueOf(number)).point();
        }

        @Override
        @SuppressWarnings("JavaUtilDate")
        public Instant expires(String name, MeshRoot root) {
            return !chain.isEmpty() && chain.getFirst().getIssuerX500Principal().getName().endsWith(root.issuerName())
                    ? chain.getFirst().getNotAfter().toInstant()
                    : null;
        }

        @Override
        public void save(String name, String pem) {
            assertThat(this).as("who gets a certificate in %s", told).isSameAs(owner);
            chain = parse(pem);
            saved++;
        }

        RootChoice choice() {
            return machine(number).daemon.state.map().certificates();
        }

        /** Unlike a daemon, it asks all its peers, also for a name that it does not own. */
        void ask() throws Exception {
            StoryMachine own = machine(number);
            List<PublicKey> issuers = own.sessions.keySet().stream()
                    .filter(key -> number != owner.number || choice().administrators().contains(key)).sorted().toList();
            for (CertificateRequests.Request request : requests.poll(hosts.network.nanos, own.now(),
                    new CertificateRequests.Situation(choice().root(), Set.of(NAME), issuers))) {
                StoryDaemon issuer = own.sessions.get(request.issuer()).daemon;
                requests.handle(request.issuer(),
                        new CertificateCommands(issuer.keeper, issuer.look()).issue(own.key(), request.frame(), random),
                        own.now());
                issuer.settle();
                hosts.settle(() -> true);
            }
        }
    }

    static LongStream seeds() {
        return TestSeeds.of(4);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theOwnerOfANameAloneHasAValidCertificateForYears(long seed) throws Exception {
        found(seed);
        while (day < DAYS) {
            int one = administrators.get(random.nextInt(administrators.size()));
            switch (random.nextInt(6)) {
                case 0 -> moveName(servers.get(random.nextInt(2)));
                case 1 -> stopAdministrators();
                case 2 -> replace(one, random.nextBoolean());
                case 3 -> play(Step.Kind.RENEW, one, one, Step.RECOVERY);
                case 4 -> hosts.network.hosts.forEach(host -> host.hoursAhead = 24 * random.nextInt(-1, 2));
                default -> play(Step.Kind.RENEW, owner.number, owner.number, 0);
            }
            pass(random.nextInt(STEP_DAYS, 100));
            assertThat(owner.requests.problem(NAME, machine(owner.number).now(), PublicKey::peerId)).as("%s", told)
                    .isNull();
        }
        assertThat(servers.stream().mapToInt(server -> server.saved).sum()).isBetween(DAYS / 60, DAYS / 20);
    }

    @Test
    void withoutAdministratorsTheHostWarnsLongBeforeTheEnd() throws Exception {
        found(0);
        administrators.forEach(one -> play(Step.Kind.STOP, one, one, 0));
        pass(50);

        assertThat(owner.requests.problem(NAME, machine(owner.number).now(), PublicKey::peerId))
                .contains("valid only until 2030-04-01", "no administrator");
    }

    @Test
    void ofTwoRootsThatWereMadeApartTheOlderStays() throws Exception {
        found(0);
        play(Step.Kind.PARTITION, 0, 0, 1);
        trusted = newRoot(0);
        MeshRoot younger = newRoot(1);
        assertThat(owner.choice().root()).isEqualTo(younger);

        play(Step.Kind.PARTITION, 0, 0, 0);
        play(Step.Kind.STOP, 0, 0, 0);
        pass(STEP_DAYS);

        assertThat(owner.choice().former()).contains(younger);
    }

    @Test
    void anAdministratorWithAWrongYearIssuesNothing() throws Exception {
        found(0);
        administrators.forEach(one -> play(Step.Kind.CLOCK, one, one, 1));
        pass(50);

        assertThat(owner.saved).isOne();
        assertThat(owner.requests.problem(NAME, machine(owner.number).now(), PublicKey::peerId))
                .contains("set their clocks");
    }

    private void found(long seed) throws Exception {
        random = new SplittableRandom(seed);
        hosts = new SimulatedHosts(new Story(seed, 6, List.of()));
        for (int guest = 1; guest < 6; guest++) {
            play(Step.Kind.INVITE, 0, guest, 0);
            play(Step.Kind.JOIN, 0, guest, 0);
        }
        moveName(owner);
        pass(STEP_DAYS);
        appoint();
    }

    private void appoint() {
        administrators.add(spare.remove());
        play(Step.Kind.ADMIN_ADD, administrators.getFirst(), administrators.getLast(), Step.RECOVERY);
    }

    private void stopAdministrators() throws Exception {
        administrators.forEach(one -> play(Step.Kind.STOP, one, one, 0));
        pass(random.nextInt(30, 46));
        administrators.forEach(one -> play(Step.Kind.START, one, one, 0));
    }

    private void replace(int gone, boolean isStolen) throws Exception {
        if (spare.isEmpty()) {
            return;
        }
        administrators.remove(Integer.valueOf(gone));
        List<MeshRoot> known = new ArrayList<>(List.of(trusted));
        if (isStolen) {
            play(Step.Kind.THEFT, gone, gone, 0);
            if (random.nextBoolean()) {
                known.add(newRoot(gone));
            }
            play(Step.Kind.UNTRUST, administrators.getFirst(), gone, Step.RECOVERY | Step.SINCE);
            assertThat(owner.choice().former()).as("%s", told).containsAll(known);
            trusted = null;
        } else {
            play(Step.Kind.STOP, gone, gone, 0);
            pass(random.nextInt(200));
            play(Step.Kind.ADMIN_REMOVE, administrators.getFirst(), gone, Step.RECOVERY);
        }
        appoint();
    }

    private MeshRoot newRoot(int host) throws Exception {
        StoryDaemon daemon = machine(host).daemon;
        MeshRoot root = new CertificateCommands(daemon.keeper, daemon.look()).newRoot(random);
        daemon.settle();
        hosts.settle(() -> true);
        return root;
    }

    private void moveName(Server to) throws Exception {
        told.add("day " + day + ": the name moves to " + to.number);
        owner = to;
        StoryDaemon daemon = machine(administrators.getFirst()).daemon;
        PolicyCommands commands = new PolicyCommands(daemon.keeper, daemon.look());
        Policy before = commands.present().policy();
        commands.amend(before, before.without(Statement.Name.class::isInstance)
                .with(List.of(new Statement.Name(NAME, new Subject.Host(machine(to.number).key())))));
        daemon.settle();
        hosts.settle(() -> true);
    }

    private void pass(int days) throws Exception {
        for (int end = day + days; day < end; day += STEP_DAYS) {
            for (Server server : List.of(owner, servers.getFirst(), servers.getLast())) {
                hosts.network.pass(Duration.ofMinutes(5));
                server.ask();
            }
            trusted = trusted == null ? owner.choice().root() : trusted;
            assertThat(owner.choice().root()).as("the root on day %d of %s", day, told).isNotNull().isEqualTo(trusted);
            assertValid(-1);
            assertValid(STEP_DAYS + 1);
            hosts.network.nanos += Duration.ofDays(STEP_DAYS).toNanos();
        }
    }

    private void assertValid(int daysAhead) throws GeneralSecurityException {
        PKIXParameters browser = new PKIXParameters(Set.of(new TrustAnchor(parse(trusted.pem()).getFirst(), null)));
        browser.setRevocationEnabled(false);
        browser.setDate(
                Date.from(StoryMachine.BEGINNING.plusNanos(hosts.network.nanos).plus(Duration.ofDays(daysAhead))));
        assertThat(owner.chain).as("%s", told).hasSize(2);
        assertThatCode(() -> CertPathValidator.getInstance("PKIX")
                .validate(CertificateFactory.getInstance("X.509").generateCertPath(owner.chain), browser))
                .as("day %d of %s", day, told).doesNotThrowAnyException();
    }

    private static List<X509Certificate> parse(String pem) {
        try {
            return CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(pem.getBytes(US_ASCII))).stream()
                    .map(X509Certificate.class::cast).toList();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(pem, e);
        }
    }

    private void play(Step.Kind kind, int host, int subject, int number) {
        Step step = new Step(kind, host, subject, number);
        told.add("day " + day + ": " + step);
        assertThat(hosts.play(step)).as("%s", told).isNotEqualTo(Step.Answer.REFUSED);
        hosts.settle(() -> true);
    }

    private StoryMachine machine(int number) {
        return hosts.network.hosts.get(number);
    }
}
