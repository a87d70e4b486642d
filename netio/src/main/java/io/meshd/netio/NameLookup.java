package io.meshd.netio;

import com.sun.jna.Pointer;
import java.lang.ref.Reference;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Looks names up by getaddrinfo(3), as other programs of the host do, with the present nsswitch.conf, hosts and
 * resolv.conf.
 *
 * <p>{@link InetAddress#getAllByName} caches answers and failures for some time, and lets all callers that ask for the
 * same name wait for the first lookup.
 */
public final class NameLookup {
    /** Limit on the addresses of one name, so that a hostile answer cannot fill the memory. No caller needs more. */
    public static final int ADDRESSES_MAX = 64;

    // struct addrinfo on 64-bit Linux, the same in glibc and musl.
    private static final int SIZE = 48;
    private static final int FAMILY = 4;
    private static final int SOCKET_TYPE = 8;
    private static final int ADDRESS = 24;
    private static final int NEXT = 40;

    private static final int SOCK_DGRAM = 2;
    private static final int EAI_AGAIN = -3;

    private NameLookup() {}

    /**
     * Returns the addresses of a name, in the order in which to try them. Waits for name servers, half a minute or more
     * if they do not answer.
     *
     * @throws UnknownHostException if there are none; its message is the reason
     */
    public static List<InetAddress> lookUp(String name) throws UnknownHostException {
        byte[] text = name.getBytes(StandardCharsets.UTF_8);
        if (name.isEmpty() || name.indexOf('\0') >= 0) {
            throw new UnknownHostException("it is not a valid name");
        }
        if (!NativeAccess.isAvailable()) {
            return byJdk(name);
        }
        NativeMemory words = new NativeMemory(text.length + 1);
        words.buffer.put(0, text);
        // Asks for one result for each address instead of one for each type of socket.
        NativeMemory hints = new NativeMemory(SIZE);
        hints.buffer.putInt(SOCKET_TYPE, SOCK_DGRAM);
        NativeMemory result = new NativeMemory(Long.BYTES);
        int error;
        try {
            error = Libc.getaddrinfo(words.address, 0, hints.address, result.address);
        } finally {
            Reference.reachabilityFence(words);
            Reference.reachabilityFence(hints);
        }
        if (error != 0) {
            throw new UnknownHostException(error == EAI_AGAIN ? "no name server answers" : "it has no address");
        }
        long first = result.buffer.getLong(0);
        try {
            return addresses(first);
        } finally {
            Libc.freeaddrinfo(first);
        }
    }

    private static List<InetAddress> addresses(long first) {
        List<InetAddress> addresses = new ArrayList<>();
        for (long at = first; at != 0 && addresses.size() < ADDRESSES_MAX; at = new Pointer(at).getLong(NEXT)) {
            Pointer info = new Pointer(at);
            boolean isV6 = info.getInt(FAMILY) == Libc.AF_INET6;
            ByteBuffer address = new Pointer(info.getLong(ADDRESS))
                    .getByteBuffer(0, isV6 ? SocketAddresses.V6_SIZE : SocketAddresses.V4_SIZE)
                    .order(ByteOrder.nativeOrder());
            addresses.add(SocketAddresses.address(isV6, SocketAddresses.high(address, 0, isV6),
                    SocketAddresses.low(address, 0, isV6), SocketAddresses.scope(address, 0, isV6)));
        }
        return List.copyOf(addresses);
    }

    private static List<InetAddress> byJdk(String name) throws UnknownHostException {
        try {
            return Stream.of(InetAddress.getAllByName(name)).limit(ADDRESSES_MAX).toList();
        } catch (UnknownHostException _) {
            throw new UnknownHostException("it has no address, or no name server answers");
        }
    }
}
