package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.Warning;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.LogExchange;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.DhtChoice;
import io.meshd.trust.replay.FallbackRelays;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the trust of one host: signs the operator's edits, computes the {@link TrustMap}, and writes the trust files
 * that repeat it. One thread at a time.
 */
public final class TrustKeeper {
    /** Two hosts that swap names or prefixes need a round each. */
    private static final int ROUNDS_MAX = 3;

    /**
     * What the node and the operator must know.
     *
     * @param settled   for each log by its ID, how many decisions are in the map and on the disk
     * @param newName   the name that the administrators have just given this host, or null; see {@link #renamed}
     * @param news      what has changed, for the log
     * @param isWaiting whether {@link #settle} has more to do soon, although nothing changes
     * @param fleets    the reusable invitations, by their guests
     */
    public record State(TrustMap map, List<LogExchange.Shared> logs, Map<Long, Integer> settled,
            @Nullable String newName,
            List<Warning> warnings, List<String> news, boolean isWaiting, EarlierVersions.Offer earlier,
            Map<PublicKey, FleetCommands.Service> fleets) {
        public State {
            logs = List.copyOf(logs);
            settled = Map.copyOf(settled);
            warnings = List.copyOf(warnings);
            news = List.copyOf(news);
        }
    }

    final Identity identity;
    final TrustDisk disk;
    final TrustMemory memory;
    final EarlierVersions earlier;
    final Meshes meshes;
    final Edits edits;
    final PeerLimits limits;
    private final EphemeralHosts ephemeral;
    private final List<String> news = new ArrayList<>();
    /** The keys that administrators say they have now, by those that the logs know. */
    private final Map<PublicKey, PublicKey> announced = new HashMap<>();
    private @Nullable String unsaved;
    private boolean lacksLimits;

    /** Reads what earlier runs have left. */
    public TrustKeeper(Identity identity, TrustDisk disk) throws IOException {
        String text = disk.memory();
        this.identity = identity;
        this.disk = disk;
        this.memory = new TrustMemory(identity, text, disk.unsaved());
        this.earlier = new EarlierVersions(identity, disk, text);
        this.meshes = new Meshes(identity.publicKey(), memory, earlier, disk);
        this.edits = new Edits(memory, meshes);
        this.limits = new PeerLimits(disk.limits());
        this.lacksLimits = limits.isIncomplete(memory);
        this.ephemeral = new EphemeralHosts(identity);
    }

    /** Notes in which log a peer says that it decides; null if in none. */
    public void claimed(PublicKey peer, @Nullable Founders founders) {
        meshes.claimed(peer, founders);
    }

    /**
     * Lets the new key of an administrator connect, without any access, so that it can send the decisions that confirm
     * it. A host that was off may know no other key that is still in use.
     */
    public void announced(KeyRenewal statement) {
        announced.put(statement.former(), statement.next());
    }

    private List<Facts> announced(LocalTrust local) {
        announced.entrySet().removeIf(one -> !meshes.isAdministrator(one.getKey()) || local.isUntrusted(one.getKey())
                || local.isUntrusted(one.getValue()) || meshes.host(one.getValue()) != null);
        // The same for a host that offers a successor log: it may have joined while this one was offline.
        Stream<PublicKey> offering = Optional.ofNullable(meshes.choice.candidate()).stream()
                .map(LogChoice.Candidate::inviter)
                .filter(key -> !key.equals(identity.publicKey()) && !meshes.is(key, Roster.State.ON_HOLD));
        return Stream.concat(announced.values().stream(), offering).distinct().map(Facts::unknown).toList();
    }

    /** The ephemeral hosts as of the last {@link #settle} or {@link #look}. */
    public EphemeralHosts ephemeral() {
        return ephemeral;
    }

    public EarlierVersions earlier() {
        return earlier;
    }

    /** What holds until the first {@link #settle}. Needs no trust files, which may be unreadable. */
    public MeshPolicy firstPolicy() {
        boolean hasRules = disk.hadRules()
                || memory.logs().stream().anyMatch(log -> log.replay().policy().statements().isClosed());
        return new MeshPolicy(Policy.NONE, List.of(), limits.devices(), Set.of(),
                hasRules || limits.byKey.values().stream().anyMatch(limit -> limit.hasRules() && !limit.isDevice()));
    }

    /** The meshes as of the last {@link #settle} or {@link #look}. */
    public Meshes meshes() {
        return meshes;
    }

