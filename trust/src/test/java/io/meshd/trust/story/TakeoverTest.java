package io.meshd.trust.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.DeviceCommands;
import io.meshd.trust.FleetCommands;
import io.meshd.trust.HostCommands;
import io.meshd.trust.MoveCommands;
import io.meshd.trust.TakeoverCommands;
import io.meshd.trust.TrustFile;
import io.meshd.trust.TrustMap;
import io.meshd.trust.ephemeral.Ticket;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.preview.AccessDifference;
import io.meshd.trust.replay.DhtChoice;
import io.meshd.trust.replay.LogPrefix;
import io.meshd.trust.replay.LoggedMesh;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cases of a takeover that {@link TakeoverStory} does not tell. Alpha is the lost administrator. */
@Tag("slow")
class TakeoverTest {
    private final SimulatedHosts hosts = new SimulatedHosts(new Story(1, 5, List.of()));
    private final StoryMachine alpha = hosts.network.hosts.get(0);
    private final StoryMachine beta = hosts.network.hosts.get(1);
    private final StoryMachine gamma = hosts.network.hosts.get(2);
    private final StoryMachine delta = hosts.network.hosts.get(3);
    private final StoryMachine epsilon = hosts.network.hosts.get(4);

    @BeforeEach
    void found() {
        List.of(beta, gamma, delta).forEach(host -> invite(alpha, host));
        play(Step.Kind.ALLOW, alpha, beta);
    }

    private void invite(StoryMachine inviter, StoryMachine guest) {
        play(Step.Kind.INVITE, inviter, guest);
        play(Step.Kind.JOIN, inviter, guest);
    }

    private void play(Step.Kind kind, StoryMachine host, StoryMachine subject) {
        assertThat(hosts.play(new Step(kind, host.number, subject.number, 0))).isNotEqualTo(Step.Answer.REFUSED);
        hosts.settle(() -> true);
    }

    private <T> T type(StoryMachine host, NamedMachines.Command<T> command) throws Exception {
        T result = command.run(host.daemon.keeper, host.daemon.look());
        host.daemon.settle();
        hosts.settle(() -> true);
        return result;
    }

    private Founders takeOver(StoryMachine host) throws Exception {
        alpha.stop();
        return type(host, (keeper, local) -> new TakeoverCommands(keeper, local).takeOver(hosts.network.random)).log()
                .founders();
    }

    /** Returns the reasons for a refusal. */
    private List<String> move(StoryMachine host, Founders log) throws Exception {
        type(host, (keeper, local) -> {
            new MoveCommands(keeper, local).fetch(log.keys().getFirst(), log);
            return true;
        });
        return type(host, (keeper, local) -> {
            MoveCommands commands = new MoveCommands(keeper, local);
            assertThat(commands.state()).isEqualTo(MoveCommands.State.READY);
            List<String> missed = commands.missed();
            assertThat(commands.move(false)).isEqualTo(missed.isEmpty());
            commands.end();
            return missed;
        });
    }

    private void assertFollows(StoryMachine host, StoryMachine administrator, StoryMachine... peers) {
        assertThat(host.daemon.keeper.meshes().home().roster().administrators()).containsExactly(administrator.key());
        assertThat(hosts.trusted(host.number)).containsOnlyKeys(Stream.of(peers).map(peer -> peer.number).toList());
    }

    @Test
    void hostsThatUntrustedTheAdministratorGetTheirPeersBack() throws Exception {
        play(Step.Kind.UNTRUST, beta, alpha);
        play(Step.Kind.UNTRUST, gamma, alpha);
        assertThat(hosts.trusted(gamma.number)).isEmpty();
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        assertFollows(gamma, beta, beta, delta);
        assertThat(hosts.ruled(gamma.number, 0)).contains(Set.of(beta.number));
    }

    @Test
    void aSuccessorWithAKeyThatNoAdministratorKnewKeepsAddressesAndRules() throws Exception {
        alpha.stop();
        play(Step.Kind.RENEW, beta, beta);
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        assertFollows(gamma, beta, beta, delta);
        assertThat(gamma.trusted.get(beta.key()).prefixes()).hasSameElementsAs(beta.disk.addresses);
        assertThat(hosts.ruled(gamma.number, 0)).contains(Set.of(beta.number));
    }

