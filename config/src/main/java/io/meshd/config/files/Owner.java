package io.meshd.config.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Owner and group of a file.
 *
 * @param uid number of the user
 * @param gid number of the group
 */
public record Owner(int uid, int gid) {
    private static final int ROOT = 0;
    /** Stands for every user where files have no numbered owners. */
    private static final Owner UNNUMBERED = new Owner(-1, -1);

    /** The effective user and group of this process. */
    public static Owner ofThisProcess() throws IOException {
        Path self = Path.of("/proc/self");
        if (!FilePlatform.isUnix(self)) {
            return UNNUMBERED;
        }
        try {
            return of(self);
        } catch (NoSuchFileException _) {
            // The JDK has no call for it.
            Path made = Files.createTempFile("meshd", null);
            try {
                return of(made);
            } finally {
                Files.delete(made);
            }
        }
    }

    public static Owner of(Path path) throws IOException {
        if (!FilePlatform.isUnix(path)) {
            path.getFileSystem().provider().checkAccess(path);
            return UNNUMBERED;
        }
        return new Owner((int) Files.getAttribute(path, "unix:uid"), (int) Files.getAttribute(path, "unix:gid"));
    }

    public boolean isRoot() {
        return uid == ROOT;
    }

    /**
     * Gives a file that root made the owner of another file, such as its directory. Otherwise {@code sudo meshd trust}
     * would leave files that the daemon's user cannot read. Does nothing for other users, who cannot change owners.
     */
    public static void inherit(Path made, Path from) throws IOException {
        if (!ofThisProcess().isRoot()) {
            return;
        }
        Owner owner = of(from);
        if (!owner.equals(of(made))) {
            Files.setAttribute(made, "unix:gid", owner.gid, LinkOption.NOFOLLOW_LINKS);
            Files.setAttribute(made, "unix:uid", owner.uid, LinkOption.NOFOLLOW_LINKS);
        }
    }
}
