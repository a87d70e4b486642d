package io.meshd.tunnel;

import io.meshd.identity.Bytes;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Frame.HybridAnswer;
import io.meshd.protocol.Frame.HybridOffer;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.fragment.Fragmenter;
import io.meshd.protocol.time.Deadlines;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.crypto.SecretWithEncapsulation;
import org.bouncycastle.crypto.kems.MLKEMExtractor;
import org.bouncycastle.crypto.kems.MLKEMGenerator;
import org.bouncycastle.crypto.params.MLKEMParameters;
import org.bouncycastle.crypto.params.MLKEMPrivateKeyParameters;
import org.bouncycastle.crypto.params.MLKEMPublicKeyParameters;
import org.jspecify.annotations.Nullable;

/**
 * Agrees with one meshd peer on {@link HybridKeys} for each session, by an offer and an answer. Node thread.
 *
 * <p>Both frames are encrypted with the keys of the handshake, whichever keys are in use. The initiator sends with the
 * new keys once it has the answer, and the responder once it has received a message under them. So neither sends
 * anything that the other cannot decrypt, and a lost frame only delays the change.
 *
 * <p>ML-KEM would be most of the traffic between idle hosts. So their agreements are chained for up to an hour: a secret
 * of the previous one replaces the encapsulation.
 */
final class HybridExchange {
    /** Times of retransmissions after the first transmission. At the last time the attempt ends. */
    private static final long[] AGAIN_AFTER_NANOS = {TimeUnit.MILLISECONDS.toNanos(250),
            TimeUnit.MILLISECONDS.toNanos(1_000), TimeUnit.MILLISECONDS.toNanos(3_000), TimeUnit.MILLISECONDS.toNanos(
                    7_000),
            TimeUnit.MILLISECONDS.toNanos(15_000)};
    /**
     * Fits a path with an MTU of 1280 bytes, also through a relay. The node uses the same limit for packets with
     * frames.
     */
    private static final int PACKET_BYTES_MAX = 1_152;
    private static final int SEED_BYTES = 64;
    private static final int RANDOM_BYTES = 32;
    private static final int ANSWERS_MAX = 8;
    /** Who once reads the secrets of a host, and can break X25519, loses access after this time. */
    private static final long CHAIN_NANOS = TimeUnit.HOURS.toNanos(1);
    /** Pings and probes of an idle session are fewer. */
    private static final int IDLE_MESSAGES = 64;

    private final LocalNode local;
    private final Peer peer;
    private final StagedPackets staged;
    private final Fragmenter fragmenter;
    private @Nullable Offered offered;
    private @Nullable Answered answered;
    private @Nullable Chain chain;
    /** Whether the peer has ever answered an offer. */
    private boolean hasAnswered;
    /** Whether an attempt has failed and the peer has never answered: an older version may not know the offer. */
    private boolean seemsUnsupported;

    /** The last agreement with its keys in use, and the time of the encapsulation with which its chain began. */
    private record Chain(HybridKeys last, Keypair used, long sinceNanos) {
        /** A handshake at another time than that of a renewal may be with a peer that has restarted. */
        boolean mayContinue(long nowNanos) {
            return nowNanos - sinceNanos < CHAIN_NANOS && used.sealer.counter.get() < IDLE_MESSAGES
                    && nowNanos - used.createdNanos >= WireGuardConstants.REKEY_AFTER_TIME_NANOS
                    && !used.isExpired(nowNanos);
        }
    }

    /** An offer that waits for its answer. A chained one has no key. */
    private record Offered(Keypair session, HybridOffer frame, @Nullable MLKEMPrivateKeyParameters key,
            IndexTable.Entry entry, long sinceNanos, int copies) {
        long nextNanos() {
            return sinceNanos + AGAIN_AFTER_NANOS[copies];
        }

        void destroyKey() {
            if (key != null) {
                key.destroy();
            }
        }
    }

    /** The last answer. It is repeated until a message has arrived under the new keys. */
    private record Answered(Keypair session, HybridOffer offer, HybridAnswer frame, long sinceNanos, int copies,
            int repeats) {
        long nextNanos() {
            return session.sharedHybrid() != null || repeats == AGAIN_AFTER_NANOS.length - 1
                    ? Deadlines.NEVER
                    : sinceNanos + AGAIN_AFTER_NANOS[repeats];
        }
    }

    HybridExchange(LocalNode local, Peer peer, StagedPackets staged) {
        this.local = local;
        this.peer = peer;
        this.staged = staged;
        this.fragmenter = new Fragmenter(local.random.nextInt());
    }

    /** Offers keys for a session that this node initiated. */
    void begin(long nowNanos, Keypair session, Outbox out) {
        abandon();
        if (!local.offersHybridKeys || peer.isStock()) {
            return;
        }
        if (peer.chainsKeys && chain != null && chain.mayContinue(nowNanos)) {
            offer(nowNanos, session, null, chain.last.confirmation, out);
            return;
        }
        byte[] seed = local.randomBytes(SEED_BYTES);
        MLKEMPrivateKeyParameters key = new MLKEMPrivateKeyParameters(MLKEMParameters.ml_kem_768, seed);
        Arrays.fill(seed, (byte) 0);
        offer(nowNanos, session, key, Bytes.copyOf(key.getPublicKey()), out);
    }

