package io.meshd.netio;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Holds received datagrams in one array, after splitting those that the kernel joined (UDP_GRO).
 *
 * <p>A batch has a fixed capacity and is reused. It belongs to one reader thread and one address family; the thread may
 * use it for several sockets in turn.
 */
public final class DatagramBatch {
    /** More than the kernel joins into one buffer (64, newer kernels 128). */
    private static final int MAX_DATAGRAMS = 256;
    /**
     * Room for the largest results of four calls of recvmsg(2). A sender's super-packet is a little more than one, and
     * only parts in the same batch are joined again for the TUN.
     */
    private static final int ARENA_BYTES = 4 * 65_536;
    private static final int RECEIVE_BYTES = 65_536;
    /** No datagram waits longer than this. A greater age means that the wall clock was set meanwhile. */
    private static final long WAIT_NANOS_MAX = 10_000_000_000L;

    private final boolean isV6;
    /** Whether a datagram came by IPv4 to an IPv6 socket of the JDK, which always has both families. */
    private final boolean[] mapped = new boolean[MAX_DATAGRAMS];
    private final byte[] arena = new byte[ARENA_BYTES];
    private final int[] offsets = new int[MAX_DATAGRAMS];
    private final int[] lengths = new int[MAX_DATAGRAMS];
    private final long[] sourceHighs = new long[MAX_DATAGRAMS];
    private final long[] sourceLows = new long[MAX_DATAGRAMS];
    private final int[] sourcePorts = new int[MAX_DATAGRAMS];
    private final int[] sourceScopes = new int[MAX_DATAGRAMS];
    private final long[] localHighs = new long[MAX_DATAGRAMS];
    private final long[] localLows = new long[MAX_DATAGRAMS];
    private final int[] interfaces = new int[MAX_DATAGRAMS];
    private final byte[] trafficClasses = new byte[MAX_DATAGRAMS];
    private final long[] arrivals = new long[MAX_DATAGRAMS];
    private final SourceCache sources;
    private final NativeMemory content = new NativeMemory(RECEIVE_BYTES);
    private final MessageHeader header = new MessageHeader(content);
    private final ControlMessages control = new ControlMessages();
    private @Nullable SourceCache mappedSources;
    private int count;
    private int used;

    DatagramBatch(boolean isV6) {
        this.isV6 = isV6;
        this.sources = new SourceCache(isV6);
    }

    void clear() {
        count = 0;
        used = 0;
    }

    /** Whether the largest possible result of one recvmsg(2) still fits. */
    boolean hasRoom() {
        return count <= MAX_DATAGRAMS / 2 && ARENA_BYTES - used >= 65_536;
    }

    /**
     * Calls recvmsg(2) once and returns the length, or -1 for an error. The next call overwrites what the caller does
     * not {@link #take}.
     */
    long recvmsg(int fd) {
        header.beforeReceive();
        return PacketIo.recvmsg(fd, header.address());
    }

    /** Does the same after an error, and returns its negative number. */
    long recvmsgAgain(int fd) {
        header.beforeReceive();
        return PacketIo.recvmsgAgain(fd, header.address());
    }

    /** Whether the datagram that was just received is usable: neither empty nor truncated. */
    boolean isWhole(int length) {
        // Joined datagrams cannot be split without the control message that contains their size.
        return length > 0 && (header.flags() & (MessageHeader.MSG_TRUNC | MessageHeader.MSG_CTRUNC)) == 0;
    }

    /** Adds the result of the last {@link #recvmsg} to the batch. */
    void take(int length) {
        ByteBuffer buffer = header.buffer();
        control.read(buffer, MessageHeader.CONTROL_AT, (int) buffer.getLong(MessageHeader.CONTROL_LENGTH));
        content.buffer.get(0, arena, used, length);
        int segmentSize = control.segmentSize > 0 ? control.segmentSize : length;
        int at = MessageHeader.ADDRESS_AT;
        long high = SocketAddresses.high(buffer, at, isV6);
        long low = SocketAddresses.low(buffer, at, isV6);
        int port = SocketAddresses.port(buffer, at);
        int scope = SocketAddresses.scope(buffer, at, isV6);

        // Datagrams that do not fit are dropped, as UDP allows. The kernel joins no more than there is room for.
        for (int done = 0; done < length && count < MAX_DATAGRAMS; done += segmentSize) {
            offsets[count] = used + done;
            lengths[count] = Math.min(segmentSize, length - done);
            sourceHighs[count] = high;
            sourceLows[count] = low;
            sourcePorts[count] = port;
            sourceScopes[count] = scope;
            localHighs[count] = control.localHigh;
            localLows[count] = control.localLow;
            interfaces[count] = control.interfaceIndex;
            trafficClasses[count] = (byte) control.trafficClass;
            arrivals[count] = control.arrivedNanos;
            count++;
        }
        used += length;
    }

    /** Adds the next datagram of a channel, unless it is empty. Returns false if none waits. */
    boolean receive(DatagramChannel channel) throws IOException {
        if (!(channel.receive(content.buffer.clear()) instanceof InetSocketAddress source)) {
            return false;
        }
        int length = content.buffer.position();
        if (length > 0) {
            InetAddress address = source.getAddress();
            content.buffer.get(0, arena, used, length);
            offsets[count] = used;
            lengths[count] = length;
            mapped[count] = isV6 && !SocketAddresses.isV6(address);
            if (mapped[count] && mappedSources == null) {
                mappedSources = new SourceCache(false);
            }
            sourceHighs[count] = SocketAddresses.high(address);
            sourceLows[count] = SocketAddresses.low(address);
            sourcePorts[count] = source.getPort();
            sourceScopes[count] = address instanceof Inet6Address v6 ? v6.getScopeId() : 0;
            count++;
            used += length;
        }
        return true;
    }

