package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import java.util.List;

/** Keeps the new keys that members tell each other in agreement with the logs. An instance serves one look at the files. */
final class Renewals {
    private final TrustMemory memory;
    private final Meshes meshes;
    private final LocalTrust local;

    Renewals(TrustMemory memory, Meshes meshes, LocalTrust local) {
        this.memory = memory;
        this.meshes = meshes;
        this.local = local;
    }

    /** On an administrator, enters new keys into the log, where hosts that join later find them. */
    void passOn() throws DecisionRefused {
        for (Mesh mesh : meshes.deciding()) {
            for (KeyRenewal statement : local.renewals().renewals().values()) {
                if (isNews(mesh.roster(), statement)) {
                    mesh.decide(new Change.Renew(statement), local.now());
                }
            }
        }
    }

    /** An administrator enters its new key itself. */
    private static boolean isNews(Roster roster, KeyRenewal statement) {
        Roster.Host host = roster.host(statement.former());
        boolean hasFormerKey = host != null && host.state() != Roster.State.REMOVED
                && host.key().equals(statement.former());
        return hasFormerKey && roster.host(statement.next()) == null
                && !roster.administrators().contains(statement.former());
    }

    /** The new keys that this host should know. */
    KeySuccession agreed() {
        KeySuccession known = local.renewals();
        for (KeyRenewal statement : local.renewals().renewals().values()) {
            if (isOver(statement)) {
                known = known.refusing(List.of(statement.former()));
            }
        }
        for (LoggedMesh mesh : meshes.exchanged()) {
            for (Roster.Host host : mesh.roster().hosts().stream().filter(one -> one.isIn() && one.keys().size() > 1)
                    .toList()) {
                for (LogEntry entry : mesh.replay().about(host.key())) {
                    if (entry.change() instanceof Change.Renew(KeyRenewal statement) && known.accepts(statement)
                            && isNeeded(host, statement)) {
                        known = known.with(statement, mesh.wasAdministrator(statement.next()));
                    }
                }
            }
        }
        return known;
    }

    /** Whether the former key is admitted again, or must not lead to the new one if it ever is. */
    private boolean isOver(KeyRenewal statement) {
        PublicKey present = local.renewals().present(statement.former());
        boolean isUntrustedOnPurpose = local.isUntrusted(present) && !memory.missing.isLost(present);
        Roster.Host host = meshes.host(statement.former());
        if (isUntrustedOnPurpose || host == null || present.equals(local.host().key())) {
            return isUntrustedOnPurpose;
        }
        boolean isBackWithFormerKey = host.isIn() && host.key().equals(statement.former())
                && host.keys().contains(statement.next());
        boolean isRemoved = host.state() == Roster.State.REMOVED && meshes.home() instanceof LoggedMesh;
        boolean isTrustedOtherwise = meshes.is(present, Roster.State.IN) || local.file(present) != null;
        boolean isInVain = meshes.exchanged().stream()
                .anyMatch(mesh -> mesh.replay().authority().hasRenewedInVain(statement.former()));
        return isBackWithFormerKey || isInVain || (isRemoved && !isTrustedOtherwise);
    }

    /** Whether a file here has a key that the host has given up. */
    private boolean isNeeded(Roster.Host host, KeyRenewal statement) {
        return !statement.former().equals(host.key()) && local.file(statement.former()) != null
                && !local.isUntrusted(statement.next());
    }
}
