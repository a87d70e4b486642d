package io.meshd.netio.netlink;

import io.meshd.identity.TunnelKey;
import io.meshd.identity.TunnelPrivateKey;
import java.io.IOException;
import java.util.List;

/** A WireGuard interface of the kernel. {@link KernelWireGuard} is the real one, and tests have a model. */
public interface WireGuardLink extends AutoCloseable {
    String name();

    int index();

    /** Sets the key, the UDP port, and the firewall mark of its datagrams. */
    void configure(TunnelPrivateKey key, int port, int mark) throws IOException;

    /** Adds or changes a peer. */
    void set(KernelPeer peer) throws IOException;

    void sendKeepalive(KernelPeer peer) throws IOException;

    void remove(TunnelKey peer) throws IOException;

    /** The counters of all peers. */
    List<KernelPeer.Traffic> traffic() throws IOException;

    /** Removes the interface, with its routes. */
    @Override
    void close() throws IOException;
}
