package io.meshd.operator.backup;

import io.meshd.config.files.FileException;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects a host's files from the entries of one archive. All must be below one folder, which is laid out as the root
 * file system or as a directory of {@code --home}.
 */
final class ArchiveEntries {

    private static final Pattern OF_SYSTEM = Pattern
            .compile("((?:[^/]+/)*?)((?:" + BackupPath.ETC + "|" + BackupPath.LIB + ")/.+)", Pattern.DOTALL);
    private static final Pattern OF_HOME = Pattern.compile("((?:[^/]+/)*?)(networks/[^/]+/)?"
            + "(?:(meshd\\.toml[^/]*|authorized_keys/.+)|extra/(.+)|(identity[^/]*)|state/(.+)|run/.+)",
            Pattern.DOTALL);
    private static final Pattern ARCHIVE = Pattern.compile("(?is).*\\.(tar|tgz|gz|bz2|xz|zst|zip)");
    /** Also keeps the patterns from recursing deeply. */
    private static final int PARTS_MAX = 64;

    /** What kind of thing an entry is. */
    enum Type {
        FILE, DIRECTORY, HARD_LINK, OTHER
    }

    /** {@code link} is empty unless the entry is one. */
    record Entry(String name, Type type, String link, long size, Instant modified, boolean isPublic) {}

    /** Reads an archive within this one. */
    interface Nested {
        HostFiles read(InputStream in) throws IOException;
    }

    /** @param path null for a file that exists only while the daemon runs */
    private record Place(String folder, boolean isHome, @Nullable BackupPath path) {}

    private final Nested nested;
    private final HostFiles host = new HostFiles();
    private @Nullable Place first;
    private @Nullable HostFiles inner;

    ArchiveEntries(Nested nested) {
        this.nested = nested;
    }

    void add(Entry entry, InputStream content) throws IOException {
        String name = relative(entry.name);
        List<String> parts = List.of(name.split("[/\\\\]", -1));
        boolean isRoot = entry.type == Type.DIRECTORY && (name.isEmpty() || name.equals("."));
        if (!isRoot && (parts.size() > PARTS_MAX || Stream.of("", ".", "..").anyMatch(parts::contains))) {
            throw outside(name);
        }
        if (entry.type == Type.DIRECTORY || parts.stream().anyMatch(BackupPath::isLitter)) {
            return;
        }
        Place place = place(name);
        if (place == null && first == null && inner == null && entry.type == Type.FILE
                && ARCHIVE.matcher(name).matches()) {
            inner = nested.read(content);
        } else if (place == null && parts.getLast().startsWith(".")) {
            // A lock or a temporary file.
            return;
        } else if (place == null && entry.type != Type.FILE && name.matches(".*(etc|lib)/meshd")) {
            throw new FileException(withoutContent(name, entry));
        } else if (place == null || inner != null) {
            throw outside(name);
        } else {
            first = Objects.requireNonNullElse(first, place);
            if (!place.folder.equals(first.folder) || place.isHome != first.isHome) {
                throw new FileException("it has files of meshd in two places, one of them " + printable(name)
                        + ": unpack it, and name the directory of one host");
            }
            if (place.path != null && !place.path.isLeftOut()) {
                add(place.path, name, entry, content);
            }
        }
    }

    private static @Nullable Place place(String name) {
        Matcher system = OF_SYSTEM.matcher(name);
        if (system.matches()) {
            BackupPath path = BackupPath.parse(system.group(2));
            return path == null ? null : new Place(system.group(1), false, path);
        }
        Matcher home = OF_HOME.matcher(name);
        if (!home.matches()) {
            return null;
        }
        String network = "/" + Objects.requireNonNullElse(home.group(2), "");
        String ofOperator = home.group(3) != null ? home.group(3) : home.group(4);
        String ofDaemon = home.group(5) != null ? home.group(5) : home.group(6);
        return new Place(home.group(1), true, ofOperator != null
                ? BackupPath.parse(BackupPath.ETC + network + ofOperator)
                : ofDaemon != null ? BackupPath.parse(BackupPath.LIB + network + ofDaemon) : null);
    }

    private void add(BackupPath path, String name, Entry entry, InputStream content) throws IOException {
        if (!path.isPortable() || host.files.containsKey(path)) {
            throw new FileException(
                    "the path " + printable(name) + (path.isPortable() ? " occurs twice" : " is invalid"));
        }
        String link = relative(entry.link);
        Place original = entry.type == Type.HARD_LINK && link.split("/", -1).length <= PARTS_MAX ? place(link) : null;
        SavedFile linked = original == null || original.path == null ? null : host.files.get(original.path);
        if (linked != null) {
            host.add(path, linked);
        } else if (entry.type != Type.FILE) {
            host.addUnread(path, withoutContent(name, entry));
        } else if (entry.size < 0 || entry.size > SavedFile.BYTES_MAX) {
            host.addUnread(path, "cannot read " + name + ": " + SavedFile.TOO_LARGE);
        } else {
            byte[] bytes = new byte[(int) entry.size];
            new DataInputStream(content).readFully(bytes);
            host.add(path, new SavedFile(bytes, entry.modified, entry.isPublic));
        }
    }

    HostFiles files() throws IOException {
        if (first != null && first.isHome) {
            host.networks().forEach(host::moveAdmitted);
        }
        return Objects.requireNonNullElse(inner, host);
    }

    private static FileException outside(String name) {
        return new FileException("it has the path " + printable(name) + ", which is outside " + BackupPath.ETC + " and "
                + BackupPath.LIB + ": unpack it, and name the directory or backup that has the host's files");
    }

    private static String withoutContent(String name, Entry entry) {
        return printable(name)
                + (entry.link.isEmpty() ? " is not a regular file" : " is only a link to " + printable(entry.link))
                + ": unpack the backup into a directory, put the content there, and restore that directory";
    }

    private static String relative(String name) {
        return name.replaceAll("^\\.?/|/$", "");
    }

    static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?").replaceFirst("(?s)(.{200}).+", "$1…");
    }
}