    /** Reads the files, and finds the meshes that they make this host follow. */
    LocalTrust read(ThisHost host, Instant now) throws IOException {
        LocalTrust local = new LocalTrust(disk, host, now);
        if (memory.isNew) {
            // What was deleted while no daemon ran must not come back.
            Objects.requireNonNullElse(disk.earlierTrusted(), host.invited()).stream()
                    .filter(key -> local.file(key) == null).forEach(key -> memory.seen.put(key, Facts.unknown(key)));
            earlier.administers(!host.invited().isEmpty() && local.members().values().stream().noneMatch(
                    file -> file.origin() != null && !Objects.requireNonNull(file.origin()).byName().isEmpty()));
        }
        edits.look(local);
        meshes.follow(local, memory.isNew);
        return local;
    }

    /** Reads the files, and signs what the operator has changed. A command begins with this. */
    public LocalTrust look(ThisHost host, Instant now) throws IOException {
        LocalTrust local = read(host, now);
        if (memory.upgraded == null && disk.hadRules() && memory.policies().findAny().isPresent()) {
            // Version 0.2.0 has run meanwhile, and may have left that mesh.
            disk.rememberRules(false);
        }
        if (memory.upgraded == null) {
            memory.upgraded = now;
            memory.corrected = new PolicyWarnings(this, local).corrections();
            new DeviceCommands(this, local).takeAllAsSeen();
        }
        memory.isNew = false;
        if (lacksLimits) {
            EarlierLimits.add(this, local, new PolicyCommands(this, local).ruling());
            memory.limits = null;
            lacksLimits = false;
        }
        try {
            Founding.succeed(this, local);
            saveEdits(now);
            edits.sign(local);
            new Renewals(memory, meshes, local).passOn();
            new DeviceCommands(this, local).addOwn();
            DeviceAddresses.grantAgain(meshes, local);
            restate(now);
            shareIssuerKeys(local);
        } catch (DecisionRefused e) {
            news.add(String.valueOf(e.getMessage()));
        }
        local.devices = new DeviceCommands(this, local).all();
        ephemeral.follow(meshes.home(), local);
        local.blocked = new LimitReview(this, local, new PolicyCommands(this, local).scope()).run();
        return local;
    }

    /** The memory comes first: a key that is listed as untrusted and not as gone counts as removed by a command. */
    void saveEdits(Instant now) {
        unsaved = null;
        if (!edits.ended.isEmpty() || !edits.again.isEmpty()) {
            if (!edits.ended.isEmpty()) {
                save();
            }
            try {
                disk.untrust(edits.again, edits.ended, now);
                edits.again.clear();
                edits.ended.clear();
            } catch (IOException e) {
                unsaved = "untrusted keys are known only until this daemon ends, because they cannot be saved: "
                        + e.getMessage();
            }
        }
    }

    /** Writes the memory. If that fails, decisions count nevertheless, and the next {@link #settle} tries again. */
    void save() {
        try {
            saveMemoryAndLimits();
            boolean hasRules = meshes.hasLostRules() || memory.policies().anyMatch(one -> one.statements().isClosed());
            if (hasRules != disk.hadRules()) {
                disk.rememberRules(hasRules);
            }
        } catch (IOException e) {
            unsaved = Objects.requireNonNullElse(unsaved, "cannot save the decisions, trying again: " + e.getMessage());
        }
    }

    /** The decisions come first, because a limit that is later than its log blocks the peer. */
    private void saveMemoryAndLimits() throws IOException {
        boolean isFirst = memory.limits == null;
        // Until the limits that the logs tell are stored, the next start must look for them again.
        memory.limits = isFirst && !limits.byKey.isEmpty() ? null : Long.valueOf(limits.byKey.size());
        memory.save(disk, earlier.text());
        limits.save(disk);
        if (memory.limits == null) {
            memory.limits = (long) limits.byKey.size();
            memory.save(disk, earlier.text());
        }
    }

    /** The same as {@link #save}, for a command whose operator must know at once if a restart would undo it. */
    void requireSaved() throws DecisionRefused {
        save();
        if (unsaved != null) {
            throw new DecisionRefused("the change applies, but a restart would undo it: " + unsaved);
        }
    }

    private void restate(Instant now) throws DecisionRefused {
        for (Mesh mesh : meshes.deciding()) {
            if (mesh instanceof LoggedMesh logged && logged.mayRestate()) {
                logged.restate(now);
            }
        }
    }

    private void shareIssuerKeys(LocalTrust local) throws DecisionRefused {
        for (Mesh mesh : meshes.deciding()) {
            if (mesh instanceof LoggedMesh logged && logged.roster().isComplete()) {
                new CertificateCommands(this, local).share(logged, logged.roster().administrators());
            }
        }
    }

    /** Whether a restart would lose a decision of this host. */
    public boolean hasUnsavedDecision() {
        return meshes.exchanged().stream().anyMatch(mesh -> mesh.replay().entries().stream().skip(memory.stored(mesh))
                .anyMatch(entry -> entry.author().equals(identity.publicKey())));
    }