    @Test
    void aHostThatHasNeverHeardOfTheSuccessorMoves() throws Exception {
        gamma.stop();
        invite(alpha, epsilon);
        Founders log = takeOver(epsilon);
        beta.stop();
        delta.stop();
        gamma.start();
        assertThat(move(gamma, log)).isEmpty();
        assertFollows(gamma, epsilon, beta, delta, epsilon);
    }

    @Test
    void aHostMaySkipATakeoverButNotGoBack() throws Exception {
        Founders first = takeOver(beta);
        assertThat(move(gamma, first)).isEmpty();
        beta.stop();
        assertThat(move(delta, takeOver(gamma))).isEmpty();
        assertFollows(delta, gamma, gamma);
        assertThat(move(delta, first)).anyMatch(line -> line.contains("beta was removed"));
    }

    @Test
    void ofTwoSuccessorsOneMovesUnlessThatUndoesItsDecisions() throws Exception {
        Founders ofBeta = takeOver(beta);
        Founders ofGamma = takeOver(gamma);
        play(Step.Kind.UNTRUST, beta, delta);
        assertThat(move(beta, ofGamma)).singleElement().asString().endsWith("beta removed delta");
        assertThat(move(gamma, ofBeta)).isEmpty();
        assertFollows(gamma, beta, beta);
    }

    @Test
    void anOrdinaryInvitationAdmitsNewcomersAndMovesNoMember() throws Exception {
        Founders log = takeOver(beta);
        invite(beta, gamma);
        invite(beta, epsilon);
        assertFollows(epsilon, beta, beta, gamma, delta);
        assertFollows(gamma, alpha, alpha, beta, delta);
        assertThat(gamma.daemon.state.warnings()).anyMatch(warning -> warning.text().contains("beta has taken over"));
        assertThat(move(gamma, log)).isEmpty();
        assertFollows(gamma, beta, beta, delta, epsilon);
        assertThat(gamma.daemon.state.warnings()).isEmpty();
    }

    @Test
    void hostsThatLoseTheirDecisionsStayMoved() throws Exception {
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        for (StoryMachine host : List.of(gamma, beta)) {
            host.disk.memory = "";
            play(Step.Kind.START, host, host);
            assertFollows(gamma, beta, beta, delta);
            assertFollows(beta, beta, gamma, delta);
        }
    }

    @Test
    void theFormerAdministratorReturnsAsAMemberAndCanHaveGuests() throws Exception {
        Founders log = takeOver(beta);
        alpha.start();
        play(Step.Kind.TRUST, beta, alpha);
        assertThat(move(alpha, log)).isEmpty();
        invite(alpha, epsilon);
        assertFollows(alpha, beta, beta, gamma, delta, epsilon);
        assertFollows(epsilon, alpha, alpha);
    }

    @Test
    void aMistakenTakeoverCanBeUndoneAndRepeated() throws Exception {
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        invite(beta, epsilon);
        Founders former = Founders.of(alpha.key());
        assertThat(move(gamma, former)).anyMatch(line -> line.startsWith("alpha was removed"));
        for (StoryMachine host : List.of(beta, gamma)) {
            type(host, (keeper, local) -> {
                MoveCommands commands = new MoveCommands(keeper, local);
                commands.fetch(host.key(), former);
                return commands.move(true);
            });
            host.start();
        }
        alpha.start();
        play(Step.Kind.UNTRUST, alpha, delta);
        assertFollows(beta, alpha, alpha, gamma);
        assertFollows(gamma, alpha, alpha, beta);
        assertThat(gamma.daemon.state.warnings()).isEmpty();

        assertThat(move(beta, takeOver(gamma))).isEmpty();
        assertFollows(beta, gamma, gamma);
    }

    @Test
    void aMembersGuestsStayItsOwn() throws Exception {
        invite(beta, epsilon);
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        play(Step.Kind.UNTRUST, beta, delta);
        assertFollows(beta, beta, gamma, epsilon);
        assertFollows(gamma, beta, beta);
    }

