package io.meshd.netio;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Waits with one poll(2) for all sockets and an eventfd. */
final class LinuxUdpPoll implements UdpPoll {
    private static final int EFD_CLOEXEC_NONBLOCK = 0x80800;
    private static final short POLLIN = 1;
    private static final int POLL_FD_SIZE = 8;
    private static final int EVENTS = 4;
    private static final int REVENTS = 6;

    private final int socketsMax;
    /** Eight bytes for the eventfd's counter, its {@code struct pollfd}, then one for each socket. */
    private final NativeMemory memory;
    private final NativeFd event;

    /** Creates a poll for at most {@code socketsMax} sockets at a time. */
    LinuxUdpPoll(int socketsMax) throws IOException {
        this.socketsMax = socketsMax;
        this.memory = new NativeMemory((2 + socketsMax) * POLL_FD_SIZE);
        int number = Libc.eventfd(0, EFD_CLOEXEC_NONBLOCK);
        if (number < 0) {
            throw new SystemCallException("eventfd", Errno.last());
        }
        event = NativeFd.owning(number);
        watch(POLL_FD_SIZE, number);
    }

    private void watch(int at, int number) {
        memory.buffer.putInt(at, number).putShort(at + EVENTS, POLLIN).putShort(at + REVENTS, (short) 0);
    }

    @Override
    public List<UdpSocket> await(List<UdpSocket> sockets, int timeoutMillis) throws IOException {
        if (sockets.size() > socketsMax) {
            throw new IllegalArgumentException(sockets.size() + " sockets where there is room for " + socketsMax);
        }
        event.acquire();
        List<LinuxUdpSocket> held = new ArrayList<>(sockets.size());
        try {
            for (UdpSocket each : sockets) {
                if (each instanceof LinuxUdpSocket socket && socket.fd().tryAcquire()) {
                    held.add(socket);
                    watch((1 + held.size()) * POLL_FD_SIZE, socket.fd().number());
                }
            }
            return poll(held, timeoutMillis);
        } finally {
            held.forEach(socket -> socket.fd().release());
            event.release();
        }
    }

    private List<UdpSocket> poll(List<LinuxUdpSocket> held, int timeoutMillis) throws IOException {
        memory.buffer.putShort(POLL_FD_SIZE + REVENTS, (short) 0);
        while (Libc.poll(memory.address + POLL_FD_SIZE, 1 + held.size(), timeoutMillis) < 0) {
            int errno = Errno.last();
            if (errno != Errno.EINTR) {
                throw new SystemCallException("poll", errno);
            }
        }
        if (memory.buffer.getShort(POLL_FD_SIZE + REVENTS) != 0) {
            Libc.eventfd_read(event.number(), memory.address);
        }
        List<UdpSocket> ready = new ArrayList<>();
        for (int i = 0; i < held.size(); i++) {
            if (memory.buffer.getShort((2 + i) * POLL_FD_SIZE + REVENTS) != 0) {
                ready.add(held.get(i));
            }
        }
        return ready;
    }

    @Override
    public void wakeup() {
        if (event.tryAcquire()) {
            Libc.eventfd_write(event.number(), 1);
            event.release();
        }
    }

    @Override
    public void close() {
        event.close();
    }
}
