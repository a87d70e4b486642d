package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.FileException;
import io.meshd.identity.FileText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Objects;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/** The content of a file, which may be secret. It is compressed, because each network has a history of 8 MiB. */
final class SavedFile {
    /** Twice the history. A command has a heap of 64 MiB. */
    static final int BYTES_MAX = 16 << 20;
    static final String TOO_LARGE = "it is larger than 16 MiB";

    final int size;
    /** Among several trust files for one key, this time decides. */
    final Instant modified;
    final boolean isPublic;
    private final byte[] packed;

    SavedFile(byte[] content, Instant modified, boolean isPublic) throws IOException {
        if (content.length > BYTES_MAX) {
            throw new FileException(TOO_LARGE);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(content);
        }
        this.packed = bytes.toByteArray();
        this.size = content.length;
        this.modified = modified;
        this.isPublic = isPublic;
    }

    byte[] content() {
        byte[] content = new byte[size];
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(packed))) {
            int _ = in.readNBytes(content, 0, size);
            return content;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The text of a file that the operator may have written, in any encoding; empty if it is no text. */
    String text() {
        return Objects.requireNonNullElse(FileText.of(content()).orNull(), "");
    }

    SavedFile with(String text) throws IOException {
        return new SavedFile(text.getBytes(UTF_8), modified, isPublic);
    }

    int packedSize() {
        return packed.length;
    }

    boolean hasContentOf(@Nullable SavedFile other) {
        return other != null && MessageDigest.isEqual(packed, other.packed);
    }
}
