package io.meshd.trust.story;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.AdministratorCommands;
import io.meshd.trust.FileOrigin;
import io.meshd.trust.HostCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.TrustFile;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogExchange;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import io.meshd.trust.replay.TheftReview;
import io.meshd.trust.story.Step.Answer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Plays a story on simulated hosts, with the calls that the daemon makes for each command. */
public final class SimulatedHosts implements StoryHosts {
    final StoryNetwork network;
    private final SimulatedOffice office;
    private final Map<List<Integer>, MemoryDisk> backups = new HashMap<>();
    /** The key of the last invitation of each host for each guest. */
    private final Map<List<Integer>, PublicKey> invitations = new HashMap<>();
    private final Map<PublicKey, RecoveryLine> recoveryLines = new HashMap<>();
    private Instant theft;
    private boolean isKillNew;

    public SimulatedHosts(Story story) {
        network = new StoryNetwork(story.seed(), story.size());
        office = new SimulatedOffice(network);
        network.hosts.forEach(StoryMachine::start);
    }

    @Override
    public Map<Integer, Trusted> trusted(int host) {
        Map<Integer, Trusted> found = new TreeMap<>();
        for (StoryMachine peer : network.hosts) {
            for (PublicKey key : peer.keys) {
                AuthorizedKey.Member entry = network.hosts.get(host).trusted.get(key);
                if (entry != null) {
                    found.putIfAbsent(peer.number, new Trusted(peer.keys.indexOf(key), entry.name(),
                            entry.prefixes().contains(prefix(peer.number))));
                }
            }
        }
        return found;
    }

    @Override
    public Optional<Set<Integer>> ruled(int host, int statement) {
        return Optional.ofNullable(network.hosts.get(host).daemon)
                .map(daemon -> office.ruled(daemon.state.map().policy().policy(), statement));
    }

    @Override
    public Optional<Knowledge> knowledge(int host) {
        StoryMachine machine = network.hosts.get(host);
        if (machine.daemon == null) {
            return Optional.empty();
        }
        Mesh home = machine.daemon.keeper.meshes().home();
        return Optional.of(new Knowledge(machine.keys.indexOf(machine.key()),
                machine.daemon.state.logs().stream().map(LogExchange.Shared::log)
                        .flatMap(log -> log.entries().stream()
                                .map(entry -> new Decision(log.id(), entry.decision().id(), owner(entry.author()))))
                        .collect(Collectors.toSet()),
                home == null
                        ? Set.of()
                        : home.roster().administrators().stream().map(this::owner).collect(Collectors.toSet())));
    }

    /** -1 for the key of a renewal that is not finished. */
    private int owner(PublicKey key) {
        return network.hosts.stream().filter(host -> host.keys.contains(key)).mapToInt(host -> host.number).findAny()
                .orElse(-1);
    }

    @Override
    public void settle(BooleanSupplier isAsExpected) {
        network.runUntilQuiet();
        network.pass(Duration.ofSeconds(1));
        if (!isKillNew) {
            network.hosts.forEach(host -> host.disk.writesLeft = -1);
        }
    }

    @Override
    public Answer play(Step step) {
        StoryMachine host = network.hosts.get(step.host());
        isKillNew = step.kind() == Step.Kind.KILL;
        network.hasChanged = true;
        if (step.kind().compareTo(Step.Kind.LEAVE) >= 0) {
            return happen(step, host);
        }
        AtomicReference<Answer> answer = new AtomicReference<>();
        StoryMachine.Work command = () -> answer.set(type(step, host));
        if (host.survives(command)) {
            return answer.get();
        }
        if (step.kind() == Step.Kind.RENEW) {
            // The peers hear what the daemon had saved before the operator has typed the command again.
            network.runUntilQuiet();
        }
        host.survives(command);
        return Answer.INTERRUPTED;
    }

    private Answer happen(Step step, StoryMachine host) {
        switch (step.kind()) {
            case LEAVE -> {
                host.disk = host.disk.emptied();
                if (host.runs) {
                    host.start();
                }
            }
            case DELETE_FILE -> {
                return deleteFile(host, key(host, step.subject()));
            }
            case EMPTY_DIRECTORY -> {
                Map<String, String> files = Map.copyOf(host.disk.files);
                host.disk.files.clear();
                host.daemon.logChanged();
                network.pass(Duration.ofSeconds(step.number()));
                host.disk.files.putAll(files);
                host.daemon.logChanged();
            }
            case PARTITION -> network.partition = step.number();
            case STOP -> host.stop();
            case START -> host.start();
            case KILL -> host.disk.writesLeft = step.number();
            case BACKUP -> {
                MemoryDisk backup = host.disk.copy();
                if (host.earlier != null) {
                    host.earlier.save(backup);
                }
                backups.put(List.of(host.number, step.number()), backup);
            }
            case RESTORE -> {
                int writesLeft = host.disk.writesLeft;
                host.disk = backups.get(List.of(host.number, step.number())).copy();
                host.disk.writesLeft = writesLeft;
                host.start();
            }
            case CLOCK -> {
                host.yearsAhead = step.number();
                if (host.daemon != null) {
                    host.daemon.logChanged();
                }
            }
            case THEFT -> theft = StoryMachine.BEGINNING.plusNanos(network.nanos);
            case INSTALL_EARLIER -> {
                host.disk = host.disk.emptied();
                host.earlier = new EarlierDaemon(step.number(), host.disk);
                host.start();
            }
            case UPGRADE -> {
                host.earlier.save(host.disk);
                host.earlier = null;
                host.start();
            }
            default -> throw new IllegalArgumentException(step.toString());
        }
        return Answer.NONE;
    }

