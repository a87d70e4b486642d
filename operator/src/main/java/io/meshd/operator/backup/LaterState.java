package io.meshd.operator.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.meshd.config.WrittenKeys;
import io.meshd.config.files.FileException;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.operator.history.HistoryFile;
import io.meshd.trust.KeySuccession;
import io.meshd.trust.MemoryMerge;
import io.meshd.trust.TrustMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Adds to the backup of one network what the same host has learned since. Members would send the later decisions too,
 * but they may be offline, and know nothing of what was untrusted on this host alone.
 */
final class LaterState {
    private static final String REVOKED = "revoked";
    private static final String INVITATIONS = "invitations.json";
    /** The host's own version of these files is the better one. */
    private static final List<String> CURRENT = List.of("renewed_keys", "has_rules", "tickets", "known_peers",
            "dht.json", HistoryFile.NAME);
    /** Peers refuse a host whose numbers go back. */
    private static final List<String> INCREASING = List.of("epoch", "timestamp");

    private final HostFiles backup;
    private final HostFiles present;
    private final String network;
    private final String decisions;
    /** Reading decisions needs no particular key. */
    private final Identity reader = Identity.generate(new SecureRandom());

    LaterState(HostFiles backup, HostFiles present, String network) {
        this.backup = backup;
        this.present = present;
        this.network = network;
        this.decisions = decisions(present);
    }

    private String decisions(HostFiles host) {
        return host.state(network, BackupPath.DECISIONS) + "\n" + host.state(network, "decisions.unsaved");
    }

    /** What the operator must agree to; null if the host loses no membership. */
    @Nullable
    String loss() throws IOException {
        PublicKey key = present.key(network);
        if (key == null || (present.peers(network).isEmpty() && present.state(network, "known_peers").isBlank()
                && present.state(network, INVITATIONS).isBlank() && present.state(network, "tickets").isBlank())) {
            return null;
        }
        if (!backup.networks().contains(network)) {
            return "this host is in the network " + network + ", which the backup does not have";
        }
        if (!key.equals(backup.key(network))) {
            return "this host is a member of a mesh as " + present.describe(network) + ", and the backup replaces its "
                    + "key by that of " + backup.describe(network);
        }
        return hasMoved()
                ? present.describe(network) + " is now in a mesh whose decisions the backup does not have"
                : null;
    }

    private boolean hasMoved() {
        return MemoryMerge.followsAnotherLog(withLaterMove(), decisions);
    }

    private String withLaterMove() {
        return MemoryMerge.withLaterMove(reader, decisions(backup), decisions);
    }

    /** Changes the backup. Returns notes for the operator, which may name the list of untrusted keys. */
    List<String> merge(Path revokedFile) throws IOException {
        PublicKey key = backup.key(network);
        if (key == null) {
            return List.of();
        }
        if (!key.equals(present.key(network)) && present.renewals(network).isFormer(key)) {
            throw new FileException(backup.describe(network) + " has renewed its key since this backup, and members "
                    + "refuse the former key: use a later backup");
        }
        if (!isSameHost(key)) {
            if (MemoryMerge.shareDecisions(decisions(backup), decisions)) {
                // This machine was another member of the same mesh.
                replace(BackupPath.DECISIONS, MemoryMerge.withLaterDecisions(decisions(backup), decisions));
            }
            return List.of();
        }
        if (!hasMoved()) {
            CURRENT.forEach(this::keep);
        }
        INCREASING.stream().filter(name -> number(present, name) >= number(backup, name)).forEach(this::keep);
        mergeList(INVITATIONS, "guest");
        mergeList("known_peers.json", "peer_id");
        return keepRemovals(revokedFile);
    }

    /** A host that has lost its key file has no key now, or a new one that the mesh does not know. */
    private boolean isSameHost(PublicKey key) throws IOException {
        PublicKey now = present.key(network);
        return key.equals(now) || (now == null && TrustMemory.seenKeys(decisions).contains(key))
                || (now != null && MemoryMerge.shareDecisions(decisions(backup), decisions)
                        && !MemoryMerge.areInOneMesh(reader, decisions, key, now));
    }

