package io.meshd.config.files;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalNotFoundException;

/**
 * The group {@value #NAME}, whose members may look at a daemon, but not control it. A daemon admits them if the directory
 * of its control socket belongs to the group, as {@code /run/meshd} does after the installation of a package.
 */
public final class MeshdGroup {
    /** The name of the group, which is also that of the package's user. */
    public static final String NAME = "meshd";

    private MeshdGroup() {}

    /**
     * Gives the group a directory for control sockets that root has just made. Does nothing if the group does not exist.
     */
    static void own(Path directory) throws IOException {
        if (!Owner.ofThisProcess().isRoot()) {
            return;
        }
        try {
            GroupPrincipal group = directory.getFileSystem().getUserPrincipalLookupService()
                    .lookupPrincipalByGroupName(NAME);
            view(directory).setGroup(group);
        } catch (UserPrincipalNotFoundException _) {
            // Only root and the daemon's user look at this daemon.
        }
    }

    /**
     * Whether members may look at the daemon with this socket, which need not exist yet. They may not if a user other
     * than root and that of this process could replace the socket while its mode is changed.
     */
    public static boolean mayLook(Path socket) throws IOException {
        Path directory = directory(socket);
        if (!FilePlatform.isUnix(socket) || !Files.exists(directory) || !isOfGroup(directory)) {
            return false;
        }
        int self = Owner.ofThisProcess().uid();
        for (Path at = directory.toRealPath(); at != null; at = at.getParent()) {
            int owner = Owner.of(at).uid();
            if (owner != 0 && owner != self) {
                return false;
            }
        }
        return true;
    }

    /** Lets members connect to a socket with which they {@link #mayLook}. */
    public static void admit(Path socket) throws IOException {
        try {
            if (!isOfGroup(socket)) {
                view(socket).setGroup(view(directory(socket)).readAttributes().group());
            }
            Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw----"));
        } catch (FileSystemException _) {
            // In some containers nobody can change groups. The socket then stays closed to members.
        }
    }

    private static Path directory(Path socket) {
        return socket.toAbsolutePath().resolveSibling(".");
    }

    /** Whether a user who cannot use this socket could do so as a member of the group. */
    public static boolean wouldHelp(Path socket) {
        for (Path at = socket.toAbsolutePath(); at != null && FilePlatform.isUnix(at); at = at.getParent()) {
            try {
                PosixFileAttributes found = view(at).readAttributes();
                return found.group().getName().equals(NAME)
                        && found.permissions().contains(found.isDirectory()
                                ? PosixFilePermission.GROUP_EXECUTE
                                : PosixFilePermission.GROUP_WRITE);
            } catch (IOException _) {
                // This user cannot see it, so a directory above decides.
            }
        }
        return false;
    }

    private static boolean isOfGroup(Path path) throws IOException {
        return view(path).readAttributes().group().getName().equals(NAME);
    }

    private static PosixFileAttributeView view(Path path) {
        return Files.getFileAttributeView(path, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    }
}
