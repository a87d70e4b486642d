package io.meshd.netio;

import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A block of memory outside the heap with a fixed address, which system calls take as a long.
 *
 * <p>The block lives as long as this object is reachable. Every owner must therefore keep it in a field and use it, or
 * the descriptor beside it, again after the call.
 */
public final class NativeMemory {
    /** Blocks of at least this size are not cleared, so that their pages take memory only when they are used. */
    private static final int LARGE_BYTES = 32 * 1024;

    /** The content, in the machine's byte order. It is zero at first, but large blocks may contain other values. */
    public final ByteBuffer buffer;
    /** 0 without native access, where only the JDK uses the buffer. */
    public final long address;
    public final int size;

    public NativeMemory(int size) {
        this.size = size;
        buffer = (size < LARGE_BYTES || !NativeAccess.isAvailable()
                ? ByteBuffer.allocateDirect(size)
                : new Memory(size).getByteBuffer(0, size))
                .order(ByteOrder.nativeOrder());
        address = NativeAccess.isAvailable() ? Pointer.nativeValue(Native.getDirectBufferPointer(buffer)) : 0;
    }
}
