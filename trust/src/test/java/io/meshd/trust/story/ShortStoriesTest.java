package io.meshd.trust.story;

import static io.meshd.trust.story.Step.RECOVERY;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.trust.story.Step.Kind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Cases that random stories reach only now and then. The model says how each must end. */
class ShortStoriesTest {
    private static final int ALPHA = 0;
    private static final int BETA = 1;
    private static final int GAMMA = 2;
    private static final int DELTA = 3;
    private static final int SIZE = 4;

    private final ModelScope scope = new ModelScope(SIZE);
    private final List<Step> steps = new ArrayList<>();

    private void step(int host, Kind kind, int subject, int number) {
        Step step = new Step(kind, host, subject, number);
        assertThat(scope.predicts(step)).as("the outcome of %s is certain", step).isTrue();
        scope.play(step);
        steps.add(step);
    }

    private void step(int host, Kind kind, int subject) {
        step(host, kind, subject, 0);
    }

    /** A step that only the rules judge. */
    private void open(int host, Kind kind, int subject, int number) {
        steps.add(new Step(Kind.OPEN_END, 0, 0, 0));
        steps.add(new Step(kind, host, subject, number));
    }

    private void admit(int inviter, int... guests) {
        for (int guest : guests) {
            step(inviter, Kind.INVITE, guest);
            step(inviter, Kind.JOIN, guest);
        }
    }

    private void cutOff(int host) {
        step(ALPHA, Kind.PARTITION, ALPHA, 1 << host);
    }

    private void heal() {
        step(ALPHA, Kind.PARTITION, ALPHA);
    }

    private SimulatedHosts assertHostsAgreeWithTheModel() {
        Story story = new Story(0, SIZE, steps);
        SimulatedHosts hosts = new SimulatedHosts(story);
        assertThat(story.play(hosts)).isEmpty();
        return hosts;
    }

    @Test
    void hostsAgreeAfterAnAdministratorIsRemovedOnBothSidesOfAPartition() {
        admit(ALPHA, BETA, DELTA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(BETA, Kind.ADMIN_ADD, DELTA, RECOVERY);
        cutOff(DELTA);
        step(ALPHA, Kind.ALLOW, ALPHA);
        step(BETA, Kind.ADMIN_REMOVE, ALPHA);
        assertThat(scope.predicts(new Step(Kind.ADMIN_REMOVE, DELTA, ALPHA, RECOVERY))).isFalse();
        open(DELTA, Kind.ADMIN_REMOVE, ALPHA, RECOVERY);
        open(ALPHA, Kind.PARTITION, ALPHA, 0);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void theWarningOfALostRenameHasTheFormerName() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        cutOff(BETA);
        step(ALPHA, Kind.UNTRUST, GAMMA);
        step(BETA, Kind.RENAME, GAMMA, 1);
        heal();
        assertThat(assertHostsAgreeWithTheModel().network.hosts.get(BETA).daemon.state.warnings()).asString()
                .contains("overruled that of this host, \"renamed gamma to ");
    }

    @Test
    void aNewKeyByAReplacedRecoveryLineCountsOnlyAfterTheOffice() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        cutOff(BETA);
        step(BETA, Kind.NEW_RECOVERY, ALPHA, RECOVERY);
        open(ALPHA, Kind.RENEW, ALPHA, RECOVERY);
        open(ALPHA, Kind.PARTITION, ALPHA, 0);
        SimulatedHosts hosts = assertHostsAgreeWithTheModel();
        assertThat(hosts.trusted(GAMMA).get(ALPHA).key()).isZero();
        assertThat(hosts.network.hosts.get(BETA).daemon.state.warnings()).singleElement().asString()
                .contains("the new key of the administrator alpha does not count");

        open(BETA, Kind.ADMIN_REMOVE, ALPHA, RECOVERY);
        open(BETA, Kind.ADMIN_ADD, ALPHA, 0);
        hosts = assertHostsAgreeWithTheModel();
        assertThat(List.of(hosts.trusted(BETA).get(ALPHA).key(), hosts.trusted(GAMMA).get(ALPHA).key()))
                .containsOnly(1);
        assertThat(hosts.knowledge(ALPHA).orElseThrow().administrators()).containsOnly(ALPHA, BETA);
    }

    @Test
    void aHostThatRenewsItsKeyWhileItIsPromotedStillGetsDecisions() {
        admit(ALPHA, BETA, GAMMA);
        cutOff(ALPHA);
        open(ALPHA, Kind.ADMIN_ADD, BETA, 0);
        open(BETA, Kind.RENEW, BETA, 0);
        open(ALPHA, Kind.PARTITION, ALPHA, 0);
        assertThat(assertHostsAgreeWithTheModel().network.hosts.get(BETA).daemon.state.warnings()).asString()
                .contains("the new key of the administrator beta does not count");

        open(ALPHA, Kind.ADMIN_REMOVE, BETA, RECOVERY);
        assertThat(assertHostsAgreeWithTheModel().trusted(ALPHA).get(BETA).key()).isOne();
    }