    @Test
    void aWithdrawnNetworkAndTheChoiceAboutTheDhtStay() throws Exception {
        play(Step.Kind.APPROVE, alpha, gamma);
        type(alpha, (keeper, local) -> {
            HostCommands commands = new HostCommands(keeper, local);
            commands.change(local.entry(gamma.key()).withPrefixes(List.of()), false);
            commands.useDht(false);
            return commands.useDht(true);
        });
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        TrustMap map = gamma.daemon.state.map();
        assertThat(map.withdrawn().of(gamma.key())).map(Prefix::toString).containsExactly(Step.prefix(gamma.number));
        assertThat(map.dht()).extracting(DhtChoice::isOn, DhtChoice::turnedOff).containsExactly(true, 1);
    }

    @Test
    void theSuccessorCanHandOverLikeAnyAdministrator() throws Exception {
        Founders log = takeOver(beta);
        assertThat(move(gamma, log)).isEmpty();
        play(Step.Kind.ADMIN_ADD, beta, gamma);
        play(Step.Kind.ADMIN_REMOVE, beta, beta);
        play(Step.Kind.ADMIN_REMOVE, gamma, beta);
        assertThat(move(delta, log)).isEmpty();
        play(Step.Kind.RENEW, gamma, gamma);
        play(Step.Kind.UNTRUST, gamma, beta);
        assertFollows(delta, gamma, gamma);
    }

    @Test
    void anUndoneTakeoverByAnInviterLeavesNoWarning() throws Exception {
        invite(beta, gamma);
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        type(gamma, (keeper, local) -> {
            MoveCommands commands = new MoveCommands(keeper, local);
            commands.fetch(gamma.key(), Founders.of(alpha.key()));
            return commands.move(true);
        });
        play(Step.Kind.START, gamma, gamma);
        assertThat(gamma.daemon.state.warnings()).noneMatch(warning -> warning.text().contains("has taken over"));
    }

    private <T> T ask(StoryMachine host, NamedMachines.Command<T> question) throws Exception {
        return question.run(host.daemon.keeper, host.daemon.look());
    }

    private TakeoverCommands.Preview preview(StoryMachine host) throws Exception {
        return ask(host, (keeper, local) -> new TakeoverCommands(keeper, local).preview());
    }

    private Founders takeOver(StoryMachine host, LogPrefix shown) throws Exception {
        return type(host, (keeper, local) -> new TakeoverCommands(keeper, local, shown).takeOver(hosts.network.random))
                .log().founders();
    }

    private List<String> missed(StoryMachine host) throws Exception {
        return ask(host, (keeper, local) -> new TakeoverCommands(keeper, local).missed());
    }

    private TakeoverCommands.Preview previewUpdate() throws Exception {
        return ask(beta, (keeper, local) -> new TakeoverCommands(keeper, local).previewUpdate());
    }

    private void update(LogPrefix shown) throws Exception {
        type(beta, (keeper, local) -> {
            new TakeoverCommands(keeper, local, shown).update();
            return true;
        });
    }

    /** Returns the basis of the question. */
    private LogPrefix fetch(StoryMachine host, StoryMachine inviter, Founders log) throws Exception {
        type(host, (keeper, local) -> {
            new MoveCommands(keeper, local).fetch(inviter.key(), log);
            return true;
        });
        return ask(host, (keeper, local) -> new MoveCommands(keeper, local).basis());
    }

    private MoveCommands.Result move(StoryMachine host, boolean force, LogPrefix shown, boolean isSecondQuestion)
            throws Exception {
        return type(host, (keeper, local) -> new MoveCommands(keeper, local).move(force, shown, isSecondQuestion));
    }

    private AccessDifference accessOfMove(StoryMachine host) throws Exception {
        return ask(host, (keeper, local) -> new MoveCommands(keeper, local).access());
    }

    /** Alpha signs a change of the policy. */
    private void amend(List<Statement> removed, List<Statement> added) throws Exception {
        type(alpha, (keeper, local) -> {
            ((LoggedMesh) keeper.meshes().home()).amend(removed, added, null, local.now());
            return true;
        });
    }

    private static List<Statement> rule(StoryMachine from, StoryMachine to, int port) {
        return List
                .of(new Statement.Allow(new Subject.Host(from.key()), new Subject.Host(to.key()), Ports.ofTcp(port)));
    }

