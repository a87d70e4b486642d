package io.meshd.operator.web;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the user whose program has opened a connection on loopback; see proc_net(5). */
final class SocketOwner {
    /** No user has this number. */
    static final int UNKNOWN = Integer.MIN_VALUE;
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int STATE = 3;
    private static final int UID = 7;
    private static final String ESTABLISHED = "01";

    private SocketOwner() {}

    static int of(InetSocketAddress client, InetSocketAddress server) {
        // A socket of IPv6 can have a connection of IPv4.
        for (String table : List.of("tcp", "tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of("/proc/net", table))) {
                Optional<String> uid = lines.map(line -> line.strip().split("\\s+", -1))
                        .filter(columns -> columns.length > UID && columns[STATE].equals(ESTABLISHED)
                                && is(columns[LOCAL], client) && is(columns[REMOTE], server))
                        .map(columns -> columns[UID]).findFirst();
                if (uid.isPresent()) {
                    return Integer.parseUnsignedInt(uid.get());
                }
            } catch (IOException | UncheckedIOException _) {
                // A kernel without IPv6 has only one table.
            }
        }
        return UNKNOWN;
    }

    private static boolean is(String column, InetSocketAddress address) {
        String text = String.format(Locale.ROOT, "%08X:%04X",
                ByteBuffer.wrap(address.getAddress().getAddress()).order(ByteOrder.nativeOrder()).getInt(),
                address.getPort());
        return column.equals(text) || column.equals("0000000000000000FFFF0000" + text);
    }
}