    private void offer(long nowNanos, Keypair session, @Nullable MLKEMPrivateKeyParameters key, Bytes content,
            Outbox out) {
        IndexTable.Entry entry = local.indices.reserve(peer);
        HybridOffer frame = new HybridOffer(session.sealer.receiver, entry.index, local.ciphers.bits(),
                peer.keypairs.hasFormer(), content);
        offered = new Offered(session, frame, key, entry, nowNanos, 0);
        send(nowNanos, session, frame, out);
    }

    /** When {@link #handleTimeout} is due, or {@link Deadlines#NEVER}. */
    long nextNanos() {
        Offered open = offered;
        Answered told = answered;
        return Deadlines.earlier(open == null ? Deadlines.NEVER : open.nextNanos(),
                told == null ? Deadlines.NEVER : told.nextNanos());
    }

    /** Retransmits an offer until it is answered or given up, and an answer until the new keys are in use. */
    void handleTimeout(long nowNanos, Outbox out) {
        Answered told = answered;
        if (told != null && Deadlines.isDue(told.nextNanos(), nowNanos)) {
            answered = new Answered(told.session, told.offer, told.frame, told.sinceNanos, told.copies,
                    told.repeats + 1);
            if (peer.keypairs.current() == told.session) {
                send(nowNanos, told.session, told.frame, out);
            }
        }
        Offered open = offered;
        if (open != null && Deadlines.isDue(open.nextNanos(), nowNanos)) {
            repeat(nowNanos, open, out);
        }
    }

    private void repeat(long nowNanos, Offered open, Outbox out) {
        boolean isLast = open.copies == AGAIN_AFTER_NANOS.length - 1;
        if (isLast || peer.keypairs.current() != open.session) {
            seemsUnsupported |= isLast && !hasAnswered;
            abandon();
            setChain(null);
            return;
        }
        offered = new Offered(open.session, open.frame, open.key, open.entry, open.sinceNanos, open.copies + 1);
        if (!seemsUnsupported) {
            send(nowNanos, open.session, open.frame, out);
        }
    }

    private void send(long nowNanos, Keypair session, Frame frame, Outbox out) {
        byte[] whole = FrameCodec.encode(frame);
        if (whole.length <= PACKET_BYTES_MAX) {
            staged.transmit(nowNanos, session, whole, out);
            return;
        }
        for (Frame.Fragment piece : fragmenter.split(whole, PACKET_BYTES_MAX)) {
            staged.transmit(nowNanos, session, FrameCodec.encode(piece), out);
        }
    }

    /** Answers an offer for a session that the peer initiated. Returns false if there is no such session. */
    boolean handle(long nowNanos, HybridOffer offer, Outbox out) {
        Answered before = answered;
        if (before != null && before.offer.equals(offer)) {
            if (before.copies < ANSWERS_MAX) {
                answered = new Answered(before.session, offer, before.frame, before.sinceNanos, before.copies + 1,
                        before.repeats);
                send(nowNanos, before.session, before.frame, out);
            }
            return true;
        }
        Keypair session = session(offer.session(), false);
        CipherSuite suite = local.ciphers.choose(offer.suites());
        if (session == null || suite == null || !local.offersHybridKeys) {
            return false;
        }
        if (offer.isChained() && !continuesChain(offer)) {
            send(nowNanos, session, new HybridAnswer(session.sealer.receiver, 0, 0, Bytes.EMPTY, offer.key()), out);
            return true;
        }
        MLKEMPublicKeyParameters key = offer.isChained() ? null : key(offer);
        SessionSecret secret = key == null && !offer.isChained() ? null : session.takeSecret();
        if (secret == null) {
            return false;
        }
        if (!offer.hasFormer()) {
            peer.keypairs.forgetFormer();
        }
        HybridAnswer answer = answer(nowNanos, session, secret, suite, offer, key);
        answered = new Answered(session, offer, answer, nowNanos, 1, 0);
        send(nowNanos, session, answer, out);
        return true;
    }

    private boolean continuesChain(HybridOffer offer) {
        return chain != null && chain.last.confirmation.equals(offer.key());
    }

    /** Returns a copy of the input for a chained agreement. */
    private byte[] chainedSecret() {
        return Objects.requireNonNull(chain).last.next.clone();
    }

    private void agreed(long nowNanos, HybridOffer offer, HybridKeys keys, Keypair used) {
        setChain(new Chain(keys, used, offer.isChained() && chain != null ? chain.sinceNanos : nowNanos));
    }

    private void setChain(@Nullable Chain newer) {
        if (chain != null) {
            Arrays.fill(chain.last.next, (byte) 0);
        }
        chain = newer;
    }

    private static @Nullable MLKEMPublicKeyParameters key(HybridOffer offer) {
        try {
            return new MLKEMPublicKeyParameters(MLKEMParameters.ml_kem_768, offer.key().toArray());
        } catch (IllegalArgumentException _) {
            // FIPS 203, section 7.2: not every string of this length is a key.
            return null;
        }
    }

