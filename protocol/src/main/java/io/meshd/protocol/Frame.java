package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Messages that meshd nodes exchange inside a session, besides IP packets.
 *
 * <p>An inner packet whose first four bits are 1 is a sequence of frames; see {@code protocol.md}. Stock WireGuard
 * peers get none. {@code FrameCodec} reads and writes them.
 */
public sealed interface Frame {
    /** A frame that tests a path or keeps it open. It does not count as use of the session. */
    sealed interface Probe extends Frame {}

    /**
     * The sender's signed record: the first frame of every session, and again whenever it changes.
     *
     * @param decisions a number for the decisions that the sender has for the receiver, so that two nodes with the same
     *                  ones need not compare them; 0 if it has none
     */
    record Hello(NodeRecord record, long decisions, long logs) implements Frame {
        /** The hello of a node without logs of decisions, whose hash is otherwise in {@code logs}. */
        public Hello(NodeRecord record, long decisions) {
            this(record, decisions, 0);
        }
    }

    /** One message of the membership protocol, in the encoding of the module {@code discovery}. */
    record Membership(Bytes body) implements Frame {}

    /**
     * Asks for an {@link EchoReply} with the same content ({@code meshd ping}).
     *
     * @param id       the run of {@code ping} that this belongs to
     * @param sequence counts within the run
     */
    record EchoRequest(int id, int sequence, Bytes payload) implements Frame {}

    /** Answers an {@link EchoRequest}. */
    record EchoReply(int id, int sequence, Bytes payload) implements Frame {}

    /**
     * Says that a node's daemon stops.
     *
     * @param node      the node that leaves
     * @param epoch     the run of the daemon that ends
     * @param signature by {@code node}, over "meshd leave v1", key and epoch
     */
    record Leave(PublicKey node, long epoch, Bytes signature) implements Frame {}

    /** Says that the sender no longer trusts the receiver, and has ended the session. */
    record TrustEnded() implements Frame {}

    /** Asks the peer for an answer on the same path, to check that the path works. The token is random. */
    record PathProbe(long token) implements Probe {}

    /**
     * Answers a {@link PathProbe} on the path on which that came.
     *
     * @param observed the sender's address as the answering side saw it; null when the probe came through a relay
     */
    record PathProbeReply(long token, @Nullable InetSocketAddress observed) implements Probe {}

    /**
     * A piece of an inner packet or frame sequence that is larger than the path carries.
     *
     * @param messageId the packet that this is a piece of
     * @param index     0 to count − 1
     */
    record Fragment(int messageId, int index, int count, Bytes piece) implements Frame {}

    /**
     * Tells a peer the addresses at which the sender can be reached now, so that both sides send at once and open their
     * NATs for each other. Travels in the session with the peer, or to a third peer, which passes it on unchanged and
     * once.
     *
     * @param from       the sender
     * @param to         the peer that it is for
     * @param epoch      the run of the sender's daemon; not negative
     * @param sequence   counts the sender's signals in that run; receivers ignore older ones; not negative
     * @param isAnswer   whether this answers a signal, and therefore gets no answer itself
     * @param mapping    how the sender's NAT maps ports
     * @param portStep   the difference between one port of that NAT and the next; 0 when no such order is known
     * @param search     the next step of a port search, when one is in progress
     * @param candidates the sender's possible addresses, best first; at most {@link #CANDIDATES_MAX}
     * @param signature  by {@code from}: see {@link SignalStatement}
     */
    record Signal(PublicKey from, PublicKey to, long epoch, long sequence, boolean isAnswer, MappingBehaviour mapping,
            int portStep, PortSearchMessage search, List<SignalCandidate> candidates,
            Bytes signature) implements Frame {
        /** Most candidates of a signal: eight local ones, and as many that others saw. */
        public static final int CANDIDATES_MAX = 16;

        public Signal {
            candidates = List.copyOf(candidates);
        }

        /** A signal without a step of a port search. */
        public Signal(PublicKey from, PublicKey to, long epoch, long sequence, boolean isAnswer,
                MappingBehaviour mapping, int portStep, List<SignalCandidate> candidates, Bytes signature) {
            this(from, to, epoch, sequence, isAnswer, mapping, portStep, PortSearchMessage.NONE, candidates, signature);
        }
    }

