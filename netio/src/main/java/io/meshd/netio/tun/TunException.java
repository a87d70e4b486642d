package io.meshd.netio.tun;

import io.meshd.netio.Errno;
import java.io.IOException;

/** Reports that a TUN cannot be opened or no longer exists. The message says what to do. */
public final class TunException extends IOException {
    /** Ends an advice. Proxmox creates the device anew at each start of a container, by default only for root. */
    public static final String PROXMOX = "; for a Proxmox container, run `pct set ID --dev0 /dev/net/tun,mode=0666`"
            + " on its host";

    private static final long serialVersionUID = 1L;

    /** What is wrong. */
    public enum Reason {
        /** The kernel allows no interface of this name. */
        BAD_NAME,
        /** There is no /dev/net/tun. */
        NO_DEVICE_NODE,
        /** The process lacks CAP_NET_ADMIN, or may not open /dev/net/tun. */
        NOT_PERMITTED,
        /** An interface of this name exists and is no TUN. */
        NAME_TAKEN,
        /** Another process has this TUN. */
        BUSY,
        /** The interface was removed while in use. */
        GONE,
        /** Anything else; the message has the error. */
        OTHER
    }

    private final Reason reason;

    TunException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** What is wrong. */
    public Reason reason() {
        return reason;
    }

    public static TunException opening(String path, int errno) {
        return switch (errno) {
            case Errno.ENOENT, Errno.ENODEV, Errno.ENXIO -> new TunException(Reason.NO_DEVICE_NODE,
                    "cannot open " + path + ": there is no TUN driver here: run `modprobe tun`, or start the "
                            + "container with --device " + path + PROXMOX);
            case Errno.EPERM, Errno.EACCES -> new TunException(Reason.NOT_PERMITTED,
                    "cannot open " + path + ": " + Errno.text(errno));
            default -> new TunException(Reason.OTHER, "cannot open " + path + ": " + Errno.text(errno));
        };
    }

    public static TunException creating(String name, int errno) {
        String attempted = "cannot create the interface " + name + ": ";
        return switch (errno) {
            case Errno.EPERM -> new TunException(Reason.NOT_PERMITTED,
                    attempted + "CAP_NET_ADMIN is missing");
            case Errno.EBUSY -> new TunException(Reason.BUSY, attempted + "another process uses it");
            case Errno.EINVAL, Errno.EEXIST -> new TunException(Reason.NAME_TAKEN,
                    attempted + "another interface has this name");
            default -> new TunException(Reason.OTHER, attempted + Errno.text(errno));
        };
    }

    static TunException gone(String name) {
        return new TunException(Reason.GONE, "the interface " + name + " was removed");
    }
}
