package io.meshd.netio.tun;

import io.meshd.netio.Errno;
import io.meshd.netio.NativeFd;
import io.meshd.netio.PacketIo;
import io.meshd.protocol.ip.DeferredChecksum;
import java.io.IOException;

/**
 * Writes packets to the host through a TUN, with consecutive packets of one flow in one system call.
 *
 * <p>Belongs to one thread; several writers of one device may work at the same time.
 */
public final class TunWriter {
    private static final int MAX_PACKET = 65_535;

    private final NativeFd fd;
    private final String name;
    private final boolean hasHeader;
    private final Coalescer coalescer;
    private long written;
    private long writes;
    private long refused;

    TunWriter(NativeFd fd, String name, boolean hasHeader, TunOffload offload) {
        this.fd = fd;
        this.name = name;
        this.hasHeader = hasHeader;
        boolean tcp = offload != TunOffload.NONE;
        boolean udp = offload == TunOffload.TCP_AND_UDP;
        coalescer = new Coalescer(hasHeader, tcp, udp, this::write);
    }

    /**
     * Writes all packets of the batch. Packets that the host refuses (interface down, no memory, not an IP packet) are
     * counted and cause no exception.
     *
     * @throws TunException if the interface was removed
     * @throws java.nio.channels.ClosedChannelException if the device is closed
     */
    public void write(PacketBatch batch) throws IOException {
        fd.acquire();
        try {
            byte[] arena = batch.arena();
            for (int i = 0; i < batch.count(); i++) {
                int length = batch.length(i);
                if (length == 0 || length > MAX_PACKET) {
                    refused++;
                } else {
                    if (!hasHeader) {
                        DeferredChecksum.complete(arena, batch.offset(i), length);
                    }
                    coalescer.offer(arena, batch.offset(i), length);
                }
            }
            coalescer.flush();
        } finally {
            fd.release();
        }
    }

    /** Number of packets that the host accepted. */
    public long packetsWritten() {
        return written;
    }

    /** Number of system calls. */
    public long writes() {
        return writes;
    }

    /** Number of packets that the host refused. */
    public long packetsRefused() {
        return refused;
    }

    private void write(SuperPacket superPacket) throws IOException {
        writes++;
        for (;;) {
            long result = PacketIo.write(fd.number(), superPacket.address(), superPacket.bytes());
            if (result >= 0) {
                written += superPacket.count();
                return;
            }
            int errno = (int) -result;
            if (errno == Errno.EBADFD) {
                throw TunException.gone(name);
            }
            if (errno != Errno.EINTR) {
                refused += superPacket.count();
                if (errno == Errno.EINVAL && superPacket.count() > 1) {
                    coalescer.refused(superPacket.isUdp());
                }
                return;
            }
        }
    }
}