    /**
     * Asks whether a path carries packets of a given size. The inner packet contains only this frame and is padded with
     * zeros to that size. The answer is small and returns on the same path.
     *
     * @param isAnswer whether this confirms that the packet of that size has arrived
     * @param token    random
     * @param bytes    the size of the inner packet
     */
    record MtuProbe(boolean isAnswer, long token, int bytes) implements Probe {}

    /**
     * Asks a peer to relay datagrams between the sender and a third peer; also keeps an idle channel open.
     *
     * @param peer       the far end
     * @param isFallback whether the sender has not marked the receiver as a relay
     * @param isIdle     whether no packets of the sender's host need the channel, so that it may yield to another one
     */
    record RelayOpen(PublicKey peer, boolean isFallback, boolean isIdle) implements Frame {
        /** The request to a marked relay. */
        public RelayOpen(PublicKey peer) {
            this(peer, false, false);
        }
    }

    /**
     * The relay tells one end of a channel which peer is at the other end: as answer to {@link RelayOpen}, and as
     * notice to the far end.
     *
     * @param channel the relay's number for this pair of peers, 1 to {@link RelayHeader#CHANNEL_MAX}
     */
    record RelayChannel(int channel, PublicKey peer) implements Frame {}

    /**
     * One WireGuard message on its way through a relay. It is the only frame of its packet and travels only on direct
     * paths, so that no datagram passes two relays.
     *
     * @param fromRelay whether the relay sends this frame, or an end does: either peer may relay for the other
     * @param message   exactly one message of type 1 to 4
     */
    record RelayedMessage(boolean fromRelay, int channel, Bytes message) implements Frame {}

    /**
     * Says that a channel has ended, was refused, or is unknown.
     *
     * @param fromRelay whether the relay sends this frame, or an end does
     * @param channel   its number; 0 when the relay refuses a {@link RelayOpen}, because there is no channel then
     * @param peer      the far end that was asked for when {@code channel} is 0, else null
     */
    record RelayClose(boolean fromRelay, int channel, RelayReason reason, @Nullable PublicKey peer) implements Frame {}

    /**
     * Asks the peer to test a port mapping of the sender's router: to send one STUN indication with this id to an
     * address in the sender's record, from a port that the peer has not used before.
     *
     * @param id 12 random bytes
     */
    record Knock(Bytes id, InetSocketAddress at) implements Frame {}

    /**
     * Asks the peer to send nothing on this path for a time and then to probe it. If the probe arrives, the NATs on the
     * path keep their mappings for at least that long.
     *
     * @param seconds from {@link #SECONDS_MIN} to {@link #SECONDS_MAX}
     */
    record CallBack(int seconds) implements Probe {
        /** Shorter times are not worth a test of a NAT. */
        public static final int SECONDS_MIN = 15;
        /** Longer than any session is idle. */
        public static final int SECONDS_MAX = 300;

        static boolean isValid(int seconds) {
            return seconds >= SECONDS_MIN && seconds <= SECONDS_MAX;
        }
    }

    /**
     * Asks the inviter to admit a newcomer. The holder of an invitation sends it in the guest's session, where the
     * inviter accepts no other frame.
     *
     * @param newcomer  the key to admit
     * @param networkId the mesh that the invitation is for
     * @param name      the name that the newcomer wants
     * @param signature by {@code newcomer}: see {@link JoinStatement}
     * @param isChosen  whether the newcomer's operator chose the name, so that the inviter must not change it
     */
    record Join(PublicKey newcomer, String networkId, String name, Bytes signature,
            boolean isChosen) implements Frame {
        /** A request that leaves the name to the inviter if it is taken. */
        public Join(PublicKey newcomer, String networkId, String name, Bytes signature) {
            this(newcomer, networkId, name, signature, false);
        }

        /** The same request with a name that the inviter must not change. */
        public Join chosen() {
            return new Join(newcomer, networkId, name, signature, true);
        }
    }

