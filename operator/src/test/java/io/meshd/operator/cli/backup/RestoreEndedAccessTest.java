package io.meshd.operator.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TrustEntry;
import io.meshd.operator.backup.BackupArchive;
import io.meshd.operator.backup.PendingRestore;
import io.meshd.operator.backup.Restoration;
import io.meshd.operator.cli.Shell;
import io.meshd.trust.EndedAccess;
import io.meshd.trust.FileOrigin;
import io.meshd.trust.TrustFile;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore on the same machine returns access that was ended there only if the operator agrees. */
@Tag("slow")
final class RestoreEndedAccessTest {
    private static final String NAME = "[node]\nname = \"nas\"\n";
    private static final String QUESTION = "Return this access too?";
    private static final PublicKey BETA = Identity.generate(new SplittableRandom(1)).publicKey();
    private static final PublicKey GAMMA = Identity.generate(new SplittableRandom(2)).publicKey();

    private final Path directory;
    private final Shell nas;
    private Path backup;

    RestoreEndedAccessTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.backup = directory.resolve("nas.tar.gz");
        this.nas = new Shell(directory).with("COLUMNS", "999");
        nas.run("keygen").done();
        AtomicFile.write(nas.home().config(), NAME, Access.PUBLIC);
        nas.run("trust", BETA.peerId(), "--name", "beta").done();
        nas.run("peer", "add", "phone", "--node-endpoint", "nas.example:51821").done();
    }

    private Path trustFile(String name) {
        return nas.home().operatorTrust().resolve(name);
    }

    private void backUp() {
        nas.run("backup", backup.toString()).done();
    }

    /** A copy of the directories does not say which version ran, like a backup of version 0.3.0. */
    private void backUpAsEarlierVersion() throws IOException {
        backup = directory.resolve("copy");
        AtomicFile.write(backup.resolve("var/lib/meshd/identity"), Files.readString(nas.home().identity()),
                Access.SECRET);
        AtomicFile.write(backup.resolve("etc/meshd/meshd.toml"), NAME, Access.PUBLIC);
        for (String name : List.of("beta.pub", "phone.pub")) {
            AtomicFile.write(backup.resolve("etc/meshd/authorized_keys/" + name), Files.readString(trustFile(name)),
                    Access.PUBLIC);
        }
    }

    private String restore(String... options) {
        return nas.run(Stream.concat(Stream.of("restore", "--no-start", backup.toString()), Stream.of(options))
                .toArray(String[]::new)).done().err();
    }

    private String answer(String text) {
        nas.atTerminal().typing(text + "\n");
        return restore();
    }

    @Test
    void anUntrustedDeviceReturnsOnlyWithYesAndAHostNever() throws IOException {
        backUp();
        nas.run("untrust", "phone", "beta").done();
        Files.delete(nas.home().config());

        assertThat(restore()).contains("the device phone is in the backup, but stays untrusted", "with --yes");
        assertThat(nas.home().config()).hasContent(NAME);
        assertThat(trustFile("phone.pub")).doesNotExist();
        assertThat(answer("n")).contains(QUESTION, "phone is in the backup, but stays untrusted");
        assertThat(trustFile("phone.pub")).doesNotExist();

        assertThat(restore("--yes")).contains("phone is trusted again").doesNotContain(QUESTION);
        assertThat(trustFile("phone.pub")).exists();
        assertThat(trustFile("beta.pub")).doesNotExist();
        assertThat(nas.home().revoked()).content().hasLineCount(1).contains(BETA.peerId());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            introducer                |                           | it is no longer an introducer
                                      | expires="2999-01-01"      | limited until 2999-01-01
            expires="2999-01-02"      | expires="2999-01-01"      | limited until 2999-01-01
            relay                     |                           | no longer a relay
            prefix="192.168.6.0/23"   | prefix="192.168.7.0/24"   | no longer has 192.168.6.0/23
                                      | accept="tcp/22"           | port rules are now tcp/22
            accept="tcp/22,tcp/80"    | accept="tcp/22,udp"       | port rules are now tcp/22,udp
            """)
    void aHostKeepsAnEntryThatGivesLess(@Nullable String then, @Nullable String now, String reason)
            throws IOException {
        String line = Files.readString(trustFile("beta.pub"));
        String former = withOptions(then, line);
        backUp();
        String narrowed = withOptions(now, line);

        assertThat(restore()).contains(") stays as it is now", reason, "with --yes");
        assertThat(trustFile("beta.pub")).hasContent(narrowed);
        assertThat(answer("y")).contains(QUESTION, reason).doesNotContain("stays");
        assertThat(trustFile("beta.pub")).hasContent(former);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            introducer |                      | it is no longer an introducer
                       | accept="!tcp/22"     | port rules are now !tcp/22
                       | expires="2999-01-01" | limited until 2999-01-01
            """)
    void aHostKeepsItsLimitsThroughLeavingThisMeshAndAnother(@Nullable String then, @Nullable String now,
            String reason) throws IOException {
        String line = Files.readString(trustFile("beta.pub"));
        String former = withOptions(then, line);
        backUp();
        withOptions(now, line);
        String narrowed = nas.run("trust", "list").done().out();
        nas.run("leave", "--yes").done();
        nas.run("trust", GAMMA.peerId(), "--name", "gamma").done();
        nas.run("untrust", "phone").done();
        nas.run("leave", "--yes").done();

        assertThat(restore()).contains(") stays as it is now", reason, "phone is in the backup, but stays untrusted");
        assertThat(narrowed.lines().map(row -> row.replaceAll(" +", " "))).containsAll(
                nas.run("trust", "list").done().out().lines().map(row -> row.replaceAll(" +", " ")).toList());
        assertThat(trustFile("beta.pub")).exists();
        restore("--yes");
        assertThat(trustFile("beta.pub")).hasContent(former);
    }

    @Test
    void aRestoreAfterLeavingAsksNothingIfNothingWasEnded() throws IOException {
        String former = withOptions("introducer", Files.readString(trustFile("beta.pub")));
        backUp();
        nas.run("leave", "--yes").done();

        assertThat(answer("n")).doesNotContain(QUESTION, "stays");
        assertThat(trustFile("beta.pub")).hasContent(former);
    }

    @Test
    void aDeviceKeepsItsPortRulesAndPresharedKeyThroughLeavingItsNetwork() throws IOException {
        AtomicFile.write(nas.home().network("office").config(), NAME, Access.PUBLIC);
        nas.run("keygen", "--network", "office").done();
        nas.run("peer", "add", "tablet", "--node-endpoint", "nas.example:51822", "--network", "office").done();
        backUp();
        String secret = givePresharedKey("B");
        nas.run("peer", "add", "tablet", "--accept", "tcp/8096", "--preshared-key", directory.resolve("psk").toString(),
                "--network", "office").done();
        nas.run("leave", "--yes", "--network", "office").done();

        assertThat(restore()).contains("tablet in the network office stays as it is now");
        assertThat(nas.run("trust", "list", "--network", "office").done().out()).contains("accept=tcp/8096");
        assertThat(nas.run("peer", "config", "tablet", "--network", "office").done().out()).contains(secret);
    }

    @Test
    void whatWasClosedForAllPeersStaysClosedUnlessTheOperatorAgrees() throws IOException {
        Files.writeString(nas.home().config(), NAME + "[policy]\naccept = '!tcp/25'\nstrict_allowlist = false\n"
                + "[gateway]\nmasquerade = ['10.42.1.0/24']\n");
        backUp();
        Files.writeString(nas.home().config(), NAME + "[policy]\naccept = '!tcp/22'\n");

        assertThat(restore()).contains("the port rules for all peers are !tcp/22,!tcp/25",
                "as in the backup again: gateway.masquerade");
        assertThat(nas.home().config()).content().contains("!tcp/22,!tcp/25").doesNotContain("strict_allowlist");

        restore("--yes");
        assertThat(nas.home().config()).content().doesNotContain("tcp/22").contains("strict_allowlist");
    }

    @Test
    void networksPortsAndSitesThatAreNoLongerOfferedReturnOnlyIfTheOperatorAgrees() throws IOException {
        String offers = NAME + """
                prefixes = ['10.42.1.0/24', '192.168.7.0/24'%1$s]
                [tun]
                addresses = ['10.42.1.1/16']
                [gateway]
                forward = ['192.168.7.0/24'%1$s]
                masquerade = ['192.168.7.0/24'%1$s]
                [userspace]
                expose = ['tcp/81=localhost:8081'%2$s]
                [services]
                https = ['photos=localhost:2283+redirect'%3$s]
                """;
        Files.writeString(nas.home().config(), offers.formatted(", '192.168.50.0/24', '0.0.0.0/0'",
                ", 'tcp/82=localhost:8082'", ", 'wiki=localhost:3000'"));
        backUp();
        Files.writeString(nas.home().config(), offers.formatted("", "", ""));

        assertThat(restore()).contains("does not offer the network 192.168.50.0/24, the network 0.0.0.0/0, the port "
                + "tcp/82, the site wiki").doesNotContain("as in the backup again");
        assertThat(nas.home().config()).content()
                .contains("192.168.7.0/24", "tcp/81=localhost:8081", "photos=localhost:2283+redirect")
                .doesNotContain("192.168.50.0", "0.0.0.0/0", "tcp/82", "wiki");

        restore("--yes");
        assertThat(nas.home().config()).content().contains("192.168.50.0", "0.0.0.0/0", "tcp/82", "wiki");
    }

    @Test
    void aLostConfigurationClosesNoNetwork() throws IOException {
        nas.run("claim", "192.168.50.0/24").done();
        backUp();

        for (String rest : List.of("", "[node]\n")) {
            Files.writeString(nas.home().config(), rest);
            assertThat(restore()).doesNotContain("does not offer");
            assertThat(nas.home().config()).content().contains("192.168.50.0/24");
        }

        nas.run("claim", "--remove", "192.168.50.0/24").done();
        assertThat(restore()).contains("does not offer").doesNotContain("as in the backup again");
    }

    @Test
    void leavingWithTheKeyNamesTheCopiesOfARestore() {
        backUp();
        restore();

        assertThat(nas.run("leave", "--yes", "--forget-key").done().err()).contains("can still contain the key");
    }

    @Test
    void theRecordOfALeftMeshGoesWithTheKey() {
        Path records = nas.home().state().resolve("left");
        nas.run("leave", "--yes").done();
        assertThat(records).isNotEmptyDirectory();

        nas.run("leave", "--yes", "--forget-key").done();
        assertThat(records).isEmptyDirectory();
    }

    @Test
    void aHostKeepsItsPortRulesAfterTheDaemonHasDeletedItsFile() throws IOException {
        Facts facts = new Facts(GAMMA, "gamma", List.of(), false, null);
        admit(facts, facts.entry());
        backUp();
        admit(facts, facts.entry().withTraffic(TrafficOptions.NONE.accepting(ServiceRules.NONE)));
        String kept = "gamma\n" + Files.readString(trustFile("gamma.pub"));
        AtomicFile.write(nas.home().decisions(),
                "format 3\nkept " + TrustText.encode(Bytes.copyOf(kept.getBytes(UTF_8))) + "\n", Access.SECRET);
        Files.delete(trustFile("gamma.pub"));

        assertThat(restore()).contains("stays as it is now", "port rules are now none");
        assertThat(trustFile("gamma.pub")).content().contains("none");
    }

    @Test
    void aFormerIntroducerGetsNoMarkAfterTheDaemonHasDeletedItsFile() throws IOException {
        Facts facts = new Facts(GAMMA, "gamma", List.of(), false, null);
        String log = TrustText.encode(Founders.of(GAMMA).encode());
        String memory = "format 3\nlog " + log + "\n";
        admit(facts, facts.entry().introducing(true));
        AtomicFile.write(nas.home().decisions(), "anchor " + GAMMA.peerId() + " " + log + "\n" + memory, Access.SECRET);
        backUp();
        AtomicFile.write(nas.home().decisions(), memory, Access.SECRET);
        Files.delete(trustFile("gamma.pub"));

        assertThat(restore()).contains("no longer an introducer");
        assertThat(nas.run("trust", "list").done().out()).doesNotContain("introducer");
        assertThat(nas.home().decisions()).content().doesNotContain("anchor");
    }

    @Test
    void aRenamedDeviceKeepsItsNewKey() throws IOException {
        backUp();
        nas.run("rename", "phone", "mobile").done();
        nas.run("peer", "add", "mobile", "--new-key").done();
        String renewed = Files.readString(trustFile("mobile.pub"));

        assertThat(restore()).contains("phone, now mobile, stays as it is now", "another key");
        assertThat(trustFile("mobile.pub")).hasContent(renewed);
        assertThat(trustFile("phone.pub")).doesNotExist();
    }

    private String withOptions(@Nullable String options, String line) throws IOException {
        String text = (options == null ? "" : options + " ") + line;
        assertThat(AuthorizedKey.parse("beta", text).orNull()).as(text).isNotNull();
        Files.writeString(trustFile("beta.pub"), text);
        return text;
    }

    @Test
    void anEntryThatGivesMoreNowIsRestoredWithoutAQuestion() throws IOException {
        String line = Files.readString(trustFile("beta.pub"));
        String former = withOptions("accept=\"tcp/22\",expires=\"2999-01-01\",prefix=\"192.168.7.0/24\"", line);
        backUp();
        withOptions("introducer,accept=\"tcp\",prefix=\"192.168.6.0/23\"", line);

        assertThat(answer("n")).doesNotContain(QUESTION, "stays");
        assertThat(trustFile("beta.pub")).hasContent(former);
    }

    @Test
    void onlyLocalChangesOfAnAdmittedHostAreAskedAbout() throws IOException {
        Facts wide = new Facts(GAMMA, "gamma", List.of(Prefix.parse("192.168.7.0/24").orNull()), true, null);
        Facts narrow = new Facts(GAMMA, "gamma", List.of(), false, Instant.parse("2999-01-01T00:00:00Z"));
        admit(wide, wide.entry());
        backUp();
        admit(narrow, narrow.entry());
        assertThat(restore()).doesNotContain("gamma");

        admit(wide, narrow.entry());
        assertThat(restore()).contains("stays as it is now", "2999", "relay", "192.168.7.0/24");
    }

    @Test
    void aHostThatWasAdmittedAfterTheBackupKeepsItsPortRules() throws IOException {
        Facts facts = new Facts(GAMMA, "gamma", List.of(), false, null);
        backUp();
        admit(facts, facts.entry().withTraffic(TrafficOptions.NONE.accepting(ServiceRules.NONE)));

        assertThat(restore()).contains("stays as it is now", "port rules are now none");
        assertThat(trustFile("gamma.pub")).content().contains("none");
    }

    private void admit(Facts decided, AuthorizedKey entry) throws IOException {
        Files.writeString(trustFile("gamma.pub"),
                new TrustFile(new TrustEntry(entry, ""), new FileOrigin(BETA, "beta", decided, Set.of()), null).text());
    }

    @Test
    void theMemoryFollowsNoLogOfAFormerIntroducerAgain() throws IOException {
        String line = Files.readString(trustFile("beta.pub"));
        String anchor = "anchor " + BETA.peerId() + " "
                + TrustText.encode(Founders.of(BETA).encode()) + "\n";
        String seen = "format 3\nseen " + BETA.peerId() + " beta\n";
        withOptions("introducer", line);
        AtomicFile.write(nas.home().decisions(), anchor + seen, Access.SECRET);
        backUp();
        withOptions(null, line);
        AtomicFile.write(nas.home().decisions(), seen, Access.SECRET);

        restore();
        assertThat(nas.home().decisions()).content().contains("seen").doesNotContain("anchor");
    }

    @Test
    void aDeviceAndAConfiguredHostKeepTheirPortRules() throws IOException {
        String listed = NAME + "[[allowed_peers]]\npeer_id = '" + GAMMA.peerId() + "'\nname = 'gamma'\n";
        Files.writeString(nas.home().config(), listed);
        givePresharedKey("A");
        backUp();
        Files.writeString(nas.home().config(), listed + "accept = 'tcp/443'\n");
        nas.run("peer", "add", "phone", "--accept", "tcp/8096").done();

        assertThat(restore()).contains("phone stays as it is now", "port rules are now tcp/443");
        assertThat(nas.run("trust", "list").done().out()).contains("accept=tcp/443", "accept=tcp/8096");
        assertThat(nas.run("peer", "config", "phone").done().out()).contains("A".repeat(42));
        restore("--yes");
        assertThat(nas.run("trust", "list").done().out()).contains("gamma").doesNotContain("accept=");
    }

    @Test
    void anUntrustedDeviceOfANetworkThatTheHostHasLeftStaysOut() throws IOException {
        Home office = nas.home().network("office");
        AtomicFile.write(office.config(), NAME, Access.PUBLIC);
        nas.run("keygen", "--network", "office").done();
        nas.run("peer", "add", "tablet", "--node-endpoint", "nas.example:51822", "--network", "office").done();
        backUp();
        nas.run("untrust", "tablet", "--network", "office").done();
        nas.run("leave", "--yes", "--network", "office").done();

        assertThat(restore()).contains("tablet in the network office is in the backup, but stays untrusted");
        assertThat(office.config()).exists();
        assertThat(office.operatorTrust().resolve("tablet.pub")).doesNotExist();
    }

    @Test
    void anExpiredDeviceIsNotCalledTrusted() throws IOException {
        PublicKey key = EndedAccess
                .key(AuthorizedKey.parse("phone", Files.readString(trustFile("phone.pub"))).orNull());
        backUp();
        Files.delete(trustFile("phone.pub"));
        AtomicFile.write(nas.home().limits(), key.peerId() + " device phone 1 1 open 1000 0\n", Access.SECRET);

        assertThat(restore()).contains("phone is in the backup, but stays blocked").doesNotContain("trusted again");
    }

    @Test
    void aDeviceKeepsItsNewKey() throws IOException {
        String former = Files.readString(trustFile("phone.pub"));
        backUp();
        nas.run("peer", "add", "phone", "--new-key").done();
        String renewed = Files.readString(trustFile("phone.pub"));

        assertThat(restore()).contains("phone stays as it is now", "another key");
        assertThat(trustFile("phone.pub")).hasContent(renewed);

        nas.run("untrust", "phone").done();
        assertThat(restore()).contains("phone is in the backup, but stays untrusted");
        assertThat(answer("y")).contains(QUESTION);
        assertThat(trustFile("phone.pub")).hasContent(former);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeviceKeepsItsNewPresharedKey(boolean hadOne) throws IOException {
        if (hadOne) {
            givePresharedKey("A");
        }
        backUp();
        String secret = givePresharedKey("B");

        assertThat(restore()).contains("phone stays as it is now", "preshared key");
        assertThat(nas.run("peer", "config", "phone").done().out()).contains(secret);
        restore("--yes");
        assertThat(nas.run("peer", "config", "phone").done().out()).doesNotContain(secret);
    }

    private String givePresharedKey(String letter) throws IOException {
        String secret = letter.repeat(42) + "Q=";
        AtomicFile.write(directory.resolve("psk"), secret, Access.SECRET);
        nas.run("peer", "add", "phone", "--preshared-key", directory.resolve("psk").toString()).done();
        return secret;
    }

    @ParameterizedTest
    @ValueSource(strings = {"[[allowed_peers]]\npeer_id = 'KEY'\nname = 'gamma'\n\n",
            "allowed_peers = [{peer_id = 'KEY', name = 'gamma'}]\n"})
    void aHostThatTheConfigurationNoLongerListsStaysOut(String entry) throws IOException {
        Files.writeString(nas.home().config(), entry.replace("KEY", GAMMA.peerId()) + NAME + "[tun]\nmtu = 1300\n");
        backUp();
        Files.delete(nas.home().config());
        assertThat(restore()).doesNotContain("gamma");
        Files.writeString(nas.home().config(), NAME);

        assertThat(restore()).contains("gamma (" + GAMMA.fingerprint() + ") is in the backup, but stays untrusted");
        assertThat(nas.run("trust", "list").done().out()).contains("beta").doesNotContain("gamma");
        assertThat(nas.home().config()).content().contains("1300", entry.startsWith("[[") ? "# peer_id" : "nas");
        restore("--yes");
        assertThat(nas.run("trust", "list").done().out()).contains("gamma");
    }

    @Test
    void aDeviceStaysOutThatAnEarlierVersionHasUntrustedWithoutARecord() throws IOException {
        backUpAsEarlierVersion();
        Files.delete(trustFile("phone.pub"));

        assertThat(restore()).contains("phone is in the backup, but stays untrusted");
        assertThat(trustFile("phone.pub")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"one file", "all files", "all files, earlier version", "damage, earlier version"})
    void lostFilesReturnWithoutAQuestion(String loss) throws IOException {
        String phone = Files.readString(trustFile("phone.pub"));
        if (loss.endsWith("earlier version")) {
            backUpAsEarlierVersion();
        } else {
            backUp();
        }
        Files.delete(trustFile("phone.pub"));
        if (loss.startsWith("all")) {
            Files.delete(trustFile("beta.pub"));
        } else if (loss.startsWith("damage")) {
            AtomicFile.write(trustFile("phone.pub"), "", Access.PUBLIC);
        }

        assertThat(answer("n")).doesNotContain(QUESTION, "stays");
        assertThat(trustFile("phone.pub")).hasContent(phone);
        assertThat(trustFile("beta.pub")).exists();
    }

    @Test
    void aPendingRestoreReturnsOnlyThePeersThatWereShown() throws Exception {
        nas.run("peer", "add", "tablet").done();
        backUp();
        nas.run("untrust", "phone").done();
        Restoration.Return shown = new Restoration(nas.home(), nas.home().config(), BackupArchive.read(backup))
                .check(Set.of(), Instant.EPOCH).returning().getFirst();
        assertThat(PendingRestore.leave(nas.home(), BackupArchive.read(backup), Set.of(shown.key()))).isTrue();
        nas.run("untrust", "tablet").done();

        assertThat(PendingRestore.finish(nas.home(), nas.home().config(), Instant.EPOCH))
                .anyMatch(line -> line.contains("tablet is in the backup, but stays untrusted"));
        assertThat(nas.run("trust", "list").done().out()).contains("phone").doesNotContain("tablet");
    }
}
