package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.PolicyReplay;
import io.meshd.trust.replay.Roster;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The meshes that this host follows. One thread at a time.
 *
 * <p>The operator marks a peer as {@code introducer}. That peer names its log, once, and from then on the host follows
 * all administrators of this log, also after the peer has left their ranks. So a stolen administrator cannot lead hosts
 * to another log. Until a peer has a log, the adapter for earlier versions stands in.
 */
public final class Meshes {
    static final String LOST_RULES = "this host has lost the decisions of its mesh, which has rules. So it accepts no "
            + "connections until a member sends the decisions. If there is no other host, restore a backup, or begin "
            + "a mesh without rules by `meshd leave`";
    final LogChoice choice;
    private final PublicKey self;
    private final TrustMemory memory;
    private final EarlierVersions earlier;
    private final TrustDisk disk;
    /** What peers have said about their logs in this run; null for those that have none. */
    private final Map<PublicKey, @Nullable Founders> claims = new HashMap<>();
    private List<Mesh> followed = List.of();
    private Set<LoggedMesh> exchanged = Set.of();
    private Set<Founders> lost = Set.of();
    /** The present key of this host, and its former ones. */
    private List<PublicKey> ownKeys = List.of();

    Meshes(PublicKey self, TrustMemory memory, EarlierVersions earlier, TrustDisk disk) {
        this.self = self;
        this.memory = memory;
        this.earlier = earlier;
        this.disk = disk;
        this.choice = new LogChoice(memory);
    }

    void claimed(PublicKey peer, @Nullable Founders founders) {
        claims.put(peer, founders);
    }

    /** The log that this host begins if it invites somebody while it is no administrator. */
    LoggedMesh own() {
        return memory.own();
    }

    /**
     * Finds the meshes for these files.
     *
     * @param isNew whether the memory may be lost, so that only the daemon's files say which logs this host followed
     */
    void follow(LocalTrust local, boolean isNew) {
        claims.keySet().removeIf(peer -> local.file(peer) == null);
        ownKeys = Stream.concat(Stream.of(self), local.renewals().renewals().keySet().stream()
                .filter(former -> local.renewals().present(former).equals(self))).toList();
        Set<PublicKey> marked = new LinkedHashSet<>();
        Set<Founders> needed = new HashSet<>();
        local.members().forEach((key, file) -> {
            Anchor noted = file.origin() == null ? null : file.origin().anchor();
            if (noted != null) {
                needed.add(noted.log());
                if (isNew) {
                    memory.anchors.add(noted);
                }
            }
            if (local.isIntroducer(key)) {
                marked.add(key);
                Founders named = file.founders();
                if (named != null) {
                    memory.anchors.add(new Anchor(key, named));
                }
            }
        });
        for (Anchor anchor : List.copyOf(memory.anchors)) {
            PublicKey present = local.renewals().present(anchor.key());
            if (!present.equals(anchor.key()) && (marked.contains(present) || present.equals(self))) {
                memory.anchors.remove(anchor);
                memory.anchors.add(new Anchor(present, anchor.log()));
            }
        }
        Set<PublicKey> anchors = earlier.follow(local, marked);
        anchors.forEach(this::bind);

        Set<LoggedMesh> logs = new LinkedHashSet<>();
        Set<PublicKey> served = new HashSet<>();
        memory.anchors.forEach(anchor -> memory.log(anchor.log()));
        memory.logs().forEach(log -> log.refresh(local.untrusted(), local.host().ranges()));
        choice.refresh(local);
        LoggedMesh own = own();
        own.refresh(local.untrusted(), local.host().ranges());
        for (Anchor anchor : memory.anchors) {
            LoggedMesh log = memory.log(anchor.log());
            boolean mayFollow = choice.mayFollow(log);
            if (log.isBegun(null) || !mayFollow) {
                served.add(anchor.key());
            }
            if (mayFollow && (follows(anchor.key(), log, local) || log.roster().administrators().contains(self))) {
                logs.add(log);
            }
        }
        // A backup from before the mesh had several administrators begins a log that nobody else follows.
        if (logs.stream().map(log -> log.log().founders().keys())
                .noneMatch(keys -> keys.size() > 1 && keys.contains(self))) {
            logs.add(own);
        }
        // What a log has replaced is outdated, also for a former key, and while this host does not follow that log.
        Stream.concat(Stream.of(self), anchors.stream().filter(anchor -> local.file(anchor) == null
                || logs.stream().anyMatch(log -> log.isBegun(null) && log.wasAdministrator(anchor))))
                .filter(key -> memory.logs().stream().anyMatch(log -> log.isBegun(null) && log.wasAdministrator(key)))
                .forEach(served::add);
        exchanged = logs;
        lost = logs.stream().filter(log -> needed.contains(log.log().founders()) && !log.isBegun(null))
                .map(log -> log.log().founders()).collect(Collectors.toSet());
        followed = Stream.<Mesh>concat(logs.stream().filter(log -> log.isBegun(null)),
                anchors.stream().filter(anchor -> !served.contains(anchor)).map(earlier::mesh).distinct()
                        .filter(mesh -> mesh.roster().administrators().stream().noneMatch(served::contains)
                                || mesh.roster().administrators().isEmpty()))
                .toList();
    }

