package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The content of a decision. Each kind changes one fact, so that a new name, for example, admits nobody. */
public sealed interface Change {
    /** A change that concerns one host. */
    sealed interface OfHost extends Change {
        /** The host's key at the time of the decision. */
        PublicKey host();
    }

    /** Its author has entered all hosts that the mesh had before this log. */
    record Begin() implements Change {}

    /**
     * Admits a host, unless there is a removal that the author did not know.
     *
     * @param forInvited whether only hosts that joined by invitation admit it: it comes from an administrator's own file
     * @param isImported whether it was in the mesh before the log, so that every other decision is later
     * @param invitation the guest key of the invitation that it used, or null
     */
    record Admit(Facts facts, boolean forInvited, boolean isImported,
            @Nullable PublicKey invitation) implements OfHost {
        @Override
        public PublicKey host() {
            return facts.key();
        }
    }

    record Remove(PublicKey host) implements OfHost {}

    record Rename(PublicKey host, String name) implements OfHost {}

    /** Replaces the prefixes of a host, and says whether it is a relay. */
    record Grant(PublicKey host, List<Prefix> prefixes, boolean relay) implements OfHost {
        public Grant {
            prefixes = List.copyOf(prefixes);
        }
    }

    /** Sets when the trust in a host ends; null for never. */
    record Expire(PublicKey host, @Nullable Instant at) implements OfHost {}

    /** Passes on a host's own statement that it has a new key. */
    record Renew(KeyRenewal statement) implements OfHost {
        @Override
        public PublicKey host() {
            return statement.former();
        }
    }

    /**
     * Records an invitation, and so which removals its author knew.
     *
     * @param name    of the invited host, by which rules can name it before it joins; empty if it chooses its own
     * @param expires null in decisions of earlier versions
     */
    record Invite(PublicKey guest, String name, @Nullable Instant expires) implements Change {}

    /** Cancels an invitation, also for a restored copy of the inviter. */
    record Cancel(PublicKey guest) implements Change {}

    /**
     * Makes a reusable invitation.
     *
     * @param uses         how many hosts it admits, of ephemeral ones at a time; {@link #ANY} for no limit
     * @param trustSeconds for how long each is admitted; 0 for no end
     * @param inviters     the administrators that its token names. The first one that is reached admits a host
     * @param isByDht      whether they also wait for requests in the DHT
     */
    record InviteMany(PublicKey guest, Instant expires, int uses, boolean isEphemeral, boolean relay, int trustSeconds,
            List<String> groups, List<PublicKey> inviters, boolean isByDht) implements Change {
        public static final int ANY = 0;

        public InviteMany {
            groups = List.copyOf(groups);
            inviters = List.copyOf(inviters);
        }
    }

    /**
     * Cancels a reusable invitation.
     *
     * @param removesHosts whether it also ends its ephemeral hosts, and the admissions that the author did not know
     */
    record CancelMany(PublicKey guest, boolean removesHosts) implements Change {}

    /**
     * A change of the administrators. Each part may be absent; a new key of an administrator has the first two.
     *
     * @param add      becomes an administrator
     * @param end      is none any more
     * @param isTheft  whether {@code end} was stolen, which also removes it from the mesh
     * @param recovery the next recovery key
     */
    record Proposal(@Nullable PublicKey add, @Nullable PublicKey end, boolean isTheft,
            @Nullable PublicKey recovery) {}

    /**
     * Votes for a proposal.
     *
     * @param kept  after a theft, the hashes of the last decisions that stay; null if nobody was asked
     * @param proof signature of the recovery key, in place of a second vote; else empty
     */
    record Vote(Proposal proposal, @Nullable List<Bytes> kept, Bytes proof) implements Change {
        public Vote {
            kept = kept == null ? null : List.copyOf(kept);
        }
    }

    /** Withdraws the earlier votes of its author that nobody has seconded. */
    record Withdraw() implements Change {}

    /**
     * Changes the policy: removes statements, then adds others.
     *
     * @param isContinued whether it is a part of a large change, which takes effect with the author's next whole one
     * @param file        null unless it applies a file
     */
    record Amend(List<Statement> removed, List<Statement> added, boolean isContinued, Form form,
            @Nullable AppliedFile file) implements Change {

        /** How to read the two lists. */
        public enum Form {
            /** As version 0.2.0 signs it: to close a port, it removes a whole range and adds the rest. */
            BY_RANGES,
            /** It removes only the ports that it closes, and adds only those that it opens. */
            BY_PORTS,
            /** It decides nothing, but tells hosts of version 0.2.0 what other decisions mean. */
            RESTATED
        }

        public Amend {
            removed = List.copyOf(removed);
            added = List.copyOf(added);
        }
    }

    /**
     * Says which file of the policy a change comes from.
     *
     * @param series  equal for the versions of one file
     * @param adopted the {@linkplain SignedDecision#shortHash short hashes} of other decisions with which it agrees
     */
    record AppliedFile(long series, List<Long> adopted) {
        /** Fits into one decision. */
        public static final int ADOPTED_MAX = 1_024;

        public AppliedFile {
            adopted = List.copyOf(adopted);
        }
    }

    /**
     * What the policy says about one key applies to another from now on. Each is that of a host, a device, or the guest of
     * an invitation.
     */
    record Succeed(PublicKey former, PublicKey next) implements Change {}

    /** Says whether the hosts of the mesh find each other through the DHT. */
    record UseDht(boolean isOn) implements Change {}

    /** Says whether members that are not marked as relays relay as a last resort. They do until one says no. */
    record UseFallbackRelays(boolean isOn) implements Change {}

    /** Gives the mesh a root certificate, in place of those that the author knew. */
    record NewRoot(MeshRoot root) implements Change {}

    /** Gives an administrator the key of a root's issuer, so that the two need never be on at the same time. */
    record IssuerKey(long root, PublicKey administrator, Bytes wrapped) implements Change {}

    /**
     * The ancestors of this decision are a copy of another mesh, whose administrators are lost.
     *
     * @param sources the log of that mesh, followed by the sources of that log
     */
    record TakeOver(List<Source> sources) implements Change {
        /** So many fit into one decision, and into the state of a log exchange. */
        public static final int SOURCES_MAX = 8;

        public TakeOver {
            sources = List.copyOf(sources);
        }

        /** A former log, and the hashes of its newest decisions that the copy includes. */
        public record Source(Founders log, List<Bytes> heads) {
            public Source {
                heads = List.copyOf(heads);
            }
        }
    }

    /**
     * A kind of a later version. It is stored and passed on.
     *
     * @param isCritical whether a host that does not follow it must warn
     */
    record Unknown(int kind, boolean isCritical, Bytes body) implements Change {}
}
