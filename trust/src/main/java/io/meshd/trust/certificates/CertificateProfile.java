package io.meshd.trust.certificates;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.protocol.WireWriter;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Object;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * The content of the three kinds of certificates (RFC 5280). Hosts exchange only names, keys, times and signatures, and
 * each builds the rest here. So no administrator can give a root other constraints, and no host parses ASN.1 of a peer.
 * For the same reason, these bytes must never change.
 */
final class CertificateProfile {

    private static final AlgorithmIdentifier SIGNATURE = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
    private static final AlgorithmIdentifier KEY = new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey,
            X9ObjectIdentifiers.prime256v1);
    private static final int SERIAL_BYTES = 16;
    private static final int KEY_ID_BYTES = 20;
    private static final int COMMON_NAME_MAX = 64;
    private static final int PEM_COLUMNS = 64;

    private CertificateProfile() {}

    /** The subject or the issuer of a certificate. */
    record Holder(String name, Bytes point) {

        X500Name distinguished() {
            return new X500Name("CN=" + (name.length() > COMMON_NAME_MAX ? "meshd host" : name));
        }

        /** RFC 7093 section 2, method 1. */
        byte[] keyId() {
            return Arrays.copyOf(Digests.sha256(point.toArray()), KEY_ID_BYTES);
        }
    }

    /** Root and issuer both have the constraints, because Java and Android ignore those of a root. */
    static byte[] authority(Holder subject, Holder issuer, String domain, Instant made) {
        // A type of name without any constraint would be free.
        NameConstraints constraints = new NameConstraints(
                new GeneralSubtree[]{subtree(GeneralName.dNSName, domain), subtree(GeneralName.rfc822Name, "invalid"),
                        subtree(GeneralName.uniformResourceIdentifier, "invalid")},
                new GeneralSubtree[]{allAddresses(4), allAddresses(16)});
        return content(subject, issuer, made, MeshRoot.LIFETIME, Stream.of(
                new Extension(Extension.basicConstraints, true,
                        der(new BasicConstraints(subject.equals(issuer) ? 1 : 0))),
                new Extension(Extension.keyUsage, true, der(new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))),
                new Extension(Extension.nameConstraints, true, der(constraints))));
    }

    static byte[] leaf(Holder subject, Holder issuer, Instant made) {
        return content(subject, issuer, made, LeafCertificate.LIFETIME, Stream.of(
                new Extension(Extension.basicConstraints, true, der(new BasicConstraints(false))),
                new Extension(Extension.keyUsage, true, der(new KeyUsage(KeyUsage.digitalSignature))),
                new Extension(Extension.subjectAlternativeName, false,
                        der(new GeneralNames(new GeneralName(GeneralName.dNSName, subject.name))))));
    }

    private static GeneralSubtree subtree(int type, String name) {
        return new GeneralSubtree(new GeneralName(type, name));
    }

    /** An address and a mask of zeros. */
    private static GeneralSubtree allAddresses(int bytes) {
        return new GeneralSubtree(new GeneralName(GeneralName.iPAddress, new DEROctetString(new byte[2 * bytes])));
    }

    private static byte[] content(Holder subject, Holder issuer, Instant made, Duration lifetime,
            Stream<Extension> own) {
        // Firefox refuses two different certificates with one issuer and serial number.
        byte[] unique = Digests.sha256(new WireWriter(256).shortText(subject.name).bytes(subject.point)
                .i64(made.getEpochSecond()).toArray());
        V3TBSCertificateGenerator content = new V3TBSCertificateGenerator();
        content.setSerialNumber(new ASN1Integer(new BigInteger(1, unique, 0, SERIAL_BYTES)));
        content.setSignature(SIGNATURE);
        content.setIssuer(issuer.distinguished());
        content.setSubject(subject.distinguished());
        content.setStartDate(new Time(Date.from(made.minus(MeshRoot.BACKDATED)), Locale.ROOT));
        content.setEndDate(new Time(Date.from(made.plus(lifetime)), Locale.ROOT));
        content.setSubjectPublicKeyInfo(new SubjectPublicKeyInfo(KEY, subject.point.toArray()));
        content.setExtensions(new Extensions(Stream.concat(own, Stream.of(
                new Extension(Extension.extendedKeyUsage, false,
                        der(new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))),
                new Extension(Extension.subjectKeyIdentifier, false, der(new SubjectKeyIdentifier(subject.keyId()))),
                new Extension(Extension.authorityKeyIdentifier, false,
                        der(new AuthorityKeyIdentifier(issuer.keyId())))))
                .toArray(Extension[]::new)));
        return der(content.generateTBSCertificate());
    }

    static String pem(byte[] content, Bytes signature) {
        DERSequence parts = new DERSequence(IntStream.of(0, CertificateKey.BYTES)
                .mapToObj(at -> new ASN1Integer(new BigInteger(1, signature.toArray(), at, CertificateKey.BYTES)))
                .toArray(ASN1Encodable[]::new));
        return pem("CERTIFICATE", ASN1Sequence.getInstance(content), SIGNATURE, new DERBitString(der(parts)));
    }

    private static String pem(String label, ASN1Encodable... fields) {
        return "-----BEGIN " + label + "-----\n"
                + Base64.getMimeEncoder(PEM_COLUMNS, new byte[]{'\n'}).encodeToString(der(new DERSequence(fields)))
                + "\n-----END " + label + "-----\n";
    }

    static String privateKeyPem(BigInteger scalar, Bytes point) {
        return pem("PRIVATE KEY", new ASN1Integer(0), KEY, new DEROctetString(
                der(new ECPrivateKey(CertificateKey.BYTES * Byte.SIZE, scalar, new DERBitString(point.toArray()),
                        null))));
    }

    private static byte[] der(ASN1Object value) {
        try {
            return value.getEncoded(ASN1Encoding.DER);
        } catch (IOException e) {
            throw new AssertionError("writing to memory does not fail", e);
        }
    }
}
