package io.meshd.trust.certificates;

import io.meshd.identity.Bytes;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The certificate of one name, which is given without the domain. It lacks only its signature. */
public record LeafCertificate(MeshRoot root, String name, Bytes key, Instant made) {

    public static final Duration LIFETIME = Duration.ofDays(90);

    public Bytes signedBy(CertificateKey issuer) {
        return issuer.sign(content());
    }

    /** This certificate and the issuer's, as PEM; null if the signature is not the issuer's. */
    public @Nullable String chain(Bytes signature) {
        return CertificateKey.verifies(root.issuerKey(), content(), signature)
                ? CertificateProfile.pem(content(), signature) + root.issuerPem()
                : null;
    }

    private byte[] content() {
        return CertificateProfile.leaf(new CertificateProfile.Holder(name + "." + root.domain(), key), root.issuer(),
                made);
    }
}
