package io.meshd.daemon.trust;

import io.meshd.control.AdministratorRequest;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.DecideReport;
import io.meshd.control.DecideRequest;
import io.meshd.control.DecisionsReport;
import io.meshd.control.Delivery;
import io.meshd.control.trust.TheftReport;
import io.meshd.daemon.core.NodeLink;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.AdministratorCommands;
import io.meshd.trust.HostCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.Meshes;
import io.meshd.trust.TrustFile;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.DecisionSummary;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.DomainName;
import io.meshd.trust.policy.AccessChange;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import io.meshd.trust.replay.TheftReview;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Answers the operator's requests about decisions and administrators. Thread-safe. */
public final class DecisionHandler {
    /** How long a command waits for members to confirm a decision. */
    private static final long DELIVERY_MILLIS = 2_000;
    private static final long LOOK_MILLIS = 25;
    private static final long NODE_MILLIS = 2_000;

    private final TrustService trust;
    private final NodeLink link;

    public DecisionHandler(TrustService trust, NodeLink link) {
        this.trust = trust;
        this.link = link;
    }

    // Administrators.

    public AdministratorsReport administrators(AdministratorRequest request)
            throws ControlException, InterruptedException {
        if (request.action() == AdministratorRequest.Action.LIST
                || request.action() == AdministratorRequest.Action.RECOVERY_NOTED) {
            return trust.ask((keeper, local) -> report(keeper, local, null, null));
        }
        RecoveryLine typed = recoveryLine(request.recovery());
        // A host that was just started or restored should vote in knowledge of what the others have decided.
        Delivery _ = delivery();
        Optional<RecoveryLine> made = trust.command((keeper, local) -> {
            AdministratorCommands commands = new AdministratorCommands(keeper, local, typed);
            String target = Objects.requireNonNullElse(request.target(), "");
            switch (request.action()) {
                case ADD -> {
                    PublicKey key = find(keeper, local, target);
                    keeper.ephemeral().requireLasting(key, "be an administrator");
                    return Optional.ofNullable(commands.add(key, new SecureRandom()));
                }
                case RECOVERY -> {
                    return Optional.ofNullable(commands.replaceRecovery(new SecureRandom()));
                }
                case REMOVE -> commands.end(find(keeper, local, target));
                default -> commands.withdraw(_ -> true);
            }
            return Optional.empty();
        });
        Delivery delivery = delivery();
        return trust.ask((keeper, local) -> report(keeper, local, made.map(RecoveryLine::text).orElse(null), delivery));
    }

    /** Null if nothing was typed. */
    static @Nullable RecoveryLine recoveryLine(@Nullable String typed) throws ControlException {
        RecoveryLine line = typed == null ? null : RecoveryLine.parse(typed);
        if (typed != null && line == null) {
            throw new ControlException(ControlException.Code.INVALID_ARGUMENT,
                    "a character of the recovery key is missing or wrong: type it again");
        }
        return line;
    }

    private static PublicKey find(TrustKeeper keeper, LocalTrust local, String text) throws ControlException {
        HostCommands hosts = new HostCommands(keeper, local);
        PublicKey key = Optional.ofNullable(hosts.find(text))
                .orElseGet(() -> hosts.find(DomainName.without(local.host().domain(), text)));
        if (key == null) {
            throw new ControlException(ControlException.Code.NOT_FOUND,
                    "there is no host " + text + ": see `meshd peers`");
        }
        return key;
    }

    private AdministratorsReport report(TrustKeeper keeper, LocalTrust local, @Nullable String recovery,
            @Nullable Delivery delivery) {
        Mesh mesh = keeper.meshes().home();
        if (mesh == null) {
            return new AdministratorsReport(List.of(), List.of(), null, null, trust.map().exceptions());
        }
        Function<@Nullable PublicKey, List<String>> name = key -> key == null
                ? List.of()
                : List.of(TrustKeeper.name(key, local, keeper.meshes()));
        return new AdministratorsReport(
                mesh.roster().administrators().stream()
                        .map(key -> new AdministratorsReport.Administrator(name.apply(key).getFirst(), key.peerId(),
                                key.equals(local.host().key())))
                        .sorted(Comparator.comparing(AdministratorsReport.Administrator::name)).toList(),
                mesh.pending().stream().map(pending -> new AdministratorsReport.Proposal(
                        name.apply(pending.proposal().add()), name.apply(pending.proposal().end()),
                        pending.voters().stream().map(name).flatMap(List::stream).toList(),
                        pending.proposal().isTheft())).toList(),
                recovery, delivery, trust.map().exceptions());
    }

