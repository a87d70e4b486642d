package io.meshd.netio.host;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.netio.Errno;
import io.meshd.netio.Libc;
import io.meshd.netio.NativeFd;
import io.meshd.netio.NativeMemory;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.StackedLink;
import java.io.File;
import java.io.IOException;
import java.lang.ref.Reference;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/** What the kernel knows for Wake-on-LAN. Hardware addresses are numbers of 48 bits; 0 stands for none. */
public final class WakeOnLan {

    private static final int SOCK_DGRAM_CLOEXEC = 0x8_0002;
    private static final long SIOCETHTOOL = 0x8946;
    private static final int ETHTOOL_GWOL = 5;
    private static final int WAKE_MAGIC = 1 << 5;
    private static final int IFNAMSIZ = 16;
    private static final int IFREQ_BYTES = 40;
    private static final int WOLINFO_BYTES = 20;
    private static final int SUPPORTED_AT = 4;
    private static final int WOLOPTS_AT = 8;
    private static final int EOPNOTSUPP = 95;
    private static final Pattern ARP_LINE = Pattern.compile("([0-9.]+) +\\S+ +\\S+ +([0-9a-f:]{17}) .*");

    private WakeOnLan() {}

    /** Whether a network card reacts to magic packets; the most promising first. */
    public enum Arming {
        ARMED,
        /** The kernel tells it only with CAP_NET_ADMIN, and for Wi-Fi not in this way. */
        UNKNOWN,
        OFF,
        UNSUPPORTED;

        public boolean isUnarmed() {
            return this == OFF || this == UNSUPPORTED;
        }
    }

    /** A network card, with the addresses that it may wait for. */
    public record Card(String name, Arming arming, List<Long> addresses) {}

    /** The cards by which an interface can be woken, the most promising first; at least one. */
    public static List<Card> cards(Link link) {
        List<Card> cards;
        try (Netlink netlink = Netlink.open()) {
            cards = StackedLink.cards(link.index(), StackedLink.all(netlink)).stream()
                    .map(one -> new Card(one.link().name(), arming(one.link()), one.addresses()))
                    .sorted(Comparator.comparing(Card::arming)).toList();
        } catch (IOException _) {
            cards = List.of();
        }
        return cards.isEmpty() ? List.of(new Card(link.name(), Arming.UNKNOWN, List.of(hardwareAddress(link)))) : cards;
    }

    private static Arming arming(Link link) {
        int socket = Libc.socket(Libc.AF_INET, SOCK_DGRAM_CLOEXEC, 0);
        if (socket < 0) {
            return Arming.UNKNOWN;
        }
        NativeMemory request = new NativeMemory(IFREQ_BYTES + WOLINFO_BYTES);
        try (NativeFd _ = NativeFd.owning(socket)) {
            request.buffer.put(0, Arrays.copyOf(link.name().getBytes(UTF_8), IFNAMSIZ - 1))
                    .putLong(IFNAMSIZ, request.address + IFREQ_BYTES).putInt(IFREQ_BYTES, ETHTOOL_GWOL);
            if (Libc.ioctl(socket, SIOCETHTOOL, request.address) < 0) {
                return Errno.last() == EOPNOTSUPP && !new File("/sys/class/net/" + link.name(), "phy80211").exists()
                        ? Arming.UNSUPPORTED
                        : Arming.UNKNOWN;
            }
            if ((request.buffer.getInt(IFREQ_BYTES + WOLOPTS_AT) & WAKE_MAGIC) != 0) {
                return Arming.ARMED;
            }
            return (request.buffer.getInt(IFREQ_BYTES + SUPPORTED_AT) & WAKE_MAGIC) == 0
                    ? Arming.UNSUPPORTED
                    : Arming.OFF;
        } finally {
            Reference.reachabilityFence(request);
        }
    }

    private static long hardwareAddress(Link link) {
        try {
            NetworkInterface device = NetworkInterface.getByIndex(link.index());
            byte[] address = device == null ? null : device.getHardwareAddress();
            return address == null || address.length != 6 ? 0 : new BigInteger(1, address).longValue();
        } catch (SocketException _) {
            return 0;
        }
    }

    /** The hardware address of an IPv4 neighbour with which this host has spoken. */
    public static long hardwareAddress(InetAddress neighbour) {
        try {
            return Files.readAllLines(Path.of("/proc/net/arp"), ISO_8859_1).stream().map(ARP_LINE::matcher)
                    .filter(line -> line.matches() && line.group(1).equals(neighbour.getHostAddress()))
                    .mapToLong(line -> HexFormat.fromHexDigitsToLong(line.group(2).replace(":", ""))).max().orElse(0);
        } catch (IOException _) {
            return 0;
        }
    }
}
