package io.meshd.netio.tun;

import io.meshd.netio.DescriptorPoll;
import io.meshd.netio.Errno;
import io.meshd.netio.InterfaceNames;
import io.meshd.netio.Libc;
import io.meshd.netio.NativeFd;
import io.meshd.netio.NativeMemory;
import io.meshd.netio.PacketIo;
import io.meshd.netio.SystemCallException;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetlinkException;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.atomic.LongAdder;

/**
 * Opens a TUN interface and reads the packets that the host sends to it.
 *
 * <p>One thread reads; each thread that writes has its own {@link TunWriter}. Closing removes the interface, unless it
 * was made persistent.
 */
public final class TunDevice implements AutoCloseable {
    private static final String DEVICE = "/dev/net/tun";
    private static final int O_RDWR_NONBLOCK_CLOEXEC = 0x2 | 0x800 | 0x80000;

    private static final long TUNSETIFF = 0x400454caL;
    private static final long TUNSETPERSIST = 0x400454cbL;
    private static final long TUNSETOFFLOAD = 0x400454d0L;
    private static final long TUNSETVNETHDRSZ = 0x400454d8L;
    private static final short IFF_TUN_NO_PI = 0x0001 | 0x1000;
    private static final short IFF_VNET_HDR = 0x4000;
    private static final int TUN_F_CSUM_TSO4_TSO6 = 0x01 | 0x02 | 0x04;
    private static final int TUN_F_USO4_USO6 = 0x20 | 0x40;
    private static final int IFREQ_SIZE = 40;
    private static final int IFREQ_FLAGS = 16;
    /** Room for the largest packet that a TUN returns, with its header. */
    private static final int READ_BYTES = VirtioNetHeader.SIZE + 65_535 + 64;

    private final NativeFd fd;
    private final String name;
    private final int interfaceIndex;
    private final TunOffload offload;
    private final boolean hasHeader;
    private final DescriptorPoll descriptorPoll;
    private final NativeMemory memory = new NativeMemory(READ_BYTES);
    private final Segmenter segmenter;
    private final LongAdder unreadable = new LongAdder();
    /** Whether no packet was left at the last read. */
    private boolean isDrained;
    /** Whether the last packet came alone. Then none waits now either, and a read would be in vain. */
    private boolean isQuiet;

    private TunDevice(NativeFd fd, TunSettings settings, TunOffload offload, boolean hasHeader) throws IOException {
        this.fd = fd;
        this.name = settings.name();
        this.offload = offload;
        this.hasHeader = hasHeader;
        this.segmenter = new Segmenter(memory.buffer, hasHeader);
        try (Netlink netlink = Netlink.open()) {
            Link link = netlink.link(name);
            if (link == null) {
                throw TunException.gone(name);
            }
            interfaceIndex = link.index();
            netlink.setMtu(interfaceIndex, settings.mtu());
            withoutLinkLocal(netlink);
        }
        this.descriptorPoll = new DescriptorPoll(fd);
    }

    private void withoutLinkLocal(Netlink netlink) throws IOException {
        try {
            netlink.disableLinkLocal(interfaceIndex);
        } catch (NetlinkException e) {
            // If IPv6 is off, there is no link-local address to disable.
            if (e.isForbidden()) {
                throw e;
            }
        }
    }

    /**
     * Creates the interface, or attaches to a persistent TUN of this name. A new interface has the configured MTU, no
     * addresses, and is down; use {@link Netlink} to configure the rest.
     */
    public static TunDevice open(TunSettings settings) throws IOException {
        String problem = InterfaceNames.problem(settings.name());
        if (problem != null) {
            throw new TunException(TunException.Reason.BAD_NAME, problem);
        }
        int number = Libc.open(DEVICE, O_RDWR_NONBLOCK_CLOEXEC);
        if (number < 0) {
            throw TunException.opening(DEVICE, Errno.last());
        }
        NativeFd fd = NativeFd.owning(number);
        try {
            boolean hasHeader = attach(number, settings);
            TunOffload offload = hasHeader ? negotiate(number) : TunOffload.NONE;
            return new TunDevice(fd, settings, offload, hasHeader);
        } catch (IOException | RuntimeException e) {
            fd.close();
            throw e;
        }
    }

    /** Creates the interface; returns true if packets will have a virtio_net_hdr. */
    private static boolean attach(int number, TunSettings settings) throws IOException {
        NativeMemory request = new NativeMemory(IFREQ_SIZE);
        for (int i = 0; i < settings.name().length(); i++) {
            request.buffer.put(i, (byte) settings.name().charAt(i));
        }
        short flags = settings.offload() ? (short) (IFF_TUN_NO_PI | IFF_VNET_HDR) : IFF_TUN_NO_PI;
        request.buffer.putShort(IFREQ_FLAGS, flags);
        try {
            if (Libc.ioctl(number, TUNSETIFF, request.address) != 0) {
                throw TunException.creating(settings.name(), Errno.last());
            }
            if (!settings.offload()) {
                return false;
            }
            request.buffer.putInt(0, VirtioNetHeader.SIZE);
            if (Libc.ioctl(number, TUNSETVNETHDRSZ, request.address) != 0) {
                throw new SystemCallException("set the header size of TUN interface " + settings.name(), Errno.last());
            }
            return true;
        } finally {
            Reference.reachabilityFence(request);
        }
    }

