package io.meshd.control.services;

import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.trust.certificates.MeshRoot;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The mesh's root certificate, and the certificates that this host wants.
 *
 * @param root        as in the log, in Base64; null if there is none. A command builds the certificate itself, because it
 *                    may have more rights than the daemon
 * @param formerRoots their IDs
 * @param names       those that the log gives this host
 * @param filesProblem why the operator's own certificate cannot be read
 * @param rootProblem why the root should be replaced
 */
public record CertificatesReport(@Nullable String root, List<String> formerRoots, List<String> names,
        List<Certificate> certificates, @Nullable String filesProblem, @Nullable String rootProblem) {

    /** {@code host} is the name with its domain. {@code expires} is null while there is no certificate. */
    public record Certificate(String name, String host, @Nullable Instant expires, @Nullable String problem) {}

    public static @Nullable String text(@Nullable MeshRoot root) {
        return root == null ? null : Base64.getEncoder().encodeToString(root.write(new WireWriter(512)).toArray());
    }

    public @Nullable MeshRoot decodedRoot() {
        byte[] bytes = root == null ? new byte[0] : Base64.getDecoder().decode(root);
        WireReader reader = new WireReader(bytes, 0, bytes.length);
        MeshRoot decoded = MeshRoot.read(reader);
        return reader.isFaulty() ? null : decoded;
    }
}
