package io.meshd.trust.replay;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.AccessChange;
import io.meshd.trust.policy.ClosedAccess;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What becomes of the policy when the decisions of a stolen administrator since some time are void. Its owner may have
 * made them, so what they have closed stays closed unless the operator opens it. Immutable.
 */
public final class TheftReview {

    /**
     * What the operator has said.
     *
     * @param hosts     those that stay as they are now, in or out
     * @param decisions the IDs of decisions that were the owner's
     * @param reopens   whether the access returns that the other decisions have closed
     */
    public record Choice(List<PublicKey> hosts, List<String> decisions, boolean reopens) {
        public static final Choice NONE = new Choice(List.of(), List.of(), false);
    }

    private final Replay replay;
    private final Set<LogEntry> suspect;
    private final Set<PublicKey> hosts = new LinkedHashSet<>();
    private final Set<LogEntry> kept = new LinkedHashSet<>();
    private final Replay result;
    private final Policy voided;
    private final Policy unguarded;
    private final Policy wanted;
    /** The networks that it has withdrawn, and that stay so. */
    private final Map<Roster.Host, List<Prefix>> withdrawn = new LinkedHashMap<>();
    private final PublicKey stolen;
    private final Instant now;

    public TheftReview(LoggedMesh mesh, PublicKey stolen, Instant since, Choice choice, Instant now)
            throws DecisionRefused {
        this.replay = mesh.replay();
        this.stolen = stolen;
        this.now = now;
        this.suspect = replay.entries().stream().skip(mesh.before(since).size())
                .filter(entry -> entry.author().equals(stolen)
                        || replay.authority().isFormerKey(entry.author(), stolen))
                .collect(Collectors.toCollection(LinkedHashSet::new));
        choose(choice);
        Predicate<LogEntry> isVoid = entry -> suspect.contains(entry) && !isOfKeptHost(entry)
                && !(kept.contains(entry) && entry.change() instanceof Change.Succeed);
        this.voided = replay.without(isVoid).policy().statements();
        this.result = replay.without(isVoid.and(entry -> !kept.contains(entry)));
        this.unguarded = result.policy().statements();
        this.wanted = choice.reopens
                ? unguarded
                : closedAs(replay.without(isVoid.and(entry -> !(entry.change() instanceof Change.Amend))).policy());
        if (!choice.reopens) {
            result.roster().hosts().stream()
                    .filter(host -> host.isIn() && !host.key().equals(stolen) && !hosts.contains(host.key()))
                    .forEach(this::noteWithdrawn);
        }
    }

    private void noteWithdrawn(Roster.Host host) {
        Roster.Host present = replay.roster().host(host.key());
        List<Prefix> networks = host.admitted().prefixes().stream().filter(prefix -> present != null && present.isIn()
                && !present.admitted().prefixes().contains(prefix) && !replay.isInRanges(prefix)).toList();
        if (!networks.isEmpty()) {
            withdrawn.put(host, networks);
        }
    }

    private void choose(Choice choice) throws DecisionRefused {
        hosts.addAll(choice.hosts);
        for (String id : choice.decisions) {
            keep(suspect.stream().filter(one -> one.decision().id().equals(id)).findFirst().orElseThrow(
                    () -> new DecisionRefused("the stolen administrator has made no decision " + id + " since then")));
        }
        for (LogEntry entry : suspect) {
            // A machine that stays keeps the place of the one that it has replaced.
            if (entry.change() instanceof Change.Succeed succession
                    && hosts.contains(replay.policy().successors().holder(succession.next(), entry))) {
                keep(entry);
            }
        }
    }

    private void keep(LogEntry entry) {
        PublicKey about = switch (entry.change()) {
            case Change.OfHost change -> change.host();
            case Change.Succeed succession -> succession.former();
            default -> null;
        };
        Roster.Host host = about == null ? null : replay.roster().host(about);
        if (host != null) {
            hosts.add(host.key());
        }
        if (kept.add(entry) && entry.change() instanceof Change.Amend) {
            // A large change has several parts, and the new key of a device has its succession before it.
            entry.parents().stream().filter(suspect::contains)
                    .filter(parent -> parent.change() instanceof Change.Amend amend
                            ? amend.isContinued()
                            : parent.change() instanceof Change.Succeed succession
                                    && !replay.hasInvitation(succession.next()))
                    .forEach(this::keep);
        }
    }

    private boolean isOfKeptHost(LogEntry entry) {
        return entry.change() instanceof Change.OfHost change && hosts.contains(replay.present(change.host()));
    }

