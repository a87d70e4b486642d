package io.meshd.nat.dht;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Set;

/**
 * The IPv4 networks from which libtorrent's nodes drop all queries, by its default {@code dht_ignore_dark_internet}.
 * They were unused once. Cloud providers have some of them now.
 */
public final class IgnoredNetworks {
    /** So many copies of a slot are kept on nodes with other programs, if a lookup finds any. */
    static final int OTHER_COPIES = 2;
    private static final Set<Integer> FIRST_BYTES = Set.of(3, 6, 7, 9, 11, 19, 21, 22, 25, 26, 28, 29, 30, 33, 34, 48,
            56);

    private IgnoredNetworks() {}

    public static boolean contain(InetAddress address) {
        return address instanceof Inet4Address && FIRST_BYTES.contains(Byte.toUnsignedInt(address.getAddress()[0]));
    }
}
