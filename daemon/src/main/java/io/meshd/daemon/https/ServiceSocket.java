package io.meshd.daemon.https;

import io.meshd.config.files.FilePlatform;
import io.meshd.config.files.Owner;
import io.meshd.config.ports.SiteTarget;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.NativeFd;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import jdk.net.ExtendedSocketOptions;

/**
 * The Unix socket of a service. Root may open every socket, so a user who can change a part of the path must not be able
 * to lead visitors to another one, such as Docker's.
 *
 * <p>Each part of the path is held open from its check on, and the next one is looked up in it. So the socket that was
 * checked is the one that gets the connection.
 */
final class ServiceSocket implements AutoCloseable {
    private static final int ROOT = 0;
    // The kernel's limit.
    private static final int LINKS_MAX = 40;
    private static final long REDIAL_NANOS = 20_000_000;

    private final boolean holdsFiles;
    private final List<NativeFd> held = new ArrayList<>();
    /** The directories that the walk is in, the innermost first; at its end also the socket. */
    private final Deque<Entry> walked = new ArrayDeque<>();
    /** The users other than root who can change a link that was followed, each with one such link. */
    private final Map<Integer, Path> linkers = new HashMap<>();
    /** Whether a user other than root can replace a part of the path. */
    private boolean isChangeable;

    /** The path is one that root does not follow. */
    static final class Refused extends IOException {
        private static final long serialVersionUID = 1L;

        final String advice;

        Refused(String reason, String advice) {
            super(reason);
            this.advice = advice;
        }
    }

    /**
     * A file on the path.
     *
     * @param name   its path without links
     * @param handle leads to it, even if its name does not any more
     */
    private record Entry(Path name, Path handle, int uid, int gid, int mode, int links, UserPrincipal owner) {
        boolean isLink() {
            return (mode & 0170000) == 0120000;
        }

        boolean isOpenToAll() {
            return (mode & 0002) != 0;
        }

        /** Whether others than its owner and root can create files in this directory. */
        boolean isShared() {
            return isOpenToAll() || ((mode & 0020) != 0 && gid != ROOT);
        }

        /** Whether they can also replace each other's files, which the sticky bit of /tmp prevents. */
        boolean isReplaceable() {
            return isShared() && (mode & 01000) == 0;
        }
    }

    private ServiceSocket(boolean holdsFiles) {
        this.holdsFiles = holdsFiles;
    }

    /** Connects, and waits up to {@code patience} for room in the service's backlog. */
    static SocketChannel connect(Path path, Duration patience) throws IOException {
        if (!FilePlatform.isUnix(path)) {
            return dial(requireService(path.toRealPath()), patience);
        }
        try (ServiceSocket socket = find(path, NativeAccess.isAvailable())) {
            return socket.connect(Owner.ofThisProcess().isRoot(), patience);
        }
    }