    // Hosts.

    public DecideReport decide(DecideRequest request) throws ControlException, InterruptedException {
        if (request.action() == DecideRequest.Action.AWAIT) {
            trust.settle();
            return new DecideReport(List.of(), true, null, delivery());
        }
        if (request.action() == DecideRequest.Action.CLAIM) {
            return new DecideReport(List.of(),
                    trust.command((keeper, local) -> new HostCommands(keeper, local).claim()), null, null);
        }
        if (request.action() == DecideRequest.Action.DHT_ON || request.action() == DecideRequest.Action.DHT_OFF) {
            return new DecideReport(List.of(), trust.command((keeper, local) -> new HostCommands(keeper, local)
                    .useDht(request.action() == DecideRequest.Action.DHT_ON)), null, delivery());
        }
        if (request.action() == DecideRequest.Action.FALLBACK_RELAYS_ON
                || request.action() == DecideRequest.Action.FALLBACK_RELAYS_OFF) {
            return new DecideReport(List.of(), trust.command((keeper, local) -> new HostCommands(keeper, local)
                    .useFallbackRelays(request.action() == DecideRequest.Action.FALLBACK_RELAYS_ON)), null, delivery());
        }
        if (request.action() == DecideRequest.Action.WITHDRAW) {
            List<Prefix> withdrawn = trust.command((keeper, local) -> new HostCommands(keeper, local)
                    .withdraw(find(keeper, local, String.valueOf(request.host())), request.networks()));
            return new DecideReport(List.of(), !withdrawn.isEmpty(), null, null,
                    withdrawn.stream().map(Prefix::toString).toList(), List.of());
        }
        if (request.action() == DecideRequest.Action.LEAVE) {
            return new DecideReport(List.of(), trust.command((keeper, _) -> keeper.ephemeral().leave()), null, null);
        }
        RecoveryLine typed = recoveryLine(request.recovery());
        return trust.command((keeper, local) -> {
            HostCommands hosts = new HostCommands(keeper, local);
            AuthorizedKey.Member entry = request.entry();
            List<PublicKey> keys = request.action() == DecideRequest.Action.CONFIRM
                    ? held(keeper, local, request.host())
                    : List.of(entry != null ? entry.key() : find(keeper, local, String.valueOf(request.host())));
            List<String> names = keys.stream().map(hosts::name).toList();
            List<String> stolen = keys.stream().filter(hosts::isRemovedAsStolen).map(hosts::name).toList();
            HostCommands.Outcome outcome = new HostCommands.Outcome(false, null);
            for (PublicKey key : keys) {
                outcome = switch (request.action()) {
                    case REMOVE -> new HostCommands.Outcome(remove(keeper, local, key, request, typed), null);
                    case CHANGE, SHARE -> hosts.change(Objects.requireNonNull(entry),
                            request.action() == DecideRequest.Action.SHARE);
                    case CONFIRM -> hosts.confirm(key);
                    default -> hosts.admit(key, entry);
                };
            }
            TrustFile file = outcome.file();
            return new DecideReport(names, outcome.isDecided(), file == null ? null : file.entry().source(), null,
                    List.of(), stolen);
        });
    }

    /** The named host, or all on hold. */
    private static List<PublicKey> held(TrustKeeper keeper, LocalTrust local, @Nullable String name)
            throws ControlException, DecisionRefused {
        AdministratorCommands _ = new AdministratorCommands(keeper, local, null);
        Roster roster = Objects.requireNonNull(keeper.meshes().home()).roster();
        if (name == null) {
            return roster.hosts().stream().filter(host -> host.state() == Roster.State.ON_HOLD).map(Roster.Host::key)
                    .toList();
        }
        PublicKey key = find(keeper, local, name);
        if (roster.is(key, Roster.State.REMOVED)) {
            throw new DecisionRefused(name + " was removed: to admit it again, run `meshd trust " + name + "`");
        }
        return List.of(key);
    }