    private static TunOffload negotiate(int number) {
        if (Libc.ioctl(number, TUNSETOFFLOAD, TUN_F_CSUM_TSO4_TSO6 | TUN_F_USO4_USO6) == 0) {
            return TunOffload.TCP_AND_UDP;
        }
        return Libc.ioctl(number, TUNSETOFFLOAD, TUN_F_CSUM_TSO4_TSO6) == 0 ? TunOffload.TCP : TunOffload.NONE;
    }

    public String name() {
        return name;
    }

    /** Index of the interface, for {@link Netlink}. */
    public int interfaceIndex() {
        return interfaceIndex;
    }

    /** The offloads that the kernel accepted. */
    public TunOffload offload() {
        return offload;
    }

    /** Sets whether the interface, with its addresses and routes, remains if this program ends without closing it. */
    public void stay(boolean yes) throws IOException {
        if (!fd.tryAcquire()) {
            return;
        }
        try {
            // EBADFD means that the interface was removed. The reader thread reports that.
            if (Libc.ioctl(fd.number(), TUNSETPERSIST, yes ? 1 : 0) != 0 && Errno.last() != Errno.EBADFD) {
                throw new SystemCallException("make TUN interface " + name + " persistent", Errno.last());
            }
        } finally {
            fd.release();
        }
    }

    /** Number of packets from the kernel that were malformed or did not fit into a batch. */
    public long unreadablePackets() {
        return unreadable.sum();
    }

    /** Creates a writer, for one thread. */
    public TunWriter newWriter() {
        return new TunWriter(fd, name, hasHeader, offload);
    }

    /**
     * Empties the batch, waits for packets and adds those that are ready. It stops after the segments of the first
     * super-packet. The next call returns what does not fit.
     *
     * @param beforeWait runs when no packet is ready, before this method waits for one
     * @param timeoutMillis -1 for no limit
     * @return the number of packets, 0 after the timeout; -1 if the device is closed
     * @throws TunException if the interface was removed
     */
    public int read(PacketBatch batch, Runnable beforeWait, int timeoutMillis) throws IOException {
        batch.clear();
        if (segmenter.isPending()) {
            emit(batch);
            if (!batch.isEmpty()) {
                return batch.count();
            }
        }
        if (!fd.tryAcquire()) {
            return -1;
        }
        try {
            return fill(batch, beforeWait, timeoutMillis);
        } catch (ClosedChannelException e) {
            return -1;
        } finally {
            fd.release();
        }
    }

    private int fill(PacketBatch batch, Runnable beforeWait, int timeoutMillis) throws IOException {
        if (isDrained) {
            beforeWait.run();
        }
        if (isQuiet && !descriptorPoll.await(timeoutMillis)) {
            return isClosed() ? -1 : 0;
        }
        isDrained = false;
        isQuiet = false;
        boolean hasWaited = false;
        for (;;) {
            long length = PacketIo.read(fd.number(), memory.address, memory.size);
            if (length < 0) {
                if (!batch.isEmpty()) {
                    // If there is another reason than that nothing waits, the next call meets it again.
                    isDrained = true;
                    isQuiet = batch.count() == 1;
                    return batch.count();
                }
                if (!hasWaited) {
                    // Almost always because nothing is ready.
                    beforeWait.run();
                    if (!descriptorPoll.await(timeoutMillis)) {
                        return isClosed() ? -1 : 0;
                    }
                    hasWaited = true;
                    continue;
                }
                length = PacketIo.readAgain(fd.number(), memory.address, memory.size);
            }
            if (length >= 0) {
                if (!segmenter.begin((int) length)) {
                    unreadable.increment();
                    continue;
                }
                boolean whole = emit(batch);
                if (!batch.isEmpty() && (!whole || segmenter.isSuperPacket() || batch.count() == batch.capacity())) {
                    return batch.count();
                }
                continue;
            }
            int errno = (int) -length;
            switch (errno) {
                case Errno.EINTR -> {
                    continue;
                }
                case Errno.EAGAIN -> {
                    if (!descriptorPoll.await(timeoutMillis)) {
                        return isClosed() ? -1 : 0;
                    }
                }
                case Errno.EBADFD -> throw TunException.gone(name);
                default -> throw new SystemCallException("read from TUN interface " + name, errno);
            }
        }
    }

    /**
     * Copies segments into the batch. Drops a packet that does not fit even into an empty batch, because it would block
     * the reader forever.
     */
    private boolean emit(PacketBatch batch) {
        boolean whole = segmenter.emit(batch);
        if (!whole && batch.isEmpty()) {
            segmenter.discard();
            unreadable.increment();
        }
        return whole;
    }

    /** Whether {@link #close()} was called. */
    public boolean isClosed() {
        return fd.isClosed();
    }

    /** Ends the reader and removes the interface. */
    @Override
    public void close() {
        descriptorPoll.close();
    }
}
