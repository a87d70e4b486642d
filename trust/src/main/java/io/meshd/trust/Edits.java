package io.meshd.trust;

import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import io.meshd.trust.replay.WithdrawnNetworks;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds what the operator has changed in the files, and on an administrator signs it. One thread at a time.
 *
 * <p>An edit is a difference from what this daemon saw last, never from the log. A backup has both, so a restore is no
 * edit. No edit admits a removed host again: a file may return by accident, so that takes a command.
 */
final class Edits {
    private final TrustMemory memory;
    private final Meshes meshes;
    private boolean isFirstLook = true;

    /** Keys that must still be put on the list of untrusted keys, or taken off it. */
    final Set<PublicKey> ended = new LinkedHashSet<>();
    final Set<PublicKey> again = new LinkedHashSet<>();
    /** Hosts that {@code untrust} removed without the daemon. */
    private final Set<PublicKey> commanded = new LinkedHashSet<>();
    /** The former facts of the entries that have changed; null for new entries. */
    private final Map<PublicKey, @Nullable Facts> changed = new LinkedHashMap<>();

    Edits(TrustMemory memory, Meshes meshes) {
        this.memory = memory;
        this.meshes = meshes;
    }

    /** Compares the files with those seen last, and brings {@link LocalTrust#untrusted} up to date. */
    void look(LocalTrust local) {
        PublicKey self = local.host().key();
        for (Facts facts : List.copyOf(memory.seen.values())) {
            PublicKey present = local.renewals().present(facts.key());
            if (!present.equals(facts.key()) && !facts.key().equals(self)) {
                memory.seen.remove(facts.key());
                memory.seen.put(present, facts.renewed(present, local.host().ranges()));
            }
        }
        if (isFirstLook && !memory.isNew && !memory.seen.containsKey(self)) {
            // These are the files of another host, such as a template. That one has no file here, and nobody has deleted it.
            memory.seen.keySet().removeIf(key -> local.file(key) == null && !local.isUntrusted(key));
            memory.called = "";
        }
        memory.seeDevices(local.listing(), local.untrusted());
        boolean hasOtherEdits = false;
        for (PublicKey key : local.members().keySet()) {
            hasOtherEdits |= see(local, Objects.requireNonNull(local.file(key)), key);
        }
        Facts own = memory.seen.put(self, local.host().facts());
        if (own != null && !own.equals(local.host().facts())) {
            changed.putIfAbsent(self, own);
        }
        for (PublicKey key : List.copyOf(memory.seen.keySet())) {
            boolean isCommanded = local.isUntrusted(key) && !again.contains(key);
            if (local.file(key) == null && !key.equals(self) && (isCommanded || local.listing().isWhole())) {
                memory.seen.remove(key);
                if (isCommanded) {
                    commanded.add(key);
                } else {
                    memory.missing.deleted(key, local.now());
                    untrust(key);
                }
            }
        }
        long missing = memory.missing.keys().stream().filter(key -> !isAwaited(local, key) || !removing(key).isEmpty())
                .count();
        if (missing > 1 || local.members().isEmpty() || hasOtherEdits) {
            // That is a restore or a tool, rather than a person who removes a host.
            memory.missing.takeAllAsLost();
        }
        isFirstLook = false;
        local.untrusted().removeAll(again);
        local.untrusted().addAll(ended);
        local.untrusted().addAll(memory.missing.keys());
    }

    /** Notes an entry, and returns whether it has changed. */
    private boolean see(LocalTrust local, TrustFile file, PublicKey key) {
        Facts facts = Facts.of(file.host());
        Facts before = memory.seen.put(key, facts);
        boolean isChanged = !facts.equals(before);
        if (isChanged && !memory.isNew && !memory.missing.contains(key) && !changed.containsKey(key)) {
            changed.put(key, before);
        }
        boolean isUntrusted = local.isUntrusted(key) || ended.contains(key) || memory.missing.contains(key);
        if (file.origin() == null && facts.isExpired(local.now())) {
            if (!isUntrusted) {
                untrust(key);
            }
        } else if (isUntrusted && (isChanged || isFirstLook || (file.origin() == null && facts.expires() != null))) {
            trust(key);
        }
        return isChanged && !memory.isNew;
    }

    void untrust(PublicKey key) {
        again.remove(key);
        ended.add(key);
    }

    /** Lets administrators admit a key again. */
    void trust(PublicKey key) {
        memory.missing.forget(key);
        commanded.remove(key);
        ended.remove(key);
        again.add(key);
    }

    /** Signs what {@link #look} has found, in the meshes in which this host is an administrator. */
    void sign(LocalTrust local) throws DecisionRefused {
        try {
            for (Map.Entry<PublicKey, @Nullable Facts> edit : changed.entrySet()) {
                TrustFile file = local.file(edit.getKey());
                if (edit.getKey().equals(local.host().key())) {
                    describeSelf(local, Objects.requireNonNull(edit.getValue()));
                } else if (file != null) {
                    boolean _ = sign(local, file, edit.getValue());
                }
            }
            for (PublicKey key : memory.missing.keys()) {
                if (removing(key).isEmpty()) {
                    // It is on the list of untrusted keys by now, and concerns nobody else.
                    if (!ended.contains(key) && !isAwaited(local, key)) {
                        memory.missing.forget(key);
                    }
                } else if (memory.missing.isDeletedForGood(key, local.now())) {
                    commanded.add(key);
                }
            }

            for (PublicKey key : commanded) {
                boolean _ = remove(key, local.now());
            }
        } finally {
            changed.clear();
            commanded.clear();
        }
    }