    /** Notes the log of a peer that has none yet. In a mesh of an earlier version, any administrator can name it. */
    private void bind(PublicKey anchor) {
        if (memory.anchors.stream().anyMatch(one -> one.key().equals(anchor))
                || (anchor.equals(self) && !own().log().authority().isUnchanged())) {
            return;
        }
        Stream.concat(Stream.of(anchor), earlier.mesh(anchor).roster().administrators().stream()).map(claims::get)
                .filter(Objects::nonNull).findFirst()
                .ifPresent(log -> memory.anchors.add(new Anchor(anchor, log)));
    }

    private boolean follows(PublicKey anchor, LoggedMesh log, LocalTrust local) {
        Set<PublicKey> administrators = log.roster().administrators();
        if (anchor.equals(self)) {
            return true;
        }
        if (local.untrusted().containsAll(administrators)) {
            return false;
        }
        if (awaitsMark(new Anchor(anchor, log.log().founders()), local.file(anchor))) {
            return true;
        }
        if (local.file(anchor) != null && !local.isUntrusted(anchor)) {
            // The operator may have written a new file for a former administrator, which says nothing about the mesh.
            return local.isIntroducer(anchor) || log.replay().authority().hasEnded(anchor);
        }
        // Without a file, an administrator is untrusted here, has an error in its file, or another mesh has removed it.
        // Or this log has removed it, and has appointed it again since.
        return log.isBegun(null)
                ? !administrators.contains(anchor) || local.isUntrusted(anchor) || memory.seen.containsKey(anchor)
                        || log.replay().authority().hasEnded(anchor)
                : !local.isUntrusted(anchor);
    }

    /**
     * The log that this host should begin for a mesh of an earlier version; null if it must wait. The administrator with
     * the smallest key begins it when all others have this version and have named no log.
     */
    @Nullable
    LoggedMesh successor(Mesh mesh) {
        List<PublicKey> keys = List.copyOf(mesh.roster().administrators());
        if (mesh instanceof LoggedMesh || !keys.contains(self) || !keys.getFirst().equals(self)
                || memory.anchors.stream().anyMatch(anchor -> anchor.key().equals(self))
                || keys.stream().skip(1).anyMatch(key -> !claims.containsKey(key) || claims.get(key) != null)) {
            return null;
        }
        return keys.size() == 1 ? own() : memory.log(new Founders(keys, mesh.recovery()));
    }

    /**
     * Whether the operator has moved this host to the log of an anchor, and the daemon has not yet marked that peer as
     * {@code introducer} in its file. It never marks a file of the operator.
     */
    boolean awaitsMark(Anchor anchor, @Nullable TrustFile file) {
        FileOrigin origin = file == null ? null : file.origin();
        Anchor noted = origin == null ? null : origin.anchor();
        return memory.chosen.contains(anchor.log()) && choice.relatives(memory.log(anchor.log())).findAny().isPresent()
                && (noted == null || !noted.log().equals(anchor.log()));
    }

