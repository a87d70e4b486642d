package io.meshd.operator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.AdministratorRequest;
import io.meshd.control.AdministratorsReport.Administrator;
import io.meshd.control.DecideRequest;
import io.meshd.control.DecisionsReport;
import io.meshd.control.DecisionsReport.Decided;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.policy.AccessExceptions.KeptLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests `untrust`, `admin` and `decisions` on the host alpha, with a daemon that returns fixed values. */
final class DecisionCommandsTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");

    private final SplittableRandom random = new SplittableRandom(1);
    private final PublicKey beta = Identity.generate(random).publicKey();
    private final PublicKey gamma = Identity.generate(random).publicKey();
    private final PublicKey omega = Identity.generate(random).publicKey();
    private final String recovery = RecoveryLine.generate(random).text();
    private final Administrator self = new Administrator("alpha", "a".repeat(52), true);
    private final Administrator other = new Administrator("beta", beta.peerId(), false);
    private final Shell shell;
    @AutoClose
    private final FakeDaemon daemon;

    DecisionCommandsTest(@TempDir Path directory) {
        this.shell = new Shell(directory).at(NOW.toString());
        this.daemon = new FakeDaemon(shell.home());
    }

    @BeforeEach
    void start() throws IOException {
        shell.run("trust", new OpenSshKey(beta, "beta").line(), "--introducer").done();
        shell.run("trust", new OpenSshKey(gamma, "gamma").line()).done();
        daemon.serve();
        daemon.node.willFollow(self, other);
        daemon.node.willHave(new DecisionsReport(List.of(decided(30, "beta", "early", beta, "counts"),
                decided(2, "beta", "gamma", gamma, "counts"), decided(2, "alpha", "own", beta, "overruled"),
                decided(1, "beta", "omega", omega, "on_hold")), true));
    }

    /** An admission whose author claims a time long before it arrived. */
    private static Decided decided(int hoursAgo, String by, String host, PublicKey key, String effect) {
        return new Decided("0123abcd", Instant.parse("2020-01-02T03:04:05Z"), NOW.minusSeconds(hoursAgo * 3_600L), by,
                "admit", host, key.peerId(), "admitted " + host, effect);
    }

    private Path file(String name) {
        return shell.home().operatorTrust().resolve(name + ".pub");
    }

    private static DecideRequest removal(PublicKey key, @Nullable Instant since, List<String> keep,
            @Nullable String line) {
        return new DecideRequest(DecideRequest.Action.REMOVE, key.peerId(), null, since, keep, false, line);
    }

    private void assertUnchanged(Shell.Outcome outcome) {
        assertThat(outcome.status()).isEqualTo(1);
        assertThat(outcome.err()).contains("nothing was changed");
        assertThat(daemon.node.changes()).isEmpty();
        assertThat(file("beta")).exists();
        assertThat(shell.home().revoked()).doesNotExist();
    }

    @Test
    void trustListShowsTheLimitsThatPeersKeep() throws IOException {
        daemon.node.willKeep(new KeptLimit("beta", true, null, "run `meshd trust beta`"),
                new KeptLimit("gamma", false, NOW.plusSeconds(60), "run `meshd trust gamma`"));

        Shell.Outcome outcome = shell.run("trust", "list").done();

        assertThat(outcome.out()).containsPattern("beta .* blocked ").containsPattern("gamma .* 2026-11-21T12:01:00Z ")
                .doesNotContain("never");
        assertThat(outcome.err()).contains(" trust beta`", " trust gamma`");
        assertThat(shell.run("trust", "list", "--json").done().json().path("trust"))
                .extracting(peer -> peer.path("blocked").asString() + " " + peer.path("expires").asString("null"))
                .containsExactly("true null", "false 2026-11-21T12:01:00Z");
    }

    @Test
    void administratorRemovesAHostWithoutAQuestionAndSaysWhoKnows() throws IOException {
        Shell.Outcome outcome = shell.atTerminal().typingWithoutEnd("").run("untrust", "gamma", "--json").done();

        assertThat(daemon.node.changes()).containsExactly(removal(gamma, null, List.of(), null));
        assertThat(file("gamma")).doesNotExist();
        assertThat(outcome.err()).contains("gamma is removed from the mesh", "the decision has reached delta",
                "not confirmed yet by phone", "attic cannot confirm it");
        assertThat(outcome.json().get("everywhere").asBoolean()).isTrue();
        assertThat(outcome.json().at("/delivery/unconfirmed/0").asString()).isEqualTo("phone");
    }

    @Test
    void hostIsAdmittedAgainBesideADirectoryOfItsNameAndTellsItsExpiry() throws IOException {
        shell.run("trust", "gamma", "--add", "--expires", "7d").done();
        Files.createDirectory(shell.directory().resolve("gamma"));

        assertThat(shell.run("trust", "gamma").done().out()).contains(" until 2026-11-28T12:00:00Z");
        assertThat(daemon.node.changes()).last().isEqualTo(DecideRequest.of(DecideRequest.Action.ADMIT, "gamma"));
    }

    @Test
    void memberSaysThatTheRemovalAppliesOnlyThere() throws IOException {
        daemon.node.willFollow(other);
        Shell.Outcome outcome = shell.run("untrust", "gamma", "--json").done();

        assertThat(outcome.err()).contains("this applies only on this host", "run the same command on beta");
        assertThat(outcome.json().get("everywhere").asBoolean()).isFalse();
        assertThat(outcome.json().get("delivery").isNull()).isTrue();
    }

    @Test
    void terminalAsksBeforeTheLastAdministratorIsUntrusted() {
        daemon.node.willFollow(other);
        Shell.Outcome refused = shell.atTerminal().typingWithoutEnd("\n").run("untrust", "beta");
        assertThat(refused.err()).contains("beta is the last administrator", "Continue? [y/N]");
        assertUnchanged(refused);

        shell.typingWithoutEnd("y\n").run("untrust", "beta").done();
        assertThat(file("beta")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void scriptIsOnlyWarnedOfTheLastAdministrator(boolean saysYes) {
        daemon.node.willFollow(other);
        shell.typingWithoutEnd("");
        Shell.Outcome outcome = saysYes
                ? shell.atTerminal().run("untrust", "beta", "--yes")
                : shell.run("untrust", "beta");

        assertThat(outcome.done().err()).contains("warning: beta is the last administrator").doesNotContain("[y/N]");
        assertThat(file("beta")).doesNotExist();
    }

    @Test
    void memberIsNotAskedWhileAnotherAdministratorRemains() {
        daemon.node.willFollow(other, new Administrator("gamma", gamma.peerId(), false));
        assertThat(shell.atTerminal().typingWithoutEnd("").run("untrust", "beta").done().err())
                .doesNotContain("last administrator");
    }

    @Test
    void scriptVotesAgainstAnAdministratorWithoutAQuestion() {
        Shell.Outcome outcome = shell.typingWithoutEnd("").run("untrust", "beta").done();

        assertThat(daemon.node.changes()).containsExactly(removal(beta, null, List.of(), null));
        assertThat(outcome.err()).contains("beta is still an administrator for the others", "to trust beta again");
    }

    @Test
    void terminalAsksSinceWhenAndWhatStays() {
        Shell.Outcome outcome = shell.atTerminal().typingWithoutEnd("3h\ny\nn\n" + recovery + "\n")
                .run("untrust", "beta", "--recovery").done();

        assertThat(outcome.err()).containsSubsequence("Since when", "admitted gamma", "admitted omega",
                "decided about gamma? [y/N]", "decided about omega? [y/N]", "beta is removed from the mesh")
                .doesNotContain("admitted early", "admitted own", recovery, "to trust beta again");
        assertThat(daemon.node.changes())
                .containsExactly(removal(beta, NOW.minusSeconds(3 * 3_600), List.of(gamma.peerId()), recovery));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "when it rained\n"})
    void answerThatIsNoTimeChangesNothing(String typed) {
        assertUnchanged(shell.atTerminal().typingWithoutEnd(typed).run("untrust", "beta"));
    }

    @Test
    void sinceAndKeepReachTheDaemon() {
        Shell.Outcome outcome = shell.typingWithoutEnd("").run("untrust", "beta", "--since", "3h", "--keep", "gamma");

        assertThat(outcome.done().err()).contains("admitted omega").doesNotContain("[y/N]");
        assertThat(daemon.node.changes())
                .containsExactly(removal(beta, NOW.minusSeconds(3 * 3_600), List.of("gamma"), null));
    }

    @Test
    void wrongSinceOrKeepChangesNothing() {
        assertThat(shell.run("untrust", "beta", "--keep", "gamma").failed(2)).contains("--keep needs --since");
        assertThat(shell.run("untrust", "beta", "--since", "soon").failed(2)).contains("--since", "2h or 3d");
        daemon.node.willFollow();
        assertUnchanged(shell.run("untrust", "beta", "--since", "3h"));
    }

    @Test
    void recoveryLineEndsAtEnter() {
        shell.atTerminal().typingWithoutEnd(recovery + "\n").run("admin", "remove", "beta", "--recovery").done();
        shell.typingWithoutEnd("mistyped\n").run("admin", "recovery", "--recovery", "--json").done();

        assertThat(daemon.node.changes()).containsExactly(
                new AdministratorRequest(AdministratorRequest.Action.REMOVE, "beta", recovery),
                new AdministratorRequest(AdministratorRequest.Action.RECOVERY, null, "mistyped"));
    }

    @Test
    void fileMayHaveTheRecoveryLineInParts() {
        shell.typing("\n" + recovery.substring(0, 18) + "\r\n" + recovery.substring(18))
                .run("admin", "add", "gamma", "--recovery", "--json").done();

        assertThat(daemon.node.changes())
                .containsExactly(new AdministratorRequest(AdministratorRequest.Action.ADD, "gamma", recovery));
    }

    @Test
    void withdrawalShowsTheVotesThatRemain() {
        assertThat(shell.run("admin", "withdraw").done().out()).contains("administrators: alpha (this host)",
                "alpha wants to remove beta as stolen", "sudo meshd untrust beta");
        shell.run("admin", "withdraw", "--json").done();
    }

    @Test
    void confirmTakesNamesOrAll() throws IOException {
        assertThat(shell.run("admin", "confirm", "gamma", "--json").done().json().at("/confirmed/0").asString())
                .isEqualTo("gamma");
        assertThat(shell.run("admin", "confirm", "--all").done().out()).isEqualTo("no host is on hold\n");
        assertThat(shell.run("admin", "confirm").failed(2)).contains("either names or --all");
        assertThat(shell.run("admin", "confirm", "gamma", "--all").failed(2)).contains("either names or --all");
    }

    @Test
    void renameOnAnAdministratorSaysWhoKnows() throws IOException {
        JsonNode renamed = shell.run("rename", "gamma", "attic", "--json").done().json();

        assertThat(renamed.get("everywhere").asBoolean()).isTrue();
        assertThat(renamed.at("/delivery/confirmed/0").asString()).isEqualTo("delta");
        assertThat(file("attic")).exists();
    }

    @Test
    void decisionsShowWhoDecidedWhatAndWhetherItCounts() throws IOException {
        assertThat(shell.run("decisions").done().out().lines()).contains(
                "0123abcd  2020-01-02 03:04:05  beta   admitted gamma",
                "0123abcd  2020-01-02 03:04:05  alpha  admitted own (overruled)",
                "0123abcd  2020-01-02 03:04:05  beta   admitted omega (on hold)");
        assertThat(shell.run("decisions", "gamma", "--json").done().json().get("decisions")).hasSize(4);
        assertThat(daemon.node.asked()).containsExactly("decisions null", "decisions gamma");
    }

    @Test
    void decisionsSayWhenSomeAreMissing() {
        daemon.node.willHave(new DecisionsReport(List.of(), false));
        Shell.Outcome outcome = shell.run("decisions").done();

        assertThat(outcome.out()).isEqualTo("this host has no such decisions\n");
        assertThat(outcome.err()).contains("decisions are missing");
    }
}