    /**
     * Whether an own file may return after an accident. It must not look like a new one then, and if it names a former
     * key, the renewal must still count.
     */
    private boolean isAwaited(LocalTrust local, PublicKey key) {
        boolean isOwnPeer = memory.logs().stream().allMatch(log -> log.roster().host(key) == null);
        boolean isRenewed = local.renewals().renewals().values().stream().anyMatch(one -> one.next().equals(key));
        return memory.missing.isLost(key) && (isOwnPeer || isRenewed);
    }

    /** The meshes from which this host can remove a host alone. */
    List<Mesh> removing(PublicKey key) {
        return meshes.deciding().stream().filter(mesh -> mesh.roster().host(key) != null
                && !mesh.roster().is(key, Roster.State.REMOVED) && !mesh.roster().administrators().contains(key))
                .toList();
    }

    /** Removes a host for all. Returns false if this host cannot. */
    boolean remove(PublicKey key, Instant now) throws DecisionRefused {
        List<Mesh> from = removing(key);
        for (Mesh mesh : from) {
            mesh.decide(new Change.Remove(Objects.requireNonNull(mesh.roster().host(key)).key()), now);
        }
        if (!ended.contains(key)) {
            memory.missing.forget(key);
        }
        return !from.isEmpty();
    }

    /**
     * Signs the differences between an entry and its former facts. Returns whether a mesh has the host as the entry says.
     *
     * @param before null for a new entry
     */
    boolean sign(LocalTrust local, TrustFile file, @Nullable Facts before) throws DecisionRefused {
        Facts now = Facts.of(file.host());
        OverlayAddresses ranges = local.host().ranges();
        FileOrigin origin = file.origin();
        boolean isDecided = false;
        for (Mesh mesh : meshes.deciding()) {
            Roster.Host host = mesh.roster().host(now.key());
            if (host != null && host.isIn() && before != null) {
                isDecided |= change(mesh, host.facts(ranges), before,
                        origin == null ? before : origin.written(now.key(), ranges), now, local.now());
            }
        }
        Mesh first = meshes.inviting();
        if (origin == null && first != null && first.roster().host(now.key()) == null && mayShare(local, now)) {
            isDecided |= first.decide(new Change.Admit(now, true, false, null), local.now());
        }
        return isDecided;
    }

    /** Whether the hosts that this one has invited shall learn of an own entry. A member's guests do not join its mesh. */
    boolean mayShare(LocalTrust local, Facts facts) {
        Mesh joined = meshes.joined();
        return facts.fitsDecision() && (joined == null || joined.roster().host(facts.key()) == null)
                && !local.host().guests().contains(facts.key())
                && local.renewals().renewals().values().stream().noneMatch(one -> one.next().equals(facts.key())
                        && meshes.host(one.former()) != null);
    }

    /** A fact is edited if it differs both from what was seen and from what the daemon wrote. */
    private static boolean change(Mesh mesh, Facts decided, Facts seen, Facts written, Facts now, Instant time)
            throws DecisionRefused {
        Predicate<Function<Facts, @Nullable Object>> isEdited = fact -> Stream.of(seen, written, decided)
                .noneMatch(other -> Objects.equals(fact.apply(other), fact.apply(now)));
        List<Prefix> prefixes = Stream.concat(
                decided.prefixes().stream().filter(prefix -> now.prefixes().contains(prefix)
                        || !seen.prefixes().contains(prefix) || !written.prefixes().contains(prefix)),
                now.prefixes().stream()
                        .filter(prefix -> !seen.prefixes().contains(prefix) && !written.prefixes().contains(prefix)))
                .distinct().toList();
        boolean isDecided = prefixes.size() <= NodeRecord.PREFIXES_MAX;
        if (isDecided && (!prefixes.equals(decided.prefixes()) || isEdited.test(Facts::relay))) {
            mesh.decide(new Change.Grant(decided.key(), prefixes,
                    isEdited.test(Facts::relay) ? now.relay() : decided.relay()), time);
        }
        boolean isAdministrator = mesh.roster().administrators().contains(decided.key());
        if (isEdited.test(Facts::name)) {
            isDecided &= !isAdministrator && mesh.decide(new Change.Rename(decided.key(), now.name()), time);
        }
        if (isEdited.test(Facts::expires)) {
            isDecided &= !isAdministrator && mesh.decide(new Change.Expire(decided.key(), now.expires()), time);
        }
        return isDecided;
    }

    /** The networks in a configuration that its host has had in the mesh and has no more, as after a restore. */
    static List<Prefix> withdrawn(Mesh mesh, Facts own) {
        Roster.Host host = mesh.roster().host(own.key());
        return host == null || !(mesh instanceof LoggedMesh logged)
                ? List.of()
                : WithdrawnNetworks.everGranted(logged.replay(), own.key()).stream()
                        .filter(prefix -> own.prefixes().contains(prefix)
                                && !host.admitted().prefixes().contains(prefix))
                        .toList();
    }

    /** An administrator's configuration says how it is called and which prefixes it has. */
    private void describeSelf(LocalTrust local, Facts before) throws DecisionRefused {
        Facts now = local.host().facts();
        for (Mesh mesh : meshes.deciding()) {
            if (!now.name().equals(before.name())) {
                mesh.decide(new Change.Rename(now.key(), now.name()), local.now());
            }
            if (!now.prefixes().equals(before.prefixes()) || now.relay() != before.relay()) {
                List<Prefix> restored = withdrawn(mesh, before);
                mesh.decide(new Change.Grant(now.key(),
                        now.prefixes().stream().filter(prefix -> !restored.contains(prefix)).toList(), now.relay()),
                        local.now());
            }
        }
    }

}
