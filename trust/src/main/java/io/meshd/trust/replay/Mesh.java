package io.meshd.trust.replay;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.DecisionRefused;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The decisions of administrators that belong together, as this host knows them. */
public interface Mesh {
    Roster roster();

    /** Signs a decision of this host, which must be an administrator. Returns false if the mesh has no such kind. */
    boolean decide(Change change, Instant now) throws DecisionRefused;

    /**
     * Votes for a change of the administrators.
     *
     * @param since    after a theft, what this host has received from the stolen one since then is void; null if
     *                 nobody was asked
     * @param recovery the recovery key, or null
     */
    void vote(Change.Proposal proposal, @Nullable Instant since, @Nullable Identity recovery, Instant now)
            throws DecisionRefused;

    /** The proposals that wait for a second vote. */
    List<Authority.Pending> pending();

    /** The public half of the recovery key, or null. */
    @Nullable
    PublicKey recovery();

    /** Whether this key is or was an administrator. */
    boolean wasAdministrator(PublicKey key);
}
