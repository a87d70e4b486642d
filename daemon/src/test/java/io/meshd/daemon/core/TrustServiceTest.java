package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Invited;
import io.meshd.config.Overrides;
import io.meshd.config.Revocations;
import io.meshd.config.TrustStore;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.IntroductionSet;
import io.meshd.protocol.Removal;
import io.meshd.trust.HostCommands;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every host that an administrator admits has a trust file. When none admits it any more, the file is removed. */
@Tag("slow")
final class TrustServiceTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");

    @TempDir
    private Path directory;

    private final SplittableRandom random = new SplittableRandom(4);
    private final Identity alpha = Identity.generate(random);
    private final Identity beta = Identity.generate(random);
    private final EventLog log = new EventLog();
    private final List<Prefix> networks = new ArrayList<>();
    private HostNetworks host = _ -> networks;
    private Home home = Home.at(Path.of("/"));
    private Instant now = NOW;
    private Snapshot running;
    private TrustService service;

    /** Starts a daemon, in place of the one that ran. */
    private void start() throws IOException {
        running = snapshot();
        service = TrustOnDisk.service(home, () -> now, new Inbox(), log, () -> running, own -> host.beside(own));
    }

    @BeforeEach
    void configure() throws IOException {
        home = Home.at(directory.resolve("home"));
        Files.createDirectories(home.state());
        Files.createDirectories(home.operatorTrust());
        Files.writeString(home.config(),
                "[node]\nname = \"gamma\"\nnetwork_id = \"home-net\"\n[tun]\nenabled = false\n");
        start();
        trust("alpha", alpha, "introducer ");
    }

    private void trust(String name, Identity who, String options) throws IOException {
        Files.writeString(file(name), options + new OpenSshKey(who.publicKey(), "").line() + "\n");
    }

    /** Changes the entry in a file, and leaves the comments. */
    private void edit(String name, String text, String replacement) throws IOException {
        Files.write(file(name), Files.readAllLines(file(name)).stream()
                .map(line -> line.startsWith("#") ? line : line.replace(text, replacement)).toList());
    }

    private Path file(String name) {
        return home.operatorTrust().resolve(name + ".pub");
    }

    private Snapshot snapshot() {
        try {
            var snapshot = new ConfigurationSources(home, new ConfigLoader(home, null, Overrides.NONE), () -> now)
                    .load();
            log.names(snapshot.names(), snapshot.tunnelNames());
            return snapshot;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private Introduction says(Identity introducer, Identity of, String name, String... prefixes) {
        return Introduction.sign(introducer, of.publicKey(), "home-net", name,
                Stream.of(prefixes).map(text -> Prefix.parse(text).orThrow()).toList(), true, 1);
    }

    private void hear(Identity introducer, Introduction... introductions) {
        settle();
        service.heard(introducer.publicKey(), List.of(introductions));
    }

    /** Does what the trust watcher causes. */
    private void settle() {
        service.follow(snapshot());
    }

    /** Whether the daemon would try again by itself. Only then does it ask for the host's networks. */
    private boolean triesAgain() {
        HostNetworks before = host;
        AtomicBoolean isAsked = new AtomicBoolean();
        host = own -> {
            isAsked.set(true);
            return before.beside(own);
        };
        service.tick(true);
        host = before;
        return isAsked.get();
    }

    private PublicKey trustedAs(String name) {
        return snapshot().trust().peers().stream().filter(peer -> peer.name().equals(name)).map(TrustedPeer::key)
                .findFirst().orElseThrow();
    }

    @Test
    void introducedPeerHasAFileThatNamesTheIntroducer() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24"));
        assertThat(trustedAs("beta")).isEqualTo(beta.publicKey());
        assertThat(Files.readString(file("beta"))).startsWith("# introduced by alpha, " + alpha.publicKey().peerId())
                .contains("\nprefix=\"10.42.1.0/24\",relay ssh-ed25519 ");
        assertThat(snapshot().trust().peers().stream().filter(TrustedPeer::introducer).map(TrustedPeer::name))
                .containsExactly("alpha");
        byte[] before = Files.readAllBytes(file("beta"));
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24"));
        assertThat(Files.readAllBytes(file("beta"))).isEqualTo(before);
    }

    @Test
    void withdrawnIntroductionTakesTheFileAway() {
        hear(alpha, says(alpha, beta, "beta"));
        hear(alpha);
        assertThat(file("beta")).doesNotExist();
        assertThat(file("alpha")).exists();
    }

    @Test
    void introducerThatLosesFlagOrTrustTakesItsPeersWithIt() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        trust("alpha", alpha, "");
        settle();
        assertThat(file("beta")).doesNotExist();
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(file("beta")).as("said before, and heard afterwards").doesNotExist();

        trust("alpha", alpha, "introducer ");
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(file("beta")).exists();
        Files.delete(file("alpha"));
        settle();
        assertThat(file("beta")).doesNotExist();
    }

    @Test
    void whileTheIntroducerIsAwayNothingChanges() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        // The new daemon has not received any introductions yet.
        start();
        settle();
        assertThat(file("beta")).exists();
    }

    @Test
    void administratorRemovesNoAdministratorOfAnotherMesh() throws Exception {
        Identity omega = Identity.generate(random);
        trust("omega", omega, "introducer ");
        long later = System.currentTimeMillis() + 3_600_000;
        DecisionStore store = new DecisionStore(snapshot().identity().publicKey(), "home-net");
        store.trust("home-net", List.of(alpha.publicKey(), omega.publicKey()), List.of());
        store.add(Removal.sign(alpha, omega.publicKey(), "home-net", later));
        settle();
        service.heard(store.view());
        assertThat(file("omega")).as("trusted by the operator").exists();

        // Alpha decided together with two others, who have voted it out.
        store.add(alpha.publicKey(), AdministratorList.of("home-net", 0, keys(alpha, beta, omega), key(beta))
                .votedBy(alpha, 1), true);
        store.add(alpha.publicKey(), AdministratorList.of("home-net", 1, keys(beta, omega), key(beta))
                .votedBy(beta, 2).votedBy(omega, 2), false);
        store.add(Removal.sign(beta, alpha.publicKey(), "home-net", later));
        settle();
        service.heard(store.view());
        assertThat(file("alpha")).doesNotExist();
        assertThat(file("omega")).exists();
    }

    private static PublicKey key(Identity one) {
        return one.publicKey();
    }

    private static List<PublicKey> keys(Identity... all) {
        return Stream.of(all).map(Identity::publicKey).toList();
    }

    @Test
    void secondIntroducerKeepsWhomTheFirstWithdraws() throws Exception {
        Identity delta = Identity.generate(random);
        trust("delta", delta, "introducer ");
        hear(alpha, says(alpha, beta, "beta"));
        hear(delta, says(delta, beta, "beta"));
        hear(alpha);
        assertThat(Files.readString(file("beta"))).startsWith("# introduced by delta");
    }

    @Test
    void untrustedPeerIsNotBroughtBack() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        Revocations.of(home).add(beta.publicKey(), NOW);
        Files.delete(file("beta"));
        hear(alpha, says(alpha, beta, "beta"));
        settle();
        assertThat(file("beta")).doesNotExist();
    }

    @Test
    void prefixThatSomebodyElseHasIsLeftOutWithOneWarning() throws Exception {
        Identity other = Identity.generate(random);
        trust("omega", other, "prefix=\"10.42.1.0/25\" ");
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24", "10.42.2.0/24"));
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24", "10.42.2.0/24"));
        assertThat(prefixes("beta")).containsExactly("10.42.2.0/24");
        assertThat(log.warnings()).singleElement().asString()
                .contains("alpha admits beta with 10.42.1.0/24, which was left out", "omega");

        Files.delete(file("omega"));
        settle();
        assertThat(prefixes("beta")).containsExactlyInAnyOrder("10.42.1.0/24", "10.42.2.0/24");
        assertThat(log.warnings()).isEmpty();

        trust("omega", other, "prefix=\"10.42.3.0/24\" ");
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24", "10.42.3.0/24"));
        assertThat(prefixes("beta")).containsExactly("10.42.1.0/24");
    }

    @Test
    void whatTheOperatorAllowsAPeerHoldsWhenItIsIntroducedAgain() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        edit("beta", "relay", "accept=\"tcp/22\",relay");
        settle();

        hear(alpha);
        assertThat(file("beta")).doesNotExist();
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(file("beta")).content().contains("accept=\"tcp/22\"");
    }

    @Test
    void takenNameGetsABeginningOfTheKeyAndAKnownKeyIsLeftAlone() throws Exception {
        Identity other = Identity.generate(random);
        trust("beta", other, "");
        hear(alpha, says(alpha, beta, "beta"), says(alpha, other, "renamed", "10.9.0.0/16"));
        String longer = "beta-" + beta.publicKey().peerId().substring(0, 6);
        assertThat(trustedAs(longer)).isEqualTo(beta.publicKey());
        assertThat(trustedAs("beta")).isEqualTo(other.publicKey());
        assertThat(file("renamed")).doesNotExist();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void lookThatFailsTakesNothingAwayAndIsTriedAgain() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24"));
        String before = Files.readString(file("beta"));
        host = _ -> {
            throw new IOException("too many open files");
        };
        settle();
        assertThat(log.warnings()).singleElement().asString().contains("too many open files");
        assertThat(triesAgain()).isTrue();
        host = _ -> networks;
        assertThat(triesAgain()).isTrue();
        assertThat(log.warnings()).isEmpty();
        assertThat(triesAgain()).isFalse();

        host = _ -> {
            throw new IllegalStateException("a defect");
        };
        assertThatThrownBy(this::settle).hasMessage("a defect");
        assertThat(file("beta")).hasContent(before.strip());
        host = _ -> networks;
        assertThat(triesAgain()).isTrue();
        assertThat(triesAgain()).isFalse();
    }

    @Test
    void defaultRouteIsForTheOperatorToGrant() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "0.0.0.0/0", "10.42.1.0/24", "::/0"));
        assertThat(Files.readString(file("beta"))).contains("\nprefix=\"10.42.1.0/24\",relay ssh-ed25519 ");
        hear(alpha, says(alpha, beta, "beta", "0.0.0.0/0", "10.42.1.0/24", "::/0"));
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void forgedForeignAndOwnIntroductionsAreIgnored() throws Exception {
        Snapshot snapshot = snapshot();
        Introduction honest = says(alpha, beta, "beta");
        Introduction forged = new Introduction(honest.introducer(), honest.node(), "home-net", "root",
                honest.prefixes(), true, false, 1, honest.signature());
        Introduction foreign = Introduction.sign(alpha, beta.publicKey(), "office", "beta", List.of(), false, 1);
        Introduction self = Introduction.sign(alpha, snapshot.identity().publicKey(), "home-net", "gamma", List.of(),
                false,
                1);
        hear(alpha, forged, foreign, self);
        assertThat(files()).containsExactly(file("alpha"));
    }

    @Test
    void keyThatIsNoneIsIgnored() throws Exception {
        PublicKey neutral = PublicKey.of(bytes(1));
        PublicKey noPoint = PublicKey.of(bytes(2));
        hear(alpha, Introduction.sign(alpha, neutral, "home-net", "neutral", List.of(), false, 1),
                Introduction.sign(alpha, noPoint, "home-net", "none", List.of(), false, 1), says(alpha, beta, "beta"));
        assertThat(files()).containsExactlyInAnyOrder(file("alpha"), file("beta"));
        assertThat(snapshot().reading().problems()).isEmpty();
    }

    private static byte[] bytes(int first) {
        byte[] bytes = new byte[PublicKey.BYTES];
        bytes[0] = (byte) first;
        return bytes;
    }

    @Test
    void statementsThatContradictEachOtherLeaveTrustWhole() throws Exception {
        Identity delta = Identity.generate(random);
        trust("delta", delta, "introducer ");
        Identity other = Identity.generate(random);
        byte[] twin = beta.publicKey().bytes();
        twin[PublicKey.BYTES - 1] ^= (byte) 0x80;
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24"), says(alpha, beta, "beta-again", "10.42.1.0/24"),
                says(alpha, other, "beta", "10.42.0.0/16"),
                Introduction.sign(alpha, PublicKey.of(twin), "home-net", "twin", List.of(), false, 1));
        hear(delta, says(delta, beta, "delta-says", "10.42.1.0/24"), says(delta, other, "other", "10.43.0.0/16"));
        // Now both introducers name the same key.
        hear(alpha, says(alpha, other, "beta", "10.42.0.0/16"));
        settle();

        assertThat(snapshot().reading().problems()).isEmpty();
        assertThat(trustedAs("delta-says")).isEqualTo(beta.publicKey());
        assertThat(snapshot().trust().peer(other.publicKey())).as("without the prefix of delta-says").isNotNull();
        assertThat(files()).hasSize(4);
    }

    @Test
    void noStatementTakesADerivedAddressFromWhomOthersTrust() throws Exception {
        Identity omega = Identity.generate(random);
        trust("omega", omega, "");
        Prefix derived = Prefix.host(OverlayAddresses.DEFAULT.of(omega.publicKey()).getFirst());
        hear(alpha, says(alpha, beta, "beta", derived.toString()));
        assertThat(prefixes("beta")).isEmpty();
        hear(alpha, says(alpha, beta, "beta", "10.99.0.0/16"));
        assertThat(prefixes("beta")).isEmpty();
        assertThat(log.warnings()).singleElement().asString()
                .contains("alpha admits beta with 10.99.0.0/16, which was left out", "from alpha", "omega");
        TrustedPeer still = snapshot().trust().peer(omega.publicKey());
        assertThat(still).isNotNull().satisfies(peer -> assertThat(peer.prefixes()).contains(derived));
    }

    @Test
    void peerThatIsTrustedLaterGetsItsDerivedAddressBack() throws Exception {
        Identity omega = Identity.generate(random);
        Prefix derived = Prefix.host(OverlayAddresses.DEFAULT.of(omega.publicKey()).getFirst());
        hear(alpha, says(alpha, beta, "beta", derived.toString()));
        assertThat(prefixes("beta")).containsExactly(derived.toString());

        trust("omega", omega, "");
        hear(alpha, says(alpha, beta, "beta", derived.toString()));

        assertThat(prefixes("beta")).isEmpty();
        TrustedPeer owner = snapshot().trust().peer(omega.publicKey());
        assertThat(owner).isNotNull().satisfies(peer -> assertThat(peer.prefixes()).contains(derived));
    }

    @Test
    @Tag("long")
    void asManyAsAnIntroducerMayNameAreAdmittedInOneGo() throws Exception {
        Introduction[] all = new Introduction[IntroductionSet.INTRODUCTIONS_MAX];
        for (int i = 0; i < all.length; i++) {
            all[i] = says(alpha, Identity.generate(random), "n" + i);
        }
        hear(alpha, all);
        assertThat(files()).hasSize(1 + all.length);
        hear(alpha);
        assertThat(files()).containsExactly(file("alpha"));
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(home.operatorTrust())) {
            return files.toList();
        }
    }

    @Test
    void trustThatHasExpiredIsNotBroughtBack() throws Exception {
        trust("beta", beta, "expires=\"2026-11-21T13:00:00Z\" ");
        hear(alpha, says(alpha, beta, "beta"));
        now = Instant.parse("2026-11-21T13:00:00Z");
        settle();
        assertThat(files()).containsExactlyInAnyOrder(file("alpha"), file("beta"));
        assertThat(snapshot().trust().peer(beta.publicKey())).isNull();

        // The peer also stays untrusted when the operator deletes the expired file.
        Files.delete(file("beta"));
        settle();
        assertThat(files()).containsExactly(file("alpha"));
    }

    @Test
    void removedFileIsNotWrittenAgainUntilTheOperatorTrustsTheKeyAnew() throws Exception {
        Identity delta = Identity.generate(random);
        trust("delta", delta, "");
        hear(alpha, says(alpha, beta, "beta"), says(alpha, delta, "delta"));
        Files.delete(file("beta"));
        Files.delete(file("delta"));
        settle();
        hear(alpha, says(alpha, beta, "beta"), says(alpha, delta, "delta"));
        assertThat(files()).containsExactly(file("alpha"));
        assertThat(log.warnings()).isEmpty();

        trust("beta", beta, "");
        settle();
        assertThat(Revocations.of(home).read()).containsOnlyKeys(delta.publicKey());
    }

    @Test
    void fileThatIsRemovedWhileNoDaemonRunsIsNotWrittenAgain() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        Files.delete(file("beta"));
        start();
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(file("beta")).doesNotExist();
    }

    @Test
    void whomAnIntroducerWithdrewItCanIntroduceAgain() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        hear(alpha);
        start();
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(file("beta")).exists();
    }

    @Test
    void removalHoldsWhereTheStateCannotBeWritten() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        // A file in place of the directory makes writing fail for root too.
        Path state = home.state();
        Files.move(state, state.resolveSibling("old"));
        Files.writeString(state, "");
        Files.delete(file("beta"));
        settle();
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(file("beta")).doesNotExist();
        assertThat(log.warnings()).singleElement().asString().contains("untrusted keys are known only until");

        Files.delete(state);
        Files.createDirectory(state);
        settle();
        assertThat(Revocations.of(home).read()).containsOnlyKeys(beta.publicKey());
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void theInternetAndTheHostsOwnNetworksAreForTheOperatorToGrant() throws Exception {
        networks.add(Prefix.parse("192.168.1.0/24").orThrow());
        hear(alpha, says(alpha, beta, "beta", "0.0.0.0/5", "128.0.0.0/1", "2000::/3", "192.168.0.0/16", "10.42.1.0/24",
                "192.168.7.0/24", "10.99.7.0/24"));
        assertThat(Files.readString(file("beta")))
                .contains("\nprefix=\"10.42.1.0/24,192.168.7.0/24,10.99.7.0/24\",relay ssh-ed25519 ");
        assertThat(log.warnings()).singleElement().asString().contains(
                "alpha admits beta with 0.0.0.0/5, 128.0.0.0/1, 2000::/3, 192.168.0.0/16. Only you can grant that",
                ": `meshd trust beta --add --prefix 0.0.0.0/5,128.0.0.0/1,2000::/3,192.168.0.0/16`");
    }

    @Test
    void repeatedPrefixCountsOnce() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24", "10.42.1.0/24", "10.42.1.0/25"));
        assertThat(Files.readString(file("beta"))).contains("\nprefix=\"10.42.1.0/24,10.42.1.0/25\",relay ");
    }

    @Test
    void keyOfAGuestIsRefused() throws Exception {
        service.invitations(
                List.of(new Invited(beta.publicKey(), "", List.of(), false, NOW, NOW.plusSeconds(60), null, null, 0,
                        false)));
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(files()).containsExactly(file("alpha"));
        assertThat(log.warnings()).singleElement().asString().contains("its key belongs to an invitation");
    }

    @Test
    void faultInTheFileOfAnIntroducerCostsNobodyElse() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24"));
        Files.writeString(file("alpha"), "no key\n");
        start();
        settle();
        assertThat(file("beta")).exists();

        Files.delete(file("alpha"));
        settle();
        assertThat(file("beta")).doesNotExist();
    }

    @Test
    void untrustedIntroducerTakesItsPeersWithItWhateverOtherFilesSay() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        Files.writeString(file("delta"), "no key\n");
        settle();
        assertThat(file("beta")).exists();

        Revocations.of(home).add(alpha.publicKey(), NOW);
        Files.delete(file("alpha"));
        settle();
        assertThat(file("beta")).doesNotExist();
    }

    /** Makes this host the administrator of a mesh that has alpha and the host that it has invited. */
    private void invite(Identity newcomer, String name, String... prefixes) throws ControlException {
        PublicKey guest = Identity.generate(random).publicKey();
        service.command((keeper, local) -> {
            HostCommands hosts = new HostCommands(keeper, local);
            hosts.invite(new Change.Invite(guest, "", null), false, List.of(), null);
            return Objects.requireNonNull(hosts.join(guest, new Facts(newcomer.publicKey(), name,
                    Stream.of(prefixes).map(text -> Prefix.parse(text).orThrow()).toList(), true, null).entry()));
        });
    }

    /** What the decisions of this host say about another one. */
    private Roster.Host decided(Identity about) throws ControlException {
        return service.ask((keeper, _) -> Objects
                .requireNonNull(keeper.meshes().deciding().getFirst().roster().host(about.publicKey())));
    }

    private int decisions() throws ControlException {
        return service.ask((keeper, _) -> ((LoggedMesh) keeper.meshes().deciding().getFirst()).replay().entries())
                .size();
    }

    @Test
    void editOfAnAdministratorIsSignedOnce() throws Exception {
        Identity phone = Identity.generate(random);
        invite(beta, "beta");
        int before = decisions();
        trust("phone", phone, "");
        settle();
        start();
        settle();
        assertThat(decisions()).isEqualTo(before + 1);

        Files.move(file("phone"), file("tablet"));
        settle();
        settle();
        assertThat(decided(phone).name()).isEqualTo("tablet");
        assertThat(decisions()).isEqualTo(before + 2);
    }

    @Test
    void faultInTheFileOfAnInvitedPeerWithdrawsNobody() throws Exception {
        invite(beta, "beta", "10.42.1.0/24");
        Files.writeString(file("beta"), "no key\n");
        for (int start = 0; start < 2; start++) {
            start();
            settle();
            now = now.plusSeconds(60);
            settle();
            assertThat(decided(beta).isIn()).isTrue();
            assertThat(decided(beta).facts(OverlayAddresses.DEFAULT)).isEqualTo(
                    new Facts(beta.publicKey(), "beta", List.of(Prefix.parse("10.42.1.0/24").orThrow()), true, null));
        }

        Files.delete(file("beta"));
        settle();
        assertThat(decided(beta).isIn()).as("an editor may put the file back").isTrue();
        now = now.plusSeconds(60);
        service.tick(false);
        assertThat(decided(beta).state()).isEqualTo(Roster.State.REMOVED);
        assertThat(decided(alpha).isIn()).isTrue();
    }

    @Test
    void expiryThatWasSetWhileNoDaemonRanIsDecidedForAll() throws Exception {
        invite(beta, "beta");
        trust("beta", beta, "relay,expires=\"2026-11-21T13:00:00Z\" ");
        now = Instant.parse("2100-01-01T00:00:00Z");
        start();
        settle();
        assertThat(decided(beta).admitted().isExpired(now)).isTrue();
    }

    @Test
    void secondEntryThatExpiredWhileNoDaemonRanEndsTheHostForAll() throws Exception {
        invite(beta, "beta");
        trust("beta-again", beta, "expires=\"2026-11-21T13:00:00Z\" ");
        now = Instant.parse("2100-01-01T00:00:00Z");
        start();
        settle();
        assertThat(snapshot().trust().peer(beta.publicKey())).isNull();
        assertThat(decided(beta).admitted().isExpired(now)).isTrue();
    }

    @Test
    void onlyAdministratorsNameTheirOwnPrefixes() throws Exception {
        trust("beta", beta, "");
        hear(alpha, says(alpha, alpha, "alpha", "10.99.0.16/28"), says(alpha, beta, "beta", "10.99.0.32/28"),
                says(beta, beta, "beta", "10.99.0.48/28"));

        assertThat(service.map().deviceBlocks()).containsOnlyKeys(alpha.publicKey())
                .containsValue(List.of(Prefix.parse("10.99.0.16/28").orThrow()));
    }

    @Test
    void introducedFileFollowsItsIntroducerAndKeepsWhatTheOperatorChanged() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "10.42.0.0/16"));
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24"));
        assertThat(Files.readString(file("beta"))).contains("\nprefix=\"10.42.1.0/24\",relay ");
        edit("beta", ",relay", "");
        hear(alpha, says(alpha, beta, "beta", "10.42.0.0/16"));
        assertThat(Files.readString(file("beta"))).contains("\nprefix=\"10.42.0.0/16\" ssh-ed25519 ");
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void prefixThatAnIntroducerTakesBackIsTakenBackHere() throws Exception {
        for (String prefix : List.of("192.168.7.0/24", "10.42.0.0/16")) {
            hear(alpha, says(alpha, beta, "beta", prefix, "10.99.7.0/24"));
            assertThat(prefixes("beta")).containsExactly(prefix, "10.99.7.0/24");
            // Meanwhile this host has joined a network that changes the limits for introducers.
            networks.add(Prefix.parse(prefix).orThrow());
            hear(alpha, says(alpha, beta, "beta", "10.99.7.0/24"));
            assertThat(prefixes("beta")).containsExactly("10.99.7.0/24");
            hear(alpha, says(alpha, beta, "beta"));
            assertThat(prefixes("beta")).isEmpty();
            networks.clear();
        }
    }

    @Test
    void fileOfAnEarlierVersionFollowsItsIntroducer() throws Exception {
        writeEarlierFile(says(alpha, beta, "beta", "192.168.7.0/24", "192.168.8.0/24", "10.99.7.0/24"),
                "192.168.7.0/24,10.99.7.0/24");
        hear(alpha, says(alpha, beta, "beta", "10.99.7.0/24", "192.168.8.0/24", "192.168.9.0/24"));
        // The operator may have removed the missing prefix, so it is not added again.
        assertThat(prefixes("beta")).containsExactly("10.99.7.0/24", "192.168.9.0/24");
        assertThat(file("beta")).content().containsOnlyOnce("# introduced by").doesNotContain("# statement");
    }

    /** Writes beta's trust file as the first version did, which did not note what it left out. */
    private void writeEarlierFile(Introduction statement, String prefixes) throws IOException {
        Files.writeString(file("beta"), """
                # introduced by alpha, %s
                # statement: %s
                prefix="%s",relay %s
                """.formatted(alpha.publicKey().peerId(), Base64.getEncoder().encodeToString(statement.encode()),
                prefixes, new OpenSshKey(beta.publicKey(), "beta").line()));
    }

    private List<String> prefixes(String name) {
        return snapshot().trust().peers().stream().filter(peer -> peer.name().equals(name))
                .flatMap(peer -> peer.entry().prefixes().stream()).map(Prefix::toString).toList();
    }

    @Test
    void whatAnEarlierVersionGrantedIsTakenBackBeforeAnybodyIsHeard() throws Exception {
        writeEarlierFile(says(alpha, beta, "beta", "0.0.0.0/5", "128.0.0.0/1", "10.99.7.0/24"),
                "0.0.0.0/5,128.0.0.0/1,10.99.7.0/24,8.8.8.0/24,::/0");
        start();
        settle();

        assertThat(prefixes("beta")).containsExactly("10.99.7.0/24", "8.8.8.0/24", "::/0");
        assertThat(log.warnings()).last().asString().contains(
                "alpha admits beta with 0.0.0.0/5, 128.0.0.0/1. Only you can grant that",
                ": `meshd trust beta --add --prefix 0.0.0.0/5,128.0.0.0/1`");

        // The operator adds one of them to the file again.
        edit("beta", ",::/0", ",::/0,128.0.0.0/1");
        settle();
        assertThat(prefixes("beta")).containsExactly("10.99.7.0/24", "8.8.8.0/24", "::/0", "128.0.0.0/1");
    }

    @Test
    void networkThatThisHostIsInIsNotThePeersUntilItIsLeft() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "192.168.1.0/24", "192.168.7.0/24"));
        Files.writeString(file("beta"), "# my comment\n" + Files.readString(file("beta")));
        edit("beta", "relay", "relay,expires=\"2027-01-01T00:00:00Z\"");
        networks.add(Prefix.parse("192.168.1.0/24").orThrow());
        settle();
        assertThat(prefixes("beta")).containsExactly("192.168.7.0/24");
        assertThat(Files.readString(file("beta"))).startsWith("# my comment\n").contains("expires=");
        assertThat(log.warnings()).singleElement().asString().contains("with 192.168.1.0/24. Only you can grant that");

        networks.clear();
        settle();
        assertThat(prefixes("beta")).containsExactlyInAnyOrder("192.168.1.0/24", "192.168.7.0/24");
        assertThat(file("beta")).content().containsOnlyOnce("# my comment").containsOnlyOnce("# The daemon")
                .doesNotContain("# left out");
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void commentInAnotherEncodingStopsNoChange() throws Exception {
        hear(alpha, says(alpha, beta, "beta", "192.168.1.0/24", "192.168.7.0/24"));
        Files.writeString(file("beta"), "# Büro\n" + Files.readString(file("beta")), StandardCharsets.ISO_8859_1);
        networks.add(Prefix.parse("192.168.1.0/24").orThrow());
        settle();
        assertThat(prefixes("beta")).containsExactly("192.168.7.0/24");
        assertThat(Files.readString(file("beta"))).startsWith("# Büro\n");
    }

    @Test
    void networkThatIsLeftStaysWithWhomTheOperatorGaveItMeanwhile() throws Exception {
        networks.add(Prefix.parse("192.168.1.0/24").orThrow());
        hear(alpha, says(alpha, beta, "beta", "192.168.1.0/24"));
        trust("delta", Identity.generate(random), "prefix=\"192.168.1.0/24\" ");
        networks.clear();
        settle();
        assertThat(prefixes("beta")).isEmpty();
        assertThat(prefixes("delta")).containsExactly("192.168.1.0/24");
        assertThat(log.warnings()).singleElement().asString().contains("which was left out: ", "delta");
    }

    @Test
    void expiredIntroductionStaysForTheOperatorToProlong() throws Exception {
        hear(alpha, says(alpha, beta, "beta"));
        edit("beta", "relay", "relay,expires=\"2026-11-21T13:00:00Z\"");
        settle();
        now = Instant.parse("2026-11-21T13:00:00Z");
        settle();
        assertThat(file("beta")).exists();
        assertThat(snapshot().trust().peer(beta.publicKey())).isNull();

        edit("beta", "T13", "T14");
        settle();
        hear(alpha, says(alpha, beta, "beta"));
        assertThat(trustedAs("beta")).isEqualTo(beta.publicKey());
    }

    @Test
    void trustEndsWithItsGroundAlsoWhereTheDiskKeepsTheFile() throws Exception {
        assumeTrue(Files.getAttribute(directory, "unix:uid").equals(0), "only root can give links away");
        hear(alpha, says(alpha, beta, "beta"));
        // Root does not write through a symbolic link of another user. A read-only disk has the same effect.
        Path trust = home.operatorTrust();
        Path real = Files.move(trust, directory.resolve("real"));
        Files.setAttribute(Files.createSymbolicLink(trust, real), "unix:uid", 12_345, LinkOption.NOFOLLOW_LINKS);
        service.heard(alpha.publicKey(), List.of());

        TrustStore store = running.setup().store();
        assertThat(file("beta")).exists();
        assertThat(store.read(now).trust().peers()).extracting(TrustedPeer::name).containsExactly("alpha");
        assertThat(log.warnings()).anySatisfy(warning -> assertThat(warning)
                .startsWith(file("beta") + " has no effect any more, but the daemon cannot delete it"));

        Files.delete(trust);
        Files.move(real, trust);
        service.tick(true);
        assertThat(file("beta")).doesNotExist();
        assertThat(log.warnings()).isEmpty();
        trust("beta", beta, "");
        assertThat(store.read(now).trust().peers()).hasSize(2);
    }

    @Test
    void introducerThatIsUntrustedMeanwhileLeavesNobodyBehind() throws Exception {
        Identity delta = Identity.generate(random);
        host = _ -> {
            Revocations.of(home).add(alpha.publicKey(), NOW);
            Files.deleteIfExists(file("alpha"));
            return networks;
        };
        hear(alpha, says(alpha, beta, "beta", "10.42.1.0/24"), says(alpha, delta, "delta"));
        assertThat(files()).isEmpty();
    }

    @Test
    void whomOneIntroducerWithdrawsAnotherBringsInTheSameTurn() throws Exception {
        Identity delta = Identity.generate(random);
        trust("delta", delta, "introducer ");
        hear(alpha, says(alpha, beta, "beta"));
        hear(delta, says(delta, beta, "beta"));
        hear(alpha);
        assertThat(trustedAs("beta")).isEqualTo(beta.publicKey());

        service.settle();
        assertThat(file("beta")).exists();
        assertThat(running.setup().store().ignored()).isEmpty();
    }
}
