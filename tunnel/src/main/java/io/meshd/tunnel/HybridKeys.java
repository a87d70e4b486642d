package io.meshd.tunnel;

import io.meshd.identity.Bytes;
import io.meshd.protocol.Frame.HybridAnswer;
import io.meshd.protocol.Frame.HybridOffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.generators.HKDFBytesGenerator;
import org.bouncycastle.crypto.params.HKDFParameters;

/**
 * Session keys that depend on both the session's own secret and ML-KEM-768. To learn them, an attacker must break both.
 *
 * <p>They come from HKDF-SHA256 (RFC 5869) with the session's secret as salt and the encapsulated secret as input.
 * Either secret is enough to protect them, as long as HMAC is a pseudorandom function of each of its arguments. The
 * info binds the handshake and both frames. Contains secrets; node thread.
 */
final class HybridKeys {
    private static final byte[] LABEL = "meshd hybrid v1".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] CHAINED_LABEL = "meshd chained v1".getBytes(StandardCharsets.US_ASCII);
    private static final int FIXED_BYTES = 2 * Integer.BYTES + Byte.BYTES;

    final SessionKey fromInitiator;
    final SessionKey fromResponder;
    /** Proves to the initiator that the responder has the same keys. */
    final Bytes confirmation;
    /** The input of a chained agreement after this one. It tells nothing about these keys. */
    final byte[] next;

    private HybridKeys(SessionKey fromInitiator, SessionKey fromResponder, Bytes confirmation, byte[] next) {
        this.next = next;
        this.fromInitiator = fromInitiator;
        this.fromResponder = fromResponder;
        this.confirmation = confirmation;
    }

    /**
     * Derives the keys.
     *
     * @param answer its confirmation is ignored
     * @param shared the encapsulated secret or {@link #next} of the previous agreement, which this method wipes
     */
    static HybridKeys derive(SessionSecret session, CipherSuite suite, HybridOffer offer, HybridAnswer answer,
            byte[] shared) {
        HKDFBytesGenerator generator = new HKDFBytesGenerator(new SHA256Digest());
        generator.init(new HKDFParameters(shared, session.exporter,
                Blake2s.concat(offer.isChained() ? CHAINED_LABEL : LABEL, session.transcript, digest(offer, answer))));
        byte[] first = new byte[SessionKey.BYTES];
        byte[] second = new byte[SessionKey.BYTES];
        byte[] confirmation = new byte[HybridAnswer.CONFIRMATION_BYTES];
        generator.generateBytes(first, 0, first.length);
        generator.generateBytes(second, 0, second.length);
        generator.generateBytes(confirmation, 0, confirmation.length);
        byte[] next = new byte[SessionKey.BYTES];
        generator.generateBytes(next, 0, next.length);
        Arrays.fill(shared, (byte) 0);
        return new HybridKeys(new SessionKey(suite, first), new SessionKey(suite, second), Bytes.copyOf(confirmation),
                next);
    }

    /** Hashes all fields of both frames up to the confirmation. Each has a fixed length under one label. */
    private static byte[] digest(HybridOffer offer, HybridAnswer answer) {
        SHA256Digest digest = new SHA256Digest();
        update(digest, offer.session(), offer.receiver(), offer.suites(), offer.key());
        update(digest, answer.session(), answer.receiver(), answer.suite(), answer.ciphertext());
        byte[] hash = new byte[digest.getDigestSize()];
        digest.doFinal(hash, 0);
        return hash;
    }

    private static void update(SHA256Digest digest, int session, int receiver, int suites, Bytes content) {
        byte[] fixed = ByteBuffer.allocate(FIXED_BYTES).order(ByteOrder.LITTLE_ENDIAN).putInt(session).putInt(receiver)
                .put((byte) suites).array();
        digest.update(fixed, 0, fixed.length);
        digest.update(content.toArray(), 0, content.length());
    }

    /** Wipes keys that will not be used. */
    void wipe() {
        fromInitiator.destroy();
        fromResponder.destroy();
        Arrays.fill(next, (byte) 0);
    }
}