    private static boolean remove(TrustKeeper keeper, LocalTrust local, PublicKey key, DecideRequest request,
            @Nullable RecoveryLine typed) throws ControlException, DecisionRefused {
        HostCommands hosts = new HostCommands(keeper, local);
        Mesh mesh = keeper.meshes().home();
        boolean isCalledStolen = request.since() != null || typed != null;
        if (isCalledStolen || (mesh != null && hosts.isHome(key) && mesh.roster().administrators().contains(key))) {
            AdministratorCommands commands = new AdministratorCommands(keeper, local, typed);
            if (!commands.wasAdministrator(key)) {
                throw new DecisionRefused(hosts.name(key) + " is no administrator: leave out --since and --recovery");
            }
            commands.endStolen(key, request.since(), choice(keeper, local, request));
        }
        hosts.remove(key);
        return mesh != null && hosts.isHome(key) && mesh.roster().is(key, Roster.State.REMOVED);
    }

    /** A word that is the ID of a decision means that one, and any other a host. */
    private static TheftReview.Choice choice(TrustKeeper keeper, LocalTrust local, DecideRequest request)
            throws ControlException {
        Set<String> ids = new HostCommands(keeper, local).logs().stream().flatMap(log -> log.entries().stream())
                .map(entry -> entry.decision().id()).filter(request.keep()::contains).collect(Collectors.toSet());
        List<PublicKey> hosts = new ArrayList<>();
        for (String word : request.keep()) {
            if (!ids.contains(word)
                    && new HostCommands(keeper, local).find(DomainName.without(local.host().domain(), word)) == null) {
                throw new ControlException(ControlException.Code.NOT_FOUND, "there is no host or decision " + word
                        + ": for a device or a rule, give the ID from `meshd decisions`");
            } else if (!ids.contains(word)) {
                hosts.add(find(keeper, local, word));
            }
        }
        return new TheftReview.Choice(hosts, List.copyOf(ids), request.reopens());
    }

    /** Says what the removal of a stolen administrator would do to the policy. */
    public TheftReport review(DecideRequest request) throws ControlException {
        return trust.ask((keeper, local) -> {
            PublicKey stolen = find(keeper, local, String.valueOf(request.host()));
            AdministratorCommands commands = new AdministratorCommands(keeper, local, null);
            TheftReview review = commands.review(stolen, request.since(), choice(keeper, local, request));
            return review == null
                    ? new TheftReport(List.of(), List.of(), commands.addedOnlyBy(stolen).stream()
                            .limit(PolicyView.LINES_MAX).toList())
                    : new TheftReport(
                            review.access(trust::withFacts).stream()
                                    .sorted(Comparator.comparing(AccessChange::isGain).reversed())
                                    .limit(PolicyView.LINES_MAX).map(PolicyChanges::access).toList(),
                            review.stillClosed(local.host().domain()).stream().limit(PolicyView.LINES_MAX).toList(),
                            List.of());
        });
    }