    @Test
    void aHostThatAThiefAdmitsDuringTheQuestionIsCopiedOnlyByAnUpdate() throws Exception {
        TakeoverCommands.Preview preview = preview(beta);
        assertThat(preview.decisions()).anyMatch(line -> line.contains("alpha admitted delta"));
        assertThat(preview.access()).isEqualTo(new AccessDifference(List.of(), List.of("alpha"), List.of()));
        invite(alpha, epsilon);
        takeOver(beta, preview.basis());
        assertFollows(beta, beta, gamma, delta);
        assertThat(missed(beta)).anyMatch(line -> line.contains("alpha admitted epsilon"));

        TakeoverCommands.Preview update = previewUpdate();
        assertThat(update.access().lines()).containsExactly("epsilon: trusted",
                "epsilon: may reach this host on tcp/22");
        assertFollows(beta, beta, gamma, delta);
        update(update.basis());
        assertFollows(beta, beta, gamma, delta, epsilon);
    }

    @Test
    void theGainsLeaveOutWhatPortRulesClose() throws Exception {
        beta.accept = ServiceRules.parse("tcp/1000-1001").orThrow();
        new OperatorFiles(beta, hosts.network).trust(beta.daemon.look().entry(gamma.key())
                .withTraffic(TrafficOptions.NONE.accepting(ServiceRules.parse("tcp/1002").orThrow())));
        takeOver(beta, preview(beta).basis());
        for (int port = 1_001; port <= 1_003; port++) {
            amend(List.of(),
                    Stream.concat(rule(gamma, beta, port).stream(), rule(delta, beta, port).stream()).toList());
        }

        assertThat(previewUpdate().access().lines()).containsExactlyInAnyOrder(
                "delta: may reach this host on tcp/1001", "gamma: may reach this host on tcp/1002");
    }

    @Test
    void ephemeralHostsLoseAccessByATakeoverAndGainItByItsUndo() throws Exception {
        PublicKey guest = Identity.generate(hosts.network.random).publicKey();
        type(alpha, (keeper, local) -> {
            new FleetCommands(keeper, local).invite(new Change.InviteMany(guest, local.now().plusSeconds(3_600),
                    Change.InviteMany.ANY, true, false, 0, List.of("ci"), List.of(alpha.key()), false));
            return true;
        });
        amend(List.of(), List
                .of(new Statement.Allow(new Subject.Group("ci"), new Subject.Host(beta.key()), Ports.ofTcp(443))));
        assertThat(beta.daemon.keeper.ephemeral().tickets().add(Ticket.sign(alpha.disk.identity, guest, 1,
                new Facts(epsilon.key(), "job", List.of(), false, null)), 0)).isTrue();

        TakeoverCommands.Preview preview = preview(beta);
        assertThat(preview.access()).isEqualTo(new AccessDifference(List.of(), List.of("alpha", "job"), List.of()));
        takeOver(beta, preview.basis());
        fetch(beta, beta, Founders.of(alpha.key()));

        String name = "the ephemeral hosts of invitation " + guest.peerId().substring(0, 8);
        assertThat(accessOfMove(beta).lines()).contains("alpha, " + name + ": trusted",
                name + ": may reach this host on tcp/22,tcp/443");
    }

    @Test
    void theLogsTellTheNameOfARemovedHostAfterARestart() {
        play(Step.Kind.UNTRUST, alpha, gamma);
        play(Step.Kind.START, beta, beta);

        assertThat(beta.daemon.keeper.formerName(gamma.key())).isEqualTo("gamma");
        assertThat(beta.daemon.keeper.formerName(epsilon.key())).isNull();
    }

    @Test
    void aThiefCannotPreventATakeoverByRemovalsOrAppointments() throws Exception {
        LogPrefix shown = preview(beta).basis();
        play(Step.Kind.ADMIN_ADD, alpha, delta);
        play(Step.Kind.UNTRUST, alpha, gamma);
        type(alpha, (keeper, local) -> keeper.meshes().home().decide(new Change.Remove(beta.key()), local.now()));
        // Beta hears of its removal only if a member passes it on in time.
        LoggedMesh former = (LoggedMesh) beta.daemon.keeper.meshes().home();
        ((LoggedMesh) alpha.daemon.keeper.meshes().home()).log().entries()
                .forEach(entry -> former.log().add(entry.decision(), beta.now()));
        assertThatThrownBy(() -> preview(beta)).hasMessageContaining("not a member");

        Founders log = takeOver(beta, shown);
        assertFollows(beta, beta, gamma, delta);
        assertThat(missed(beta)).anyMatch(line -> line.endsWith("alpha removed beta"));
        assertThat(move(gamma, true, fetch(gamma, beta, log), false).hasMoved()).isTrue();
        assertFollows(gamma, beta, beta, delta);
    }