    private List<String> keepRemovals(Path revokedFile) throws IOException {
        Map<PublicKey, String> revoked = revoked(present);
        Set<PublicKey> removed = MemoryMerge.removed(reader, decisions, revoked.keySet());
        KeySuccession keys = present.renewals(network);
        removed.addAll(keys.renewals().keySet().stream().filter(key -> removed.contains(keys.present(key))).toList());
        removed.remove(backup.key(network));
        revoked.keySet().retainAll(removed);
        Map<PublicKey, String> lines = revoked(backup);
        lines.putAll(revoked);
        replace(REVOKED, lines.values().stream().map(line -> line + "\n").collect(Collectors.joining()));
        replace(BackupPath.DECISIONS,
                MemoryMerge.withoutSeen(MemoryMerge.withLaterDecisions(withLaterMove(), decisions), removed));

        List<String> notes = new ArrayList<>();
        backup.trust(network).forEach((path, entry) -> {
            if (entry instanceof AuthorizedKey.Member member && removed.contains(member.key())) {
                backup.files.remove(path);
                notes.add(entry.name() + " (" + member.key().fingerprint()
                        + ") is in the backup, but stays untrusted, because its trust has ended since");
            }
        });
        if (!notes.isEmpty() && !revoked.isEmpty()) {
            notes.add("if trust files were deleted by accident, run `meshd down`, delete " + revokedFile
                    + ", and restore again");
        }
        for (AuthorizedKey entry : backup.peers(network)) {
            if (entry instanceof AuthorizedKey.Member member && removed.contains(member.key())) {
                notes.add(
                        entry.name() + " is trusted again by [[allowed_peers]] in the restored configuration, although "
                                + "its trust had ended: remove it there, and run `meshd reload`");
            }
        }
        Set<TunnelKey> known = present.peers(network).stream().map(AuthorizedKey::tunnelKey)
                .collect(Collectors.toSet());
        backup.peers(network).stream()
                .filter(entry -> entry instanceof AuthorizedKey.Stock && !known.contains(entry.tunnelKey()))
                .forEach(entry -> notes.add(
                        "the device " + entry.name() + " is trusted again, unless an administrator has removed it"));
        return notes;
    }

    /** The lines of the list of untrusted keys. */
    private Map<PublicKey, String> revoked(HostFiles host) {
        Map<PublicKey, String> lines = new LinkedHashMap<>();
        host.state(network, REVOKED).lines().forEach(line -> WrittenKeys.in(line).forEach(key -> lines.put(key, line)));
        return lines;
    }

    /** Combines two JSON arrays. Of two entries with the same ID, the host's counts. */
    private void mergeList(String name, String id) throws IOException {
        ObjectMapper json = new ObjectMapper();
        Map<String, JsonNode> entries = new LinkedHashMap<>();
        for (HostFiles host : List.of(backup, present)) {
            try {
                json.readTree(host.state(network, name)).forEach(entry -> entries.put(entry.path(id).asText(), entry));
            } catch (JsonProcessingException _) {
                // A damaged file may be the reason for the restore.
            }
        }
        replace(name, json.createArrayNode().addAll(entries.values()).toPrettyString() + "\n");
    }

    private long number(HostFiles host, String name) {
        try {
            return Long.parseLong(host.state(network, name).strip().split(" ", -1)[0]);
        } catch (NumberFormatException _) {
            return 0;
        }
    }

    private void keep(String name) {
        BackupPath path = BackupPath.state(network, name);
        Optional.ofNullable(present.files.get(path)).ifPresent(file -> backup.files.put(path, file));
    }

    private void replace(String name, String text) throws IOException {
        BackupPath path = BackupPath.state(network, name);
        SavedFile file = present.files.getOrDefault(path, backup.files.get(path));
        if (file != null) {
            backup.files.put(path, file.with(text));
        }
    }
}
