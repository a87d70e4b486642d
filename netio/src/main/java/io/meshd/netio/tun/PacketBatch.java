package io.meshd.netio.tun;

import java.util.Arrays;

/**
 * Holds IP packets in one array: {@link TunDevice#read} fills it, and {@link TunWriter#write} writes its packets.
 *
 * <p>A batch has a fixed capacity and is reused. It belongs to one thread.
 */
public final class PacketBatch {
    /** Number of packets in the batch of a TUN reader. A 64 KiB super-packet of 1420-byte packets makes 47. */
    private static final int READ_PACKETS = 128;
    /** Bytes in the batch of a TUN reader: enough for two such super-packets, with the headers of each packet. */
    private static final int READ_ARENA_BYTES = 160 * 1024;

    private static final byte[] NOTHING = {};

    private final byte[] own;
    private final int[] offsets;
    private final int[] lengths;
    private byte[] arena;
    private boolean borrowed;
    private int count;
    private int used;

    /** Creates a batch with its own array. */
    public PacketBatch(int maxPackets, int arenaBytes) {
        this.own = arenaBytes == 0 ? NOTHING : new byte[arenaBytes];
        this.arena = own;
        this.offsets = new int[maxPackets];
        this.lengths = new int[maxPackets];
    }

    /** Creates a batch for a TUN reader. */
    public static PacketBatch forReading() {
        return new PacketBatch(READ_PACKETS, READ_ARENA_BYTES);
    }

    /** Creates a batch without its own array, which refers to packets in other arrays: {@link #borrow}. */
    public static PacketBatch view(int maxPackets) {
        return new PacketBatch(maxPackets, 0);
    }

    /** Empties the batch, which then uses its own array again. */
    public void clear() {
        count = 0;
        used = 0;
        arena = own;
        borrowed = false;
    }

    /** Empties the batch, which then refers to packets in this array. Add them by {@link #add}. */
    public void borrow(byte[] foreign) {
        count = 0;
        used = foreign.length;
        arena = foreign;
        borrowed = true;
    }

    /** The array that holds all packets. */
    public byte[] arena() {
        return arena;
    }

    /** Number of packets. */
    public int count() {
        return count;
    }

    public boolean isEmpty() {
        return count == 0;
    }

    /** The largest number of packets. */
    public int capacity() {
        return offsets.length;
    }

    /** Where packet {@code index} begins in the arena. */
    public int offset(int index) {
        return offsets[checked(index)];
    }

    /** Length of packet {@code index} in bytes. */
    public int length(int index) {
        return lengths[checked(index)];
    }

    /** Whether a packet of this length still fits into the batch's own array. */
    public boolean fits(int length) {
        return count < offsets.length && !borrowed && length <= arena.length - used;
    }

    /**
     * Adds a packet, whose bytes the caller then writes.
     *
     * @return its offset in the array, or -1 if the batch is full
     */
    public int reserve(int length) {
        if (!fits(length)) {
            return -1;
        }
        int offset = used;
        used += length;
        append(offset, length);
        return offset;
    }

    /** Adds a copy of a packet; returns false if the batch is full. */
    public boolean copy(byte[] source, int offset, int length) {
        int target = reserve(length);
        if (target < 0) {
            return false;
        }
        System.arraycopy(source, offset, arena, target, length);
        return true;
    }

    /** Adds a packet that is already in the array; returns false if the batch is full. */
    public boolean add(int offset, int length) {
        if (offset < 0 || length < 0 || length > arena.length - offset) {
            throw new IndexOutOfBoundsException("no " + length + " bytes at " + offset + " of " + arena.length);
        }
        if (count == offsets.length) {
            return false;
        }
        append(offset, length);
        return true;
    }

    /** Returns a copy of packet {@code index}, for tests and slow paths. */
    public byte[] packet(int index) {
        return Arrays.copyOfRange(arena, offset(index), offset(index) + length(index));
    }

    private void append(int offset, int length) {
        offsets[count] = offset;
        lengths[count] = length;
        count++;
    }

    private int checked(int index) {
        if (index >= count) {
            throw new IndexOutOfBoundsException("packet " + index + " of " + count);
        }
        return index;
    }
}
