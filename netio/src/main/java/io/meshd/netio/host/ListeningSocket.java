package io.meshd.netio.host;

import io.meshd.identity.IpAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** A socket of this network namespace that accepts connections or datagrams; see proc_net(5). */
public record ListeningSocket(IpAddress address, int port, String inode) {
    private static final int LOCAL_ADDRESS = 1;
    private static final int STATE = 3;
    private static final int INODE = 9;
    private static final String LISTEN = "0A";

    /** Empty on other systems than Linux. */
    public static List<ListeningSocket> all(boolean isUdp) {
        List<ListeningSocket> all = new ArrayList<>();
        for (String table : isUdp ? List.of("udp", "udp6") : List.of("tcp", "tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of("/proc/net", table))) {
                lines.skip(1).filter(line -> isUdp || line.contains(" " + LISTEN + " "))
                        .map(line -> line.strip().split("\\s+"))
                        .filter(words -> words.length > INODE && (isUdp || words[STATE].equals(LISTEN)))
                        .forEach(words -> all.add(new ListeningSocket(parse(words[LOCAL_ADDRESS]),
                                HexFormat.fromHexDigits(words[LOCAL_ADDRESS].split(":", 2)[1]), words[INODE])));
            } catch (IOException | UncheckedIOException _) {
                // A kernel without IPv6 has only one table.
            }
        }
        return all;
    }

    /** The kernel prints words of 32 bits in the host's order. Java's IPv4 sockets have mapped addresses. */
    private static IpAddress parse(String place) {
        ByteBuffer bytes = ByteBuffer.allocate(place.indexOf(':') / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; bytes.hasRemaining(); at += 2 * Integer.BYTES) {
            bytes.putInt(HexFormat.fromHexDigits(place, at, at + 2 * Integer.BYTES));
        }
        IpAddress address = IpAddress.of(bytes.array());
        return address.isV6() && address.high() == 0 && address.low() >>> Integer.SIZE == 0xffff
                ? new IpAddress(false, 0, address.low() & 0xffff_ffffL)
                : address;
    }
}
