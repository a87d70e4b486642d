package io.meshd.daemon.stream;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * Reads the private key of a web server. The JDK reads only PKCS #8 ({@code BEGIN PRIVATE KEY}); Caddy and older tools
 * write earlier formats.
 */
final class PemKey {
    private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z ]{0,20}PRIVATE KEY)-----([^-]*+)-----END ");

    private PemKey() {}

    /**
     * Returns the first private key in this text.
     *
     * @throws GeneralSecurityException with the problem, worded to follow the name of the file
     */
    static PrivateKey read(String pem) throws GeneralSecurityException {
        Matcher block = BLOCK.matcher(pem);
        if (!block.find() || block.group(1).startsWith("ENCRYPTED")) {
            throw new InvalidKeyException(pem.contains("ENCRYPTED")
                    ? "has a key with a passphrase: remove the passphrase with `openssl pkey`"
                    : pem.contains("PRIVATE KEY")
                            ? "has an incomplete private key"
                            : "has no private key in PEM form" + adviceIfBinary(pem));
        }
        String kind = block.group(1);
        try {
            PrivateKeyInfo key = decode(kind, Base64.getMimeDecoder().decode(block.group(2)));
            return KeyFactory.getInstance(algorithm(key)).generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
        } catch (RuntimeException | IOException | GeneralSecurityException _) {
            // Bouncy Castle throws many kinds of exceptions for damaged keys. None is passed on, because it might quote
            // the key.
            throw new InvalidKeyException("has a private key that is damaged, or neither RSA, EC nor EdDSA");
        }
    }

    /** DER and PKCS #12 begin with the tag of a sequence, which is the code of the digit 0. */
    static String adviceIfBinary(String text) {
        return text.startsWith("0")
                ? ": convert PKCS #12 with `openssl pkcs12 -nodes`, or a key in DER with `openssl pkey`"
                : "";
    }

    private static PrivateKeyInfo decode(String kind, byte[] der) throws IOException, InvalidKeyException {
        return switch (kind) {
            case "PRIVATE KEY" -> PrivateKeyInfo.getInstance(der);
            case "RSA PRIVATE KEY" -> new PrivateKeyInfo(
                    new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
                    RSAPrivateKey.getInstance(der));
            case "EC PRIVATE KEY" -> {
                ECPrivateKey key = ECPrivateKey.getInstance(der);
                ASN1Encodable curve = key.getParametersObject();
                yield new PrivateKeyInfo(new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
            }
            default -> throw new InvalidKeyException();
        };
    }

    private static String algorithm(PrivateKeyInfo key) {
        var algorithm = key.getPrivateKeyAlgorithm().getAlgorithm();
        return algorithm.equals(PKCSObjectIdentifiers.rsaEncryption)
                ? "RSA"
                : algorithm.equals(X9ObjectIdentifiers.id_ecPublicKey) ? "EC" : "EdDSA";
    }
}
