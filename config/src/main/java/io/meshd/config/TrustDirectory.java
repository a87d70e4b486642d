package io.meshd.config;

import io.meshd.config.files.ArgumentFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.FileMode;
import io.meshd.config.files.FilePlatform;
import io.meshd.config.files.StrictModes;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Fault;
import io.meshd.identity.FileText;
import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.TrustFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lists and reads the trust files of one directory. */
final class TrustDirectory {
    static final String SUFFIX = ".pub";

    private static final String SECRET_SUFFIX = ".psk";
    // Enough for twice the largest mesh that a node accepts, with a preshared key for each node.
    private static final int FILES_MAX = 2 * 8192;
    static final int FILE_MAX_BYTES = 512 * 1024;
    /** Longer texts are parsed at each reading, so that the files of a full directory fit into the memory. */
    private static final int KEPT_TEXT_MAX = 2048;
    /** Matches the names that people, editors and packages give to files that they set aside. */
    private static final Pattern PUT_ASIDE = Pattern.compile(
            ".*(~|#|\\.(bak|old|orig|save|disabled|off|tmp|part|sw[a-p]|(dpkg|rpm|ucf)-?[a-z]+))",
            Pattern.CASE_INSENSITIVE);
    /**
     * Files with other names may contain a key by mistake. The limits apply to how many of them are read, and how much
     * of each.
     */
    private static final int OTHERS_MAX = 64;
    private static final int OTHER_MAX_BYTES = 64 * 1024;

    private TrustDirectory() {}

    /**
     * A file as the directory lists it. Equal as long as content, mode and owner are unchanged.
     *
     * @param path          the path of the file
     * @param modifiedNanos the last change of the content
     * @param changedNanos  the last change of any kind
     * @param size          in bytes
     * @param key           the inode
     */
    record Listed(Path path, long modifiedNanos, long changedNanos, long size, @Nullable Object key) {}

    /**
     * The content of a file.
     *
     * @param entry    the trust entry in it; null if the file is invalid
     * @param problems the reasons
     * @param comments what its comments say; null if the file is invalid
     * @param text     null if the file is invalid, or if its text is not kept
     */
    record Content(@Nullable AuthorizedKey entry, List<Problem> problems, @Nullable TrustFile comments,
            @Nullable String text) {
        Content(@Nullable AuthorizedKey entry, List<Problem> problems) {
            this(entry, problems, null, null);
        }

        Content withoutText() {
            return text == null ? this : new Content(entry, problems, comments, null);
        }
    }

    /**
     * Lists all trust files and the preshared keys beside them, oldest first. A directory that does not exist is empty.
     */
    static List<Listed> list(Path directory) throws IOException {
        return list(directory, _ -> true);
    }

