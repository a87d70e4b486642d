package io.meshd.daemon.packets;

import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.netio.tun.TunDevice;
import io.meshd.netio.tun.TunException;
import io.meshd.netio.tun.TunSettings;
import io.meshd.netio.tun.TunWriter;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;

/**
 * The TUN of the mesh, which others may remove while threads read and write it.
 *
 * <p>When the device is gone, {@link #reopen} replaces it, and readers and writers continue with the new one.
 * Thread-safe.
 */
public final class MeshInterface implements MeshLink, AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.meshd.netio");

    private volatile TunSettings settings;
    private volatile TunDevice device;
    private volatile boolean closed;
    private boolean isPersistent;

    private MeshInterface(TunSettings settings, TunDevice device) {
        this.settings = settings;
        this.device = device;
    }

    public static MeshInterface open(TunSettings settings) throws IOException {
        return new MeshInterface(settings, TunDevice.open(settings));
    }

    /** Advice for the operator when the interface could not be opened. */
    public static String whatToDo(TunException.Reason reason) {
        return switch (reason) {
            case NOT_PERMITTED -> ": run as root, or restore the usual permissions with `chmod 666 /dev/net/tun`"
                    + TunException.PROXMOX;
            case BUSY -> ": stop that process, or choose another tun.name";
            case NAME_TAKEN, BAD_NAME -> ": choose another tun.name";
            case NO_DEVICE_NODE, GONE, OTHER -> "";
        };
    }

    @Override
    public String name() {
        return settings.name();
    }

    @Override
    public int index() {
        return device.interfaceIndex();
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    public TunDevice device() {
        return device;
    }

    @Override
    public synchronized void mtu(int bytes) throws IOException {
        settings = new TunSettings(settings.name(), bytes, settings.offload());
        if (!closed) {
            try (Netlink netlink = Netlink.open()) {
                netlink.setMtu(index(), bytes);
            }
        }
    }

    /** Replaces a device that was removed from outside; returns false if this interface is closed. */
    public synchronized boolean reopen(TunDevice gone) throws IOException {
        if (closed) {
            return false;
        }
        if (device == gone) {
            gone.close();
            device = TunDevice.open(settings);
            device.stay(isPersistent);
        }
        return true;
    }

    @Override
    public synchronized void setPersistent(boolean persistent) throws IOException {
        if (!closed) {
            device.stay(persistent);
            isPersistent = persistent;
        }
    }

    /** Creates a writer for one thread. */
    public InterfaceWriter newWriter() {
        return new Writer();
    }

    @Override
    public synchronized void close() {
        try {
            // Also removes an interface that an earlier daemon left, whatever happened to its routes.
            device.stay(isPersistent);
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING, "cannot remove the interface {0}: {1}", settings.name(),
                    e.getMessage());
        }
        closed = true;
        device.close();
    }

    private final class Writer implements InterfaceWriter {
        private TunDevice mine = device;
        private TunWriter writer = mine.newWriter();

        @Override
        public void write(PacketBatch packets) throws IOException {
            TunDevice current = device;
            if (current != mine) {
                mine = current;
                writer = current.newWriter();
            }
            try {
                writer.write(packets);
            } catch (ClosedChannelException e) {
                // Between a device and its successor packets are lost, as on any interface that goes down.
                if (closed) {
                    throw e;
                }
            } catch (TunException _) {
                // The reader gets the same error and replaces the device.
                return;
            }
        }
    }
}
