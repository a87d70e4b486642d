package io.meshd.control;

import io.meshd.config.files.FileException;
import io.meshd.config.files.FilePlatform;
import io.meshd.config.files.MeshdGroup;
import io.meshd.config.files.OperatingSystem;
import io.meshd.control.loopback.ControlPort;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Sends requests to a running daemon. Uses the JDK's Unix sockets, because a client ends too soon to be worth an event
 * loop.
 */
public final class ControlClient {
    // A report about 4096 peers, the most that a node accepts, has about 4 MiB.
    private static final int ANSWER_MAX_BYTES = 64 * 1024 * 1024;
    // The server limits its own time. This is for a server that hangs.
    private static final Duration GRACE = Duration.ofSeconds(3);

    private final Path socket;

    /** Creates a client for the daemon that listens on this socket. */
    public ControlClient(Path socket) {
        this.socket = socket;
    }

    /** Asks for a report by its command, without arguments. */
    public JsonNode report(String command) throws IOException, ControlException {
        return report(ControlRequest.Simple.valueOf(command.toUpperCase(Locale.ROOT)));
    }

    /** Asks for a report. */
    public JsonNode report(ControlRequest request) throws IOException, ControlException {
        return Json.parse(document(request));
    }

    /** Asks for a report, and returns it as the daemon wrote it. */
    public byte[] document(ControlRequest request) throws IOException, ControlException {
        return report(exchange(JsonStream.request(request),
                ControlProtocol.TIME_MAX.plus(request.ownTime()).plus(GRACE)));
    }

    /** Asks for a report, and converts it to its record. */
    public <T> T ask(ControlRequest request, Class<T> type) throws IOException, ControlException {
        return read(document(request), type);
    }

    /** Reads the log as it is written, until the daemon ends or {@code reader} returns false. */
    public void follow(LogRequest request, Predicate<JsonNode> reader) throws IOException, ControlException {
        stream(request, line -> reader.test(Json.parse(line)));
    }

    /** Takes one answer of many. */
    public interface Reader {
        /** Returns whether more are wanted. */
        boolean read(byte[] document) throws IOException;
    }

    /** Reads the answers to a request that has many, until the daemon ends or {@code reader} returns false. */
    public void stream(ControlRequest request, Reader reader) throws IOException, ControlException {
        try (SocketChannel channel = connect()) {
            send(channel, JsonStream.request(request));
            ByteArrayOutputStream answer = new ByteArrayOutputStream();
            ByteBuffer buffer = ByteBuffer.allocate(64 * 1024);
            while (channel.read(buffer.clear()) >= 0) {
                byte[] bytes = buffer.array();
                int from = 0;
                for (int at = 0, end = buffer.position(); at < end; at++) {
                    if (bytes[at] == '\n') {
                        answer.write(bytes, from, at - from);
                        if (!reader.read(report(answer.toByteArray()))) {
                            return;
                        }
                        answer.reset();
                        from = at + 1;
                    }
                }
                answer.write(bytes, from, buffer.position() - from);
                if (answer.size() > ANSWER_MAX_BYTES) {
                    throw new IOException("the answer of the daemon does not end: see its log");
                }
            }
        } catch (SocketException e) {
            throw new IOException("the daemon ended: " + e.getMessage(), e);
        }
    }

    /** Converts a report, as the daemon wrote it, to its record. */
    public static <T> T read(byte[] document, Class<T> type) throws IOException {
        try {
            return JsonStream.read(document, type);
        } catch (IOException e) {
            throw new IOException("cannot read the answer of the daemon: it may have another version, restart it", e);
        }
    }

    /** Converts a report to its record. */
    public static <T> T read(JsonNode document, Class<T> type) throws IOException {
        try {
            return Json.read(document, type);
        } catch (IOException e) {
            throw new IOException("cannot read the answer of the daemon: it may have another version, restart it", e);
        }
    }

    /** Returns the document, or throws the error that it contains. */
    private static byte[] report(byte[] answer) throws IOException, ControlException {
        if (JsonStream.isErrorLike(answer)) {
            JsonNode document = Json.parse(answer);
            if (document.isObject() && document.size() == 1) {
                throw read(document, ControlError.class).toException();
            }
        }
        return answer;
    }