    /**
     * Says that the inviter has admitted the newcomer.
     *
     * @param name     the newcomer's name in the mesh
     * @param prefixes the newcomer's prefixes; empty for its derived addresses
     * @param relay    whether peers may send packets through the newcomer
     * @param firstPeers members that the newcomer may ask for the log, in case it cannot reach the inviter
     */
    record Welcome(String name, List<Prefix> prefixes, boolean relay, Bytes founders, List<PublicKey> firstPeers)
            implements
                Frame {
        /** So many fit into a slot of the DHT for IPv6. */
        public static final int FIRST_PEERS_MAX = 4;

        public Welcome(String name, List<Prefix> prefixes, boolean relay, Bytes founders) {
            this(name, prefixes, relay, founders, List.of());
        }

        /** The welcome of an inviter without a log of decisions, which {@code founders} names otherwise. */
        public Welcome(String name, List<Prefix> prefixes, boolean relay) {
            this(name, prefixes, relay, Bytes.EMPTY);
        }

        public Welcome {
            prefixes = List.copyOf(prefixes);
            firstPeers = firstPeers.stream().limit(FIRST_PEERS_MAX).toList();
        }
    }

    /**
     * Says that the inviter has not admitted the newcomer.
     *
     * @param detail text for the newcomer's operator: printable ASCII, may be empty
     */
    record JoinRefused(JoinRefusal reason, String detail) implements Frame {
        /** Longest detail in characters: it is one line, and its length is sent as one byte. */
        public static final int DETAIL_LENGTH_MAX = 200;
    }

    /** A frame that lets a guest reach its inviter through a {@link Contact}; see {@link ContactCodec}. */
    sealed interface ForContacts extends Frame {}

    /**
     * Names the sender's guests, whose requests the receiver shall forward. Replaces the sender's earlier list.
     *
     * @param serial any number, for {@link GuestsKnown}
     */
    record GuestsExpected(int serial, List<TunnelKey> guests) implements ForContacts {
        /** As many invitations as a node may have open. */
        public static final int GUESTS_MAX = 64;

        public GuestsExpected {
            guests = List.copyOf(guests);
        }
    }

    /** Confirms {@link GuestsExpected}. */
    record GuestsKnown(int serial) implements ForContacts {}

    /** An encoded {@link Join} with the guest's signature, on its way to the contact or from there to the inviter. */
    record ForwardedJoin(PublicKey inviter, PublicKey guest, Bytes content, Bytes signature) implements ForContacts {}

    /** An encoded {@link Welcome} or {@link JoinRefused} with the inviter's signature, on the way back. */
    record ForwardedAnswer(PublicKey guest, Bytes content, Bytes signature) implements ForContacts {}

    /**
     * Asks an introducer for the nodes that it admitted.
     *
     * @param known the digest of the last complete {@link IntroductionSet} that the sender has
     * @param page  the page of the present set that the sender wants
     */
    record IntroductionsAsked(Bytes known, int page) implements Frame {}

    /**
     * A page of an introducer's {@link IntroductionSet}. With 0 pages it only tells the present digest.
     *
     * @param page  from 0 to pages - 1
     * @param pages 0 when the frame contains no page
     */
    record Introductions(Bytes digest, int page, int pages, List<Introduction> introductions) implements Frame {
        /** Most introductions in a page: for each, the receiver has to check a signature. */
        public static final int PAGE_INTRODUCTIONS_MAX = 8;

        public Introductions {
            introductions = List.copyOf(introductions);
        }
    }

    /**
     * Offers hybrid keys, derived from both X25519 and ML-KEM-768, for the session in which the frame travels. The
     * initiator of the session's handshake sends it, and repeats the same bytes until they are answered.
     *
     * @param session  the responder's receiver index of that session
     * @param receiver the index at which the initiator receives with the new keys
     * @param suites   bit set of the ciphers that the initiator computes fast: 1 ChaCha20-Poly1305, 2 AES-256-GCM
     * @param hasFormer whether the initiator still receives with the hybrid keys of the previous session
     * @param key      the encapsulation key; in a chained offer, the confirmation of the previous agreement
     */
    record HybridOffer(int session, int receiver, int suites, boolean hasFormer, Bytes key) implements Frame {
        /** Length of an encapsulation key of ML-KEM-768 (FIPS 203). */
        public static final int KEY_BYTES = 1184;
        /** All bits that a set of ciphers may have. */
        public static final int SUITES_MAX = 0x7f;

        /** Whether the secret of the previous agreement takes the place of a new encapsulation. */
        public boolean isChained() {
            return key.length() == HybridAnswer.CONFIRMATION_BYTES;
        }
    }