    @Test
    void aThiefCannotPreventATakeoverByAppointingTheHost() throws Exception {
        LogPrefix shown = preview(beta).basis();
        play(Step.Kind.ADMIN_ADD, alpha, beta);
        takeOver(beta, shown);
        assertFollows(beta, beta, gamma, delta);
        assertThatThrownBy(() -> takeOver(beta, shown)).hasMessageContaining("another command");
    }

    @Test
    void anUpdateShowsAllThatItCopiesAndCopiesNothingLater() throws Exception {
        takeOver(beta, preview(beta).basis());
        type(alpha, (keeper, local) -> {
            for (int port = 1_000; port < 1_250; port++) {
                ((LoggedMesh) keeper.meshes().home()).amend(List.of(), rule(gamma, beta, port), null, local.now());
            }
            return true;
        });
        TakeoverCommands.Preview first = previewUpdate();
        assertThat(first.decisions()).hasSize(250);
        assertThat(first.access().lines()).containsExactly("gamma: may reach this host on tcp/1000-1249");
        invite(alpha, epsilon);
        update(first.basis());
        assertFollows(beta, beta, gamma, delta);
        assertThat(missed(beta)).singleElement().asString().contains("alpha admitted epsilon");

        update(previewUpdate().basis());
        assertThatThrownBy(() -> update(first.basis())).hasMessageContaining("another command");
        assertFollows(beta, beta, gamma, delta, epsilon);
    }

    @Test
    void anUpdateCopiesOnlyAsMuchOfAFloodAsItCanShow() throws Exception {
        takeOver(beta, preview(beta).basis());
        List<Statement> groups = IntStream.range(0, 15_000)
                .<Statement>mapToObj(number -> new Statement.Group("g".repeat(58) + number)).toList();
        amend(List.of(), groups);
        invite(alpha, epsilon);
        TakeoverCommands.Preview first = previewUpdate();
        assertThat(first.decisions()).noneMatch(line -> line.endsWith(" more")).last().asString().contains("no room");
        update(first.basis());
        assertFollows(beta, beta, gamma, delta);
        assertThat(missed(beta)).last().asString().contains("alpha admitted epsilon");
    }

    @Test
    void aMoveGoesOnDespiteLaterDecisionsAndKeepsOutWhomTheyRemove() throws Exception {
        LogPrefix shown = fetch(gamma, beta, takeOver(beta, preview(beta).basis()));
        invite(alpha, epsilon);
        play(Step.Kind.UNTRUST, alpha, delta);
        MoveCommands.Result result = move(gamma, false, shown, false);
        assertThat(result.later()).hasSize(2).last().asString().endsWith("alpha removed delta");
        assertThat(result.untrusted()).containsExactly("delta");
        play(Step.Kind.START, gamma, gamma);
        assertFollows(gamma, beta, beta);

        play(Step.Kind.TRUST, gamma, delta);
        assertFollows(gamma, beta, beta, delta);
    }

    @Test
    void aMoveThatWouldReopenAPortUnseenAsksOnceMore() throws Exception {
        amend(List.of(), rule(delta, gamma, 22));
        amend(List.of(), rule(delta, gamma, 80));
        LogPrefix first = fetch(gamma, beta, takeOver(beta, preview(beta).basis()));
        amend(rule(delta, gamma, 22), List.of());
        MoveCommands.Result refused = move(gamma, true, first, false);
        assertThat(refused.hasMoved()).isFalse();
        assertThat(refused.reopened()).containsExactly("delta: may reach this host on tcp/22");

        LogPrefix second = ask(gamma, (keeper, local) -> new MoveCommands(keeper, local).basis());
        amend(rule(delta, gamma, 80), List.of());
        assertThat(move(gamma, true, second, true).reopened()).containsExactly("delta: may reach this host on tcp/80");
        assertFollows(gamma, beta, beta, delta);
    }

