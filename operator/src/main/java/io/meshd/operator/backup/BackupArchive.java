package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.FileException;
import io.meshd.config.files.StateFileReader;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.io.input.ProxyInputStream;

/** The format of a backup: a tar file of {@code etc/meshd} and {@code var/lib/meshd}. The checksum of gzip shows damage. */
public final class BackupArchive {
    /** The library keeps long names and extended headers in memory. */
    private static final int HEADER_BYTES_MAX = 32 << 10;
    /** Includes the logs that a file of tar may have. */
    private static final long UNPACKED_BYTES_MAX = 1L << 30;
    /** A tar file ends with two records of zeros (POSIX, ustar). */
    private static final int END_BYTES = 1_024;
    private static final int OTHERS_READ = 0004;
    private static final Set<String> PARENTS = Set.of("", ".", "etc", "var", "var/lib", BackupPath.ETC, BackupPath.LIB);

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

    /** Reads a backup, or a directory that is laid out as the root file system. */
    public static HostFiles read(Path source) throws IOException {
        if (Files.isDirectory(source)) {
            return requireAny(HomeReader.ofRoot(source).host, source.toString());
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
        PushbackInputStream start = new PushbackInputStream(in, 2);
        byte[] magic = start.readNBytes(2);
        if (!Arrays.equals(magic, new byte[]{0x1f, (byte) 0x8b})) {
            throw new FileException(
                    name + " is not a backup of meshd: it is "
                            + (magic.length == 0
                                    ? "empty"
                                    : "not a gzip file. If it is a plain tar file, compress it with gzip"));
        }
        start.unread(magic);
        try (Limited stream = new Limited(new GZIPInputStream(start))) {
            try {
                HostFiles host = entries(stream);
                stream.drain();
                return host;
            } catch (IOException | RuntimeException e) {
                // Damage can look like any other fault until the checksum is read.
                stream.drain();
                throw e;
            }
        } catch (IOException | RuntimeException e) {
            throw (IOException) new FileException(name + switch (e) {
                case FileException _ -> " cannot be restored: " + e.getMessage();
                case EOFException _ -> " is truncated: copy it again, or use another backup";
                case ZipException _ -> " is damaged (" + e.getMessage() + "): copy it again, or use another backup";
                default -> " is damaged, or not a backup of meshd: " + printable(String.valueOf(e.getMessage()));
            }).initCause(e);
        }
    }

    private static HostFiles entries(Limited stream) throws IOException {
        HostFiles host = new HostFiles();
        TarArchiveInputStream tar = new TarArchiveInputStream(stream, UTF_8.name());
        while (true) {
            long before = stream.allow(HEADER_BYTES_MAX);
            TarArchiveEntry entry = tar.getNextEntry();
            long headerBytes = stream.allow(UNPACKED_BYTES_MAX) - before;
            if (entry == null && headerBytes >= END_BYTES) {
                return host;
            }
            if (entry == null || !entry.isCheckSumOK() || entry.isSparse()) {
                throw entry == null && before > 0 ? new EOFException() : new IOException("it has no plain tar header");
            }
            add(host, entry, tar);
            long _ = tar.transferTo(OutputStream.nullOutputStream());
        }
    }

    private static void add(HostFiles host, TarArchiveEntry entry, InputStream content) throws IOException {
        String name = relative(entry.getName());
        BackupPath path = BackupPath.parse(name);
        if (path == null && !PARENTS.contains(name)) {
            throw new FileException(
                    "it has the path " + printable(name) + ", which is outside " + BackupPath.ETC + " and "
                            + BackupPath.LIB);
        }
        if (entry.isDirectory() || (path != null && path.isLeftOut())) {
            return;
        }
        if (path == null) {
            throw new FileException(withoutContent(name, entry));
        }
        if (!path.isPortable() || host.files.containsKey(path)) {
            throw new FileException(
                    "the path " + printable(name) + (path.isPortable() ? " occurs twice" : " is invalid"));
        }
        BackupPath original = entry.isLink() ? BackupPath.parse(relative(entry.getLinkName())) : null;
        SavedFile linked = original == null ? null : host.files.get(original);
        if (linked != null) {
            host.add(path, linked);
        } else if (entry.getLinkFlag() != TarConstants.LF_NORMAL && entry.getLinkFlag() != TarConstants.LF_OLDNORM) {
            host.addUnread(path, withoutContent(name, entry));
        } else if (entry.getSize() > SavedFile.BYTES_MAX) {
            host.addUnread(path, "cannot read " + name + ": " + SavedFile.TOO_LARGE);
        } else {
            byte[] bytes = new byte[(int) entry.getSize()];
            new DataInputStream(content).readFully(bytes);
            host.add(path, new SavedFile(bytes, entry.getLastModifiedTime().toInstant(),
                    (entry.getMode() & OTHERS_READ) != 0));
        }
    }

    private static String withoutContent(String name, TarArchiveEntry entry) {
        return name
                + (entry.getLinkName().isEmpty()
                        ? " is not a regular file"
                        : " is only a link to " + printable(entry.getLinkName()))
                + ": unpack the backup into a directory, put the content there, and restore that directory";
    }

    private static String relative(String name) {
        return name.replaceAll("^\\.?/|/$", "");
    }

    private static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?").replaceFirst("(?s)(.{200}).+", "$1…");
    }

    /** Fails when more is read than was allowed. */
    private static final class Limited extends ProxyInputStream {
        private long position;
        private long end;

        Limited(InputStream in) {
            super(in);
        }

        /** Returns the position. */
        long allow(long bytes) {
            end = Math.min(position + bytes, UNPACKED_BYTES_MAX);
            return position;
        }

        void drain() throws IOException {
            end = UNPACKED_BYTES_MAX;
            long _ = transferTo(OutputStream.nullOutputStream());
        }

        @Override
        protected void afterRead(int bytes) throws IOException {
            position += Math.max(bytes, 0);
            if (position > end) {
                throw new FileException("it unpacks to more than a backup of meshd can have");
            }
        }
    }
}