    private byte[] exchange(byte[] line, Duration time) throws IOException {
        long deadlineNanos = System.nanoTime() + time.toNanos();
        // The daemon waits only briefly for the request, and the first selector can take seconds on Windows.
        try (Selector selector = Selector.open(); SocketChannel channel = connect()) {
            send(channel, line);
            channel.configureBlocking(false);
            channel.register(selector, SelectionKey.OP_READ);
            ByteArrayOutputStream answer = new ByteArrayOutputStream();
            ByteBuffer buffer = ByteBuffer.allocate(64 * 1024);
            while (receive(channel, buffer.clear()) >= 0) {
                answer.write(buffer.array(), 0, buffer.position());
                long leftMs = Duration.ofNanos(deadlineNanos - System.nanoTime()).toMillis();
                if (answer.size() > ANSWER_MAX_BYTES) {
                    throw new IOException("the answer of the daemon does not end: see its log");
                }
                // What has arrived counts even after the time limit: on a busy host, this process may be the late one.
                if (buffer.position() == 0) {
                    if (leftMs <= 0) {
                        throw new SocketTimeoutException("the daemon does not answer: see its log");
                    }
                    selector.select(leftMs);
                    selector.selectedKeys().clear();
                }
            }
            if (answer.size() == 0) {
                throw unanswered(null);
            }
            return answer.toByteArray();
        }
    }

    private static void send(SocketChannel channel, byte[] line) throws EOFException {
        ByteBuffer request = ByteBuffer.wrap(line);
        try {
            while (request.hasRemaining()) {
                channel.write(request);
            }
        } catch (IOException e) {
            throw unanswered(e);
        }
    }

    private static int receive(SocketChannel channel, ByteBuffer buffer) throws IOException {
        try {
            return channel.read(buffer);
        } catch (SocketException e) {
            throw unanswered(e);
        }
    }

    /** The request may have taken effect. */
    private static EOFException unanswered(@Nullable IOException cause) {
        return (EOFException) new EOFException("the daemon closed the connection without an answer: it may be stopping")
                .initCause(cause);
    }

    private SocketChannel connect() throws IOException {
        if (Files.isRegularFile(socket) || !FilePlatform.isUnix(socket)) {
            try {
                return ControlPort.connect(socket, (int) ControlProtocol.TIME_MAX.toMillis());
            } catch (SocketException e) {
                throw (NotRunningException) new NotRunningException().initCause(e);
            }
        }
        SocketState before = socketState();
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            channel.connect(UnixDomainSocketAddress.of(socket.toString()));
            return channel;
        } catch (SocketException e) {
            channel.close();
            // The JDK reports EACCES as a BindException. It has no class for ENOENT, which a daemon that ends or starts
            // causes by removing or replacing the socket just now.
            if (e instanceof BindException) {
                throw denied();
            }
            if (e instanceof ConnectException || !socketState().equals(before)) {
                throw (NotRunningException) new NotRunningException().initCause(e);
            }
            throw e;
        }
    }

    /** Tells a socket from its successor, which may get the same inode. */
    private record SocketState(@Nullable Object inode, FileTime created) {}

    private SocketState socketState() throws IOException {
        try {
            BasicFileAttributes attributes = Files.readAttributes(socket, BasicFileAttributes.class);
            return new SocketState(attributes.fileKey(), attributes.lastModifiedTime());
        } catch (AccessDeniedException _) {
            throw denied();
        } catch (IOException e) {
            throw (NotRunningException) new NotRunningException().initCause(e);
        }
    }

    private IOException denied() {
        if (MeshdGroup.wouldHelp(socket)) {
            return new FileException(socket + ": permission denied: use sudo or, to look without it, run `sudo usermod "
                    + "-aG " + MeshdGroup.NAME + " $USER` and log in again");
        }
        return new FileException(socket + ": permission denied: "
                + (OperatingSystem.ofThisHost() == OperatingSystem.LINUX ? "use sudo, or " : "")
                + "run the command as the daemon's user");
    }
}