    @Test
    void aMoveToAHostThatIsRemovedDuringTheQuestionAsksOnceMore() throws Exception {
        LogPrefix shown = fetch(gamma, beta, takeOver(beta, preview(beta).basis()));
        play(Step.Kind.UNTRUST, alpha, beta);
        MoveCommands.Result result = move(gamma, false, shown, false);
        assertThat(result.hasMoved()).isFalse();
        assertThat(result.reopened()).contains("beta: trusted");
    }

    @Test
    void anUndoListsWhoGainsAccessAndKeepsOutAHostRemovedDuringTheQuestion() throws Exception {
        amend(List.of(), rule(delta, gamma, 22));
        invite(alpha, epsilon);
        assertThat(move(gamma, takeOver(beta))).isEmpty();
        play(Step.Kind.UNTRUST, beta, delta);
        type(beta, (keeper, local) -> keeper.meshes().home()
                .decide(new Change.Expire(epsilon.key(), local.now().plus(Duration.ofDays(1))), local.now()));
        LogPrefix shown = fetch(gamma, gamma, Founders.of(alpha.key()));
        assertThat(accessOfMove(gamma).lines()).as("epsilon keeps its expiry").containsExactlyInAnyOrder(
                "alpha, delta: trusted",
                "delta: may reach this host on tcp/22");

        play(Step.Kind.UNTRUST, beta, epsilon);
        assertThat(move(gamma, true, shown, false).untrusted()).containsExactly("epsilon");
        assertFollows(gamma, alpha, alpha, beta, delta);
    }

    private void decideAboutPhone(Step.Kind kind, StoryMachine administrator, StoryMachine home) throws Exception {
        hosts.play(new Step(kind, administrator.number, home.number, Step.DEVICE));
        hosts.settle(() -> true);
        type(home, (keeper, local) -> {
            for (Statement.Device device : new DeviceCommands(keeper, local).all()) {
                if (device.home().equals(home.key()) && !home.disk.files.containsKey(device.name())) {
                    home.disk.write(new TrustFile(new TrustEntry(new AuthorizedKey.Stock(device.name(),
                            device.tunnelKey(), device.prefixes(), null, 0, null, ""), ""), null, null), null);
                }
            }
            return true;
        });
    }

    @Test
    void anUndoListsARemovedDeviceAsAGainAndAnAddedOneAsALoss() throws Exception {
        decideAboutPhone(Step.Kind.ALLOW, alpha, delta);
        takeOver(beta);
        decideAboutPhone(Step.Kind.DISALLOW, beta, delta);
        decideAboutPhone(Step.Kind.ALLOW, beta, beta);
        fetch(beta, beta, Founders.of(alpha.key()));
        AccessDifference access = accessOfMove(beta);
        assertThat(access.lines()).contains("alpha, phone-of-delta: trusted")
                .noneMatch(line -> line.contains("of-beta"));
        assertThat(access.losses()).containsExactly("phone-of-beta");
    }

    @Test
    void aMoveReturnsNoDeviceUnseenThatIsRemovedDuringTheQuestion() throws Exception {
        decideAboutPhone(Step.Kind.ALLOW, alpha, delta);
        LogPrefix shown = fetch(delta, beta, takeOver(beta, preview(beta).basis()));
        decideAboutPhone(Step.Kind.DISALLOW, alpha, delta);
        MoveCommands.Result result = move(delta, true, shown, false);
        assertThat(result.hasMoved()).isFalse();
        assertThat(result.reopened()).contains("phone-of-delta: trusted");
    }

    @Test
    void aTakeoverListsThePeersThatReturnAfterTheAdministratorWasUntrusted() throws Exception {
        play(Step.Kind.UNTRUST, beta, alpha);
        assertThat(preview(beta).access().lines()).containsExactly("delta, gamma: trusted",
                "delta, gamma: may reach this host on tcp/22");
        assertThat(hosts.trusted(beta.number)).isEmpty();
    }

