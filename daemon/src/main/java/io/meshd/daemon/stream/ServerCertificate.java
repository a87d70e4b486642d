package io.meshd.daemon.stream;

import io.meshd.identity.FileText;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERUTCTime;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/** A server's certificate for TLS: a chain, and the private key of its first certificate. A secret. */
public final class ServerCertificate {
    /**
     * The name in common instructions for self-signed certificates, so that the server looks like one that nobody
     * configured.
     */
    private static final String SUBJECT = "localhost";
    private static final Duration VALIDITY = Duration.ofDays(3_650);
    private static final DateTimeFormatter UTC_TIME = DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'")
            .withZone(ZoneOffset.UTC);
    /** RFC 5280 section 4.1.2.2 allows 20 bytes, the first bit unset. */
    private static final int SERIAL_BITS = 159;
    /** A long chain has some 10 KiB. */
    private static final int FILE_BYTES_MAX = 262_144;

    private final PrivateKey key;
    private final List<X509Certificate> chain;

    private ServerCertificate(PrivateKey key, List<X509Certificate> chain) {
        this.key = key;
        this.chain = chain;
    }

    /** Creates a key and a self-signed certificate, which suffices because clients of a relay do not verify it. */
    public static ServerCertificate selfSigned(Instant now, SecureRandom random) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), random);
            KeyPair pair = generator.generateKeyPair();
            AlgorithmIdentifier algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
            TBSCertificate content = content(pair, algorithm, now, new BigInteger(SERIAL_BITS, random));
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(pair.getPrivate(), random);
            signature.update(content.getEncoded());
            byte[] signed = new DERSequence(
                    new ASN1Encodable[]{content, algorithm, new DERBitString(signature.sign())}).getEncoded();
            return new ServerCertificate(pair.getPrivate(), List.of(PemChain.decode(signed)));
        } catch (GeneralSecurityException | IOException e) {
            throw new AssertionError("every Java runtime signs with P-256", e);
        }
    }

    private static TBSCertificate content(KeyPair pair, AlgorithmIdentifier algorithm, Instant now, BigInteger serial)
            throws IOException {
        X500Name name = new X500Name("CN=" + SUBJECT);
        ExtensionsGenerator extensions = new ExtensionsGenerator();
        extensions.addExtension(Extension.subjectAlternativeName, false,
                new GeneralNames(new GeneralName(GeneralName.dNSName, SUBJECT)));
        V3TBSCertificateGenerator content = new V3TBSCertificateGenerator();
        content.setSerialNumber(new ASN1Integer(serial));
        content.setIssuer(name);
        content.setSubject(name);
        content.setStartDate(new Time(new DERUTCTime(UTC_TIME.format(now))));
        content.setEndDate(new Time(new DERUTCTime(UTC_TIME.format(now.plus(VALIDITY)))));
        content.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded()));
        content.setSignature(algorithm);
        content.setExtensions(extensions.generate());
        return content.generateTBSCertificate();
    }

    /**
     * Reads the operator's own certificate from two PEM files, as certificate authorities and their clients write them.
     *
     * @throws IOException with a message for people when they cannot be read or do not belong together
     */
    public static ServerCertificate read(Path chainFile, Path keyFile) throws IOException {
        List<X509Certificate> all;
        try {
            all = PemChain.read(text(chainFile));
        } catch (CertificateException e) {
            throw new IOException(chainFile + " " + e.getMessage(), e);
        }
        PrivateKey key;
        try {
            key = PemKey.read(text(keyFile));
        } catch (GeneralSecurityException e) {
            throw new IOException(keyFile + " " + e.getMessage(), e);
        }
        X509Certificate own = all.stream().filter(one -> belongsTo(key, one))
                .max(Comparator.comparing(X509Certificate::getNotAfter))
                .orElseThrow(() -> new IOException(keyFile + " is not the key of any certificate in " + chainFile));
        return new ServerCertificate(key, PemChain.from(own, all));
    }

    /** A binary file has one character for each byte. */
    private static String text(Path file) throws IOException {
        try {
            BasicFileAttributes its = Files.readAttributes(file, BasicFileAttributes.class);
            if (!its.isRegularFile() || its.size() > FILE_BYTES_MAX) {
                throw new IOException(its.isRegularFile() ? "it is larger than 256 KiB" : "it is no regular file");
            }
            byte[] content = Files.readAllBytes(file);
            return Objects.requireNonNullElse(FileText.of(content).orNull(),
                    new String(content, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException e) {
            throw new IOException(file + " does not exist", e);
        } catch (AccessDeniedException e) {
            throw new IOException(
                    "the daemon may not read " + file + ". As a service, it has the user meshd and no access "
                            + "to home directories: let each renewal copy the file to /etc/meshd for that user",
                    e);
        } catch (IOException e) {
            throw new IOException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    private static boolean belongsTo(PrivateKey key, X509Certificate certificate) {
        String algorithm = switch (key.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> key.getAlgorithm();
        };
        byte[] message = SUBJECT.getBytes(StandardCharsets.US_ASCII);
        try {
            Signature signature = Signature.getInstance(algorithm);
            signature.initSign(key);
            signature.update(message);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update(message);
            return signature.verify(signed);
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    public PrivateKey key() {
        return key;
    }

    public List<X509Certificate> chain() {
        return chain;
    }

    @Override
    public String toString() {
        return "ServerCertificate";
    }
}
