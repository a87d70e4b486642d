package io.meshd.trust.certificates;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.trust.model.DomainName;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.random.RandomGenerator;

/** The root certificate of a mesh, and the only one that it has signed: that of the issuer. Nobody has the root's key. */
public record MeshRoot(String domain, Instant made, Bytes key, Bytes issuerKey, Bytes signature,
        Bytes issuerSignature) {

    static final Duration LIFETIME = Duration.ofDays(7_305);
    /** For an issuer whose clock is a day ahead, and a client whose clock is a day behind. */
    public static final Duration BACKDATED = Duration.ofDays(3);

    public static MeshRoot create(String domain, Instant now, CertificateKey issuer, RandomGenerator random) {
        CertificateKey key = CertificateKey.generate(random);
        MeshRoot root = new MeshRoot(domain, now.truncatedTo(ChronoUnit.SECONDS), key.point(), issuer.point(),
                Bytes.EMPTY, Bytes.EMPTY);
        return new MeshRoot(domain, root.made, root.key, root.issuerKey, key.sign(root.content(root.holder())),
                key.sign(root.content(root.issuer())));
    }

    /** The reader is faulty afterwards if the root is invalid. */
    public static MeshRoot read(WireReader reader) {
        MeshRoot root = new MeshRoot(reader.shortText(), Instant.ofEpochSecond(Integer.toUnsignedLong(reader.i32())),
                reader.bytes(CertificateKey.POINT_BYTES), reader.bytes(CertificateKey.POINT_BYTES),
                reader.bytes(CertificateKey.SIGNATURE_BYTES), reader.bytes(CertificateKey.SIGNATURE_BYTES));
        if (!root.domain.equals(DomainName.parse(root.domain).orNull())) {
            reader.fail();
        }
        return root;
    }

    public WireWriter write(WireWriter writer) {
        return unsigned(writer).bytes(signature).bytes(issuerSignature);
    }

    private WireWriter unsigned(WireWriter writer) {
        return writer.shortText(domain).i32((int) made.getEpochSecond()).bytes(key).bytes(issuerKey);
    }

    public long id() {
        return ByteBuffer.wrap(Digests.sha256(unsigned(new WireWriter(256)).toArray())).getLong();
    }

    /** The ID as people see it, also in the names of both certificates. */
    public String idText() {
        return HexFormat.of().toHexDigits(id());
    }

    public Instant expires() {
        return made.plus(LIFETIME);
    }

    public String pem() {
        return CertificateProfile.pem(content(holder()), signature);
    }

    String issuerPem() {
        return CertificateProfile.pem(content(issuer()), issuerSignature);
    }

    public String issuerName() {
        return "meshd issuer " + idText();
    }

    CertificateProfile.Holder issuer() {
        return new CertificateProfile.Holder(issuerName(), issuerKey);
    }

    private CertificateProfile.Holder holder() {
        return new CertificateProfile.Holder("meshd root " + idText(), key);
    }

    private byte[] content(CertificateProfile.Holder subject) {
        return CertificateProfile.authority(subject, holder(), domain, made);
    }
}