    @Test
    void aConfirmedHostStaysExpired() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(BETA, Kind.EXPIRE, GAMMA, 1);
        step(BETA, Kind.CLOCK, BETA, 3);
        step(BETA, Kind.UNTRUST, ALPHA, RECOVERY);
        step(BETA, Kind.CONFIRM, GAMMA);
        assertThat(assertHostsAgreeWithTheModel().trusted(BETA)).isEmpty();
    }

    @Test
    void trustUndoesTheUntrustOfTheOnlyAdministrator() {
        admit(ALPHA, BETA, GAMMA);
        step(GAMMA, Kind.UNTRUST, ALPHA);
        step(GAMMA, Kind.TRUST, ALPHA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void theFirstVoterFollowsWhenAStolenHostIsAdmittedAgain() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(ALPHA, Kind.ADMIN_ADD, GAMMA, RECOVERY);
        step(BETA, Kind.UNTRUST, GAMMA);
        step(ALPHA, Kind.UNTRUST, GAMMA);
        step(ALPHA, Kind.TRUST, GAMMA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aRemovalThatLostAgainstAPromotionStaysLostAfterTheOffice() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        cutOff(BETA);
        step(BETA, Kind.UNTRUST, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, GAMMA, RECOVERY);
        heal();
        step(ALPHA, Kind.ADMIN_REMOVE, GAMMA, RECOVERY);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void anOwnFileForTheStolenInviterDoesNotCostTheMesh() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, GAMMA);
        step(ALPHA, Kind.THEFT, ALPHA);
        step(GAMMA, Kind.UNTRUST, ALPHA, RECOVERY | Step.SINCE);
        step(BETA, Kind.TRUST, ALPHA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aFormerAdministratorWithAGuestFollowsRemovals() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        admit(BETA, DELTA);
        step(BETA, Kind.ADMIN_REMOVE, BETA, RECOVERY);
        step(BETA, Kind.INVITE, GAMMA);
        step(ALPHA, Kind.UNTRUST, DELTA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aNewKeyOfTheAdministratorDoesNotBringARemovedHostBack() {
        step(GAMMA, Kind.INSTALL_EARLIER, GAMMA, 2);
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.UNTRUST, GAMMA);
        step(ALPHA, Kind.RENEW, ALPHA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aFileThatReturnsDoesNotAdmitAGuestToTheMesh() {
        admit(ALPHA, BETA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(BETA, Kind.ADMIN_REMOVE, ALPHA, RECOVERY);
        admit(ALPHA, GAMMA);
        step(BETA, Kind.ADMIN_ADD, ALPHA);
        step(ALPHA, Kind.EMPTY_DIRECTORY, ALPHA, 3);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aRemovedHostJoinsAgainAfterItsInviterHasRenewedItsKey() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.UNTRUST, GAMMA);
        step(ALPHA, Kind.RENEW, ALPHA);
        admit(ALPHA, GAMMA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aStolenAdministratorReturnsToItsOfficeWhileItIsCutOff() {
        admit(ALPHA, BETA, DELTA);
        step(ALPHA, Kind.ADMIN_ADD, DELTA);
        step(DELTA, Kind.UNTRUST, ALPHA, RECOVERY | Step.KEEP << BETA);
        cutOff(DELTA);
        step(DELTA, Kind.TRUST, ALPHA);
        step(DELTA, Kind.ADMIN_ADD, ALPHA);
        heal();
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aStolenAdministratorOfAnUpgradedMeshIsOutWithItsNewKey() {
        step(ALPHA, Kind.INSTALL_EARLIER, ALPHA, 2);
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.UPGRADE, ALPHA);
        step(ALPHA, Kind.ADMIN_ADD, GAMMA);
        step(ALPHA, Kind.RENEW, ALPHA, RECOVERY);
        step(GAMMA, Kind.ADMIN_ADD, BETA, RECOVERY);
        step(BETA, Kind.UNTRUST, ALPHA, RECOVERY);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aWithdrawnVoteAgainstTheInviterDoesNotCostTheMeshLater() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(BETA, Kind.UNTRUST, ALPHA);
        step(BETA, Kind.WITHDRAW, BETA);
        step(ALPHA, Kind.ADMIN_REMOVE, BETA, RECOVERY);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aHostThatMissedTheBeginningOfTheLogDropsTheListOfItsFirstInviter() {
        step(ALPHA, Kind.INSTALL_EARLIER, ALPHA, 1);
        admit(ALPHA, BETA, GAMMA, DELTA);
        step(ALPHA, Kind.UNTRUST, GAMMA);
        step(ALPHA, Kind.UNTRUST, DELTA);
        step(ALPHA, Kind.UPGRADE, ALPHA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        cutOff(ALPHA);
        admit(BETA, GAMMA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void anEmptyTrustDirectoryDoesNotUndoTheDeletionOfAFile() {
        admit(ALPHA, BETA, GAMMA, DELTA);
        step(ALPHA, Kind.ADMIN_ADD, DELTA);
        step(DELTA, Kind.BACKUP, DELTA);
        step(DELTA, Kind.THEFT, DELTA);
        step(ALPHA, Kind.ADMIN_ADD, GAMMA, RECOVERY);
        step(DELTA, Kind.RESTORE, DELTA);
        step(GAMMA, Kind.UNTRUST, DELTA, RECOVERY | Step.SINCE);
        step(ALPHA, Kind.TRUST, DELTA);
        step(DELTA, Kind.DELETE_FILE, BETA);
        step(DELTA, Kind.EMPTY_DIRECTORY, DELTA, 3);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void anAdministratorKeepsItsGrantWithANewKey() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.APPROVE, GAMMA, 1);
        step(ALPHA, Kind.ADMIN_ADD, GAMMA);
        step(GAMMA, Kind.RENEW, GAMMA, RECOVERY);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void twoAdministratorsReplaceTheRecoveryLine() {
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(ALPHA, Kind.NEW_RECOVERY, ALPHA);
        step(BETA, Kind.NEW_RECOVERY, ALPHA);
        step(BETA, Kind.UNTRUST, ALPHA, RECOVERY);
        step(BETA, Kind.CONFIRM, GAMMA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void aBackupFromBeforeTheUpgradeDoesNotBringARemovedHostBack() {
        step(ALPHA, Kind.INSTALL_EARLIER, ALPHA, 2);
        admit(ALPHA, BETA, GAMMA);
        step(ALPHA, Kind.BACKUP, ALPHA);
        step(ALPHA, Kind.UPGRADE, ALPHA);
        step(ALPHA, Kind.UNTRUST, GAMMA);
        step(ALPHA, Kind.RESTORE, ALPHA);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void anEmptyTrustDirectoryDoesNotBringAFormerKeyBack() {
        step(BETA, Kind.INSTALL_EARLIER, BETA, 2);
        admit(ALPHA, BETA);
        step(BETA, Kind.UPGRADE, BETA);
        step(ALPHA, Kind.RENEW, ALPHA);
        step(BETA, Kind.EMPTY_DIRECTORY, BETA, 8);
        assertHostsAgreeWithTheModel();
    }

    @Test
    void memberWithAGuestIsNoAdministratorAfterItsRenewal() {
        admit(ALPHA, BETA);
        step(BETA, Kind.INVITE, GAMMA);
        step(BETA, Kind.RENEW, BETA);
        step(BETA, Kind.WITHDRAW, BETA);

        assertHostsAgreeWithTheModel();
    }

    @Test
    void aHostThatWasRemovedWithItsFleetReturnsWithoutItsGroups() {
        admit(ALPHA, BETA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(ALPHA, Kind.INVITE_MANY, ALPHA);
        cutOff(ALPHA);
        step(ALPHA, Kind.REMOVE_MANY, ALPHA);
        step(BETA, Kind.JOIN_MANY, GAMMA);
        heal();
        assertGammaReturnsWithoutItsGroups();
    }

    @Test
    void theInvitationOfAThiefLeavesNoGroups() {
        admit(ALPHA, BETA);
        step(ALPHA, Kind.ADMIN_ADD, BETA);
        step(BETA, Kind.THEFT, BETA);
        step(BETA, Kind.INVITE_MANY, BETA);
        step(ALPHA, Kind.JOIN_MANY, GAMMA);
        step(ALPHA, Kind.UNTRUST, BETA, RECOVERY | Step.SINCE);
        assertGammaReturnsWithoutItsGroups();
    }

    /** The model does not say under which name a host returns whose only admission is void. */
    private void assertGammaReturnsWithoutItsGroups() {
        Story story = new Story(0, SIZE, steps);
        SimulatedHosts hosts = new SimulatedHosts(story);
        assertThat(story.play(hosts)).isEmpty();
        assertThat(hosts.trusted(ALPHA)).doesNotContainKey(GAMMA);

        hosts.play(new Step(Kind.INVITE, ALPHA, GAMMA, 0));
        hosts.play(new Step(Kind.JOIN, ALPHA, GAMMA, 0));

        assertThat(hosts.trusted(ALPHA)).containsKey(GAMMA);
        assertThat(hosts.ruled(ALPHA, Step.GROUP).orElseThrow()).isEmpty();
    }

    /** Whether the page that removes the thief is its last one depends on the losses of this seed. */
    @Test
    void restoredHostCompletesItsLogAfterRemovingTheSender() {
        Story story = StoryGenerator.story(2798);

        assertThat(story.play(new SimulatedHosts(story))).isEmpty();
    }
}