    private Answer deleteFile(StoryMachine host, PublicKey key) {
        if (file(host, key) == null) {
            return Answer.REFUSED;
        }
        host.disk.files.remove(file(host, key).entry().source());
        if (host.daemon != null) {
            host.daemon.logChanged();
        }
        network.pass(Duration.ofSeconds(7));
        return Answer.NONE;
    }

    /** Null if there is none. */
    private static TrustFile file(StoryMachine host, PublicKey key) {
        return host.disk.list().files().stream()
                .filter(file -> file.member() != null && file.member().key().equals(key))
                .findFirst().orElse(null);
    }

    private static boolean isTaken(Step step, StoryMachine host, TrustFile present) {
        return (step.kind() == Step.Kind.RENAME || step.kind() == Step.Kind.RENAME_TO_TAKEN)
                && host.disk.files.containsKey(step.newName()) && !present.entry().source().equals(step.newName());
    }

    /** The key that the name of a subject means on a host. */
    private PublicKey key(StoryMachine host, int subject) {
        List<PublicKey> keys = network.hosts.get(subject).keys;
        return Stream.concat(host.disk.entries().stream().map(AuthorizedKey.Member::key).filter(keys::contains),
                keys.stream().filter(_ -> host.daemon != null).map(key -> host.daemon.keeper.meshes().host(key))
                        .filter(Objects::nonNull).map(Roster.Host::key))
                .findFirst().orElse(keys.getLast());
    }

    private Answer type(Step step, StoryMachine host) throws IOException {
        if (host.daemon == null) {
            return typeWithoutKeeper(step, host);
        }
        Answer answer;
        try {
            answer = type(step, host, host.daemon.look());
        } catch (DecisionRefused _) {
            answer = Answer.REFUSED;
        }
        host.daemon.settle();
        return answer;
    }

    private Answer typeWithoutKeeper(Step step, StoryMachine host) {
        PublicKey key = key(host, step.subject());
        StoryMachine guest = network.hosts.get(step.subject());
        if (host.earlier == null) {
            TrustFile present = file(host, key);
            if (present == null || isTaken(step, host, present)) {
                return Answer.REFUSED;
            }
            if (step.kind() == Step.Kind.UNTRUST) {
                host.disk.untrust(List.of(), List.of(key), host.now());
                host.disk.deleteFilesOf(key);
            } else {
                host.disk.write(present.with(changed(step, present.member())), present);
            }
            return Answer.NONE;
        }
        switch (step.kind()) {
            case INVITE -> invite(step, host, Identity.generate(network.random).publicKey());
            case UNTRUST -> {
                host.earlier.untrust(key, host.now());
                host.disk.invitations.remove(invitations.get(List.of(host.number, guest.number)));
            }
            default -> {
                if (host.disk.invitations.remove(invitations.get(List.of(host.number, guest.number))) == null) {
                    return Answer.REFUSED;
                }
                host.earlier.admit(entry(guest.number, key, 0), host.now(), network.random);
                welcome(host, guest, null);
            }
        }
        host.readTrust();
        return step.kind() == Step.Kind.INVITE ? Answer.NONE : Answer.FOR_MESH;
    }

