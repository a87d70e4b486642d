package io.meshd.daemon.lab;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** A default file system like that of Windows: no modes, owners or inodes, and neither /proc nor /sys. */
public final class PlainFiles extends FileSystemProvider {
    private final FileSystemProvider unix;
    private final FileSystem disk;
    private final FileSystem plain = new Plain();

    public PlainFiles(FileSystemProvider unix) {
        this.unix = unix;
        this.disk = unix.getFileSystem(URI.create("file:///"));
    }

    private final class Wrapped implements InvocationHandler {
        private final Path path;

        Wrapped(Path path) {
            this.path = path;
        }

        @Override
        public Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
            if (method.getName().equals("getFileSystem")) {
                return plain;
            }
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(self, method, arguments);
            }
            try {
                Object result = method.invoke(path, Stream.ofNullable(arguments).flatMap(Arrays::stream)
                        .map(one -> one instanceof Path other ? unwrap(other) : one).toArray());
                return result instanceof Path other ? wrap(other) : result;
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }
    }

    private Path wrap(Path path) {
        return (Path) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[]{Path.class},
                new Wrapped(path));
    }

    private static Path unwrap(Path path) {
        return Proxy.isProxyClass(path.getClass()) ? ((Wrapped) Proxy.getInvocationHandler(path)).path : path;
    }

    private static Path real(Path path) throws NoSuchFileException {
        if (path.startsWith("/proc") || path.startsWith("/sys")) {
            throw new NoSuchFileException(path.toString());
        }
        return unwrap(path);
    }

    private static void supportedIf(boolean isBasic) {
        if (!isBasic) {
            throw new UnsupportedOperationException("this file system has only basic attributes");
        }
    }

    @Override
    public String getScheme() {
        return unix.getScheme();
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) throws IOException {
        return unix.newFileSystem(uri, settings);
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        return plain;
    }

    @Override
    public Path getPath(URI uri) {
        return wrap(unix.getPath(uri));
    }

    @Override
    public SeekableByteChannel newByteChannel(Path path, Set<? extends OpenOption> options,
            FileAttribute<?>... attributes) throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        supportedIf(attributes.length == 0 && !Files.isDirectory(path));
        return unix.newFileChannel(real(path), options, attributes);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path path, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        try (DirectoryStream<Path> all = unix.newDirectoryStream(real(path), one -> filter.accept(wrap(one)))) {
            return new Listing(StreamSupport.stream(all.spliterator(), false).map(this::wrap).toList().iterator());
        }
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        supportedIf(attributes.length == 0);
        unix.createDirectory(real(path), attributes);
    }

    @Override
    public void delete(Path path) throws IOException {
        unix.delete(real(path));
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) throws IOException {
        unix.copy(real(from), real(to), options);
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
        unix.move(real(from), real(to), options);
    }

    @Override
    public Path readSymbolicLink(Path path) throws IOException {
        return wrap(unix.readSymbolicLink(real(path)));
    }

    @Override
    public boolean isSameFile(Path one, Path other) throws IOException {
        return unix.isSameFile(real(one), real(other));
    }

    @Override
    public boolean isHidden(Path path) throws IOException {
        return unix.isHidden(real(path));
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        return unix.getFileStore(real(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        unix.checkAccess(real(path), modes);
    }

    @Override
    public <V extends FileAttributeView> @Nullable V getFileAttributeView(Path path, Class<V> type,
            LinkOption... options) {
        return type == BasicFileAttributeView.class ? unix.getFileAttributeView(unwrap(path), type, options) : null;
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        supportedIf(type == BasicFileAttributes.class);
        A found = unix.readAttributes(real(path), type, options);
        return type.cast(Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[]{type},
                (_, method, arguments) -> method.getName().equals("fileKey") ? null : method.invoke(found, arguments)));
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) throws IOException {
        supportedIf(!names.contains(":"));
        return unix.readAttributes(real(path), names, options);
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options) throws IOException {
        supportedIf(!name.contains(":"));
        unix.setAttribute(real(path), name, value, options);
    }

    private record Listing(Iterator<Path> iterator) implements DirectoryStream<Path> {
        @Override
        public void close() {}
    }

    private final class Plain extends FileSystem {
        @Override
        public FileSystemProvider provider() {
            return PlainFiles.this;
        }

        @Override
        public void close() throws IOException {
            disk.close();
        }

        @Override
        public boolean isOpen() {
            return disk.isOpen();
        }

        @Override
        public boolean isReadOnly() {
            return disk.isReadOnly();
        }

        @Override
        public String getSeparator() {
            return disk.getSeparator();
        }

        @Override
        public Iterable<Path> getRootDirectories() {
            return List.of(getPath("/"));
        }

        @Override
        public Iterable<FileStore> getFileStores() {
            return disk.getFileStores();
        }

        @Override
        public Set<String> supportedFileAttributeViews() {
            return Set.of("basic");
        }

        @Override
        public Path getPath(String first, String... more) {
            return wrap(disk.getPath(first, more));
        }

        @Override
        public PathMatcher getPathMatcher(String pattern) {
            return disk.getPathMatcher(pattern);
        }

        @Override
        public UserPrincipalLookupService getUserPrincipalLookupService() {
            throw new UnsupportedOperationException();
        }

        @Override
        public WatchService newWatchService() throws IOException {
            throw new IOException("this file system reports no changes");
        }

    }
}
