package io.meshd.netio.tun;

/** Which packets larger than the MTU the kernel's TUN driver exchanges with this program. */
public enum TunOffload {
    /** None: each read and each write is one complete packet. */
    NONE,
    /** TCP over IPv4 and IPv6, in packets of up to 64 KiB. */
    TCP,
    /** Also UDP (Linux 6.2 and later). */
    TCP_AND_UDP
}