    /** The policy without the void decisions, and without any access that it lacks with their statements. */
    private Policy closedAs(PolicyReplay counted) {
        Policy present = counted.statements();
        List<Statement> limits = new ArrayList<>(present.isClosed() ? List.of(PolicyStep.CLOSED) : List.of());
        Set<PublicKey> gone = new HashSet<>();
        for (Statement.Device device : unguarded.all(Statement.Device.class)) {
            Statement.Device other = present.device(device.key());
            if (counted.removedDevices().contains(device.key())) {
                gone.add(device.key());
            } else if (other != null && other.endsBefore(device)) {
                limits.add(device.until(other.expires()));
            }
        }
        // A name that was moved after a void move has only its last targets.
        Map<String, List<Statement>> lastMove = new HashMap<>();
        result.policy().steps().forEach(step -> step.added().stream().filter(Statement.Name.class::isInstance)
                .forEach(one -> lastMove.put(((Statement.Name) one).name(), step.added())));
        Predicate<Statement> hasMoved = one -> one instanceof Statement.Name name
                && !present.statements().contains(name)
                && !lastMove.getOrDefault(name.name(), List.of()).contains(name);
        Policy left = unguarded.with(limits).without(one -> one.keys().anyMatch(gone::contains) || hasMoved.test(one)
                || (one instanceof Statement.Device device && gone.contains(device.key())));
        List<Statement> returning = left.minus(present).stream().filter(Statement::givesAccess).toList();
        // What gave no access in a mesh without rules would give it with the next rule.
        return left.without(present.isClosed()
                ? ClosedAccess.reopening(returning, left.without(returning), left, present, parties(result, left))
                : returning.stream().filter(Statement.InGroup.class::isInstance).toList());
    }

    /** The members before and after; those that one of the two logs lacks have ended there. */
    private Parties parties(Replay of, Policy devices) {
        Map<PublicKey, Party> all = new LinkedHashMap<>();
        Stream.of(result, replay).flatMap(one -> one.policy().whole(now).members().stream())
                .forEach(member -> all.putIfAbsent(Objects.requireNonNull(member.key()), member.ended()));
        of.policy().whole(now).members().stream()
                .filter(member -> member.kind() != Party.Kind.DEVICE
                        || devices.device(Objects.requireNonNull(member.key())) != null)
                .forEach(member -> {
                    PublicKey key = Objects.requireNonNull(member.key());
                    Statement.Device device = devices.device(key);
                    all.put(key, device != null && device.isExpired(now) ? member.ended() : member);
                });
        Map<String, PublicKey> byName = new HashMap<>();
        all.replaceAll((key, member) -> byName.putIfAbsent(member.name(), key) == null
                ? member
                : member.named("the other " + member.name()));
        all.computeIfPresent(stolen, (_, member) -> member.ended());
        Policy known = replay.policy().statements().with(unguarded.statements());
        return replay.policy().parties(all.entrySet().stream()
                .map(one -> one.getValue().at(replay.policy().addresses(one.getKey(), known), List.of())).toList());
    }

    /** The hosts that stay as they are now. */
    public Set<PublicKey> hosts() {
        return hosts;
    }

    /** Signs what must outlast the void decisions, after the decisions about the {@link #hosts}. */
    public void sign(LoggedMesh mesh) throws DecisionRefused {
        Set<Change> signed = new HashSet<>();
        for (LogEntry entry : suspect) {
            // A token may have been cancelled because it has leaked, and a new one costs nothing.
            Change again = switch (entry.change()) {
                case Change.Succeed succession -> kept.contains(entry) ? succession : null;
                case Change.Cancel cancel -> cancel;
                case Change.CancelMany cancel ->
                    kept.contains(entry) ? cancel : new Change.CancelMany(cancel.guest(), false);
                default -> null;
            };
            if (again != null && signed.add(again) && !isForUnknownInvitation(again)) {
                mesh.decide(again, now);
            }
        }
        for (Map.Entry<Roster.Host, List<Prefix>> one : withdrawn.entrySet()) {
            Facts facts = one.getKey().admitted();
            mesh.decide(new Change.Grant(one.getKey().key(),
                    facts.prefixes().stream().filter(prefix -> !one.getValue().contains(prefix)).toList(),
                    facts.relay()), now);
        }
        mesh.amend(voided.minus(wanted).stream()
                .filter(one -> !(one instanceof Statement.Device device) || wanted.device(device.key()) == null)
                .toList(),
                wanted.minus(voided), null, now);
    }

    /** A thief must not make the owner sign without end. */
    private boolean isForUnknownInvitation(Change change) {
        return switch (change) {
            case Change.Cancel cancel -> !result.hasInvitation(cancel.guest());
            case Change.CancelMany cancel -> !result.fleets().containsKey(cancel.guest());
            default -> false;
        };
    }

    /** Who gains and loses access. Without rules, that follows from the hosts alone. */
    public List<AccessChange> access(UnaryOperator<Parties> withHttps) {
        Policy before = replay.policy().statements();
        return AccessChange.between(before, withHttps.apply(parties(replay, before)), wanted,
                withHttps.apply(parties(result, wanted)), now);
    }

    /** In words, what would return if nothing stayed closed. */
    public List<String> stillClosed(String domain) {
        PolicyWords words = new PolicyWords(unguarded, parties(result, unguarded), domain);
        Stream<String> networks = withdrawn.entrySet().stream()
                .flatMap(one -> one.getValue().stream().map(prefix -> "approve " + one.getKey().name() + " " + prefix));
        return Stream
                .concat(Stream.concat(
                        wanted.isClosed() && !unguarded.isClosed() ? Stream.of("default allow") : Stream.empty(),
                        networks),
                        unguarded.minus(wanted).stream().filter(one -> one.keys().noneMatch(stolen::equals)
                                || one instanceof Statement.Device).map(words::text))
                .toList();
    }
}
