package io.meshd.daemon.sockets;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.Reference;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.SocketException;
import java.net.SocketTimeoutException;

/** A UDP port in the mesh. Its superclass would hold a monitor while it receives, and so block other threads. */
final class StackDatagramSocket extends DatagramSocket {

    private final UdpSocketImpl implementation;

    StackDatagramSocket(UdpSocketImpl implementation) {
        super(implementation);
        this.implementation = implementation;
    }

    @Override
    public void receive(DatagramPacket packet) throws IOException {
        try {
            implementation.receive(packet);
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (InterruptedIOException _) {
            close();
            throw new SocketException("Closed by interrupt");
        } finally {
            Reference.reachabilityFence(this);
        }
    }
}
