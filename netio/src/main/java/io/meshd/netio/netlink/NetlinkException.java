package io.meshd.netio.netlink;

import io.meshd.netio.Errno;
import java.io.IOException;

/** Reports a failed request to the kernel's network configuration: what was attempted, and why it failed. */
public final class NetlinkException extends IOException {
    private static final long serialVersionUID = 1L;

    private final int errno;

    /** {@code kernelText} is the kernel's own explanation; empty if there is none. */
    public NetlinkException(String attempted, int errno, String kernelText) {
        super(attempted + ": " + (kernelText.isEmpty() ? "" : kernelText + ": ") + Errno.text(errno));
        this.errno = errno;
    }

    /** The error number of Linux. */
    public int errno() {
        return errno;
    }

    /** Whether the object to remove or change does not exist. */
    public boolean isMissing() {
        return errno == Errno.ESRCH || errno == Errno.ENOENT || errno == Errno.ENODEV
                || errno == Errno.EADDRNOTAVAIL || errno == Errno.ENXIO;
    }

    /**
     * Whether the kernel does not have the address family, as after a boot with ipv6.disable=1. It refuses rules by
     * EAFNOSUPPORT, addresses and routes by EOPNOTSUPP.
     */
    boolean isFamilyMissing() {
        return errno == Errno.EAFNOSUPPORT || errno == Errno.EOPNOTSUPP;
    }

    /** Whether the object to add exists already. */
    public boolean isPresent() {
        return errno == Errno.EEXIST;
    }

    /** Whether another socket has the port that an interface needs. */
    public boolean isPortTaken() {
        return errno == Errno.EADDRINUSE;
    }

    /** Whether a part of the answer was lost because the receive buffer was full. */
    boolean isOverrun() {
        return errno == Errno.ENOBUFS;
    }

    /** Whether the process lacks CAP_NET_ADMIN. This is not EACCES, by which the kernel reports that IPv6 is off. */
    public boolean isForbidden() {
        return errno == Errno.EPERM;
    }
}
