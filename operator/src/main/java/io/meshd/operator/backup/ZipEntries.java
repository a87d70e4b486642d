package io.meshd.operator.backup;

import io.meshd.config.files.FileException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipException;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipFile;
import org.apache.commons.compress.utils.SeekableInMemoryByteChannel;

/** Reads a zip file. Only its central directory, at its end, says which entries are links. */
final class ZipEntries {

    /** It is held in memory, beside the files that it gives. */
    private static final int BYTES_MAX = 16 << 20;
    /** macOS adds an entry for each file. */
    private static final int ENTRIES_MAX = 2 * HostFiles.FILES_MAX;
    private static final int OTHERS_READ = 0004;

    private ZipEntries() {}

    static void read(InputStream in, ArchiveEntries entries, UnpackedBytes budget) throws IOException {
        byte[] bytes = in.readNBytes(BYTES_MAX + 1);
        if (bytes.length > BYTES_MAX || headers(bytes) > ENTRIES_MAX) {
            throw new FileException("it is a zip file of more than 16 MiB or " + ENTRIES_MAX
                    + " entries: unpack it, and name the directory");
        }
        try (ZipFile zip = open(bytes)) {
            for (ZipArchiveEntry entry : Collections.list(zip.getEntriesInPhysicalOrder())) {
                if (!zip.canReadEntryData(entry) || !isSupported(entry)) {
                    throw new FileException(
                            "it is a zip file with a password, or with an unusual compression: unpack it, "
                                    + "and name the file or directory that it holds");
                }
                try (CheckedInputStream content = new CheckedInputStream(budget.counted(zip.getInputStream(entry)),
                        new CRC32())) {
                    entries.add(described(entry), content);
                    UnpackedBytes.drain(content);
                    if (content.getChecksum().getValue() != entry.getCrc()) {
                        throw new ZipException("wrong checksum");
                    }
                }
            }
        }
    }

    private static ZipFile open(byte[] bytes) throws IOException {
        try {
            return ZipFile.builder().setSeekableByteChannel(new SeekableInMemoryByteChannel(bytes))
                    .setIgnoreLocalFileHeader(true).get();
        } catch (IOException e) {
            throw (IOException) new ZipException("the zip file is truncated, or lacks its directory").initCause(e);
        }
    }

    /** Other methods need libraries that meshd does not have. */
    private static boolean isSupported(ZipArchiveEntry entry) {
        int deflate64 = 9;
        int method = entry.getMethod();
        return method == ZipArchiveEntry.STORED || method == ZipArchiveEntry.DEFLATED || method == deflate64;
    }

    /** Counts the signatures of the central directory (APPNOTE 4.3.12), for each of which the library makes an object. */
    private static int headers(byte[] bytes) {
        int count = 0;
        for (int at = 0; at + 3 < bytes.length; at++) {
            count += bytes[at] == 'P' && bytes[at + 1] == 'K' && bytes[at + 2] == 1 && bytes[at + 3] == 2 ? 1 : 0;
        }
        return count;
    }

    private static ArchiveEntries.Entry described(ZipArchiveEntry entry) {
        ArchiveEntries.Type type = entry.isDirectory()
                ? ArchiveEntries.Type.DIRECTORY
                : entry.isUnixSymlink() ? ArchiveEntries.Type.OTHER : ArchiveEntries.Type.FILE;
        // Without modes, as from Windows, the configuration must stay readable for the daemon's user.
        return new ArchiveEntries.Entry(entry.getName(), type, "", entry.getSize(),
                entry.getLastModifiedDate().toInstant(),
                entry.getUnixMode() == 0 || (entry.getUnixMode() & OTHERS_READ) != 0);
    }
}
