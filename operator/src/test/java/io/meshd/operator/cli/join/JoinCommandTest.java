package io.meshd.operator.cli.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.IdentityStore;
import io.meshd.config.files.Home;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.control.trust.JoinSettings;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IdentityFile;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.Prefix;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.invitation.Reuse;
import io.meshd.testing.Mails;
import io.meshd.trust.log.Founders;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests what `join` writes, and what it refuses before and after it has contacted the inviter. */
final class JoinCommandTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");
    private static final HostPort PLACE = HostPort.parse("198.51.100.1:51821").orThrow();
    private static final Prefix GRANTED = Prefix.parse("10.42.1.0/24").orThrow();

    private final Path directory;
    private final SplittableRandom random = new SplittableRandom(1);
    private final Identity alpha = Identity.generate(random);
    private final Inviter inviter = new Inviter();
    private final Shell shell;
    @AutoClose
    private final FakeDaemon daemon;

    /** An inviter that answers without a network. */
    private static final class Inviter implements NodeRunner {
        private JoinAnswer answer = new JoinAnswer.Silence(false);
        private int calls;
        private String heardName = "";
        private boolean isChosen;
        private List<Prefix> networks = List.of();

        @Override
        public List<Prefix> hostNetworks(Collection<IpAddress> own) {
            return networks;
        }

        @Override
        public void run(Home home, ConfigLoader config, Consumer<String> ready) {
            throw new AssertionError("no daemon is started in this process");
        }

        @Override
        public JoinAnswer call(InvitationToken token, Frame.Join question, JoinSettings settings) {
            calls++;
            heardName = question.name();
            isChosen = question.isChosen();
            return answer;
        }
    }

    JoinCommandTest(@TempDir Path directory) {
        this.directory = directory;
        this.shell = new Shell(directory).running(inviter);
        this.daemon = new FakeDaemon(shell.home());
    }

    /** The command starts no daemon when one is running. */
    @BeforeEach
    void startDaemon() throws IOException {
        daemon.serve();
        daemon.lock();
        daemon.node.willKnow("alpha", alpha.publicKey().peerId());
    }

    private String token(String network, List<Prefix> prefixes, Instant expires) {
        Identity guest = Identity.generate(random);
        return InvitationToken
                .issue(alpha, guest, new Invitation(alpha.publicKey(), guest.publicKey(), network, "alpha",
                        List.of(), true, List.of(), "", prefixes, false, expires.getEpochSecond(), List.of(PLACE)))
                .text();
    }

    private String token() {
        return token("home-net", List.of(GRANTED), NOW.plusSeconds(60));
    }

    private void welcomes(String name, List<Prefix> prefixes) {
        inviter.answer = new JoinAnswer.Welcome(new Frame.Welcome(name, prefixes, false), PLACE);
    }

    private void configure(String text) throws IOException {
        Files.createDirectories(shell.home().config().getParent());
        Files.writeString(shell.home().config(), text);
    }

    private String config() throws IOException {
        return Files.readString(shell.home().config());
    }

    private String trust(String name) throws IOException {
        return Files.readString(shell.home().operatorTrust().resolve(name + ".pub"));
    }

    private void welcomesThroughRelay() {
        inviter.answer = new JoinAnswer.Welcome(new Frame.Welcome("beta", List.of(GRANTED), false), PLACE,
                new Contact(Identity.generate(random).publicKey(), "relay", List.of(), true, List.of(PLACE)), null,
                List.of());
    }

    @Test
    void seedsTheContactThatAnsweredInsteadOfTheInviter() throws Exception {
        welcomesThroughRelay();

        shell.run("join", token()).done();

        assertThat(trust("relay")).contains(PLACE.toString()).doesNotContain("introducer");
        assertThat(trust("alpha")).doesNotContain(PLACE.toString());
    }

    @Test
    void trustsNoContactWithoutIntroducer() throws Exception {
        welcomesThroughRelay();

        Shell.Outcome outcome = shell.run("join", token(), "--no-introducer").done();

        assertThat(shell.home().operatorTrust().resolve("relay.pub")).doesNotExist();
        assertThat(outcome.err()).contains("only through relay", "meshd trust", "--seed " + PLACE);
    }

    @Test
    void writesIdentityNetworkAddressAndTrustInTheInviter() throws Exception {
        welcomes("beta", List.of(GRANTED));

        Shell.Outcome outcome = shell.run("join", token(), "--name", "Beta!").done();

        assertThat(inviter.heardName).isEqualTo("beta");
        assertThat(inviter.isChosen).isTrue();
        assertThat(config()).contains("name = \"beta\"", "network_id = \"home-net\"", "\naddress = \"10.42.1.1\"",
                "\nprefix_len = 24");
        shell.run("config", "validate").done();
        assertThat(shell.run("config", "show").done().out()).contains("10.42.1.1");
        assertThat(trust("alpha")).contains("\nrelay,introducer,seed=\"198.51.100.1:51821\" ssh-ed25519 ");
        Identity made = IdentityStore.load(shell.home().identity());
        assertThat(outcome.out()).contains("the running daemon", "joined home-net as beta", "alpha has answered")
                .doesNotContain("meshd trust");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(shell.home().identity())))
                .isEqualTo("rw-------");
        assertThat(daemon.node.asked()).contains("reload");

        // The same command again must succeed and change nothing.
        JsonNode again = shell.run("join", token(), "--json").done().json();
        assertThat(again.get("peer_id").asString()).isEqualTo(made.publicKey().peerId());
        assertThat(again.get("inviter").asString()).isEqualTo("alpha");
        assertThat(inviter.isChosen).isFalse();
        assertThat(leftovers()).isEmpty();
    }

    private List<Path> leftovers() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.getFileName().toString().endsWith(".tmp")).toList();
        }
    }

    @Test
    void keepsCommentsAndEverythingElseOfAConfigurationThatIsThere() throws Exception {
        configure("""
                # Mine.
                [node]
                name = "beta"   # as on the label
                listen_port = 51999

                [tun]
                mtu = 1380 # the uplink
                """);
        welcomes("beta", List.of(GRANTED));

        shell.run("join", token()).done();

        assertThat(config()).isEqualTo("""
                # Mine.
                [node]
                network_id = "home-net"
                name = "beta"   # as on the label
                listen_port = 51999

                [tun]
                address = "10.42.1.1"
                prefix_len = 24
                mtu = 1380 # the uplink
                """);
    }

    @Test
    void changesTheFileThatTheRunningDaemonWasStartedWith() throws Exception {
        configure("[node]\nname = \"unused\"\n");
        Path other = Files.writeString(shell.home().config().resolveSibling("other.toml"), "");
        daemon.node.reads(other);
        welcomes("beta", List.of(GRANTED));

        shell.run("join", token()).done();

        assertThat(other).content().contains("network_id = \"home-net\"", "address = \"10.42.1.1\"");
        assertThat(config()).isEqualTo("[node]\nname = \"unused\"\n");
    }

    @Test
    void tokenMayStandInAFileOrComeByStandardInput() throws Exception {
        welcomes("beta", List.of(GRANTED));
        String token = token();
        Files.writeString(directory.resolve("beta.token"), token + "\n");
        shell.run("join", "beta.token").done();
        shell.typing(token + "\n").run("join", "-").done();
        assertThat(shell.run("join", "gamma.token").failed(2)).contains("expected an invitation meshd://…");
        Files.writeString(directory.resolve("gamma.token"), "no token");
        assertThat(shell.run("join", "gamma.token").failed(2)).contains("contains no invitation");
        assertThat(shell.run("join").failed(2)).contains("needs TOKEN|FILE|-");
    }

    @Test
    void mailMayBeTheArgumentAFileOrStandardInput() throws Exception {
        welcomes("beta", List.of(GRANTED));
        Map<String, String> mails = Mails.of(token());
        for (String mail : mails.values()) {
            shell.run("join", mail).done();
        }
        String mail = "Received: from mail.example.org\n".repeat(1_000) + mails.get("quoted twice");
        shell.typing(mail).run("join", "-").done();
        for (Charset charset : List.of(StandardCharsets.ISO_8859_1, StandardCharsets.UTF_16)) {
            Files.writeString(directory.resolve("mail.eml"), mail, charset);
            shell.run("join", "mail.eml").done();
        }
        assertThat(inviter.calls).isEqualTo(mails.size() + 3);
    }

    @Test
    void wrappedTokenMayComeAsSeveralArgumentsButNoOtherWord() {
        welcomes("beta", List.of(GRANTED));
        String token = token();

        shell.run(("join " + Mails.wrapped(token, 30) + " --name gamma").split("\\s", -1)).done();

        assertThat(inviter.heardName).isEqualTo("gamma");
        assertThat(shell.run("join", token, "beta").failed(2)).startsWith("unexpected argument beta");
    }

    @Test
    void twoInvitationsAndEndlessInputAreRefused() {
        String both = token() + "\n\n> " + token();

        assertThat(shell.typing(both).run("join", "-").failed(2))
                .startsWith("standard input contains several different invitations");
        assertThat(shell.run("invite", "cancel", both).failed(2)).contains("several different invitations");
        assertThat(shell.typing("x".repeat(InvitationToken.TEXT_MAX + 1)).run("join", "-").failed(1))
                .contains("has more than");
        assertThat(inviter.calls).isZero();
    }

    @Test
    void alteredExpiredAndOwnTokensAreRefusedBeforeAnybodyIsCalled() throws Exception {
        String token = token();
        String altered = token.substring(0, 50) + (token.charAt(50) == 'A' ? 'B' : 'A') + token.substring(51);
        assertThat(shell.run("join", altered).failed(1)).contains("damaged or incomplete");
        assertThat(shell.run("join", token.substring(0, token.length() - 9)).failed(1))
                .contains("damaged or incomplete");
        assertThat(shell.run("join", token("home-net", List.of(), NOW)).failed(1))
                .contains("expired at 2026-11-21T12:00:00Z").contains("`meshd invite` on alpha");
        assertThat(inviter.calls).isZero();

        byte[] seed = alpha.copyOfSeed();
        Files.writeString(shell.home().identity(), identityFile(seed));
        Files.setPosixFilePermissions(shell.home().identity(), PosixFilePermissions.fromString("rw-------"));
        assertThat(shell.run("join", token()).failed(1)).contains("this host created the invitation itself");
        assertThat(inviter.calls).isZero();
        assertThat(Files.exists(shell.home().config())).isFalse();
    }

    private static String identityFile(byte[] seed) {
        Identity identity = Identity.ofSeed(seed);
        return new String(IdentityFile.write(identity), StandardCharsets.UTF_8);
    }

    @Test
    void everyRefusalOfTheInviterIsToldAndChangesNothing() throws Exception {
        String[] words = {"has expired", "another host has used it", "was cancelled", "is not for this host",
                "conflicts", "changed",
                "was untrusted there", "could not be saved"};
        for (JoinRefusal reason : JoinRefusal.values()) {
            inviter.answer = new JoinAnswer.Refused(new Frame.JoinRefused(reason, "so it is"));
            assertThat(shell.run("join", token()).failed(1)).startsWith("alpha refused this invitation, because ")
                    .contains(words[reason.ordinal()]).contains("(so it is)");
        }
        inviter.answer = new JoinAnswer.Silence(false);
        assertThat(shell.run("join", token()).failed(1)).contains("no answer from alpha at 198.51.100.1:51821");
        inviter.answer = new JoinAnswer.Silence(true);
        assertThat(shell.run("join", token()).failed(1)).contains("was reached, but did not answer");
        assertThat(Files.exists(shell.home().config())).isFalse();
        assertThat(Files.exists(shell.home().operatorTrust())).isFalse();
    }

    @Test
    void whatIsConfiguredOtherwiseNeedsForce() throws Exception {
        welcomes("beta", List.of(GRANTED));
        configure("[node]\nnetwork_id = \"office\"\n");
        assertThat(shell.run("join", token()).failed(1)).contains("in the network office").contains("--force");
        configure("[tun]\naddress = \"10.7.0.1\"\n");
        assertThat(shell.run("join", token()).failed(1)).contains("10.7.0.0/24").contains("--force");
        configure("[node]\nprefixes = [\n  \"10.7.0.0/24\", # one\n  \"10.8.0.0/24\",\n]\nname = \"beta\"\n");
        assertThat(shell.run("join", token()).failed(1)).contains("10.7.0.0/24, 10.8.0.0/24").contains("--force");
        assertThat(inviter.calls).isZero();

        shell.run("join", token(), "--force").done();

        assertThat(config()).isEqualTo("""
                [node]
                network_id = "home-net"
                name = "beta"

                [tun]
                address = "10.42.1.1"
                prefix_len = 24
                """);
    }

    @Test
    void invitationWithoutPrefixLeavesTheDerivedAddress() throws Exception {
        configure("# nothing\n");
        welcomes("beta", List.of());
        shell.run("join", token("default", List.of(), NOW.plusSeconds(60)), "--no-introducer").done();
        assertThat(config()).isEqualTo("# nothing\n\n[node]\nname = \"beta\"\n");
        assertThat(trust("alpha")).startsWith("relay,seed=");
    }

    @Test
    void severalPrefixesBecomeAddresses() throws Exception {
        List<Prefix> both = List.of(GRANTED, Prefix.parse("fd42:1::/64").orThrow());
        welcomes("beta", both);
        shell.run("join", token("home-net", both, NOW.plusSeconds(60))).done();
        assertThat(config()).contains("addresses = [\"10.42.1.1/24\", \"fd42:1::1/64\"]");
        shell.run("config", "validate").done();
    }

    @Test
    void takenNameOfTheInviterGetsABeginningOfItsKey() throws Exception {
        Identity other = Identity.generate(random);
        shell.run("trust", other.publicKey().base64(), "--name", "alpha").done();
        welcomes("beta", List.of());
        String longer = "alpha-" + alpha.publicKey().peerId().substring(0, 6);

        assertThat(shell.run("join", token("default", List.of(), NOW.plusSeconds(60)), "--merge").done().out())
                .contains(longer + " has answered");

        assertThat(trust(longer)).contains("seed=");
        assertThat(trust("alpha")).contains(new OpenSshKey(other.publicKey(), "").line());
    }

    @Test
    void nameOfTheInviterCannotBeChosen() throws Exception {
        assertThat(shell.run("join", token(), "--name", "alpha").failed(1)).contains("choose another --name");
        assertThat(inviter.calls).isZero();
    }

    @Test
    void inviterWhosePrefixIsAnothersIsRefusedBeforeTheCall() throws Exception {
        Identity other = Identity.generate(random);
        shell.run("trust", other.publicKey().base64(), "--name", "gamma", "--prefix", "10.42.0.0/24").done();
        Identity guest = Identity.generate(random);
        String token = InvitationToken.issue(alpha, guest,
                new Invitation(alpha.publicKey(), guest.publicKey(), "default", "alpha",
                        List.of(Prefix.parse("10.42.0.0/25").orThrow()), false, List.of(), "", List.of(), false,
                        NOW.plusSeconds(60).getEpochSecond(), List.of(PLACE)))
                .text();
        assertThat(shell.run("join", token, "--merge").failed(1)).contains("alpha cannot be trusted here", "overlaps");
        assertThat(inviter.calls).isZero();
    }

    @Test
    void inviterThatIsTrustedAlreadyKeepsItsNameAndIsFoundWhereItAnswered() throws Exception {
        shell.run("trust", alpha.publicKey().base64(), "--name", "hub", "--expires", "2099-01-01").done();
        welcomes("beta", List.of());
        assertThat(shell.run("join", token("default", List.of(), NOW.plusSeconds(60))).done().out())
                .contains("hub has answered");
        assertThat(trust("hub")).startsWith("introducer,expires=\"2099-01-01\",seed=\"198.51.100.1:51821\" ");
    }

    @Test
    void inviterBehindTheSameNatIsTrustedOnceAndFoundAtItsLocalAddress() throws Exception {
        Identity guest = Identity.generate(random);
        // The fake daemon has the same address outside its NAT.
        Meeting beside = new Meeting(Stream.of("203.0.113.7:40000", "192.168.1.9:51821")
                .map(text -> HostPort.parse(text).orThrow()).toList(), false, List.of());
        Invitation invitation = new Invitation(alpha.publicKey(), guest.publicKey(), "home-net", "alpha", List.of(),
                true, List.of(), "", List.of(GRANTED), false, NOW.plusSeconds(60).getEpochSecond(), List.of(PLACE),
                beside);

        Shell.Outcome outcome = shell.run("join", InvitationToken.issue(alpha, guest, invitation).text()).done();

        assertThat(outcome.out()).contains("meshd-answer:", "alpha has answered");
        try (Stream<Path> files = Files.list(shell.home().operatorTrust())) {
            assertThat(files.map(file -> file.getFileName().toString())).containsExactly("alpha.pub");
        }
        assertThat(trust("alpha")).contains("\nrelay,introducer,seed=\"192.168.1.9:51821\" ");
    }

    @Test
    void commandThatEndedHalfWayGoesOnWhereItEnded() throws Exception {
        welcomes("beta", List.of(GRANTED));
        String token = token();
        // A file is in the place of the trust directory, so the configuration is written but the trust is not.
        Files.createDirectories(shell.home().operatorTrust().getParent());
        Files.writeString(shell.home().operatorTrust(), "");
        assertThat(shell.run("join", token).failed(1)).contains("move it away");
        assertThat(config()).contains("network_id = \"home-net\"", "address = \"10.42.1.1\"");
        Identity made = IdentityStore.load(shell.home().identity());

        Files.delete(shell.home().operatorTrust());
        JsonNode joined = shell.run("join", token, "--json").done().json();

        assertThat(joined.get("peer_id").asString()).isEqualTo(made.publicKey().peerId());
        assertThat(trust("alpha")).contains("seed=");
    }

    @Test
    void welcomeThatGrantsSomethingElseThanTheTokenGivesNothingUp() throws Exception {
        String mine = "[node]\nnetwork_id = \"home-net\"\n[tun]\naddress = \"10.42.1.1\"\n";
        configure(mine);
        welcomes("beta", List.of(Prefix.parse("10.9.0.0/16").orThrow()));
        assertThat(shell.run("join", token()).failed(1)).contains("10.42.1.0/24, and alpha grants 10.9.0.0/16",
                "--force");
        assertThat(config()).isEqualTo(mine);
        assertThat(Files.exists(shell.home().operatorTrust())).isFalse();
    }

    @Test
    void welcomeThatContradictsTrustIsRefusedBeforeAnythingIsWritten() throws Exception {
        Identity other = Identity.generate(random);
        shell.run("trust", other.publicKey().base64(), "--name", "gamma", "--prefix", "10.9.1.0/24").done();
        welcomes("beta", List.of(Prefix.parse("10.9.0.0/16").orThrow()));
        assertThat(shell.run("join", token("default", List.of(), NOW.plusSeconds(60)), "--merge").failed(1))
                .contains("another one or with 10.9.0.0/16, which alpha grants", "10.9.1.0/24 of gamma");
        assertThat(Files.exists(shell.home().config())).isFalse();
        assertThat(Files.exists(shell.home().operatorTrust().resolve("alpha.pub"))).isFalse();
    }

    @Test
    void nobodyBecomesTheDefaultRouteByAnInvitation() throws Exception {
        Prefix everything = Prefix.parse("0.0.0.0/0").orThrow();
        welcomes("beta", List.of(everything));
        assertThat(shell.run("join", token()).failed(1)).contains("alpha grants this host a default route");
        assertThat(Files.exists(shell.home().config())).isFalse();

        welcomes("beta", List.of());
        Identity guest = Identity.generate(random);
        Invitation offer = new Invitation(alpha.publicKey(), guest.publicKey(), "default", "alpha",
                List.of(everything, Prefix.parse("10.42.0.0/24").orThrow()), false, List.of(), "", List.of(), false,
                NOW.plusSeconds(60).getEpochSecond(), List.of(PLACE));
        Shell.Outcome outcome = shell.run("join", InvitationToken.issue(alpha, guest, offer).text()).done();
        assertThat(trust("alpha")).contains("\nprefix=\"10.42.0.0/24\",introducer,");
        assertThat(outcome.err()).contains("alpha offers a default route. Only you can grant that", " exit alpha`");
    }

    @Test
    void inviterGetsNeitherTheInternetNorANetworkOfThisHost() throws Exception {
        inviter.networks = List.of(Prefix.parse("192.168.1.0/24").orThrow());
        for (String taken : List.of("8.0.0.0/7", "192.168.0.0/16")) {
            assertThat(shell.run("join", token("home-net", List.of(Prefix.parse(taken).orThrow()),
                    NOW.plusSeconds(60))).failed(1)).contains("alpha grants this host " + taken, "node.prefixes");
        }
        assertThat(shell.run("join", offer(List.of(), List.of("25.0.0.0/8"))).failed(1)).contains("25.0.0.0/8",
                "tun.derive_from");
        assertThat(inviter.calls).isZero();

        welcomes("beta", List.of());
        Shell.Outcome outcome = shell
                .run("join", offer(List.of("128.0.0.0/1", "10.42.0.0/24", "10.42.0.0/24", "192.168.1.0/25"), List.of()))
                .done();
        assertThat(trust("alpha")).contains("\nprefix=\"10.42.0.0/24\",introducer,");
        assertThat(outcome.err()).contains("alpha offers 128.0.0.0/1, 192.168.1.0/25. Only you can grant that",
                "meshd trust 'ssh-ed25519 ",
                " alpha' --prefix 10.42.0.0/24 --prefix 128.0.0.0/1 --prefix 192.168.1.0/25 --seed 198.51.100.1:51821");
    }

    private String offer(List<String> prefixes, List<String> ranges) {
        Identity guest = Identity.generate(random);
        return InvitationToken.issue(alpha, guest, new Invitation(alpha.publicKey(), guest.publicKey(), "default",
                "alpha", prefixes.stream().map(text -> Prefix.parse(text).orThrow()).toList(), false,
                ranges.stream().map(text -> Prefix.parse(text).orThrow()).toList(), "", List.of(), false,
                NOW.plusSeconds(60).getEpochSecond(), List.of(PLACE))).text();
    }

    @Test
    void configurationThatCannotBeEditedIsNamedBeforeTheCall() throws Exception {
        configure("node = { name = \"beta\" }\n");
        welcomes("beta", List.of());
        assertThat(shell.run("join", token("home-net", List.of(), NOW.plusSeconds(60))).failed(1))
                .contains("cannot edit", "node.network_id = \"home-net\"");
        assertThat(inviter.calls).isZero();
    }

    private String tokenOfDefaultNetwork() {
        return token("default", List.of(), NOW.plusSeconds(60));
    }

    private void trustSomebody(String name, String... options) {
        List<String> words = new ArrayList<>(
                List.of("trust", Identity.generate(random).publicKey().base64(), "--name", name));
        words.addAll(List.of(options));
        shell.run(words.toArray(String[]::new)).done();
    }

    @Test
    void invitationToAnotherMeshIsRefusedBeforeAnythingChanges() throws Exception {
        trustSomebody("beta");
        trustSomebody("gamma");
        welcomes("me", List.of());

        assertThat(shell.run("join", tokenOfDefaultNetwork()).failed(1)).isEqualTo("this host is already in a mesh "
                + "with beta and gamma, and does not know the inviter alpha. If alpha is in another mesh, joining "
                + "would merge both, so that their hosts trust each other: add --network NAME, with a name of your "
                + "choice, to keep them apart, or --merge if they are the same mesh or shall become one, or run "
                + "`meshd leave` first");
        trustSomebody("delta");
        trustSomebody("epsilon");
        trustSomebody("zeta");
        assertThat(shell.run("join", tokenOfDefaultNetwork(), "--force").failed(1))
                .contains("beta, gamma, delta and 2 more hosts");
        assertThat(inviter.calls).isZero();
        assertThat(shell.home().identity()).doesNotExist();
        assertThat(shell.home().config()).doesNotExist();

        shell.run("join", tokenOfDefaultNetwork(), "--merge").done();
        assertThat(trust("alpha")).contains("seed=");
        // The inviter is a member now, so its later invitations merge nothing.
        shell.run("join", tokenOfDefaultNetwork()).done();
    }

    /** Makes this host a member that follows hq, and knows the inviter as an ordinary peer. */
    private Identity followHq() {
        Identity hq = Identity.generate(random);
        shell.run("identity", "init").done();
        shell.run("trust", hq.publicKey().base64(), "--name", "hq", "--introducer").done();
        shell.run("trust", alpha.publicKey().base64(), "--name", "kid").done();
        welcomes("me", List.of());
        return hq;
    }

    @Test
    void invitationOfAnOrdinaryMemberChangesNothingWithoutConsent() throws Exception {
        followHq();
        String before = trust("kid");

        assertThat(shell.run("join", tokenOfDefaultNetwork(), "--userspace").err())
                .contains("kid (" + alpha.publicKey().fingerprint() + ") is not an administrator", "follows hq",
                        "add --yes");
        assertThat(shell.run("join", token(), "--force").err()).contains("add --yes");
        assertThat(shell.atTerminal().typing("n\n").run("join", tokenOfDefaultNetwork()).err())
                .contains("Follow kid as an administrator?", "cancelled");
        assertThat(shell.run("join", token("default", List.of(), NOW)).failed(1)).contains("expired");

        assertThat(inviter.calls).isZero();
        assertThat(trust("kid")).isEqualTo(before);
        assertThat(shell.home().config()).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--yes", "--merge", "--no-introducer"})
    void optionAnswersTheQuestionAboutAFurtherAdministrator(String option) throws Exception {
        followHq();

        shell.run("join", tokenOfDefaultNetwork(), option).done();

        assertThat(trust("kid").contains("introducer")).isEqualTo(!option.equals("--no-introducer"));
    }

    @Test
    void confirmedJoinIsRepeatedWithoutAQuestionUntilItIsUndone() throws Exception {
        followHq();
        String token = tokenOfDefaultNetwork();
        shell.atTerminal().typing("y\n").run("join", token).done();

        assertThat(shell.run("join", token).done().err()).doesNotContain("administrator");

        assertThat(shell.run("trust", "kid", "--no-introducer").failed(2)).contains("needs --add");
        assertThat(shell.run("trust", "kid", "--add", "--no-introducer").done().err()).doesNotContain("warning");
        assertThat(trust("kid")).contains("seed=").doesNotContain("introducer");
        assertThat(shell.typing("n\n").run("join", token).err()).contains("Follow kid");
    }

    @Test
    void ordinaryMemberThatAnswersAnAdministratorsReusableInvitationNeedsConsent() throws Exception {
        Identity hq = followHq();
        Identity guest = Identity.generate(random);
        String token = InvitationToken.issue(hq, guest,
                new Invitation(hq.publicKey(), guest.publicKey(), "default", "hq", List.of(), false, List.of(), "",
                        List.of(), false, NOW.plusSeconds(60).getEpochSecond(), List.of(PLACE)),
                new Reuse(false, List.of(new Contact(alpha.publicKey(), "alpha", List.of(), false, List.of(PLACE)))))
                .text();
        inviter.answer = new JoinAnswer.Welcome(
                new Frame.Welcome("me", List.of(), false, Founders.of(alpha.publicKey()).encode()), PLACE, null,
                alpha.publicKey(), List.of());

        assertThat(shell.run("join", token).err()).contains("kid (", "add --yes");

        assertThat(trust("kid")).doesNotContain("introducer");
    }

    @Test
    void devicesEndedTrustAndNewcomersOfAnOpenNodeAreNoMesh() throws Exception {
        shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", "198.51.100.7:51821", "--out",
                directory.resolve("phone.conf").toString()).done();
        trustSomebody("beta", "--expires", "2026-11-20");
        trustSomebody("gamma");
        shell.run("untrust", "gamma").done();
        Files.createDirectories(shell.home().state());
        Files.writeString(shell.home().knownPeers(),
                "stranger " + Identity.generate(random).publicKey().peerId() + "\n");
        welcomes("me", List.of());

        shell.run("join", tokenOfDefaultNetwork()).done();

        assertThat(trust("alpha")).contains("seed=");
    }

    @Test
    void hostMayJoinItsMeshAgainAfterTheTrustInTheInviterExpiredOrHasAnError() throws Exception {
        trustSomebody("beta");
        welcomes("me", List.of());
        shell.run("trust", alpha.publicKey().base64(), "--name", "alpha", "--expires", "2026-11-20").done();
        shell.run("join", tokenOfDefaultNetwork()).done();
        assertThat(trust("alpha")).doesNotContain("expires");

        Path file = shell.home().operatorTrust().resolve("alpha.pub");
        Files.writeString(file, "relay,nonsense " + new OpenSshKey(alpha.publicKey(), "").line() + "\n");
        assertThat(shell.run("join", tokenOfDefaultNetwork()).err()).doesNotContain("--merge");
    }

    @Test
    void inviterWithANewKeyIsNoOtherMesh() throws Exception {
        trustSomebody("alpha");
        welcomes("me", List.of());

        assertThat(shell.run("join", tokenOfDefaultNetwork()).failed(1)).contains("another key than the alpha in it",
                " untrust alpha` and join again", "--network NAME", "--merge");
        shell.run("untrust", "alpha").done();
        shell.run("join", tokenOfDefaultNetwork()).done();
        assertThat(trust("alpha")).contains("seed=");
    }

    @Test
    void nameThatTheInviterUsesInsteadIsTold() throws Exception {
        welcomes("laptop", List.of());

        assertThat(shell.run("join", tokenOfDefaultNetwork(), "--name", "me").done().err())
                .contains("alpha calls this host laptop, not me, so that is its name in the mesh");
        assertThat(config()).contains("name = \"laptop\"");
    }

    @Test
    void peerWhoseFileHasAnErrorStillCounts() throws Exception {
        Files.createDirectories(shell.home().operatorTrust());
        Files.writeString(shell.home().operatorTrust().resolve("beta.pub"),
                "relay,nonsense " + new OpenSshKey(Identity.generate(random).publicKey(), "").line() + "\n");
        assertThat(shell.run("join", tokenOfDefaultNetwork()).failed(1)).contains("in a mesh with beta, ", "--merge");
    }

    @Test
    void networkOfThisHostThatTheInviterIsInIsNamed() throws Exception {
        trustSomebody("beta");
        Home office = shell.home().network("office");
        Files.createDirectories(office.operatorTrust());
        Files.writeString(office.config(), "");
        Files.writeString(office.operatorTrust().resolve("hub.pub"), new OpenSshKey(alpha.publicKey(), "").line());

        assertThat(shell.run("join", tokenOfDefaultNetwork()).failed(1))
                .endsWith(
                        "the inviter alpha is in this host's network office: add --network office, or --merge to merge "
                                + "both meshes");

        Files.delete(office.operatorTrust().resolve("hub.pub"));
        Files.writeString(office.operatorTrust().resolve("desk.pub"),
                new OpenSshKey(Identity.generate(random).publicKey(), "").line());
        assertThat(shell.run("join", tokenOfDefaultNetwork(), "--network", "office").failed(1))
                .startsWith("this host's network office is already in a mesh with desk, ")
                .contains("add --network NAME, with another name");
        assertThat(inviter.calls).isZero();
    }
}