    private Answer type(Step step, StoryMachine host, LocalTrust local) throws DecisionRefused, IOException {
        TrustKeeper keeper = host.daemon.keeper;
        HostCommands commands = new HostCommands(keeper, local);
        PublicKey key = key(host, step.subject());
        switch (step.kind()) {
            case INVITE -> {
                PublicKey guest = Identity.generate(network.random).publicKey();
                commands.invite(new Change.Invite(guest, "", null), step.number() != 0, List.of(), null);
                invite(step, host, guest);
                return Answer.NONE;
            }
            case CANCEL -> {
                PublicKey guest = invitations.get(List.of(host.number, step.subject()));
                if (commands.logs().stream().anyMatch(log -> log.use(guest) != null)) {
                    return Answer.REFUSED;
                }
                commands.cancel(guest);
                host.disk.beforeWrite();
                host.disk.invitations.remove(guest);
                return Answer.NONE;
            }
            case JOIN -> {
                return join(host, network.hosts.get(step.subject()), commands, local);
            }
            case UNTRUST -> {
                return untrust(step, host, key, local);
            }
            case TRUST -> {
                // Earlier versions kept no names of removed hosts, so the operator types the key and a name.
                HostCommands.Outcome outcome = commands.admit(key,
                        commands.name(key).equals(TrustText.shortName(key)) ? entry(step.subject(), key, 0) : null);
                if (outcome.file() == null && !keeper.meshes().is(key, Roster.State.IN) && local.file(key) == null) {
                    host.disk.write(new TrustFile(new TrustEntry(entry(step.subject(), key, 0), ""), null, null), null);
                    host.disk.untrust(List.of(key), List.of(), host.now());
                }
                return answer(outcome.isDecided() && commands.isHome(key));
            }
            case CONFIRM -> {
                AdministratorCommands _ = administrator(step, host, local);
                Roster.Host held = keeper.meshes().home().roster().host(key);
                return held == null || held.state() == Roster.State.REMOVED
                        ? Answer.REFUSED
                        : answer(commands.confirm(key).isDecided());
            }
            case RENAME, RENAME_TO_TAKEN, APPROVE, SEED, EXPIRE -> {
                if (local.file(key) == null || isTaken(step, host, local.file(key))) {
                    return Answer.REFUSED;
                }
                TrustFile file = local.file(key).with(changed(step, local.entry(key)));
                HostCommands.Outcome outcome = commands.change(file.member(), false);
                if (outcome.file() == null) {
                    host.disk.write(file, local.file(key));
                }
                return step.kind() == Step.Kind.SEED ? Answer.NONE : answer(outcome.isDecided());
            }
            case ALLOW, DISALLOW -> office.amend(step, keeper, local);
            case INVITE_MANY -> office.invite(step, keeper, local);
            case CANCEL_MANY, REMOVE_MANY -> office.cancel(step, keeper, local);
            case JOIN_MANY -> {
                Founders founders = office.admit(step, keeper, local);
                host.daemon.settle();
                welcome(host, network.hosts.get(step.subject()), founders);
            }
            case ADMIN_ADD -> show(administrator(step, host, local).add(key, network.random));
            case ADMIN_REMOVE -> administrator(step, host, local).end(key);
            case NEW_RECOVERY -> show(administrator(step, host, local).replaceRecovery(network.random));
            case WITHDRAW -> administrator(step, host, local).withdraw(_ -> true);
            case RENEW -> {
                renew(step, host, local);
                return Answer.NONE;
            }
            default -> throw new IllegalArgumentException(step.toString());
        }
        return Answer.FOR_MESH;
    }

    private static Answer answer(boolean isDecided) {
        return isDecided ? Answer.FOR_MESH : Answer.ONLY_HERE;
    }

    private void show(RecoveryLine line) {
        if (line != null) {
            recoveryLines.put(line.publicKey(), line);
        }
    }

    private AdministratorCommands administrator(Step step, StoryMachine host, LocalTrust local) throws DecisionRefused {
        return new AdministratorCommands(host.daemon.keeper, local, typedLine(step, host));
    }

    private RecoveryLine typedLine(Step step, StoryMachine host) {
        Mesh home = host.daemon.keeper.meshes().home();
        return step.has(Step.RECOVERY) && home != null ? recoveryLines.get(home.recovery()) : null;
    }

    private static boolean isAdministrator(StoryMachine host, PublicKey key) {
        Mesh home = host.daemon.keeper.meshes().home();
        return home != null && home.roster().administrators().contains(key);
    }

    private static Prefix prefix(int host) {
        return Prefix.parse(Step.prefix(host)).orNull();
    }

    private static Expiry expiry(int years) {
        return years == 0 ? null : Expiry.at(StoryMachine.BEGINNING.plus(StoryMachine.years(years)));
    }

    private static AuthorizedKey.Member entry(int host, PublicKey key, int years) {
        String name = Step.NAMES.get(host);
        return new AuthorizedKey.Member(name, key, List.of(), false, false, expiry(years), null, null, name);
    }

    private static AuthorizedKey.Member changed(Step step, AuthorizedKey.Member entry) {
        return switch (step.kind()) {
            case APPROVE -> entry.withPrefixes(
                    Stream.concat(entry.prefixes().stream(), Stream.of(prefix(step.subject()))).distinct()
                            .toList());
            case SEED -> entry.at(new HostPort("192.0.2.1", 1 + step.subject()));
            default -> new AuthorizedKey.Member(step.kind() == Step.Kind.EXPIRE ? entry.name() : step.newName(),
                    entry.key(), entry.prefixes(), entry.relay(), entry.introducer(),
                    step.kind() == Step.Kind.EXPIRE ? expiry(step.number()) : entry.expires(), entry.seed(), null,
                    entry.comment());
        };
    }