    /**
     * Follows a log in place of its relatives. That marks the files of all anchors as {@code introducer}, and may return
     * files that were gone. So this host first forgets the other meshes that it has stopped following.
     */
    void moveTo(PublicKey administrator, LoggedMesh mesh, LocalTrust local) {
        choice.choose(administrator, mesh);
        Set<Founders> current = memory.anchors.stream().filter(anchor -> {
            LoggedMesh log = memory.log(anchor.log());
            // No move changes whom the operator has untrusted, and such a mesh may get a takeover of its own.
            return log.equals(mesh) || exchanged.contains(log) || anchor.key().equals(self)
                    || local.isIntroducer(anchor.key())
                    || (choice.mayFollow(log) && local.untrusted().containsAll(log.roster().administrators()));
        }).map(anchor -> memory.log(anchor.log())).flatMap(log -> Stream.concat(Stream.of(log), choice.relatives(log)))
                .map(log -> log.log().founders()).collect(Collectors.toSet());
        memory.anchors.removeIf(anchor -> !current.contains(anchor.log()));
        memory.kept.replaceAll((key, file) -> file.member() == null
                ? file
                : new TrustFile(new TrustEntry(file.host().introducing(isAnchor(key)), ""), file.origin(), null,
                        file.former()));
    }

    /**
     * Forgets the logs that a peer has named, or its next file would be marked as {@code introducer} again. A log of a move
     * stays known, because this host would otherwise return to the one that it has replaced.
     */
    void stopFollowing(TrustFile file) throws DecisionRefused {
        List<Anchor> named = memory.anchors.stream().filter(anchor -> anchor.key().equals(file.key())).toList();
        if (named.stream().map(anchor -> memory.log(anchor.log()))
                .anyMatch(log -> choice.mayFollow(log) && choice.relatives(log).findAny().isPresent())) {
            String name = file.host().name();
            throw new DecisionRefused("this host has moved to the mesh of " + name
                    + ": to stop following it, run `meshd untrust " + name + "` or `meshd leave`");
        }
        if (file.origin() != null && followed.size() == 1 && deciding().isEmpty()
                && memory.anchors.stream().allMatch(named::contains)) {
            throw new DecisionRefused("this host is in its mesh only through " + file.host().name()
                    + ", and would lose all its members: to leave the mesh, run `meshd leave`");
        }
        named.stream().filter(anchor -> choice.relatives(memory.log(anchor.log())).findAny().isEmpty())
                .forEach(memory.anchors::remove);
    }

    public List<Mesh> all() {
        return followed;
    }

    /** The logs that this host exchanges, including those that are still empty. */
    Set<LoggedMesh> exchanged() {
        return exchanged;
    }

    /** Also the logs that this host does not follow any more, unless it follows another log of the same mesh. */
    Collection<LoggedMesh> remembered() {
        return memory.logs().stream().filter(choice::mayFollow).toList();
    }

    /** The logs that this host had when it wrote its files, and that a member must send it again. */
    Set<Founders> lost() {
        return lost;
    }

    /** The logs of which this host has never had all decisions. The oldest alone may allow what later ones have closed. */
    Set<LoggedMesh> awaited() {
        return exchanged.stream().filter(mesh -> !mesh.roster().isComplete() && !mesh.wasWhole
                && (!mesh.equals(own()) || mesh.isFirstFetch())).collect(Collectors.toSet());
    }

    /** Whether the mesh had rules, and this host lacks the decisions that made them: they are deleted, or cut off. */
    boolean hasLostRules() {
        return disk.hadRules() && memory.policies().noneMatch(PolicyReplay::wasClosed);
    }

