package io.meshd.daemon.stream;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/** Reads certificates from a file that people have put together: in any order, twice, or beside a key and other text. */
final class PemChain {
    private static final Pattern BLOCK = Pattern.compile("-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----([^-]*+)");

    private PemChain() {}

    /**
     * Returns the certificates in this text.
     *
     * @throws CertificateException with the problem, worded to follow the name of the file
     */
    static List<X509Certificate> read(String text) throws CertificateException {
        List<X509Certificate> all = new ArrayList<>();
        for (MatchResult block : BLOCK.matcher(text).results().toList()) {
            try {
                all.add(decode(Base64.getMimeDecoder().decode(block.group(1))));
            } catch (CertificateException | IllegalArgumentException e) {
                throw new CertificateException("has a damaged or incomplete certificate, number " + (all.size() + 1),
                        e);
            }
        }
        if (all.isEmpty()) {
            all.addAll(otherForms(text));
        }
        if (all.isEmpty()) {
            throw new CertificateException(text.contains("CERTIFICATE REQUEST")
                    ? "is a request for a certificate (CSR), not the certificate"
                    : "has no certificate in PEM form" + PemKey.adviceIfBinary(text));
        }
        return all;
    }

    /** DER and PKCS #7. */
    private static List<X509Certificate> otherForms(String text) {
        try {
            return CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1))).stream()
                    .map(X509Certificate.class::cast).toList();
        } catch (CertificateException _) {
            return List.of();
        }
    }

    static X509Certificate decode(byte[] der) throws CertificateException {
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(der));
    }

    /** A certificate, followed by the issuer of each, as TLS wants them. */
    static List<X509Certificate> from(X509Certificate leaf, List<X509Certificate> all) {
        List<X509Certificate> chain = new ArrayList<>();
        for (Optional<X509Certificate> next = Optional.of(leaf); next.isPresent();) {
            chain.add(next.get());
            X500Principal issuer = next.get().getIssuerX500Principal();
            next = all.stream().filter(one -> one.getSubjectX500Principal().equals(issuer) && !chain.contains(one))
                    .findFirst();
        }
        return List.copyOf(chain);
    }
}