    /** Follows an absolute path. {@code holdsFiles} needs native access. */
    static ServiceSocket find(Path path, boolean holdsFiles) throws IOException {
        ServiceSocket socket = new ServiceSocket(holdsFiles);
        try {
            socket.walk(path);
            return socket;
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private void walk(Path path) throws IOException {
        Path root = Objects.requireNonNull(path.getRoot());
        walked.push(open(root, root));
        Deque<Path> names = new ArrayDeque<>();
        path.forEach(names::add);
        for (int links = 0; !names.isEmpty();) {
            String name = names.pop().toString();
            Entry directory = walked.getFirst();
            if (name.equals("..") && walked.size() > 1) {
                walked.pop();
            }
            if (name.equals("..") || name.equals(".")) {
                continue;
            }
            Path inDirectory = directory.handle.resolve(name);
            Entry entry = open(directory.name.resolve(name), inDirectory);
            isChangeable |= directory.uid != ROOT || directory.isReplaceable()
                    || (directory.isShared() && entry.uid != ROOT);
            if (!entry.isLink()) {
                walked.push(entry);
                continue;
            }
            if (++links > LINKS_MAX) {
                throw new FileSystemException(null, null, "its path is a loop of links");
            }
            linkersOf(entry).forEach(user -> linkers.putIfAbsent(user, entry.name));
            Path target = Files.readSymbolicLink(inDirectory);
            for (int i = target.getNameCount() - 1; i >= 0; i--) {
                names.push(target.getName(i));
            }
            while (target.isAbsolute() && walked.size() > 1) {
                walked.pop();
            }
        }
    }

    private Entry open(Path name, Path path) throws IOException {
        Path handle = path;
        LinkOption[] options = {LinkOption.NOFOLLOW_LINKS};
        if (holdsFiles) {
            held.add(NativeFd.ofPath(path));
            handle = Path.of("/proc/self/fd/" + held.getLast().number());
            options = new LinkOption[0];
        }
        Map<String, Object> found = Files.readAttributes(handle, "unix:uid,gid,mode,nlink,owner", options);
        return new Entry(name, handle, (int) found.getOrDefault("uid", ROOT), (int) found.getOrDefault("gid", ROOT),
                (int) found.getOrDefault("mode", 0), (int) found.getOrDefault("nlink", 1),
                (UserPrincipal) Objects.requireNonNull(found.get("owner")));
    }

    /** The users who can decide where a link in the present directory leads; -1 stands for one that is unknown. */
    private Set<Integer> linkersOf(Entry link) {
        Set<Integer> users = new HashSet<>();
        walked.forEach(directory -> users.add(directory.uid));
        Entry directory = walked.getFirst();
        if (directory.isShared()) {
            // Somebody may have moved or hard-linked a link of root here.
            users.add(link.uid == ROOT && (directory.isReplaceable() || link.links > 1) ? -1 : link.uid);
        }
        users.remove(ROOT);
        return users;
    }

    /** Other users than root are limited by their own rights. */
    SocketChannel connect(boolean isRoot, Duration patience) throws IOException {
        Entry socket = walked.getFirst();
        requireService(socket.name);
        if (isRoot) {
            requireOwners(socket, walked.stream().skip(1).findFirst().orElse(socket));
        }
        SocketChannel channel = dial(socket.handle, patience);
        try {
            if (isRoot && isChangeable && !holdsFiles && (socket.uid == ROOT
                    || !channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user().equals(socket.owner))) {
                throw new Refused("another user can replace " + socket.name + ", and without native access, root "
                        + "cannot tell whether that has happened", "Run the daemon as another user than root");
            }
            return channel;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    private static Path requireService(Path socket) throws BindException {
        if (SiteTarget.isControlSocket(socket.toString())) {
            throw new BindException("that is the control socket of meshd");
        }
        return socket;
    }

    private void requireOwners(Entry socket, Entry directory) throws Refused {
        String move = "let the service put its socket into a directory that only its user or root can change";
        for (Map.Entry<Integer, Path> linker : linkers.entrySet()) {
            if (linker.getKey() != socket.uid) {
                throw new Refused(
                        "another user can change the link " + linker.getValue() + ", which leads to a socket of "
                                + socket.owner.getName(),
                        "If " + socket.name + " is the right socket, give that as the target");
            }
        }
        if (directory.uid != ROOT && socket.uid != directory.uid) {
            throw new Refused(socket.name + " belongs to " + socket.owner.getName() + ", but the user "
                    + directory.owner.getName() + " can replace it",
                    "If it is the right socket, give it to " + directory.owner.getName() + ", or " + move);
        }
        if (directory.isReplaceable() && (directory.isOpenToAll()
                || (directory.uid == ROOT && socket.gid != directory.gid))) {
            throw new Refused("other users can replace " + socket.name,
                    "Run `chmod +t " + directory.name + "`, or " + move);
        }
        if (directory.isShared() && socket.links != 1) {
            throw new Refused(socket.name + " is a hard link, which another user may have made",
                    "Give the socket's own path as the target, and delete its other names");
        }
    }

    /** A full backlog fails at once with EAGAIN, where TCP would wait. The JDK has no exception of its own for that. */
    private static SocketChannel dial(Path socket, Duration patience) throws IOException {
        long begunNanos = System.nanoTime();
        while (true) {
            try {
                return SocketChannel.open(UnixDomainSocketAddress.of(socket));
            } catch (SocketException e) {
                if (e instanceof ConnectException || e instanceof BindException
                        || System.nanoTime() - begunNanos > patience.toNanos()) {
                    throw e;
                }
                LockSupport.parkNanos(REDIAL_NANOS);
            }
        }
    }

    @Override
    public void close() {
        held.forEach(NativeFd::close);
    }
}
