package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Begins a log with the hosts that this host has admitted so far. */
final class Founding {
    private Founding() {}

    /** Carries a mesh of an earlier version over into a log, as soon as all its administrators can follow. */
    static void succeed(TrustKeeper keeper, LocalTrust local) throws DecisionRefused {
        PublicKey self = local.host().key();
        for (Mesh mesh : keeper.meshes.all()) {
            LoggedMesh log = keeper.meshes.successor(mesh);
            // Each founder enters what it knows, because the first may have missed something.
            if (mesh instanceof LoggedMesh begun && begun.roster().isComplete() && !begun.isBegun(self)
                    && begun.log().founders().keys().contains(self) && begun.roster().administrators().contains(self)) {
                log = begun;
            }
            if (log != null) {
                begin(keeper, log, keeper.earlier.mesh(self).roster(), local);
            }
        }
    }

    /** Begins this host's own log, unless it decides in one already. */
    static void beginOwn(TrustKeeper keeper, LocalTrust local) throws DecisionRefused {
        // No roster has this host, so it would take its own log for its mesh.
        keeper.ephemeral().requireLasting(local.host().key(), "invite hosts");
        Meshes meshes = keeper.meshes;
        meshes.requireLogs();
        if (meshes.deciding().isEmpty() && !meshes.own().isBegun(null) && meshes.exchanged().contains(meshes.own())) {
            begin(keeper, meshes.own(), null, local);
        }
    }

    /**
     * Enters the hosts that a log lacks.
     *
     * @param before the mesh in an earlier version; null for a new one
     */
    static void begin(TrustKeeper keeper, LoggedMesh log, @Nullable Roster before, LocalTrust local)
            throws DecisionRefused {
        PublicKey self = local.host().key();
        Map<PublicKey, Change.OfHost> changes = new LinkedHashMap<>();
        changes.put(self, new Change.Admit(local.host().facts(), false, true, null));
        for (Roster.Host host : before == null ? List.<Roster.Host>of() : before.hosts()) {
            AuthorizedKey.Member entry = local.entry(host.key());
            Facts facts = host.admitted();
            if (host.isIn()) {
                changes.putIfAbsent(host.key(), new Change.Admit(new Facts(facts.key(), facts.name(), facts.prefixes(),
                        facts.relay(), entry == null ? null : Facts.of(entry).expires()), host.forInvited(), true,
                        null));
            } else if (!local.renewals().isFormer(host.key())) {
                changes.putIfAbsent(host.key(), new Change.Remove(host.key()));
            }
        }
        boolean isAlone = log.log().founders().keys().size() == 1;
        Set<PublicKey> invited = local.host().invited().stream().map(local.renewals()::present)
                .collect(Collectors.toSet());
        Set<PublicKey> entered = changes.keySet().stream().map(local.renewals()::present).collect(Collectors.toSet());
        local.members().forEach((key, file) -> {
            Facts facts = Facts.of(file.host());
            FileOrigin origin = file.origin();
            boolean isOwn = origin == null
                    ? before != null || keeper.edits.mayShare(local, facts)
                    // What this host admitted as an administrator of another log belongs to that log.
                    : (origin.by() == null || self.equals(origin.by()))
                            && (before != null || keeper.meshes.host(key) == null);
            if (isOwn && isAlone && facts.fitsDecision() && !entered.contains(key)) {
                changes.put(key, new Change.Admit(facts, origin == null && !invited.contains(key), true, null));
            }
        });
        if (before != null && isAlone) {
            // The first version had no removals but this list.
            local.untrusted().stream().sorted()
                    .filter(key -> local.file(key) == null && !keeper.memory.missing.contains(key))
                    .forEach(key -> changes.merge(key, new Change.Remove(key),
                            (admit, removal) -> keeper.meshes.joined() == null ? removal : admit));
        }
        Replay known = log.replay();
        for (Change.OfHost change : changes.values()) {
            List<LogEntry> about = known.about(change.host());
            if (about.isEmpty() || (change instanceof Change.Remove && about.stream()
                    .allMatch(entry -> entry.change() instanceof Change.Admit admit && admit.isImported()))) {
                log.decide(change, local.now());
            }
        }
        log.decide(new Change.Begin(), local.now());
        keeper.memory.anchors.add(new Anchor(self, log.log().founders()));
        keeper.meshes.follow(local, false);
    }
}
