package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import java.util.Arrays;
import java.util.Map;
import org.bouncycastle.crypto.digests.SHA1Digest;

/** A signed string of bytes, which nodes store under the hash of its key (BEP 44). meshd uses no salt. */
public record MutableItem(PublicKey key, long sequence, Bytes value, Bytes signature) {

    static MutableItem sign(Identity signer, long sequence, Bytes value) {
        return new MutableItem(signer.publicKey(), sequence, value, signer.sign(message(sequence, value)));
    }

    /** Whether the key has signed this value with this number. Costs a curve operation. */
    public boolean verify() {
        return signature.length() == Identity.SIGNATURE_BYTES && key.verifies(message(sequence, value), signature);
    }

    /** The bencoded dictionary without its first and last byte. */
    private static byte[] message(long sequence, Bytes value) {
        byte[] dictionary = Bencode.encode(Map.of("seq", sequence, "v", value));
        return Arrays.copyOfRange(dictionary, 1, dictionary.length - 1);
    }

    /** Where the items of a key are stored. */
    public static NodeId target(PublicKey key) {
        SHA1Digest digest = new SHA1Digest();
        digest.update(key.bytes(), 0, PublicKey.BYTES);
        byte[] hash = new byte[NodeId.BYTES];
        digest.doFinal(hash, 0);
        return new NodeId(Bytes.copyOf(hash));
    }
}
