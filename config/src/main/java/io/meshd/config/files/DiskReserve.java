package io.meshd.config.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reserves disk space in {@code state/reserve}, so that the operator can still change or end trust when the disk is
 * full. A file that finds no free space gets a part of the reserve.
 */
public final class DiskReserve {
    /** With less free space than this, reports warn. */
    public static final long LOW_BYTES = 16L << 20;

    private static final Path NAME = Path.of("reserve");
    private static final int BYTES = 64 * 1024;
    /** Enough for a small file and its metadata. */
    private static final int PART_BYTES = 8 * 1024;
    /** With less free space than this, the disk is nearly full and other programs may need the rest. */
    private static final long ROOM_MIN_BYTES = 16L * BYTES;
    private static final Set<OpenOption> EXISTING = Set.of(StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);

    private DiskReserve() {}

    /** Creates the reserve, or restores its full size, if the disk has enough space. */
    public static void fill(Path state) throws IOException {
        Path file = state.resolve(NAME);
        if ((Files.notExists(file) || Files.size(file) < BYTES)
                && Files.getFileStore(state).getUsableSpace() >= ROOM_MIN_BYTES) {
            byte[] content = new byte[BYTES];
            // A file system may allocate no blocks for zeros.
            Arrays.fill(content, (byte) '-');
            AtomicFile.writeWithoutReserve(file, content, Access.SECRET);
        }
    }

    /** Whether the disk is full except for the reserve. File systems that report no size count as not full. */
    public static boolean isDiskFull(Path state) throws IOException {
        FileStore disk = Files.getFileStore(state);
        return disk.getTotalSpace() > 0 && disk.getUsableSpace() < BYTES;
    }

    /** Frees a part of the reserve for a file of the same home. Returns false if the reserve is used up. */
    static boolean giveUpPart(Path target) throws IOException {
        for (Path state : statesNear(target.toAbsolutePath())) {
            if (!Files.isRegularFile(state.resolve(NAME), LinkOption.NOFOLLOW_LINKS)) {
                continue;
            }
            try (Directory directory = Directory.open(state);
                    FileChannel reserve = directory.open(NAME, EXISTING)) {
                if (reserve.size() > 0) {
                    reserve.truncate(Math.max(0, reserve.size() - PART_BYTES));
                    reserve.force(true);
                    return true;
                }
            }
        }
        return false;
    }

    /** The possible state directories of the home to which a file belongs, see {@link Home}. */
    private static List<Path> statesNear(Path target) {
        Path directory = target.getParent();
        Path home = directory == null ? null : directory.getParent();
        Home system = Home.system();
        return Stream.of(directory, home, directory == null ? null : directory.resolve("state"),
                home == null ? null : home.resolve("state"),
                target.startsWith(system.config().resolveSibling("")) ? system.state() : null)
                .filter(Objects::nonNull).toList();
    }
}