    /**
     * Answers a {@link HybridOffer}.
     *
     * @param session      the initiator's receiver index of the session
     * @param receiver     the index at which the responder receives with the new keys
     * @param suite        the cipher, one bit of those offered; 0 refuses a chained offer
     * @param ciphertext   the encapsulated secret; empty for a chained offer
     * @param confirmation proves that the responder has derived the same keys
     */
    record HybridAnswer(int session, int receiver, int suite, Bytes ciphertext, Bytes confirmation) implements Frame {
        /** Length of a ciphertext of ML-KEM-768 (FIPS 203). */
        public static final int CIPHERTEXT_BYTES = 1088;
        public static final int CONFIRMATION_BYTES = 16;

        /** Whether this answers a chained offer. */
        public boolean isChained() {
            return ciphertext.length() == 0;
        }
    }

    /**
     * Says which decisions of administrators the sender has, so that both can exchange what one of them lacks.
     *
     * @param administrators at most {@link #ADMINISTRATORS_MAX}
     */
    record DecisionState(List<Known> administrators) implements Frame {
        /** More administrators than this are not compared in one frame. */
        public static final int ADMINISTRATORS_MAX = 32;

        public DecisionState {
            administrators = List.copyOf(administrators);
        }

        /**
         * What the sender has of one administrator.
         *
         * @param administrator the first 8 bytes of its key, as a number
         * @param newestMillis  the time of the last decision; -1 for none
         * @param sum           of the hashes of its decisions
         * @param listNumber    the number of the present {@link AdministratorList}; -1 for none
         * @param listSum       of the hashes of that list and of the proposals
         */
        public record Known(long administrator, long newestMillis, long sum, int listNumber, long listSum) {}
    }

    /**
     * Asks for the decisions of one administrator.
     *
     * @param afterMillis the sender has those up to this time
     * @param sinceList   the number of the first list that the sender wants; -1 for none
     */
    record DecisionsAsked(PublicKey administrator, long afterMillis, int sinceList) implements Frame {}

    /**
     * Answers {@link DecisionsAsked}.
     *
     * @param isLast    whether the sender has no later ones
     * @param lists     lists of administrators, in the order of their numbers
     * @param decisions in the order of their times
     */
    record DecisionsTold(PublicKey administrator, boolean isLast, List<AdministratorList> lists,
            List<MemberDecision> decisions) implements Frame {
        /** Most decisions in a frame: for each, the receiver has to check a signature. */
        public static final int DECISIONS_MAX = 8;
        public static final int LISTS_MAX = 4;
        /** Above this length, a frame has only one decision. */
        static final int BYTES_MAX = 1_000;

        public DecisionsTold {
            lists = List.copyOf(lists);
            decisions = List.copyOf(decisions);
        }
    }

    /** Says that a node that the receiver may trust has a new key. The receiver answers {@link KeyRenewalKnown}. */
    record KeyRenewed(KeyRenewal renewal) implements Frame {}

    /**
     * Says that the sender knows a {@link KeyRenewal}.
     *
     * @param former the key that no longer counts
     */
    record KeyRenewalKnown(PublicKey former) implements Frame {}

    /**
     * Says how far the sender's logs of decisions are.
     *
     * @param isAnswer    whether the sender has fetched what it could, and expects no answer
     * @param isUnsettled whether it does not enforce all of them yet, or would lose some in a restart
     * @param founders    names the log in which the sender decides as administrator; empty if there is none
     */
    record LogState(List<Summary> logs, boolean isAnswer, boolean isUnsettled, Bytes founders) implements Frame {
        /** Most logs that a host follows. */
        public static final int LOGS_MAX = 16;

        public LogState {
            logs = List.copyOf(logs);
        }

        /**
         * One log.
         *
         * @param size   the number of its decisions
         * @param digest equal for logs with the same decisions
         */
        public record Summary(long log, int size, long digest) {}
    }

    /**
     * Asks for decisions that the sender lacks.
     *
     * @param from  where to continue, in the receiver's order
     * @param bytes how large the answer may be, if it has more than one decision
     * @param known the beginnings of hashes of decisions that the sender has, and with them all earlier ones
     */
    record LogAsked(long log, int from, int bytes, List<Long> known) implements Frame {
        public static final int KNOWN_MAX = 32;

        public LogAsked {
            known = List.copyOf(known);
        }
    }

    /**
     * Answers {@link LogAsked}.
     *
     * @param next where the next question continues; 0 after the last decision
     */
    record LogTold(long log, int from, int next, List<Bytes> decisions) implements Frame {
        public static final int DECISIONS_MAX = 64;