    @Test
    void aTakeoverNamesTheOwnDeviceThatComesUnderTheRules() throws Exception {
        AuthorizedKey.Stock phone = new AuthorizedKey.Stock("phone",
                Identity.generate(hosts.network.random).publicKey().tunnelKey(),
                Prefix.parseList("10.99.0.17/32").orThrow(), TrafficOptions.NONE, true, null, 0, null, "");
        new OperatorFiles(beta, hosts.network).trust(phone);
        assertThat(beta.daemon.state.map().policy().exempt()).containsExactly(phone.tunnelKey());

        assertThat(preview(beta).access().limited()).containsExactly("phone");
        takeOver(beta);
        assertThat(beta.daemon.state.map().policy().exempt()).isEmpty();
    }

    /** Gamma follows delta, an ordinary member whose guest is epsilon. */
    private void followMember() {
        invite(delta, gamma);
        invite(delta, epsilon);
        assertThat(hosts.trusted(gamma.number)).containsKey(epsilon.number);
    }

    private void stopFollowingMember() throws Exception {
        followMember();
        type(gamma, (keeper, local) -> new HostCommands(keeper, local)
                .change(local.entry(delta.key()).withoutIntroducer(), false));
        assertIgnoresGuest();
    }

    private void assertIgnoresGuest() {
        assertThat(hosts.trusted(gamma.number)).containsKey(delta.number).doesNotContainKey(epsilon.number);
        assertThat(gamma.daemon.keeper.meshes().all()).hasSize(1);
    }

    private void force(StoryMachine host, StoryMachine inviter, Founders log) throws Exception {
        assertThat(move(host, true, fetch(host, inviter, log), true).hasMoved()).isTrue();
        hosts.settle(() -> true);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void noTakeoverMoveOrUndoFollowsAMemberAgain(int successor) throws Exception {
        stopFollowingMember();
        StoryMachine administrator = hosts.network.hosts.get(successor);
        Founders log = takeOver(administrator);
        if (!administrator.equals(gamma)) {
            force(gamma, administrator, log);
        }
        assertIgnoresGuest();
        force(gamma, gamma, Founders.of(alpha.key()));
        assertIgnoresGuest();
    }

    @Test
    void aMoveKeepsFollowingAMember() throws Exception {
        followMember();
        force(gamma, beta, takeOver(beta));
        assertThat(hosts.trusted(gamma.number)).containsKey(epsilon.number);
    }

    @Test
    void aRemovedMemberThatAnUndoReturnsIsNotFollowed() throws Exception {
        force(gamma, beta, takeOver(beta));
        stopFollowingMember();
        play(Step.Kind.UNTRUST, beta, delta);
        assertThat(hosts.trusted(gamma.number)).doesNotContainKey(delta.number);
        force(gamma, gamma, Founders.of(alpha.key()));
        assertIgnoresGuest();
    }

    @Test
    void aMemberThatIsAdmittedAgainIsNotFollowedAgain() throws Exception {
        stopFollowingMember();
        play(Step.Kind.UNTRUST, alpha, delta);
        type(alpha, (keeper, local) -> new HostCommands(keeper, local).admit(delta.key(), null));
        assertIgnoresGuest();
    }

    @Test
    void aMemberThatOnlyTheSuccessorHasUntrustedIsNamedUntilItIsRemoved() throws Exception {
        play(Step.Kind.UNTRUST, beta, delta);
        takeOver(beta);
        NamedMachines.Command<List<String>> named = (keeper, local) -> new TakeoverCommands(keeper, local)
                .untrustedMembers();
        assertThat(type(beta, named)).containsExactly("delta");
        type(beta, (keeper, local) -> new HostCommands(keeper, local).remove(delta.key()));
        assertThat(type(beta, named)).isEmpty();
    }

    @Test
    void aRetiredKeyHasNoName() throws Exception {
        PublicKey retired = delta.key();
        play(Step.Kind.RENEW, delta, delta);
        fetch(gamma, beta, takeOver(beta));
        ask(gamma, (keeper, local) -> {
            MoveCommands commands = new MoveCommands(keeper, local);
            assertThat(commands.knownName(delta.key())).isEqualTo("delta");
            assertThat(commands.knownName(retired)).isNull();
            assertThat(commands.knownName(epsilon.key())).isNull();
            return true;
        });
    }
}
