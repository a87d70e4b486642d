package io.meshd.daemon.https;

import io.meshd.daemon.stream.ServerCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.CertificateParsingException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.jspecify.annotations.Nullable;

/** A chain and its key, which are read again when one of the files changes. One thread at a time. */
final class WatchedCertificate {

    private static final Integer DNS_NAME = 2;

    private final List<Path> files;
    private List<String> seen = List.of();
    private @Nullable ServerCertificate good;
    private @Nullable String problem;

    WatchedCertificate(Path chain, Path key) {
        this.files = List.of(chain, key);
    }

    boolean isOf(Path chain, Path key) {
        return files.equals(List.of(chain, key));
    }

    /** The last pair that could be read, or null. A program that renews them writes one after the other. */
    @Nullable
    ServerCertificate present() {
        List<String> now = files.stream().map(WatchedCertificate::version).toList();
        if (!now.equals(seen)) {
            seen = now;
            try {
                good = ServerCertificate.read(files.getFirst(), files.getLast());
                problem = null;
            } catch (IOException e) {
                problem = String.valueOf(e.getMessage());
            }
        }
        return good;
    }

    /** Why the files could not be read the last time; else null. */
    @Nullable
    String problem() {
        return problem;
    }

    private static String version(Path file) {
        try {
            BasicFileAttributes its = Files.readAttributes(file, BasicFileAttributes.class);
            return its.fileKey() + " " + its.lastModifiedTime() + " " + its.size() + " " + Files.isReadable(file);
        } catch (IOException _) {
            return "";
        }
    }

    @SuppressWarnings("JavaUtilDate")
    static Instant expires(ServerCertificate certificate) {
        return certificate.chain().getFirst().getNotAfter().toInstant();
    }

    @SuppressWarnings("JavaUtilDate")
    static Instant begins(ServerCertificate certificate) {
        return certificate.chain().getFirst().getNotBefore().toInstant();
    }

    static boolean isForServers(ServerCertificate certificate) {
        try {
            List<String> usages = certificate.chain().getFirst().getExtendedKeyUsage();
            return usages == null || usages.contains(KeyPurposeId.id_kp_serverAuth.getId());
        } catch (CertificateParsingException _) {
            return false;
        }
    }

    Path chainFile() {
        return files.getFirst();
    }

    static boolean covers(ServerCertificate certificate, String host) {
        return names(certificate).stream().anyMatch(
                name -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase(host.replaceFirst("[^.]+", "*")));
    }

    static List<String> names(ServerCertificate certificate) {
        try {
            return Stream.ofNullable(certificate.chain().getFirst().getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .filter(name -> DNS_NAME.equals(name.getFirst())).map(name -> String.valueOf(name.get(1)))
                    .filter(name -> name.matches("[!-~]+")).toList();
        } catch (CertificateParsingException _) {
            return List.of();
        }
    }
}
