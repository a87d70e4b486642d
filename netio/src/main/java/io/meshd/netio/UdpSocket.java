package io.meshd.netio;

import java.io.IOException;

/** A socket of a {@link UdpPort}. One thread receives; {@link UdpSender}s send. */
public sealed interface UdpSocket permits LinuxUdpSocket, JdkUdpSocket {
    boolean isV6();

    /** Creates a batch for the reader thread. It also works with other sockets of the same family. */
    DatagramBatch newBatch();

    /**
     * Empties the batch, waits for datagrams and adds those that are there. Ignores errors that ICMP messages cause,
     * and datagrams that are empty or incomplete.
     *
     * @return the number of datagrams; 0 if all were unusable; -1 if the socket is closed
     */
    default int receive(DatagramBatch batch) throws IOException {
        return receive(batch, -1);
    }

    /**
     * Like {@link #receive(DatagramBatch)}, but returns 0 after a timeout.
     *
     * @param timeoutMillis 0 does not wait; -1 waits without limit
     */
    int receive(DatagramBatch batch, int timeoutMillis) throws IOException;

    /**
     * The size of the receive buffer in bytes. It includes the kernel's overhead and is about twice the requested size.
     */
    int receiveBufferBytes() throws IOException;

    /** Ends the reader. Only the port calls this. */
    void close();
}
