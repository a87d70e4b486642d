package io.meshd.netio;

import java.io.IOException;

/**
 * Waits until one descriptor is readable or another thread calls {@link #wakeup()}, with poll(2) on the descriptor and
 * an eventfd.
 *
 * <p>Only the reader thread may wait; any thread may wake it.
 */
public final class DescriptorPoll implements AutoCloseable {
    private static final int EFD_CLOEXEC_NONBLOCK = 0x80800;
    private static final short POLLIN = 1;
    private static final int POLL_FD_SIZE = 8;
    private static final int REVENTS = 6;

    /** Two {@code struct pollfd}, then eight bytes for the eventfd's counter. */
    private final NativeMemory memory = new NativeMemory(3 * POLL_FD_SIZE);
    private final NativeFd watched;
    private final NativeFd event;

    public DescriptorPoll(NativeFd watched) throws IOException {
        this.watched = watched;
        int number = Libc.eventfd(0, EFD_CLOEXEC_NONBLOCK);
        if (number < 0) {
            throw new SystemCallException("eventfd", Errno.last());
        }
        event = NativeFd.owning(number);
        memory.buffer.putInt(0, watched.number()).putShort(4, POLLIN);
        memory.buffer.putInt(POLL_FD_SIZE, number).putShort(POLL_FD_SIZE + 4, POLLIN);
    }

    /**
     * Waits. The caller must have acquired the watched descriptor.
     *
     * @param timeoutMillis -1 for no limit
     * @return true if the descriptor is readable or in error, false after a wakeup or a timeout
     */
    public boolean await(int timeoutMillis) throws IOException {
        event.acquire();
        try {
            memory.buffer.putShort(REVENTS, (short) 0).putShort(POLL_FD_SIZE + REVENTS, (short) 0);
            int ready;
            do {
                ready = PacketIo.poll(memory.address, 2, timeoutMillis);
            } while (ready == -Errno.EINTR);
            if (ready < 0) {
                throw new SystemCallException("poll", -ready);
            }
            if (memory.buffer.getShort(POLL_FD_SIZE + REVENTS) != 0) {
                Libc.eventfd_read(event.number(), memory.address + 2 * POLL_FD_SIZE);
                return false;
            }
            return memory.buffer.getShort(REVENTS) != 0;
        } finally {
            event.release();
        }
    }

    /** Ends the current or the next wait immediately. */
    void wakeup() {
        if (event.tryAcquire()) {
            Libc.eventfd_write(event.number(), 1);
            event.release();
        }
    }

    /** Closes the watched descriptor and wakes its reader. */
    @Override
    public void close() {
        watched.close();
        wakeup();
        event.close();
    }
}
