package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.FileException;
import io.meshd.config.files.ShellText;
import io.meshd.config.files.StateFileReader;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;
import org.apache.commons.io.input.CloseShieldInputStream;

/**
 * The format of a backup: a tar file of {@code etc/meshd} and {@code var/lib/meshd}. The checksum of gzip shows damage.
 * It is also read after people have packed it anew.
 */
public final class BackupArchive {
    /** The library keeps long names and extended headers in memory. */
    private static final int HEADER_BYTES_MAX = 32 << 10;
    /** A zip file with a tar file of a backup that a browser has compressed again has six. */
    private static final int LAYERS_MAX = 6;
    /** A tar file ends with two records of zeros (POSIX, ustar). */
    private static final int END_BYTES = 1_024;
    private static final int OTHERS_READ = 0004;

    private BackupArchive() {}

    static byte[] write(HostFiles host) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(new GZIPOutputStream(bytes), UTF_8.name())) {
            tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
            tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
            for (Map.Entry<BackupPath, SavedFile> one : host.files.entrySet()) {
                SavedFile file = one.getValue();
                TarArchiveEntry entry = new TarArchiveEntry(one.getKey().toString());
                entry.setSize(file.size);
                entry.setMode(file.isPublic ? 0644 : 0600);
                entry.setLastModifiedTime(FileTime.from(file.modified));
                tar.putArchiveEntry(entry);
                tar.write(file.content());
                tar.closeArchiveEntry();
            }
        }
        return bytes.toByteArray();
    }

    /** Reads a backup, or a directory with the files of a host. */
    public static HostFiles read(Path source) throws IOException {
        if (Files.isDirectory(source)) {
            return requireAny(RescuedDirectory.read(source), source.toString());
        }
        try (InputStream in = Files.newInputStream(source)) {
            return read(in, source.toString());
        }
    }

    /** Reads a backup to its end. {@code name} is used in error messages. */
    public static HostFiles read(InputStream in, String name) throws IOException {
        return requireAny(unpack(in, name), name);
    }

    /** Reads an archive that a restore has left in a directory of the daemon. */
    static HostFiles readStored(Path file) throws IOException {
        try (FileChannel channel = StateFileReader.open(file, StandardOpenOption.READ)) {
            return unpack(Channels.newInputStream(channel), file.toString());
        }
    }

    private static HostFiles requireAny(HostFiles host, String name) throws FileException {
        if (host.files.isEmpty() && host.unread.isEmpty()) {
            throw new FileException(name + " is not a backup of meshd: it has no files in " + BackupPath.ETC + " or "
                    + BackupPath.LIB
                    + ". Name a directory that contains etc and var, such as /var/backups/meshd/purged-TIME");
        }
        return host;
    }

    private static HostFiles unpack(InputStream in, String name) throws IOException {
        try {
            return unpack(in, new UnpackedBytes(), LAYERS_MAX);
        } catch (IOException | RuntimeException e) {
            throw (IOException) new FileException(name + switch (e) {
                case OtherFormat _ -> " is not a backup of meshd that can be read: "
                        + String.valueOf(e.getMessage()).replace("FILE |", ShellText.word(name) + " |");
                case FileException _ -> " cannot be restored: " + e.getMessage();
                case EOFException _ -> " is truncated: copy it again, or use another backup";
                case ZipException _ -> " is damaged (" + ArchiveEntries.printable(String.valueOf(e.getMessage()))
                        + "): copy it again, or use another backup";
                default -> " is damaged, or not a backup of meshd: "
                        + ArchiveEntries.printable(String.valueOf(e.getMessage()));
            }).initCause(e);
        }
    }

    /** Reads one layer, and all within it. Does not close the stream. */
    private static HostFiles unpack(InputStream in, UnpackedBytes budget, int layers) throws IOException {
        if (layers == 0) {
            throw new FileException("it has too many archives in each other: unpack it first");
        }
        PushbackInputStream whole = new PushbackInputStream(CloseShieldInputStream.wrap(in), FileFormat.FIRST_BYTES);
        byte[] first = whole.readNBytes(FileFormat.FIRST_BYTES);
        whole.unread(first);
        ArchiveEntries entries = new ArchiveEntries(inner -> unpack(inner, budget, layers - 1));
        FileFormat format = FileFormat.of(first);
        switch (format) {
            case GZIP, BZIP2 -> {
                try (InputStream plain = budget.counted(
                        format == FileFormat.GZIP
                                ? new GZIPInputStream(whole)
                                : new BZip2CompressorInputStream(whole))) {
                    return verified(plain, budget, layers - 1);
                }
            }
            case ZIP -> ZipEntries.read(whole, entries, budget);
            case TAR -> readTar(budget.counted(whole), entries);
            default -> throw new OtherFormat(format.refusal);
        }
        return entries.files();
    }

    private static HostFiles verified(InputStream plain, UnpackedBytes budget, int layers) throws IOException {
        try {
            HostFiles host = unpack(plain, budget, layers);
            UnpackedBytes.drain(plain);
            return host;
        } catch (IOException | RuntimeException e) {
            // Damage can look like any other fault until the checksum is read.
            UnpackedBytes.drain(plain);
            throw e;
        }
    }

    private static void readTar(UnpackedBytes.Counted stream, ArchiveEntries entries) throws IOException {
        TarArchiveInputStream tar = new TarArchiveInputStream(stream, UTF_8.name());
        while (true) {
            long before = stream.allow(HEADER_BYTES_MAX);
            TarArchiveEntry entry = tar.getNextEntry();
            long headerBytes = stream.allowAll() - before;
            if (entry == null && headerBytes >= END_BYTES) {
                return;
            }
            if (entry == null || !entry.isCheckSumOK() || entry.isSparse()) {
                throw entry == null && before > 0 ? new EOFException() : new IOException("it has no plain tar header");
            }
            entries.add(new ArchiveEntries.Entry(entry.getName(), type(entry), entry.getLinkName(), entry.getSize(),
                    entry.getLastModifiedTime().toInstant(), (entry.getMode() & OTHERS_READ) != 0), tar);
            UnpackedBytes.drain(tar);
        }
    }

    private static ArchiveEntries.Type type(TarArchiveEntry entry) {
        if (entry.isDirectory() || entry.isLink()) {
            return entry.isLink() ? ArchiveEntries.Type.HARD_LINK : ArchiveEntries.Type.DIRECTORY;
        }
        return entry.getLinkFlag() == TarConstants.LF_NORMAL || entry.getLinkFlag() == TarConstants.LF_OLDNORM
                ? ArchiveEntries.Type.FILE
                : ArchiveEntries.Type.OTHER;
    }

    /** The bytes are of a format that meshd does not read. */
    private static final class OtherFormat extends IOException {
        private static final long serialVersionUID = 1;

        OtherFormat(String refusal) {
            super(refusal);
        }
    }
}
