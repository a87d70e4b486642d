package io.meshd.config;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An invitation as the inviter stores it: everything except the secret, which only the token contains.
 *
 * @param guest     the public key of the temporary identity whose seed is the secret
 * @param name      the newcomer's name; empty if the newcomer may choose it
 * @param prefixes  the newcomer's prefixes; empty for its derived addresses
 * @param relay     whether the newcomer may be used as a relay
 * @param created   when it was created
 * @param expires   the first moment at which it is no longer valid
 * @param cancelled when the operator cancelled it, or null
 * @param use       who joined with it; null while it is unused
 * @param trustSeconds for how long the newcomer is admitted; 0 for no end
 * @param isByDht   whether this host also waits for its request in the DHT
 */
public record Invited(PublicKey guest, String name, List<Prefix> prefixes, boolean relay, Instant created,
        Instant expires, @Nullable Instant cancelled, @Nullable Use use, long trustSeconds, boolean isByDht) {
    /** How many characters of the guest's peer_id form the ID of an invitation. */
    public static final int ID_CHARACTERS = 8;

    public Invited {
        prefixes = List.copyOf(prefixes);
    }

    /**
     * The host that joined with an invitation.
     *
     * @param key  its public key
     * @param name the name under which it was admitted
     * @param at   when it joined
     */
    public record Use(PublicKey key, String name, Instant at) {}

    /** The state of an invitation. */
    public enum State {
        /** A host can join with it. */
        OPEN,
        /** A host has joined with it. */
        USED,
        /** It expired unused. */
        EXPIRED,
        /** The operator cancelled it. */
        CANCELLED
    }

    /** The state at the given time. */
    public State state(Instant now) {
        if (cancelled != null) {
            return State.CANCELLED;
        }
        if (use != null) {
            return State.USED;
        }
        return now.isBefore(expires) ? State.OPEN : State.EXPIRED;
    }

    /** Whether a new host can still join with it. */
    public boolean isOpen(Instant now) {
        return state(now) == State.OPEN;
    }

    /** The ID that operators use in commands. */
    public String id() {
        return guest.peerId().substring(0, ID_CHARACTERS);
    }

    Invited createdAt(Instant moment) {
        return new Invited(guest, name, prefixes, relay, moment, expires, cancelled, use, trustSeconds, isByDht);
    }

    public Invited cancelledAt(Instant now) {
        return new Invited(guest, name, prefixes, relay, created, expires, now, use, trustSeconds, isByDht);
    }

    public Invited usedBy(Use newUse) {
        return new Invited(guest, name, prefixes, relay, created, expires, cancelled, newUse, trustSeconds, isByDht);
    }
}
