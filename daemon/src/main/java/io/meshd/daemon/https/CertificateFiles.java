package io.meshd.daemon.https;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.OutdatedKeys;
import io.meshd.daemon.stream.ServerCertificate;
import io.meshd.identity.Bytes;
import io.meshd.trust.certificates.CertificateKey;
import io.meshd.trust.certificates.CertificateRequests;
import io.meshd.trust.certificates.MeshRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The files NAME.crt and NAME.key. A renewal keeps the key, so that a reader never gets two that do not match.
 * A new root or a new key of the host replaces it, because an old backup has it. */
final class CertificateFiles implements CertificateRequests.Store {

    private final Path directory;
    private final Map<String, CertificateKey> asked = new HashMap<>();
    private final Map<String, CertificateKey> newKeys = new HashMap<>();
    private final Map<String, WatchedCertificate> watched = new HashMap<>();

    CertificateFiles(Path directory) {
        this.directory = directory;
    }

    private Path chainFile(String name) {
        return directory.resolve(name + ".crt");
    }

    private Path keyFile(String name) {
        return directory.resolve(name + ".key");
    }

    /** Null if the files are missing or damaged. */
    @Nullable
    ServerCertificate read(String name) {
        WatchedCertificate files = watched.computeIfAbsent(name,
                _ -> new WatchedCertificate(chainFile(name), keyFile(name)));
        ServerCertificate present = files.present();
        return files.problem() == null ? present : null;
    }

    @Override
    public Bytes key(String name, @Nullable MeshRoot root) {
        ServerCertificate present = root == null || expires(name, root) == null || isKeyOutdated(name)
                ? null
                : read(name);
        CertificateKey kept = present != null && present.key() instanceof ECPrivateKey key
                ? CertificateKey.of(key.getS())
                : null;
        CertificateKey key = kept != null
                ? kept
                : newKeys.computeIfAbsent(name, _ -> CertificateKey.generate(new SecureRandom()));
        asked.put(name, key);
        return key.point();
    }

    @Override
    public boolean isKeyOutdated(String name) {
        return Files.exists(OutdatedKeys.marker(keyFile(name)));
    }

    @Override
    public @Nullable Instant expires(String name, MeshRoot root) {
        ServerCertificate present = read(name);
        return present != null && present.chain().size() > 1
                && WatchedCertificate.covers(present, name + "." + root.domain())
                && present.chain().getFirst().getIssuerX500Principal().getName().equals("CN=" + root.issuerName())
                        ? WatchedCertificate.expires(present)
                        : null;
    }

    @Override
    public void save(String name, String chain) throws IOException {
        AtomicFile.writeWithoutReserve(keyFile(name), Objects.requireNonNull(asked.get(name)).pem().getBytes(US_ASCII),
                Access.SECRET);
        AtomicFile.writeWithoutReserve(chainFile(name), chain.getBytes(US_ASCII), Access.SECRET);
        Files.deleteIfExists(OutdatedKeys.marker(keyFile(name)));
        newKeys.remove(name);
        watched.remove(name);
    }
}
