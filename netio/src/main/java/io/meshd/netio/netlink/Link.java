package io.meshd.netio.netlink;

import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Set;

/**
 * A network interface.
 *
 * @param index its number
 * @param name  its name
 * @param flags IFF_* of linux/if.h
 * @param mtu   in bytes
 * @param kind  "tun", "veth", "wireguard", …; empty for hardware
 * @param type  ARPHRD_* of linux/if_arp.h: the type of its link layer
 */
public record Link(int index, String name, int flags, int mtu, String kind, int type) {
    private static final int ARPHRD_ETHER = 1;
    private static final int ARPHRD_NONE = 0xfffe;
    /** Types of the kernel's tunnels: IPv4 and IPv6 in IPv4, both in IPv6, GRE over either. */
    private static final Set<Integer> ARPHRD_TUNNELS = Set.of(768, 769, 776, 778, 823);

    private static final int IFF_UP = 0x1;
    private static final int IFF_LOOPBACK = 0x8;
    private static final int IFF_POINTOPOINT = 0x10;
    private static final int IFF_RUNNING = 0x40;
    private static final int IFF_MULTICAST = 0x1000;
    private static final int IFF_LOWER_UP = 0x10000;

    /** Whether it is switched on. */
    public boolean isUp() {
        return (flags & IFF_UP) != 0;
    }

    /** Whether it can carry packets now: it is switched on and, for example, has a cable plugged in. */
    public boolean isRunning() {
        return (flags & IFF_RUNNING) != 0;
    }

    /**
     * Whether it has a carrier; for a TUN device, whether a program has it open. The kernel changes this at once, but
     * {@link #isRunning} up to a second later.
     */
    public boolean hasCarrier() {
        return (flags & IFF_LOWER_UP) != 0;
    }

    public boolean isLoopback() {
        return (flags & IFF_LOOPBACK) != 0;
    }

    /** Whether it leads to one other host, as tunnels and dial-up lines do. */
    public boolean isPointToPoint() {
        return (flags & IFF_POINTOPOINT) != 0;
    }

    /** Whether it supports multicast, which discovery in a local network needs. */
    public boolean isMulticast() {
        return (flags & IFF_MULTICAST) != 0;
    }

    /**
     * Whether it carries its packets inside other packets, as a VPN does. Modems may have no link layer either, but
     * they are hardware and have no {@code kind}. Dial-up lines have a link layer.
     */
    public boolean isTunnel() {
        return ARPHRD_TUNNELS.contains(type) || (type == ARPHRD_NONE && !kind.isEmpty());
    }

    public boolean isTun() {
        return kind.equals("tun");
    }

    /** Describes an interface as far as the JDK knows it. One that leads to a single host counts as a tunnel. */
    static Link of(NetworkInterface device) throws SocketException {
        boolean isTunnel = device.isPointToPoint();
        int flags = (device.isUp() ? IFF_UP | IFF_RUNNING | IFF_LOWER_UP : 0) | (device.isLoopback() ? IFF_LOOPBACK : 0)
                | (isTunnel ? IFF_POINTOPOINT : 0) | (device.supportsMulticast() ? IFF_MULTICAST : 0);
        return new Link(device.getIndex(), device.getName(), flags, device.getMTU(), isTunnel ? "tun" : "",
                isTunnel ? ARPHRD_NONE : ARPHRD_ETHER);
    }
}
