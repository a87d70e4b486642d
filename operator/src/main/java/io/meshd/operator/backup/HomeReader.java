package io.meshd.operator.backup;

import io.meshd.config.NearMisses;
import io.meshd.config.files.FileCopy;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.identity.NodeName;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** Reads the files of a host from the disk. */
final class HomeReader {
    final HostFiles host = new HostFiles();
    /** What was found at each path in the host's directories, also if it could not be read. */
    final Map<Path, BackupPath> found = new TreeMap<>();

    private HomeReader() {}

    /** Reads a directory that is laid out as the root file system. */
    static HomeReader ofRoot(Path root) throws IOException {
        return ofFolders(root.resolve(BackupPath.ETC), root.resolve(BackupPath.LIB));
    }

    /** Reads copies of {@code /etc/meshd} and {@code /var/lib/meshd}, which may have been merged into one folder. */
    static HomeReader ofFolders(Path etc, Path lib) throws IOException {
        HomeReader reader = new HomeReader();
        if (!etc.equals(lib)) {
            reader.directory(etc, BackupPath.ETC);
        }
        reader.directory(lib, BackupPath.LIB);
        if (etc.equals(lib)) {
            reader.host.separate();
        }
        return reader;
    }

    /** Reads a home in one directory, without the files that its settings name elsewhere. */
    static HomeReader ofCopy(Home first) throws IOException {
        HomeReader reader = new HomeReader();
        reader.network(first, "");
        for (Path network : FileCopy.list(first.config().resolveSibling(BackupPath.NETWORKS))) {
            if (NodeName.isValid(network.getFileName().toString()) && Files.isDirectory(network)) {
                reader.network(first, network.getFileName().toString());
            }
        }
        return reader;
    }

    /** Reads all networks of a home, and the files that they name. */
    static HomeReader of(Home first, Path config) throws IOException {
        HomeReader reader = first.directory() == null ? ofRoot(Path.of("/")) : ofCopy(first);
        if (!config.equals(first.config())) {
            reader.found.remove(first.config());
            reader.entry(config, BackupPath.config(""));
        }
        for (NamedFile named : NamedFile.all(reader.host)) {
            try {
                reader.host.add(named.copy(), named.read(first, config));
            } catch (IOException e) {
                reader.host.addUnread(named.copy(), failure(named.in(first, config), e));
            }
        }
        return reader;
    }

    /** Takes only meshd's own files from a home in one directory, which may be a user's home directory too. */
    private void network(Home first, String network) throws IOException {
        Home home = BackupPath.home(first, network);
        String below = network.isEmpty() ? "" : "/" + BackupPath.NETWORKS + "/" + network;
        directory(home.config().resolveSibling(BackupPath.EXTRA), BackupPath.ETC + below);
        directory(home.state(), BackupPath.LIB + below);
        entry(home.config(), BackupPath.config(network));
        for (String key : BackupPath.KEYS) {
            entry(home.identity().resolveSibling(key), BackupPath.state(network, key));
        }
        entry(home.operatorTrust(), new BackupPath(network, false, BackupPath.TRUST));
        for (String miss : NearMisses.of("meshd.toml", Files.exists(home.config()))) {
            if (Files.isRegularFile(home.config().resolveSibling(miss))) {
                host.nearMisses.add(home.config().resolveSibling(miss).toString());
            }
        }
        host.moveAdmitted(network);
    }

    private void directory(Path folder, String name) throws IOException {
        for (Path file : FileCopy.list(folder)) {
            BackupPath path = BackupPath.parse(name + "/" + file.getFileName());
            if (path != null && !path.isLeftOut()) {
                entry(file, path);
            }
        }
    }

    private void entry(Path file, BackupPath path) throws IOException {
        try {
            if (!path.isPortable()) {
                throw new FileException("its path is too long or has unusual characters: rename it");
            }
            if (!Files.isDirectory(file)) {
                host.add(path, new SavedFile(FileCopy.read(file, SavedFile.BYTES_MAX + 1),
                        Files.getLastModifiedTime(file).toInstant(), FileCopy.isPublic(file)));
                found.put(file, path);
            } else if (Files.isSymbolicLink(file) && !path.isEssential()) {
                throw new FileException("it is a link to a directory");
            } else {
                directory(file, path.toString());
            }
        } catch (IOException e) {
            if (!(e instanceof NoSuchFileException) || Files.isSymbolicLink(file)) {
                host.addUnread(path, failure(file, e));
                found.put(file, path);
            }
        }
    }

    private static String failure(Path file, IOException e) {
        return "cannot read " + file + ": " + switch (e) {
            case NoSuchFileException _ when Files.isSymbolicLink(file) -> "it is a link to a file that does not exist";
            case NoSuchFileException _ -> "it does not exist";
            case AccessDeniedException _ -> "permission denied";
            default -> FileException.line(e);
        };
    }
}
