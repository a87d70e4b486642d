package io.meshd.operator.backup;

import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the files of a host in a directory that somebody has unpacked, or has rescued from a disk. */
final class RescuedDirectory {

    /** As in rescue/disk/@ or disk/home/anna/.local/share/meshd. */
    private static final int DEPTH_MAX = 5;
    /** The directory may be a whole disk. */
    private static final int FOLDERS_MAX = 2_000;

    private RescuedDirectory() {}

    /** Returns no files if the directory has none. */
    static HostFiles read(Path named) throws IOException {
        Path source = named.toAbsolutePath().normalize();
        List<Path> found = above(source);
        found = !found.isEmpty() ? found : isPlace(source) ? List.of(source) : below(source);
        if (found.size() > 1) {
            throw new FileException(named + " has the files of several hosts: name one of "
                    + found.stream().limit(DEPTH_MAX).map(Path::toString).map(ArchiveEntries::printable)
                            .collect(Collectors.joining(", ")));
        }
        if (found.isEmpty()) {
            requireNoArchive(named);
            return new HostFiles();
        }
        Path place = found.getFirst();
        if (!isRoot(place) && !isHome(place)) {
            return ofLooseFolders(place);
        }
        return (isRoot(place) ? HomeReader.ofRoot(place) : HomeReader.ofCopy(Home.at(place))).host;
    }

    /** The two directories were copied under other names, or into one. {@code state} has the key. */
    private static HostFiles ofLooseFolders(Path state) throws IOException {
        List<Path> configured = hasConfig(state)
                ? List.of(state)
                : folders(state.resolveSibling(""), FOLDERS_MAX).stream()
                        .filter(folder -> hasConfig(folder) && !isPlace(folder)).toList();
        if (configured.size() != 1) {
            throw new FileException(state + " has a key, but no single meshd.toml is in it or beside it. Put the files "
                    + "from /" + BackupPath.LIB + " into DIR/" + BackupPath.LIB + " and those from /" + BackupPath.ETC
                    + " into DIR/" + BackupPath.ETC + ", and restore DIR");
        }
        return HomeReader.ofFolders(configured.getFirst(), state).host;
    }

    private static boolean hasConfig(Path folder) {
        return Files.isRegularFile(Home.at(folder).config());
    }

    private static boolean isPlace(Path folder) {
        return isRoot(folder) || Files.isRegularFile(folder.resolve(BackupPath.IDENTITY));
    }

    private static boolean isRoot(Path folder) {
        return Stream.of(BackupPath.ETC, BackupPath.LIB)
                .anyMatch(name -> Files.exists(folder.resolve(name), LinkOption.NOFOLLOW_LINKS));
    }

    private static boolean isHome(Path folder) {
        Home home = Home.at(folder);
        return Files.isRegularFile(home.identity()) && Files.isDirectory(home.state());
    }

    /** The root of a copy of which the operator has named one directory. This machine's own root is no backup. */
    private static List<Path> above(Path source) {
        for (String name : List.of(BackupPath.ETC, BackupPath.LIB, "etc", "var/lib", "var")) {
            Path root = source.resolve("../".repeat(Path.of(name).getNameCount())).normalize();
            if (source.endsWith(name) && root.getParent() != null && isRoot(root)) {
                return List.of(root);
            }
        }
        return List.of();
    }

    /** Those that are nearest. Links could lead to this machine's own files. */
    private static List<Path> below(Path source) {
        List<Path> level = List.of(source);
        for (int depth = 0; depth < DEPTH_MAX; depth++) {
            List<Path> next = new ArrayList<>();
            for (Path folder : level) {
                next.addAll(folders(folder, FOLDERS_MAX - next.size()));
            }
            List<Path> found = next.stream().filter(RescuedDirectory::isPlace).sorted().toList();
            if (!found.isEmpty()) {
                return found;
            }
            level = next;
        }
        return List.of();
    }

    private static List<Path> folders(Path folder, int most) {
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(one -> Files.isDirectory(one, LinkOption.NOFOLLOW_LINKS)
                    && !BackupPath.isLitter(one.getFileName().toString())).limit(most).toList();
        } catch (IOException _) {
            // Other folders may still have the files.
            return List.of();
        }
    }

    private static void requireNoArchive(Path named) throws IOException {
        try (Stream<Path> all = Files.list(named)) {
            Path archive = all.filter(one -> one.getFileName().toString().matches("[^.].*\\.(tar|tar\\.gz|tgz|zip)"))
                    .findFirst().orElse(null);
            if (archive != null) {
                throw new FileException(named + " is a directory without the files of a host: name the backup in it, "
                        + "such as " + ArchiveEntries.printable(archive.toString()));
            }
        }
    }
}
