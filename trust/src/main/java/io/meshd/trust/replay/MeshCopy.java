package io.meshd.trust.replay;

import io.meshd.identity.Bytes;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Signs the decisions that give one log the hosts and the policy of another. The target is empty, or an earlier copy.
 * What the source has ended is copied as ended, so that no old file brings it back. An instance is used once.
 */
public final class MeshCopy {
    private final LoggedMesh from;
    private final Replay source;
    private final LoggedMesh target;
    private final PublicKey self;
    private final Instant now;

    /** This host must be the founder of {@code target}. */
    public MeshCopy(LoggedMesh from, LoggedMesh target, Instant now) {
        this.from = from;
        this.source = from.replay();
        this.target = target;
        this.self = target.log().founders().keys().getFirst();
        this.now = now;
    }

    /**
     * Signs the differences, and then a {@link Change.TakeOver}.
     *
     * @param ownRenewals the statements that lead to this host's present key, which the source may lack
     */
    public void sign(List<KeyRenewal> ownRenewals) throws DecisionRefused {
        // Of two hosts with one prefix, the first keeps it.
        List<Roster.Host> hosts = source.roster().hosts().stream()
                .sorted(Comparator.comparing(host -> !host.disputed().isEmpty())).toList();
        admitNew(hosts);
        copyRenewals(ownRenewals);
        Replay before = target.replay();
        WithdrawnNetworks withdrawn = WithdrawnNetworks.of(source, self);
        for (Roster.Host host : hosts) {
            copyHost(host, withdrawn.of(host.key()), before);
        }
        copyPolicy();
        copyDht();
        copyFallbackRelays();
        decide(new Change.TakeOver(Stream
                .concat(Stream.of(new Change.TakeOver.Source(from.log().founders(), heads())),
                        from.lineage().sources().stream())
                .limit(Change.TakeOver.SOURCES_MAX).toList()));
    }

    private void decide(Change change) throws DecisionRefused {
        target.decide(change, now);
    }

    /** Also the removed hosts, so that commands know their names. */
    private void admitNew(List<Roster.Host> hosts) throws DecisionRefused {
        Roster before = target.roster();
        for (Roster.Host host : hosts) {
            if (host.keys().stream().allMatch(key -> before.host(key) == null)) {
                decide(source.about(host.key()).stream().anyMatch(entry -> entry.change() instanceof Change.Admit)
                        ? new Change.Admit(host.admitted(), host.forInvited(), false, null)
                        : new Change.Remove(host.key()));
            }
        }
    }

    private void copyRenewals(List<KeyRenewal> own) throws DecisionRefused {
        Set<PublicKey> known = renewals(target.replay()).map(KeyRenewal::next)
                .collect(Collectors.toCollection(HashSet::new));
        for (KeyRenewal statement : Stream.concat(renewals(source), own.stream()).toList()) {
            if (known.add(statement.next())) {
                decide(new Change.Renew(statement));
            }
        }
    }

    private static Stream<KeyRenewal> renewals(Replay replay) {
        return replay.ordered().stream().map(LogEntry::change).filter(Change.Renew.class::isInstance)
                .map(change -> ((Change.Renew) change).statement());
    }

