package io.meshd.trust.certificates;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.protocol.WireWriter;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.crypto.params.ECDomainParameters;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.signers.ECDSASigner;
import org.bouncycastle.crypto.signers.HMacDSAKCalculator;
import org.bouncycastle.crypto.signers.PlainDSAEncoding;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.bouncycastle.util.BigIntegers;
import org.jspecify.annotations.Nullable;

/** A private key of P-256, because browsers refuse Ed25519. A secret. Public keys are uncompressed points. */
public final class CertificateKey {

    public static final int BYTES = 32;
    static final int POINT_BYTES = 1 + 2 * BYTES;
    static final int SIGNATURE_BYTES = 2 * BYTES;

    private static final ECDomainParameters CURVE = new ECDomainParameters(CustomNamedCurves.getByName("P-256"));
    private static final String WRAP_LABEL = "meshd issuer key v1";

    private final BigInteger scalar;

    private CertificateKey(BigInteger scalar) {
        this.scalar = scalar;
    }

    /** Null if the number is no key. */
    public static @Nullable CertificateKey of(BigInteger scalar) {
        return scalar.signum() > 0 && scalar.compareTo(CURVE.getN()) < 0 ? new CertificateKey(scalar) : null;
    }

    public static CertificateKey generate(RandomGenerator random) {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        CertificateKey key = of(new BigInteger(1, bytes));
        return key == null ? generate(random) : key;
    }

    public Bytes point() {
        return Bytes.copyOf(new FixedPointCombMultiplier().multiply(CURVE.getG(), scalar).getEncoded(false));
    }

    /** As PKCS #8. */
    public String pem() {
        return CertificateProfile.privateKeyPem(scalar, point());
    }

    /** Returns r and s, with the nonce of RFC 6979. */
    Bytes sign(byte[] message) {
        ECDSASigner signer = new ECDSASigner(new HMacDSAKCalculator(new SHA256Digest()));
        signer.init(true, new ECPrivateKeyParameters(scalar, CURVE));
        BigInteger[] parts = signer.generateSignature(Digests.sha256(message));
        return Bytes.copyOf(PlainDSAEncoding.INSTANCE.encode(CURVE.getN(), parts[0], parts[1]));
    }

    static boolean verifies(Bytes point, byte[] message, Bytes signature) {
        try {
            BigInteger[] parts = PlainDSAEncoding.INSTANCE.decode(CURVE.getN(), signature.toArray());
            ECDSASigner signer = new ECDSASigner();
            signer.init(false, publicKey(point));
            return signer.verifySignature(Digests.sha256(message), parts[0], parts[1]);
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    public static boolean isPoint(Bytes point) {
        try {
            return point.length() == POINT_BYTES
                    && Arrays.equals(publicKey(point).getQ().getEncoded(false), point.toArray());
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    private static ECPublicKeyParameters publicKey(Bytes point) {
        return new ECPublicKeyParameters(CURVE.getCurve().decodePoint(point.toArray()), CURVE);
    }

    /** Encrypts this key so that only these two hosts can read it; null if the receiver's key is unsound. */
    public @Nullable Bytes wrap(Identity sender, PublicKey receiver) {
        BigInteger pad = pad(sender, receiver, point());
        return pad == null ? null : Bytes.copyOf(BigIntegers.asUnsignedByteArray(BYTES, scalar.xor(pad)));
    }

    /** Null unless the result is the key of this point, which also authenticates it. */
    public static @Nullable CertificateKey unwrap(Bytes wrapped, PublicKey sender, Identity receiver, Bytes point) {
        BigInteger pad = pad(receiver, sender, point);
        CertificateKey key = pad == null ? null : of(new BigInteger(1, wrapped.toArray()).xor(pad));
        return key != null && key.point().equals(point) ? key : null;
    }

    /** The point is part of it, so no pad encrypts two different keys. */
    private static @Nullable BigInteger pad(Identity own, PublicKey other, Bytes point) {
        TunnelPrivateKey key = own.tunnelPrivateKey();
        byte[] shared = key.agree(other.tunnelKey());
        key.destroy();
        return shared == null
                ? null
                : new BigInteger(1, Digests.sha256(
                        new WireWriter(2 * POINT_BYTES).shortText(WRAP_LABEL).array(shared).bytes(point).toArray()));
    }

    @Override
    public String toString() {
        return "CertificateKey";
    }
}
