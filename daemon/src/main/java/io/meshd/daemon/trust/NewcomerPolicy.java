package io.meshd.daemon.trust;

import io.meshd.config.KnownPeers;
import io.meshd.config.files.FileException;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.model.TakenNames;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides about newcomers of an open node, as {@code ssh} does with hosts: remembers a new name with its key, and
 * refuses a name that another key has. One thread at a time.
 */
public final class NewcomerPolicy implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.node");
    /** The most refusals that {@code status} shows: strangers cause them, and other warnings must stay visible. */
    private static final int REFUSALS_MAX = 8;

    private final KnownPeers known;
    private final EventLog log;
    private final Supplier<TakenNames> taken;
    /** By the name in dispute, so that each is reported once, however often somebody tries it. */
    private final Map<String, Refusal> refusals = new LinkedHashMap<>();
    private @Nullable Object stamp;
    /** Why the last newcomer could not be remembered; null if it could, or if the file has changed since. */
    private @Nullable String problem;

    /**
     * Why a name is refused.
     *
     * @param holder the key that has the name; null for a WireGuard device, which has no key of this kind
     * @param ended  the newcomer's key, if the trust in it was ended; else null
     */
    private record Refusal(@Nullable PublicKey holder, @Nullable PublicKey ended, String text) {}

    /**
     * Creates a policy.
     *
     * @param taken the present names of this host and its peers
     */
    public NewcomerPolicy(KnownPeers known, EventLog log, Supplier<TakenNames> taken) {
        this.known = known;
        this.log = log;
        this.taken = taken;
    }

    /**
     * Decides about a newcomer, which has proved that this record is its own.
     *
     * @param trust   the trusted peers, newcomers among them
     * @param isEnded whether the trust in the newcomer's key was ended here
     * @return whether the newcomer is known from now on, so that the trust must be read again
     */
    public boolean letsIn(NodeRecord record, Trust trust, boolean isEnded) {
        String name = record.name();
        String admitted;
        PublicKey key = record.node();
        if (trust.peer(key.tunnelKey()) != null) {
            return false;
        }
        if (isEnded) {
            refuse(name, new Refusal(null, key, "a newcomer with the name " + name
                    + " is refused, because its key was untrusted here. To admit it again, run `meshd trust "
                    + key.peerId() + " --name " + name + "`"));
            return false;
        }
        try {
            Map<String, PublicKey> all = known.read();
            TrustedPeer trusted = trust.peer(name);
            PublicKey holder = all.get(name);
            if (holder == null && trusted != null) {
                refuse(name, new Refusal(trusted.key(), null, "a newcomer with the name " + name
                        + " is refused, because you trust another key with that name (" + trusted.source()
                        + "): change node.name on the newcomer. If you are sure that it is the same host with a new "
                        + "key, " + key.fingerprint() + ", run `meshd untrust " + name + "`"));
                return false;
            }
            if (holder != null) {
                if (!holder.equals(key)) {
                    refuse(name, new Refusal(holder, null, "a newcomer with the name " + name
                            + " is refused: its key is "
                            + key.fingerprint() + ", but " + name + " had the key " + holder.fingerprint()
                            + ". Either it is another host with that name, perhaps an impostor, or " + name + " has "
                            + "a new key. If you are sure that the new key is right, run `meshd untrust " + name
                            + "`"));
                }
                return false;
            }
            if (all.containsValue(key)) {
                return false;
            }
            if (all.size() >= KnownPeers.PEERS_MAX) {
                setWarning("newcomers are refused: " + known.file() + " is full with " + KnownPeers.PEERS_MAX
                        + " peers: remove some with `meshd untrust NAME`");
                return false;
            }
            // The name may belong to this host, or lie below that of a peer.
            TakenNames names = taken.get();
            all.forEach(names::add);
            admitted = names.keyed(name, key);
            if (admitted == null) {
                refuse(name, new Refusal(null, null, "a newcomer with the name " + name
                        + " is refused, because that name is taken: change node.name on the newcomer"));
                return false;
            }
            known.remember(admitted, key);
        } catch (IOException e) {
            setWarning("newcomers are refused: " + FileException.line(e));
            return false;
        }
        setWarning(null);
        LOG.log(System.Logger.Level.WARNING,
                "{0} joined as a newcomer with the key {1}: `meshd untrust {0}` removes it",
                admitted, key.fingerprint());
        return true;
    }

    private void setWarning(@Nullable String now) {
        log.replace(WarningCode.TRUST, problem, now);
        problem = now;
    }

    private void refuse(String name, Refusal refusal) {
        if (!refusals.containsKey(name) && refusals.size() < REFUSALS_MAX) {
            refusals.put(name, refusal);
            log.warning(WarningCode.TRUST, refusal.text);
        }
    }

    /** Whether the file of known newcomers was written since the last call; at the first call, whether it exists. */
    public boolean hasChanged() {
        try {
            Object now = known.stamp();
            boolean changed = !Objects.equals(now, stamp);
            stamp = now;
            if (changed) {
                setWarning(null);
            }
            return changed;
        } catch (IOException e) {
            // Equals no other stamp, so the next success is a change and ends the warning.
            stamp = e;
            setWarning("cannot read the known newcomers: " + FileException.line(e));
            return false;
        }
    }

    @Override
    public void follow(Snapshot now) {
        review(now.trust());
    }

    /**
     * Withdraws refusals that this trust has settled: the name has another owner or none, or the refused key is
     * trusted.
     */
    void review(Trust trust) {
        refusals.entrySet().removeIf(entry -> {
            TrustedPeer now = trust.peer(entry.getKey());
            PublicKey ended = entry.getValue().ended();
            boolean over = ended == null
                    ? now == null || !Objects.equals(now.key(), entry.getValue().holder())
                    : trust.peer(ended) != null;
            if (over) {
                log.resolved(entry.getValue().text());
            }
            return over;
        });
    }
}