        public LogTold {
            decisions = List.copyOf(decisions);
        }
    }

    /**
     * Says which messages of the receiver did not arrive, so that it repeats small packets.
     *
     * @param session  the sender's receiver index of the session in which they were lost
     * @param counters of those messages, at most {@link #COUNTERS_MAX}; none if only messages of the sender were lost,
     *                 which makes it likely that others will be
     */
    record LossReport(int session, List<Long> counters) implements Probe {
        /** A few are enough to recognise those that could not arrive, such as probes of other paths. */
        public static final int COUNTERS_MAX = 16;

        public LossReport {
            counters = List.copyOf(counters);
        }
    }

    /** Travels among the host's packets, to measure the queue in which they wait. */
    record DelayProbe(int id) implements Probe {}

    /**
     * Answers a {@link DelayProbe}.
     *
     * @param arrivedNanos when it arrived, on a clock of the sender with any origin
     * @param heldMicros   the time from then until this answer
     * @param receivedBytes from the receiver until this answer, with headers; 0 if unknown
     */
    record DelayReport(int id, long arrivedNanos, int heldMicros, long receivedBytes) implements Probe {}

    /** Spreads the tickets of ephemeral hosts. */
    sealed interface OfTickets extends Frame {}

    /** A hash of the tickets that the sender passes on. A receiver with another one answers {@link TicketsHeld}. */
    record TicketState(long digest) implements OfTickets {}

    /**
     * Asks for all tickets but these.
     *
     * @param isAnswer whether it answers the receiver's own list, which must not be sent again
     */
    record TicketsHeld(List<Long> ids, boolean isAnswer) implements OfTickets {
        public static final int IDS_MAX = 1_024;

        public TicketsHeld {
            ids = List.copyOf(ids);
        }
    }

    /** One ticket, with the seconds since the sender last knew its host to be alive, at most 255. */
    record TicketTold(int ageSeconds, Bytes ticket) implements OfTickets {}

    /**
     * Says how to call the sender through the DHT.
     *
     * @param isAnswer  whether it answers the receiver's own; all others are answered
     * @param isBlocked whether the DHT does not answer the sender
     * @param inbox     the secret of the slot that the sender polls; null for a peer that must not know it
     * @param nodes     some that have answered the sender lately
     */
    record DhtInbox(boolean isAnswer, boolean isBlocked, @Nullable SlotSecret inbox,
            List<InetSocketAddress> nodes) implements Frame {

        public static final int NODES_MAX = 32;

        public DhtInbox {
            nodes = List.copyOf(nodes);
        }
    }

    /** Tells a peer in the local network how many flows the sender's NAT traversal and DHT queries hold in the NAT. */
    record FlowCount(int flows) implements Probe {}

    /** A frame of a type that this version does not know, or that is reserved. It is ignored and counted. */
    record Unknown(int type) implements Frame {}

    /** What the node only carries: its host sends and handles it. */
    sealed interface ForHost extends Frame {}

    /**
     * Asks an administrator for a certificate.
     *
     * @param name    without the domain
     * @param key     a point of P-256
     * @param root    the ID of the root that the sender knows; 0 if it knows none
     * @param seconds the sender's time since 1970
     */
    record CertificateAsked(String name, Bytes key, long root, long seconds) implements ForHost {}

    /** The answer. The receiver makes the certificate of its own request, this time, and this signature. */
    record CertificateTold(String name, CertificateTold.Outcome outcome, long seconds,
            Bytes signature) implements ForHost {

        /** Its number is sent. */
        public enum Outcome {
            REFUSED, ISSUED, OTHER_OWNER, OTHER_ROOT, OTHER_TIME, NO_KEY
        }
    }

    /** Asks a member to send the magic packet for a connection to this TCP port; 0 for a command. */
    record WakeAsked(PublicKey sleeper, IpAddress source, IpAddress destination, int port) implements ForHost {}

    /** The answer. */
    record WakeTold(PublicKey sleeper, WakeTold.Outcome outcome) implements ForHost {

        /** Its number is sent. */
        public enum Outcome {
            REFUSED, SENT, SENT_BESIDE_OTHER_ROUTER, NOT_SENT
        }
    }

    /** An administrator asks for the warnings of a member. The id is random. */
    record HealthAsked(int id) implements ForHost {}

    /** The answer. */
    record HealthTold(int id, Health health) implements ForHost {}
}
