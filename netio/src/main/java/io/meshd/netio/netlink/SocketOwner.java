package io.meshd.netio.netlink;

import io.meshd.netio.NativeAccess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the user whose program has a socket on IPv4 loopback; see sock_diag(7) and proc_net(5). A socket that its
 * program has closed has no inode, and no owner, although the kernel may then name root.
 */
public final class SocketOwner {

    /** No user has this number. */
    public static final int UNKNOWN = Integer.MIN_VALUE;

    private static final Path TABLES = Path.of("/proc/net");
    private static final Pattern BLANKS = Pattern.compile("\\s+");
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int UID = 7;
    private static final int INODE = 9;
    /** The kernel may skip rows of a table that changes while it is read. */
    private static final int READINGS = 3;

    private static final int NETLINK_SOCK_DIAG = 4;
    private static final int SOCK_DIAG_BY_FAMILY = 20;
    private static final int AF_INET = 2;
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_LISTEN = 10;
    // Offsets in struct inet_diag_msg.
    private static final int STATE_AT = 1;
    private static final int UID_AT = 64;
    private static final int INODE_AT = 68;

    private SocketOwner() {}

    /** Asks the kernel for single connections, which stays fast among thousands. Thread-safe. */
    public static final class Lookup implements AutoCloseable {

        private @Nullable NetlinkSocket socket;
        private int sequence;
        /** The open sockets, from the tables. */
        private List<String[]> rows = List.of();
        private long readNanos;

        public Lookup() {
            try {
                socket = NativeAccess.isAvailable() ? new NetlinkSocket(NETLINK_SOCK_DIAG, 0) : null;
            } catch (IOException _) {
                // The tables tell the same.
            }
        }

        /** The user at the client's end of a TCP connection. */
        public int of(InetSocketAddress client, InetSocketAddress server) {
            int owner = UNKNOWN;
            for (int i = 0; i < READINGS && owner == UNKNOWN; i++) {
                owner = of(System.nanoTime(), client, server);
            }
            return owner;
        }

        private synchronized int of(long askedNanos, InetSocketAddress client, InetSocketAddress server) {
            try {
                NetlinkMessage answer = socket == null ? null : ask(socket, client, server);
                if (answer != null && answer.next() && answer.type() == SOCK_DIAG_BY_FAMILY
                        && answer.sequence() == sequence) {
                    return answer.u8(STATE_AT) == TCP_LISTEN || answer.i32(INODE_AT) == 0
                            ? UNKNOWN
                            : answer.i32(UID_AT);
                }
            } catch (IOException _) {
                close();
            }
            String port = port(client);
            // One reading serves all who have waited for it.
            if (rows.isEmpty() || readNanos - askedNanos < 0) {
                readNanos = System.nanoTime();
                rows = rows("tcp", ":");
            }
            return only(rows.stream()
                    .filter(row -> row[LOCAL].endsWith(port) && is(row[LOCAL], client) && is(row[REMOTE], server)));
        }

        /** Sends a struct inet_diag_req_v2 for all states, any interface and no cookie. */
        private NetlinkMessage ask(NetlinkSocket kernel, InetSocketAddress client, InetSocketAddress server)
                throws IOException {
            ByteBuffer id = ByteBuffer.allocate(48).putChar((char) client.getPort()).putChar((char) server.getPort())
                    .put(4, client.getAddress().getAddress()).put(20, server.getAddress().getAddress()).putLong(40, -1);
            NetlinkRequest request = new NetlinkRequest(kernel.request.buffer, SOCK_DIAG_BY_FAMILY, 0, ++sequence)
                    .u8(AF_INET).u8(IPPROTO_TCP).u16(0).u32(-1);
            for (int i = 0; i < id.capacity(); i++) {
                request.u8(id.get(i));
            }
            kernel.send("find the owner of a socket", request.finish());
            return new NetlinkMessage(kernel.reply.buffer, kernel.receive(0));
        }

        @Override
        public synchronized void close() {
            if (socket != null) {
                socket.close();
                socket = null;
            }
        }
    }

    /** Whether this system tells the owners. */
    public static boolean isKnown() {
        return "Linux".equals(System.getProperty("os.name")) && Files.isReadable(TABLES.resolve("tcp"));
    }

    /** The user at the client's end of a TCP connection. */
    public static int of(InetSocketAddress client, InetSocketAddress server) {
        return find("tcp", client, row -> is(row[LOCAL], client) && is(row[REMOTE], server));
    }

    /** The user of all UDP sockets that can be this sender. */
    public static int ofDatagram(InetSocketAddress sender) {
        return find("udp", sender, row -> is(row[LOCAL], sender) || row[LOCAL].matches("0+" + port(sender)));
    }

    /** Whether a UDP socket is bound to exactly this address of loopback, or to all addresses of its family. */
    public static boolean takesDatagrams(InetSocketAddress target) {
        String exact = hex(target.getAddress()) + port(target);
        return find("udp", target, row -> row[LOCAL].equals(exact) || is(row[LOCAL], target)
                || row[LOCAL].equals("0".repeat(exact.indexOf(':')) + port(target))) != UNKNOWN;
    }

    private static int find(String protocol, InetSocketAddress client, Predicate<String[]> isMeant) {
        int owner = UNKNOWN;
        for (int i = 0; i < READINGS && owner == UNKNOWN; i++) {
            owner = only(rows(protocol, port(client)).stream().filter(isMeant));
        }
        return owner;
    }

    /** Those of open sockets that contain a text. A socket of IPv6 can have a connection of IPv4. */
    private static List<String[]> rows(String protocol, String text) {
        List<String[]> rows = new ArrayList<>();
        for (String table : List.of(protocol, protocol + "6")) {
            try (Stream<String> lines = Files.lines(TABLES.resolve(table))) {
                lines.filter(line -> line.contains(text)).map(line -> BLANKS.split(line.strip(), INODE + 2))
                        .filter(row -> row.length > INODE && !row[INODE].equals("0")).forEach(rows::add);
            } catch (IOException | UncheckedIOException _) {
                // A kernel without IPv6 has only one table.
            }
        }
        return rows;
    }

    private static int only(Stream<String[]> rows) {
        List<String> users = rows.map(row -> row[UID]).distinct().toList();
        return users.size() == 1 ? Integer.parseUnsignedInt(users.getFirst()) : UNKNOWN;
    }

    private static String port(InetSocketAddress address) {
        return String.format(Locale.ROOT, ":%04X", address.getPort());
    }

    private static boolean is(String column, InetSocketAddress address) {
        String text = hex(address.getAddress()) + port(address);

        return column.equals(text) || column.equals("0000000000000000FFFF0000" + text);
    }

    /** As the tables print an address: each word in the order of this machine. */
    private static String hex(InetAddress address) {
        ByteBuffer words = ByteBuffer.wrap(address.getAddress()).order(ByteOrder.nativeOrder());
        return Stream.generate(() -> String.format(Locale.ROOT, "%08X", words.getInt())).limit(words.remaining() / 4)
                .collect(Collectors.joining());
    }
}