    private HybridAnswer answer(long nowNanos, Keypair session, SessionSecret secret, CipherSuite suite,
            HybridOffer offer, @Nullable MLKEMPublicKeyParameters key) {
        SecretWithEncapsulation encapsulated = key == null ? null : encapsulate(key);
        IndexTable.Entry entry = local.indices.reserve(peer);
        HybridAnswer answer = new HybridAnswer(session.sealer.receiver, entry.index, suite.bit(),
                encapsulated == null ? Bytes.EMPTY : Bytes.copyOf(encapsulated.getEncapsulation()),
                Bytes.copyOf(new byte[HybridAnswer.CONFIRMATION_BYTES]));
        HybridKeys keys = HybridKeys.derive(secret, suite, offer, answer,
                encapsulated == null ? chainedSecret() : encapsulated.getSecret());
        secret.wipe();
        Keypair hybrid = install(session, entry,
                new Keypair.Sealer(keys.fromResponder, offer.receiver(), session.createdNanos),
                new Keypair.Opener(keys.fromInitiator, session.createdNanos));
        agreed(nowNanos, offer, keys, hybrid);
        return new HybridAnswer(answer.session(), answer.receiver(), answer.suite(), answer.ciphertext(),
                keys.confirmation);
    }

    private SecretWithEncapsulation encapsulate(MLKEMPublicKeyParameters key) {
        byte[] random = local.randomBytes(RANDOM_BYTES);
        SecretWithEncapsulation encapsulated = MLKEMGenerator.internalGenerateEncapsulated(key, random);
        Arrays.fill(random, (byte) 0);
        return encapsulated;
    }

    /** Handles the answer to an offer. Returns false if there is no such offer. */
    boolean handle(long nowNanos, HybridAnswer answer, Outbox out) {
        Offered open = offered;
        if (open == null || answer.session() != open.session.localIndex) {
            return handleCopy(nowNanos, answer, out);
        }
        if (answer.isChained() != open.frame.isChained()) {
            // A copy of the refusal to which the present offer replies.
            return answer.isChained();
        }
        if (answer.isChained() && (answer.suite() == 0 || !continuesChain(open.frame))) {
            // The ends have different chains, as after handshakes that crossed.
            setChain(null);
            begin(nowNanos, open.session, out);
            return true;
        }
        CipherSuite suite = PacketCiphers.chosen(answer.suite(), open.frame.suites());
        SessionSecret secret = open.session.takeSecret();
        if (suite == null || secret == null) {
            if (secret != null) {
                secret.wipe();
            }
            abandon();
            return false;
        }
        byte[] shared = open.key == null
                ? chainedSecret()
                : new MLKEMExtractor(open.key).extractSecret(answer.ciphertext().toArray());
        HybridKeys keys = HybridKeys.derive(secret, suite, open.frame, answer, shared);
        secret.wipe();
        if (!MessageDigest.isEqual(keys.confirmation.toArray(), answer.confirmation().toArray())) {
            keys.wipe();
            abandon();
            return false;
        }
        open.destroyKey();
        offered = null;
        hasAnswered = true;
        seemsUnsupported = false;
        Keypair hybrid = install(open.session, open.entry,
                new Keypair.Sealer(keys.fromInitiator, answer.receiver(), open.session.createdNanos),
                new Keypair.Opener(keys.fromResponder, open.session.createdNanos));
        hybrid.markShared();
        agreed(nowNanos, open.frame, keys, hybrid);
        staged.flushOrKeepalive(nowNanos, out);
        return true;
    }

    /** Handles a repeated answer: the first message under the new keys was lost, and the peer still waits for one. */
    private boolean handleCopy(long nowNanos, HybridAnswer answer, Outbox out) {
        Keypair session = session(answer.session(), true);
        Keypair hybrid = session == null ? null : session.sharedHybrid();
        if (hybrid != null) {
            staged.keepalive(nowNanos, hybrid, out);
        }
        return session != null;
    }

    private Keypair install(Keypair session, IndexTable.Entry entry, Keypair.Sealer sealer, Keypair.Opener opener) {
        Keypair hybrid = new Keypair(peer, entry.index, session.initiator, session.createdNanos, sealer, opener, null);
        entry.keypair = hybrid;
        peer.keypairs.installHybrid(session, hybrid);
        return hybrid;
    }

    /**
     * Finds the session with this peer that has this local index. Returns null if this node had the other role in its
     * handshake.
     */
    private @Nullable Keypair session(int index, boolean initiator) {
        IndexTable.Entry entry = local.indices.find(index);
        Keypair keypair = entry == null || entry.peer != peer ? null : entry.keypair;
        return keypair != null && keypair.initiator == initiator ? keypair : null;
    }

    /** Discards the current offer. */
    void abandon() {
        Offered open = offered;
        if (open != null) {
            open.destroyKey();
            local.indices.release(open.entry.index);
            offered = null;
        }
    }

    /** Discards the offer, the answer and the chain when the peer's sessions end. */
    void close() {
        abandon();
        setChain(null);
        answered = null;
    }
}
