package io.meshd.operator.backup;

import io.meshd.config.files.FileException;
import io.meshd.config.files.StateJson;
import io.meshd.control.history.HistoryFile;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.trust.MemoryMerge;
import io.meshd.trust.PeerLimits;
import io.meshd.trust.TrustMemory;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Adds to the backup of one network what the same host has learned since. Members would send the later decisions too,
 * but they may be offline, and know nothing of what was untrusted on this host alone.
 */
final class LaterState {
    static final String INVITATIONS = "invitations.json";
    static final String LIMITS = "limits";
    /** The host's own version of these files is the better one. */
    private static final List<String> CURRENT = List.of("renewed_keys", "has_rules", "tickets", "known_peers",
            "dht.json", "unconfirmed_removals", HistoryFile.NAME);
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
        this.decisions = present.decisions(network);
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
        return MemoryMerge.followsAnotherLog(reader, backup.decisions(network), decisions);
    }

    /** Changes the backup, apart from its peers. Returns those that it must leave out; null on another host. */
    @Nullable
    EndedPeers merge(Instant now) throws IOException {
        PublicKey key = backup.key(network);
        if (key == null) {
            return null;
        }
        if (!key.equals(present.key(network)) && present.renewals(network).isFormer(key)) {
            throw new FileException(backup.describe(network) + " has renewed its key since this backup, and members "
                    + "refuse the former key: use a later backup");
        }
        if (!isSameHost(key)) {
            if (MemoryMerge.shareDecisions(backup.decisions(network), decisions)) {
                // This machine was another member of the same mesh.
                backup.replaceState(network, BackupPath.DECISIONS,
                        MemoryMerge.withLaterDecisions(backup.decisions(network), decisions), present);
            }
            return null;
        }
        if (!hasMoved()) {
            CURRENT.forEach(this::keep);
        }
        INCREASING.stream().filter(name -> number(present, name) >= number(backup, name)).forEach(this::keep);
        mergeList(INVITATIONS, "guest");
        mergeList("known_peers.json", "peer_id");
        keepLimits(key);
        return new EndedPeers(backup, present, network, key, reader, now);
    }

    /** The logs of the backup may not know the peers that this host has limited since. */
    private void keepLimits(PublicKey key) throws IOException {
        String text = PeerLimits.read(reader, key, present.state(network, LIMITS), decisions, present.peers(network))
                .afterRestoring(backup.state(network, LIMITS));
        // A host without the file has these limits from its decisions.
        SavedFile model = present.files.getOrDefault(BackupPath.state(network, LIMITS),
                present.files.get(BackupPath.state(network, BackupPath.DECISIONS)));
        if (model != null && !text.isEmpty()) {
            backup.files.put(BackupPath.state(network, LIMITS), model.with(text));
        }
    }

    /** A host that has lost its key file has no key now, or a new one that the mesh does not know. */
    private boolean isSameHost(PublicKey key) throws IOException {
        PublicKey now = present.key(network);
        return key.equals(now) || (now == null && TrustMemory.seenKeys(decisions).contains(key))
                || (now != null && MemoryMerge.shareDecisions(backup.decisions(network), decisions)
                        && !MemoryMerge.areInOneMesh(reader, decisions, key, now));
    }

    /** Combines two JSON arrays. Of two entries with the same ID, the host's counts. */
    private void mergeList(String name, String id) throws IOException {
        ObjectMapper json = StateJson.MAPPER;
        Map<String, JsonNode> entries = new LinkedHashMap<>();
        for (HostFiles host : List.of(backup, present)) {
            try {
                json.readTree(host.state(network, name))
                        .forEach(entry -> entries.put(entry.path(id).asString(""), entry));
            } catch (JacksonException _) {
                // A damaged file may be the reason for the restore.
            }
        }
        backup.replaceState(network, name, json.createArrayNode().addAll(entries.values()).toPrettyString() + "\n",
                present);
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
}