    /** The statements that give the host with this key another one. An administrator's is in the log first. */
    public Stream<KeyRenewal> renewals(PublicKey former, LocalTrust local) {
        return Stream.concat(Stream.ofNullable(local.renewals().renewals().get(former)),
                meshes.exchanged().stream().flatMap(mesh -> mesh.replay().about(former).stream())
                        .map(LogEntry::change).filter(Change.Renew.class::isInstance)
                        .map(change -> ((Change.Renew) change).statement())
                        .filter(statement -> statement.former().equals(former)));
    }

    /** Makes the new keys that this host knows agree with the logs. Returns whether they have changed. */
    private boolean followRenewals(LocalTrust local) throws IOException {
        KeySuccession known = new Renewals(memory, meshes, local).agreed();
        boolean hasChanged = !known.equals(local.renewals());
        if (hasChanged) {
            disk.renewals(known);
        }
        return hasChanged;
    }

    /**
     * Brings decisions and files into agreement. Must be called whenever one of them or {@code host} has changed.
     *
     * @throws IOException if the files cannot be read; nothing has changed then
     */
    public State settle(ThisHost host, Instant now) throws IOException {
        LocalTrust local = look(host, now);
        String problem = null;
        FileOutput output;
        for (int round = 1;; round++) {
            output = new FileOutput(disk, memory, meshes, local, news::add);
            boolean hasChanged = false;
            try {
                DeviceCommands devices = new DeviceCommands(this, local);
                hasChanged = delete(output) || devices.deleteRemoved(news::add) || followRenewals(local)
                        || write(output)
                        || devices.writeReturned(news::add);
            } catch (IOException e) {
                problem = "cannot apply the decisions of administrators, trying again: " + e.getMessage();
            }
            if (!hasChanged || round == 2 * ROUNDS_MAX) {
                break;
            }
            local = look(host, now);
        }
        // What a host has decided since it was untrusted here counts at the next look.
        boolean hasForgotten = forgetOwnRemovals(local);
        hasForgotten |= forgetOwnVotes(local);
        EarlierVersions.Offer offer = earlier.offer(meshes, local);
        String newName = newName(host);
        save();
        FleetCommands fleets = new FleetCommands(this, local);
        List<Warning> warnings = new ArrayList<>(output.refusals());
        warnings.addAll(new TrustWarnings(meshes, local, memory).all());
        Stream.of(new PolicyWarnings(this, local).all(), fleets.warnings(), ephemeral.warnings(),
                new TakeoverCommands(this, local).warnings(),
                Stream.of(problem, unsaved).filter(Objects::nonNull).toList()).flatMap(List::stream).map(Warning::of)
                .forEach(warnings::add);
        PolicyCommands policy = new PolicyCommands(this, local);
        MeshPolicy present = policy.present();
        State state = new State(
                new TrustMap(output.admitted(), ephemeral.entries(),
                        Stream.concat(output.held().stream(), announced(local).stream()).toList(), deviceBlocks(),
                        present,
                        policy.isAdministrator(),
                        meshes.home() instanceof LoggedMesh home ? DhtChoice.of(home.replay()) : DhtChoice.NONE,
                        policy.withdrawn(), policy.names(), policy.networks(),
                        new CertificateCommands(this, local).choice(), fallbackRelays(local), isMarkedRelay(local),
                        local.blocked, new Following(this, local).exceptions(present), successors()),
                shared(local), meshes.exchanged().stream().collect(Collectors.toMap(mesh -> mesh.log().id(),
                        mesh -> Math.min(mesh.replay().entries().size(), memory.stored(mesh)), Math::min)),
                newName, warnings, news,
                problem != null || unsaved != null || hasForgotten || memory.missing.isWaiting(), offer,
                fleets.served());
        news.clear();
        return state;
    }

    private Map<PublicKey, PublicKey> successors() {
        return meshes.home() instanceof LoggedMesh home ? home.replay().policy().replacements() : Map.of();
    }

    /** An administrator marks itself in its invitations, whatever the log says. */
    private boolean isMarkedRelay(LocalTrust local) {
        return meshes.home() instanceof LoggedMesh home && home.roster().hosts().stream()
                .filter(host -> host.isIn() && local.renewals().present(host.key()).equals(local.host().key()))
                .anyMatch(host -> host.admitted().relay() || home.roster().administrators().contains(host.key()));
    }

    private Set<PublicKey> fallbackRelays(LocalTrust local) {
        return meshes.home() instanceof LoggedMesh home
                ? FallbackRelays.of(home.replay()).stream().map(local.renewals()::present).collect(Collectors.toSet())
                : Set.of();
    }