    private void invite(Step step, StoryMachine host, PublicKey guest) {
        host.disk.beforeWrite();
        host.disk.invitations.put(guest, step.number());
        invitations.put(List.of(host.number, step.subject()), guest);
    }

    private Answer join(StoryMachine host, StoryMachine guest, HostCommands commands, LocalTrust local)
            throws DecisionRefused, IOException {
        PublicKey invitation = invitations.get(List.of(host.number, guest.number));
        Integer years = host.disk.invitations.get(invitation);
        AuthorizedKey.Member present = local.entry(guest.key());
        if (years == null || commands.isEndedAfter(invitation, guest.key()) || commands.logs().stream()
                .anyMatch(log -> log.isCancelled(invitation) || (log.use(invitation) != null && present == null))) {
            host.disk.invitations.remove(invitation);
            return Answer.REFUSED;
        }
        if (present == null && host.disk.files.containsKey(Step.NAMES.get(guest.number))) {
            return Answer.REFUSED;
        }
        Founders founders = commands.join(invitation,
                present != null ? present : entry(guest.number, guest.key(), years));
        host.daemon.settle();
        host.disk.beforeWrite();
        host.disk.invitations.remove(invitation);
        welcome(host, guest, founders);
        return answer(commands.isHome(guest.key()));
    }

    /** What the newcomer writes. */
    static void welcome(StoryMachine host, StoryMachine guest, Founders founders) {
        host.disk.invited.add(guest.key());
        TrustFile present = file(guest, host.key());
        // A host that returns may still have a file with the inviter's former key.
        String name = present != null
                ? present.entry().source()
                : guest.disk.files.containsKey(host.disk.name)
                        ? host.disk.name + "-" + host.keys.size()
                        : host.disk.name;
        AuthorizedKey.Member inviter = new AuthorizedKey.Member(name, host.key(), List.of(), false, true, null, null,
                null, name);
        if (guest.earlier != null) {
            guest.earlier.joined(inviter);
            guest.readTrust();
            return;
        }
        guest.disk.write(new TrustFile(new TrustEntry(inviter, ""), FileOrigin.of(host.key(), name, inviter), founders),
                present);
        guest.disk.untrusted.remove(host.key());
        if (guest.disk.renewals.isFormer(host.key())) {
            guest.disk.renewals = guest.disk.renewals.refusing(List.of(host.key()));
        }
        guest.daemon.logChanged();
    }

    private Answer untrust(Step step, StoryMachine host, PublicKey key, LocalTrust local) throws DecisionRefused {
        HostCommands commands = new HostCommands(host.daemon.keeper, local);
        boolean isVote = isAdministrator(host, key) && isAdministrator(host, host.key());
        boolean isDecided = isVote;
        if (isVote) {
            administrator(step, host, local).endStolen(key, step.has(Step.SINCE) ? theft : null,
                    new TheftReview.Choice(step.kept().stream().map(kept -> key(host, kept)).toList(), List.of(),
                            false));
        } else {
            isDecided = commands.remove(key) && commands.isHome(key);
        }
        if (!commands.isHome(key) || !host.daemon.keeper.meshes().home().roster().is(key, Roster.State.REMOVED)) {
            host.disk.untrust(List.of(), List.of(key), host.now());
        }
        host.disk.deleteFilesOf(key);
        return answer(isDecided);
    }

    private void renew(Step step, StoryMachine host, LocalTrust local) throws DecisionRefused, IOException {
        if (host.disk.nextIdentity == null) {
            host.disk.nextIdentity = Identity.generate(network.random);
        }
        Identity next = host.disk.nextIdentity;
        KeyRenewal statement = KeyRenewal.sign(host.disk.identity, next, host.now().toEpochMilli());
        List<AdministratorCommands> meshes = AdministratorCommands.all(host.daemon.keeper, local,
                typedLine(step, host));
        for (AdministratorCommands mesh : meshes) {
            mesh.renew(statement, next);
        }
        if (!meshes.isEmpty()) {
            host.daemon.settle();
            network.runUntilQuiet();
        }
        host.disk.renewals(host.disk.renewals.with(statement, !meshes.isEmpty()));
        host.disk.invitations.clear();
        network.gossip();
        host.stop();
        host.disk.addresses = host.disk.facts().renewed(next.publicKey(), OverlayAddresses.DEFAULT).prefixes();
        host.disk.identity = next;
        host.disk.nextIdentity = null;
        host.keys.add(host.key());
        host.start();
    }
}