    private void copyHost(Roster.Host host, List<Prefix> withdrawn, Replay before) throws DecisionRefused {
        Roster.Host present = Objects.requireNonNull(before.roster().host(host.key()));
        boolean isSelf = present.key().equals(self);
        if (!host.isIn()) {
            if (present.isIn() && !isSelf) {
                decide(new Change.Remove(present.key()));
            }
            return;
        }
        Facts wanted = host.admitted();
        Facts had = present.admitted();
        if (!isSelf && (!present.isIn() || !present.key().equals(host.key())
                || present.forInvited() != host.forInvited())) {
            had = new Facts(host.key(), wanted.name(), List.of(), wanted.relay(), wanted.expires());
            decide(new Change.Admit(had, host.forInvited(), false, null));
        }
        if (!wanted.name().equals(had.name())) {
            decide(new Change.Rename(present.key(), wanted.name()));
        }
        if (!isSelf && !Objects.equals(wanted.expires(), had.expires())) {
            decide(new Change.Expire(host.key(), wanted.expires()));
        }
        // A network counts as withdrawn if one grant has it and a later one does not.
        List<Prefix> granted = WithdrawnNetworks.everGranted(before, host.key());
        List<Prefix> missing = withdrawn.stream().filter(network -> !granted.contains(network)).toList();
        for (List<Prefix> some : missing.stream().gather(Gatherers.windowFixed(NodeRecord.PREFIXES_MAX)).toList()) {
            decide(new Change.Grant(wanted.key(), some, wanted.relay()));
        }
        if (!missing.isEmpty() || !wanted.key().equals(had.key()) || !wanted.prefixes().equals(had.prefixes())
                || wanted.relay() != had.relay()) {
            decide(new Change.Grant(wanted.key(), wanted.prefixes(), wanted.relay()));
        }
    }

    private void copyPolicy() throws DecisionRefused {
        Replay replay = target.replay();
        PolicyReplay policy = source.policy();
        Set<PublicKey> members = Stream.concat(
                replay.roster().hosts().stream().filter(Roster.Host::isIn).map(Roster.Host::key),
                policy.statements().all(Statement.Device.class).stream()
                        .filter(device -> replay.roster().is(device.home(), Roster.State.IN))
                        .map(Statement.Device::key))
                .collect(Collectors.toSet());
        Function<Stream<? extends Statement>, Policy> ofMembers = all -> new Policy(
                all.map(one -> one.withKeys(replay::present)).filter(one -> one.keys().allMatch(members::contains))
                        .toList());
        Policy before = replay.policy().statements();
        Policy wanted = ofMembers.apply(policy.statements().statements().stream());

        List<Statement> endedDevices = List.copyOf(ofMembers
                .apply(policy.everDevices().stream()
                        .filter(device -> wanted.isClosed() || policy.removedDevices().contains(device.key())))
                .without(wanted.statements()).without(replay.policy().everDevices()).statements());
        target.amend(List.of(), endedDevices, null, now);

        Policy closed = ofMembers.apply(everNamed(policy).filter(one -> !(one instanceof Statement.Device)))
                .without(everNamed(replay.policy()).toList());
        target.amend(List.copyOf(before.with(closed.statements()).with(endedDevices).without(wanted.statements())
                .statements()), wanted.minus(before), null, now);
    }

    private static Stream<Statement> everNamed(PolicyReplay policy) {
        return policy.steps().stream().flatMap(step -> Stream.concat(step.added().stream(), step.removed().stream()))
                .filter(Statement::givesAccess);
    }

    /** A host's invitation turns the DHT on until the log has more decisions for "off" than the invitation knew. */
    private void copyDht() throws DecisionRefused {
        DhtChoice wanted = DhtChoice.of(source);
        for (int count = DhtChoice.of(target.replay()).turnedOff(); count < wanted.turnedOff(); count++) {
            decide(new Change.UseDht(false));
        }
        if (DhtChoice.of(target.replay()).isOn() != wanted.isOn()) {
            decide(new Change.UseDht(wanted.isOn()));
        }
    }

    private void copyFallbackRelays() throws DecisionRefused {
        if (FallbackRelays.areOn(target.replay()) != FallbackRelays.areOn(source)) {
            decide(new Change.UseFallbackRelays(FallbackRelays.areOn(source)));
        }
    }

    /** The newest decisions of the source, before the first one that the operator's distrust makes void here. */
    private List<Bytes> heads() {
        SequencedSet<LogEntry> heads = new LinkedHashSet<>();
        source.entries().stream().takeWhile(entry -> !source.isDistrusted(entry)).forEach(entry -> {
            entry.parents().forEach(heads::remove);
            heads.add(entry);
        });
        return heads.reversed().stream().limit(SignedDecision.PARENTS_MAX).map(entry -> entry.decision().hash())
                .toList();
    }
}