    /** The array that holds all datagrams. The reader may decrypt them in place. */
    public byte[] arena() {
        return arena;
    }

    /** Number of datagrams. */
    public int count() {
        return count;
    }

    public boolean isEmpty() {
        return count == 0;
    }

    /** The family of the addresses of datagram {@code index}. */
    boolean isV6(int index) {
        return isV6 && !mapped[index];
    }

    /** The family of the sockets that this batch is for. */
    public boolean isV6() {
        return isV6;
    }

    /** Where datagram {@code index} begins in the arena. */
    public int offset(int index) {
        return offsets[checked(index)];
    }

    /** Length of datagram {@code index} in bytes; at least 1. */
    public int length(int index) {
        return lengths[checked(index)];
    }

    /** Bytes 0 to 7 of the IPv6 source address; 0 for IPv4. */
    public long sourceHigh(int index) {
        return sourceHighs[checked(index)];
    }

    /** Bytes 8 to 15 of the IPv6 source address, or the 32 bits of the IPv4 one. */
    public long sourceLow(int index) {
        return sourceLows[checked(index)];
    }

    public int sourcePort(int index) {
        return sourcePorts[checked(index)];
    }

    /** The interface of a link-local source address; 0 for other addresses. */
    public int sourceScope(int index) {
        return sourceScopes[checked(index)];
    }

    /** The source as a JDK object; recently seen addresses always return the same object. */
    public InetSocketAddress source(int index) {
        checked(index);
        SourceCache cache = mappedSources != null && mapped[index] ? mappedSources : sources;
        return cache.get(sourceHighs[index], sourceLows[index], sourcePorts[index], sourceScopes[index]);
    }

    /** Whether the kernel reported the local address of the datagram. */
    public boolean hasLocal(int index) {
        return (localHigh(index) | localLow(index)) != 0;
    }

    /** Bytes 0 to 7 of the IPv6 address that the datagram was sent to; 0 for IPv4. */
    public long localHigh(int index) {
        return localHighs[checked(index)];
    }

    /** Bytes 8 to 15 of the IPv6 address that the datagram was sent to, or the 32 bits of the IPv4 one. */
    public long localLow(int index) {
        return localLows[checked(index)];
    }

    /** The address that the datagram was sent to; allocates. */
    public InetAddress local(int index) {
        return SocketAddresses.address(isV6, localHigh(index), localLow(index), 0);
    }

    /** The interface on which it arrived; 0 if unknown. */
    public int interfaceIndex(int index) {
        return interfaces[checked(index)];
    }

    /** The TOS or traffic class byte: 0 to 255. */
    public int trafficClass(int index) {
        return trafficClasses[checked(index)] & 0xff;
    }

    /** How long ago datagram {@code index} reached this host; 0 if unknown. */
    public long ageNanos(int index, BootClock clock) {
        return ageNanos(index, clock.wallNanos());
    }

    /** Like {@link #ageNanos(int, BootClock)}, at a time of {@link BootClock#wallNanos}. */
    public long ageNanos(int index, long wallNanos) {
        long arrived = arrivals[checked(index)];
        long age = arrived == 0 ? 0 : wallNanos - arrived;
        return age < 0 || age > WAIT_NANOS_MAX ? 0 : age;
    }

    /** Returns a copy of datagram {@code index}. */
    public byte[] datagram(int index) {
        return Arrays.copyOfRange(arena, offset(index), offset(index) + length(index));
    }

    private int checked(int index) {
        if (index >= count) {
            throw new IndexOutOfBoundsException("datagram " + index + " of " + count);
        }
        return index;
    }

    /**
     * Caches recently seen source addresses as JDK objects. Datagrams of an active peer then allocate nothing and always
     * have the identical object.
     *
     * <p>The cache has sets of two entries each; a third address in a set replaces the least recently used one. Forged
     * sources can only displace other entries, which are then created again.
     */
    static final class SourceCache {
        private static final int SETS = 512;

        private final @Nullable InetSocketAddress[] objects = new @Nullable InetSocketAddress[2 * SETS];
        private final long[] highs = new long[2 * SETS];
        private final long[] lows = new long[2 * SETS];
        /** The port in the low 16 bits, and the scope above it. */
        private final long[] ends = new long[2 * SETS];
        private final boolean isV6;

        SourceCache(boolean isV6) {
            this.isV6 = isV6;
        }

        InetSocketAddress get(long high, long low, int port, int scope) {
            long end = (long) scope << 16 | port;
            int first = 2 * (int) (hash(high, low, end) & SETS - 1);
            InetSocketAddress found = at(first, high, low, end);
            if (found != null) {
                return found;
            }
            found = at(first + 1, high, low, end);
            if (found == null) {
                found = SocketAddresses.socketAddress(isV6, high, low, port, scope);
            }
            // The most recently used entry comes first.
            objects[first + 1] = objects[first];
            highs[first + 1] = highs[first];
            lows[first + 1] = lows[first];
            ends[first + 1] = ends[first];
            objects[first] = found;
            highs[first] = high;
            lows[first] = low;
            ends[first] = end;
            return found;
        }

        private @Nullable InetSocketAddress at(int slot, long high, long low, long end) {
            return lows[slot] == low && highs[slot] == high && ends[slot] == end ? objects[slot] : null;
        }

        private static long hash(long high, long low, long end) {
            long mixed = (high * 31 + low) * 31 + end;
            mixed *= 0x9e37_79b9_7f4a_7c15L;
            return mixed >>> 48;
        }
    }
}