    /** Waits a moment for the members, and says who has this host's decisions. */
    Delivery delivery() throws ControlException, InterruptedException {
        boolean _ = trust.awaitApplied(NODE_MILLIS);
        Map<PublicKey, String> members = new LinkedHashMap<>();
        List<String> earlier = new ArrayList<>();
        trust.ask((keeper, local) -> {
            Mesh mesh = keeper.meshes().home();
            for (Roster.Host host : mesh == null
                    ? List.<Roster.Host>of()
                    : mesh.roster().hostsFor(local.host().key())) {
                String name = TrustKeeper.name(host.key(), local, keeper.meshes());
                if (local.isUntrusted(host.key()) || host.admitted().isExpired(local.now())) {
                    continue;
                }
                if (mesh instanceof LoggedMesh && !local.host().isEarlier(host.key())) {
                    members.put(host.key(), name);
                } else {
                    earlier.add(name);
                }
            }
            keeper.ephemeral().keys().filter(key -> !key.equals(local.host().key()) && !local.isUntrusted(key))
                    .forEach(key -> members.put(key, new HostCommands(keeper, local).name(key)));
            return true;
        });
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(DELIVERY_MILLIS);
        Map<PublicKey, Answer> answers = new HashMap<>();
        while (!ask(members.keySet(), answers) && System.nanoTime() - endNanos < 0) {
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        Function<Set<Answer>, List<String>> names = wanted -> members.entrySet().stream()
                .filter(member -> wanted.contains(answers.getOrDefault(member.getKey(), Answer.AWAY)))
                .map(Map.Entry::getValue).toList();
        return new Delivery(names.apply(Set.of(Answer.HAS)), names.apply(Set.of(Answer.AWAY)),
                names.apply(Set.of(Answer.IGNORES)), earlier, names.apply(Set.of(Answer.NOT_MOVED)));
    }

    private enum Answer {
        HAS,
        IGNORES,
        NOT_MOVED,
        AWAY
    }

    /** Adds what members have answered. Returns whether no more answers are to be expected. */
    private boolean ask(Set<PublicKey> members, Map<PublicKey, Answer> answers) throws InterruptedException {
        try {
            link.ask((node, now) -> {
                Map<PublicKey, Answer> found = new HashMap<>();
                for (NeighbourView view : node.neighbours(now)) {
                    PublicKey key = view.grant().key();
                    if (key != null && node.exchanges().hasDecisions(key)) {
                        found.put(key, Answer.HAS);
                    } else if (key != null && node.exchanges().followsFormerLog(key)) {
                        found.put(key, Answer.NOT_MOVED);
                    } else if (key != null && node.exchanges().ignoresDecisions(key)) {
                        found.put(key, Answer.IGNORES);
                    } else if (key != null && (view.state() == MemberState.DEAD || view.state() == MemberState.LEFT)) {
                        found.put(key, Answer.AWAY);
                    }
                }
                return found;
            }, NODE_MILLIS).forEach((key, answer) -> answers.merge(key, answer, (a, b) -> a == Answer.HAS ? a : b));
            return answers.keySet().containsAll(members);
        } catch (ControlException _) {
            return true;
        }
    }

    // The log.

    public DecisionsReport decisions(@Nullable String host) throws ControlException {
        return trust.ask((keeper, local) -> {
            Meshes meshes = keeper.meshes();
            Function<PublicKey, String> names = key -> TrustKeeper.name(key, local, meshes);
            PublicKey key = host == null ? null : find(keeper, local, host);
            Roster.Host known = key == null ? null : meshes.host(key);
            Set<PublicKey> keys = known != null ? known.keys() : key == null ? Set.of() : Set.of(key);
            List<DecisionsReport.Decided> all = new ArrayList<>();
            for (Mesh mesh : meshes.all()) {
                Replay replay = mesh instanceof LoggedMesh logged ? logged.replay() : null;
                // A decision is told with the names and prefixes that its hosts had then.
                Map<PublicKey, String> then = new HashMap<>();
                Map<PublicKey, List<Prefix>> prefixes = new HashMap<>();
                UnaryOperator<PublicKey> present = one -> Optional.ofNullable(mesh.roster().host(one))
                        .map(Roster.Host::key).orElse(one);
                for (LogEntry entry : replay == null ? List.<LogEntry>of() : replay.entries()) {
                    if (entry.change() instanceof Change.Amend amend) {
                        new Policy(amend.added()).all(Statement.Device.class)
                                .forEach(device -> then.put(device.key(), device.name()));
                    }
                    DecisionSummary summary = DecisionSummary.of(entry.change(),
                            one -> then.computeIfAbsent(one, names))
                            .withWithdrawal(entry.change(),
                                    one -> prefixes.getOrDefault(present.apply(one), List.of()));
                    Replay.Effect effect = Objects.requireNonNull(replay).effect(entry);
                    switch (entry.change()) {
                        case Change.Admit admit -> {
                            then.put(admit.host(), admit.facts().name());
                            prefixes.put(present.apply(admit.host()), admit.facts().prefixes());
                        }
                        case Change.Grant grant when effect != Replay.Effect.VOID ->
                            prefixes.put(present.apply(grant.host()), grant.prefixes());
                        case Change.Rename(PublicKey renamed, String name) when effect == Replay.Effect.COUNTS ->
                            then.put(renamed, name);
                        case Change.Invite invite when !invite.name().isEmpty() ->
                            then.put(invite.guest(), invite.name());
                        default -> {}
                    }
                    PublicKey about = summary.host();
                    if (key == null || keys.contains(entry.author()) || (about != null && keys.contains(about))) {
                        all.add(new DecisionsReport.Decided(entry.decision().id(), entry.decision().time(),
                                entry.received(), names.apply(entry.author()), summary.kind(),
                                about == null ? null : names.apply(about), about == null ? null : about.peerId(),
                                summary.text(), effect.name().toLowerCase(Locale.ROOT)));
                    }
                }
            }
            return new DecisionsReport(all, meshes.all().stream().allMatch(LoggedMesh.class::isInstance));
        });
    }
}