    /** Refuses a command for the mesh until a lost log is back. This host's own log can go on without it and its rules. */
    void requireLogs() throws DecisionRefused {
        if (hasLostRules()) {
            throw new DecisionRefused(LOST_RULES);
        }
        if (lost.stream().anyMatch(log -> !log.equals(own().log().founders()))) {
            throw new DecisionRefused("this host has lost the decisions of its mesh: try again when a member is "
                    + "connected, which sends them");
        }
    }

    /** Why this host follows a mesh; null if that has no log. */
    @Nullable
    Anchor anchor(Mesh mesh, LocalTrust local) {
        return memory.anchors.stream().filter(anchor -> mesh instanceof LoggedMesh log
                && anchor.log().equals(log.log().founders()) && follows(anchor.key(), log, local)).findFirst()
                .orElse(null);
    }

    /** Whether this peer has named a log that this host may follow. */
    boolean isAnchor(PublicKey key) {
        return memory.anchors.stream()
                .anyMatch(one -> one.key().equals(key) && choice.mayFollow(memory.log(one.log())));
    }

    /** The meshes in which this host is an administrator, the one with the most administrators first. */
    public List<Mesh> deciding() {
        return followed.stream().filter(mesh -> mesh.roster().administrators().contains(self))
                .sorted(Comparator.comparingInt((Mesh mesh) -> -mesh.roster().administrators().size())
                        .thenComparing(this::isOwn))
                .toList();
    }

    /** Whether this host alone began the mesh, with its present key or a former one, and not by a takeover. */
    boolean isOwn(Mesh mesh) {
        List<PublicKey> founders = mesh instanceof LoggedMesh log && !choice.isChosen(log)
                ? log.log().founders().keys()
                : List.of();
        Roster.Host founder = founders.size() == 1 ? mesh.roster().host(founders.getFirst()) : null;
        return mesh.equals(own()) || (founder != null && founder.key().equals(self));
    }

    /** The mesh into which the invitations of this host go, or null. */
    @Nullable
    Mesh inviting() {
        return deciding().stream().findFirst().orElse(null);
    }

    /** The key by which a mesh knows this host. Its administrators may not have heard of the present one. */
    PublicKey ownKey(Mesh mesh) {
        return ownKeys.stream().filter(key -> mesh.roster().host(key) != null).findFirst().orElse(self);
    }

    /** A mesh of other administrators into which this host was invited, or null. */
    @Nullable
    Mesh joined() {
        return followed.stream().filter(mesh -> {
            Roster.Host host = mesh.roster().host(ownKey(mesh));
            return !mesh.roster().administrators().contains(self) && host != null && !host.forInvited();
        }).findFirst().orElse(null);
    }

    /** The mesh that the operator means by "the mesh". A member that has invited a guest is still a member. */
    public @Nullable Mesh home() {
        Mesh first = inviting();
        boolean isAlone = first == null || (isOwn(first) && first.roster().administrators().size() == 1);
        Mesh joined = isAlone ? joined() : null;
        return joined != null ? joined : first != null ? first : followed.stream().findFirst().orElse(null);
    }

    /** The {@link #home} mesh, if it has replaced another and this host is an administrator of it; else null. */
    public @Nullable LoggedMesh takenOver() {
        LoggedMesh mesh = movedTo();
        return mesh != null && deciding().contains(mesh) ? mesh : null;
    }

    /** The same for any member. */
    public @Nullable LoggedMesh movedTo() {
        return home() instanceof LoggedMesh home && home.lineage().isSuccessor() ? home : null;
    }

    /** Whether any mesh has this key in this state. */
    public boolean is(PublicKey key, Roster.State state) {
        return followed.stream().anyMatch(mesh -> mesh.roster().is(key, state));
    }

    public boolean isAdministrator(PublicKey key) {
        return followed.stream().anyMatch(mesh -> mesh.roster().administrators().contains(key));
    }

    /** The host with this key in the {@link #home} mesh, else in any other; or null. */
    public Roster.@Nullable Host host(PublicKey key) {
        return Stream.concat(Stream.ofNullable(home()), followed.stream()).map(mesh -> mesh.roster().host(key))
                .filter(Objects::nonNull).findFirst().orElse(null);
    }
}