    private boolean delete(FileOutput output) {
        Map<TrustFile, String> outdated = output.outdated();
        if (!outdated.isEmpty()) {
            output.forget(outdated.keySet());
            save();
            outdated.forEach((file, why) -> {
                disk.delete(file);
                news.add(file.entry().key().name() + " is no longer trusted: " + why);
            });
        }
        return !outdated.isEmpty();
    }

    private boolean write(FileOutput output) throws IOException {
        // A file must not outlive the decision for it.
        save();
        return output.write();
    }

    /**
     * An administrator's removal is in the log, where another one can admit the host again, also for this host. Returns
     * whether that ends a local word.
     */
    private boolean forgetOwnRemovals(LocalTrust local) {
        return meshes.home() instanceof LoggedMesh home && meshes.deciding().contains(home)
                && forget(local.untrusted().stream().filter(key -> home.roster().is(key, Roster.State.REMOVED)
                        && Objects.requireNonNull(home.roster().host(key)).by().equals(identity.publicKey())
                        && local.file(key) == null && !meshes.is(key, Roster.State.IN)
                        // This host may have stopped following a mesh only because that administrator is untrusted.
                        && meshes.remembered().stream().noneMatch(log -> log.roster().is(key, Roster.State.IN)))
                        .toList(), local.now());
    }

    /** The same for a vote against a thief that another administrator has seconded. */
    private boolean forgetOwnVotes(LocalTrust local) {
        return forget(meshes.exchanged().stream().flatMap(LoggedMesh::votedOut).toList(), local.now());
    }

    private boolean forget(List<PublicKey> untrusted, Instant now) {
        untrusted.forEach(edits::trust);
        if (!edits.again.isEmpty()) {
            save();
            if (unsaved == null) {
                saveEdits(now);
            }
        }
        return !untrusted.isEmpty();
    }

    /** A member gets the log also under a new key that the log does not have. */
    private List<LogExchange.Shared> shared(LocalTrust local) {
        Mesh first = meshes.inviting();
        return Stream.concat(meshes.exchanged().stream(), meshes.choice.passedOn(meshes.exchanged()).stream())
                .map(mesh -> new LogExchange.Shared(mesh.log(),
                        Stream.concat(
                                mesh.roster().hosts().stream().filter(host -> host.state() != Roster.State.REMOVED)
                                        .flatMap(host -> Stream.of(host.key(), local.renewals().present(host.key()),
                                                announced.getOrDefault(host.key(), host.key()))),
                                mesh.equals(meshes.home()) ? ephemeral.keys() : Stream.empty())
                                .collect(Collectors.toSet()),
                        mesh.equals(first), meshes.exchanged().contains(mesh)))
                .toList();
    }

    private Map<PublicKey, List<Prefix>> deviceBlocks() {
        Map<PublicKey, List<Prefix>> named = new HashMap<>();
        for (Mesh mesh : meshes.all()) {
            mesh.roster().administrators().stream().map(mesh.roster()::host).filter(Objects::nonNull)
                    .forEach(host -> named.put(host.key(), host.admitted().prefixes()));
        }
        return named;
    }

    /** At first, administrators may use another name than the host itself, which is no reason to change anything. */
    private @Nullable String newName(ThisHost host) {
        Mesh home = meshes.home();
        Roster.Host own = home == null ? null : home.roster().host(host.key());
        if (own == null || !own.isIn() || own.name().equals(memory.called)) {
            return null;
        }
        if (host.facts().name().equals(memory.called) && !meshes.isAdministrator(host.key())) {
            return own.name();
        }
        renamed(own.name());
        return null;
    }

    /** Must be called when this host has taken the {@link State#newName}. */
    public void renamed(String name) {
        memory.called = name;
    }

    /** This host's name for a key: that of its file, else that in a mesh, also if the host was removed. */
    public static String name(PublicKey key, LocalTrust local, Meshes meshes) {
        AuthorizedKey.Member entry = local.entry(key);
        Roster.Host host = entry == null ? meshes.host(key) : null;
        return key.equals(local.host().key())
                ? local.host().facts().name()
                : entry != null ? entry.name() : host != null ? host.name() : TrustText.shortName(key);
    }

    /** The name that a host or device had in one of the stored logs; null if none has it. */
    public @Nullable String formerName(PublicKey key) {
        return memory.logs().stream().flatMap(mesh -> Stream.concat(
                Stream.ofNullable(mesh.roster().host(key)).map(Roster.Host::name),
                mesh.replay().policy().everDevices().stream().filter(device -> device.key().equals(key))
                        .map(Statement.Device::name)))
                .reduce((_, later) -> later).orElse(null);
    }
}