    /** The same for some of the files. The others cost no system call. */
    static List<Listed> list(Path directory, Predicate<Path> wanted) throws IOException {
        List<Listed> files = new ArrayList<>();
        int others = 0;
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory,
                path -> wanted.test(path) && isLookedAt(path))) {
            for (Path path : stream) {
                boolean isOther = !isTrustFile(path) && !isSecret(path);
                if (!isOther && files.size() - others == FILES_MAX) {
                    throw new FileException(directory + " has more than " + FILES_MAX + " files: remove some");
                }
                if (!isOther || others < OTHERS_MAX) {
                    others += isOther ? 1 : 0;
                    addIfThere(files, path);
                }
            }
        } catch (NoSuchFileException _) {
            return List.of();
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        files.sort(Comparator.comparingLong(Listed::modifiedNanos).thenComparing(Listed::path));
        return List.copyOf(files);
    }

    private static boolean isLookedAt(Path path) {
        String name = path.getFileName().toString();
        return !name.startsWith(".") && !PUT_ASIDE.matcher(name).matches();
    }

    /** Ignores case, because Windows and old file systems write names in capitals. */
    static boolean isTrustFile(Path path) {
        return hasSuffix(path, SUFFIX);
    }

    static boolean isSecret(Path path) {
        return hasSuffix(path, SECRET_SUFFIX);
    }

    private static boolean hasSuffix(Path path, String suffix) {
        return path.getFileName().toString().toLowerCase(Locale.ROOT).endsWith(suffix);
    }

    private static void addIfThere(List<Listed> files, Path path) throws IOException {
        try {
            files.add(listed(path));
        } catch (FileSystemException _) {
            try {
                // List a link itself if it is broken or its target is inaccessible, so that reading it reports the
                // error and the other files still count.
                files.add(listed(path, LinkOption.NOFOLLOW_LINKS));
            } catch (NoSuchFileException _) {
                // The file was deleted after it was listed.
            }
        }
    }

    private static Listed listed(Path path, LinkOption... options) throws IOException {
        Map<String, Object> all = Files.readAttributes(path,
                FilePlatform.isUnix(path) ? "unix:lastModifiedTime,ctime,size,fileKey" : "lastModifiedTime,size",
                options);
        return new Listed(path, nanos(all.get("lastModifiedTime")), nanos(all.get("ctime")),
                (long) all.getOrDefault("size", 0L), all.get("fileKey"));
    }

    private static long nanos(@Nullable Object time) {
        return time instanceof FileTime moment ? moment.to(TimeUnit.NANOSECONDS) : 0;
    }

    /** Reads a trust file, and checks whether the preshared key that it names can be used. */
    static Content read(Path file) {
        return read(file, null);
    }

    /** The same, but does not parse the text again if it is that of {@code before}. Checking a key is slow. */
    static Content read(Path file, @Nullable Content before) {
        if (!isTrustFile(file)) {
            return new Content(null, misnamed(file));
        }
        try {
            StrictModes.requireFile(file, "trust file");
            FileMode.requireUnwritableByOthers(file, "trust file");
            String text = text(file);
            Content content = before != null && text.equals(before.text()) ? before : parse(file, text);
            PresharedKey key = content.entry() == null ? null : presharedKey(file, content.entry());
            if (key != null) {
                key.destroy();
            }
            return content;
        } catch (IOException e) {
            return new Content(null, List.of(Problem.of(file, e)));
        }
    }

    /**
     * Reports a file whose name is not that of a trust file but which contains a key. Its author probably wants to
     * trust that key.
     */
    private static List<Problem> misnamed(Path file) {
        try {
            if (!Files.isRegularFile(file) || Files.size(file) > OTHER_MAX_BYTES || WrittenKeys.in(file).isEmpty()) {
                return List.of();
            }
        } catch (IOException _) {
            return List.of();
        }
        String name = file.getFileName().toString().replaceFirst("(?i)(\\.pub)?(\\.txt|\\.key)?$", SUFFIX);
        return List.of(Problem.of(file, "contains a key, but only files named NAME.pub are read: mv '" + file + "' '"
                + file.resolveSibling(name) + "'"));
    }

    private static Content parse(Path file, String text) {
        return switch (AuthorizedKey.parse(name(file), text)) {
            case Parsed.Valid(var entry) -> new Content(entry, List.of(),
                    TrustFile.of(new TrustEntry(entry, file.toString()), text),
                    text.length() <= KEPT_TEXT_MAX ? text : null);
            case Parsed.Invalid<AuthorizedKey>(List<Fault> faults) -> new Content(null,
                    faults.stream().map(fault -> new Problem(file, fault.line(), "", fault.message())).toList());
        };
    }

    /** Reads the preshared key that an entry of this file names; null if it names none. */
    static @Nullable PresharedKey presharedKey(Path file, AuthorizedKey entry) throws IOException {
        String named = entry.pskFile();
        if (named == null) {
            return null;
        }
        Path path = beside(file, named);
        FileMode.requireSecret(path, "preshared key");
        StrictModes.requireFile(path, "preshared key");
        requireContent(path, "preshared key");
        byte[] content = ArgumentFile.read(path, FILE_MAX_BYTES);
        try {
            PresharedKey key = PresharedKey.ofFile(content);
            if (key == null) {
                throw new FileException(
                        path + " contains no preshared key: expected 32 bytes in base64, as `wg genpsk` prints");
            }
            return key;
        } finally {
            Arrays.fill(content, (byte) 0);
        }
    }

    private static Path beside(Path file, String named) throws FileException {
        try {
            return file.resolveSibling(named);
        } catch (InvalidPathException _) {
            // The locale lacks these characters. Trust files are in UTF-8, and so are file names on the disk.
        }
        try {
            String path = URLEncoder.encode(named, StandardCharsets.UTF_8).replace("+", "%20").replace("%2F", "/");
            return Path.of(URI.create(named.startsWith("/")
                    ? "file://" + path
                    : file.resolveSibling("").toUri().toString().replaceFirst("/*$", "/") + path));
        } catch (IllegalArgumentException _) {
            throw new FileException("psk-file= is not a valid path: change it");
        }
    }

    /** Refuses everything but files, because reading a pipe could block forever. */
    private static void requireContent(Path file, String what) throws IOException {
        if (Files.isDirectory(file)) {
            throw new FileException("expected a " + what + ", found a directory");
        }
        if (!Files.isRegularFile(file)) {
            throw new FileException("expected a " + what + ", found a pipe or a device");
        }
    }

    /** Returns the peer's name from the name of its trust file. Adapts names that browsers and people give to files. */
    static String name(Path file) {
        String name = file.getFileName().toString();
        String base = name.substring(0, name.length() - SUFFIX.length());
        String fitted = NodeName.fit(base);
        // A name that begins with a symbol may mean that the file was set aside. Of a name in other alphabets, nothing
        // would remain.
        boolean isLike = !base.isEmpty() && Character.isLetterOrDigit(base.charAt(0))
                && (!fitted.equals(NodeName.FALLBACK) || base.equalsIgnoreCase(fitted));
        return isLike ? fitted : base;
    }

    /** Returns the text of a trust file even if it is invalid: at most its beginning, in whatever encoding. */
    static String anyText(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] content = in.readNBytes(FILE_MAX_BYTES);
            return FileText.of(content) instanceof Parsed.Valid(String text)
                    ? text
                    : new String(content, StandardCharsets.ISO_8859_1);
        }
    }

    private static String text(Path file) throws IOException {
        requireContent(file, "trust file");
        byte[] content = StrictModes.read(file, FILE_MAX_BYTES + 1);
        if (content.length > FILE_MAX_BYTES) {
            throw new FileException("expected a trust file with one key line");
        }
        return switch (FileText.of(content)) {
            case Parsed.Valid(String text) -> text;
            case Parsed.Invalid<String> invalid -> throw new FileException(invalid.message());
        };
    }
}
