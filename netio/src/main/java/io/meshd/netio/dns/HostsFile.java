package io.meshd.netio.dns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.meshd.identity.IpAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The hosts file, which programs read before they ask a name server, with lines for the names of the mesh. A comment at
 * the end of each line says which interface it belongs to. All other lines stay as they are.
 *
 * <p>The lines are at the end, and only what follows the first of them is written, into the same file. So a program
 * that reads at this moment finds all other names, and the file may be a mount point, as in containers.
 */
public final class HostsFile {
    /** The file of this host, see hosts(5). */
    public static final Path OF_THIS_HOST = Path.of("/etc/hosts");
    /** The directory, below that of the socket, for lines that a daemon without the right to write the file wants. */
    public static final String REQUESTS = "hosts";
    /** Lists of blocked domains have some megabytes. */
    private static final long BYTES_MAX = 64 * 1024 * 1024;

    private static final String MARK = " # meshd ";
    private static final int OWN_MAX = 65_536;
    private static final int PIECE_BYTES = 64 * 1024;
    private static final long TICK_MILLIS = 2_000;

    private final Path file;
    private @Nullable Version read;
    private List<String> own = List.of();

    private record Version(Object key, long size, FileTime changed) {}

    public HostsFile(Path file) {
        this.file = file;
    }

    private static String tag(String device) {
        return MARK + device;
    }

    /** The lines for the names of a mesh, as {@link #write} expects them. */
    public static List<String> entries(MeshZone zone) {
        return zone.hosts().stream().flatMap(host -> host.addresses().stream()
                .map(address -> address + " " + host.name() + "." + zone.domain())).toList();
    }

    /** Whether this is the line for a name in one of these domains. */
    public static boolean isEntry(String line, Collection<String> domains) {
        int blank = line.indexOf(' ');
        return blank > 0 && IpAddress.parse(line.substring(0, blank)).orNull() != null
                && line.substring(blank + 1).matches("[a-z0-9._-]+")
                && domains.stream().anyMatch(domain -> line.endsWith("." + domain));
    }

    /** Whether the file has exactly these lines for the interface. */
    public boolean has(String device, List<String> entries) throws IOException {
        String tag = tag(device);
        return ownLines().stream().filter(line -> line.endsWith(tag)).toList()
                .equals(entries.stream().map(entry -> entry + tag).toList());
    }

    /** Returns the lines for all interfaces. Reads the file only if it has changed. */
    private synchronized List<String> ownLines() throws IOException {
        try {
            BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
            Version version = new Version(now.fileKey(), now.size(), now.lastModifiedTime());
            if (!version.equals(read)) {
                List<String> found = new ArrayList<>();
                try (FileChannel channel = FileChannel.open(file)) {
                    Lines lines = new Lines(channel);
                    for (String line = lines.next(); line != null; line = lines.next()) {
                        if (line.contains(MARK) && found.size() < OWN_MAX) {
                            found.add(line.strip());
                        }
                    }
                }
                own = found;
                // A second change within one tick of the file system's clock would go unnoticed.
                read = Math.abs(System.currentTimeMillis() - now.lastModifiedTime().toMillis()) < TICK_MILLIS
                        ? null
                        : version;
            }
            return own;
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    /** Replaces the lines for the interface. */
    public void write(String device, List<String> entries) throws IOException {
        if (has(device, entries)) {
            return;
        }
        // One thread at a time: the lock is only between processes.
        synchronized (HostsFile.class) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE,
                    StandardOpenOption.CREATE); FileLock _ = channel.lock()) {
                replace(channel, tag(device), entries);
            }
        }
    }

    /** Moves the other lines up over the former ones, and appends the new ones. Writing never overtakes reading. */
    private void replace(FileChannel channel, String tag, List<String> entries) throws IOException {
        Lines lines = new Lines(channel);
        StringBuilder moved = new StringBuilder();
        long end = 0;
        boolean hasGap = false;
        boolean isLineOpen = false;
        for (String line = lines.next(); line != null; line = lines.next()) {
            if (!isLineOpen && line.stripTrailing().endsWith(tag)) {
                hasGap = true;
                continue;
            }
            isLineOpen = !line.endsWith("\n");
            if (!hasGap) {
                end += line.length();
            } else if (moved.append(line).length() >= PIECE_BYTES) {
                end = write(channel, moved, end);
            }
        }
        moved.append(isLineOpen && !entries.isEmpty() ? "\n" : "");
        entries.forEach(entry -> moved.append(entry).append(tag).append('\n'));
        channel.truncate(write(channel, moved, end));
    }

    /** Writes a text at a position and empties it. Returns the position behind it. */
    private static long write(FileChannel channel, StringBuilder text, long position) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(text.toString().getBytes(ISO_8859_1));
        text.setLength(0);
        while (bytes.hasRemaining()) {
            int _ = channel.write(bytes, position + bytes.position());
        }
        return position + bytes.limit();
    }

    /** Removes the lines for all interfaces. */
    public void clear() throws IOException {
        for (String device : devices()) {
            write(device, List.of());
        }
    }

    /** The interfaces that the file has lines for. */
    public List<String> devices() throws IOException {
        return ownLines().stream().filter(line -> line.matches(".*" + MARK + "\\S+"))
                .map(line -> line.replaceFirst(".* ", "")).distinct().toList();
    }

    /** Reads a file line by line, with the ends of the lines. A very long line comes in pieces. */
    private final class Lines {
        private final FileChannel channel;
        private String piece = "";
        private int at;

        Lines(FileChannel channel) throws IOException {
            if (channel.size() > BYTES_MAX) {
                throw new IOException(file + " is too large");
            }
            this.channel = channel;
        }

        /** Returns null at the end. */
        @Nullable
        String next() throws IOException {
            int end = piece.indexOf('\n', at);
            if (end < 0) {
                ByteBuffer more = ByteBuffer.allocate(PIECE_BYTES);
                int _ = channel.read(more);
                piece = piece.substring(at) + new String(more.array(), 0, more.position(), ISO_8859_1);
                at = 0;
                end = piece.indexOf('\n');
            }
            String line = piece.substring(at, end < 0 ? piece.length() : end + 1);
            at += line.length();
            return line.isEmpty() ? null : line;
        }
    }
}
