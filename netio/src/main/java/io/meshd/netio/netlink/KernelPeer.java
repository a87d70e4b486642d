package io.meshd.netio.netlink;

import io.meshd.identity.Prefix;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.TunnelKey;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a peer in the kernel's WireGuard.
 *
 * @param key              its public key
 * @param presharedKey     the preshared key; null if there is none
 * @param endpoint         its address; null keeps the one that the kernel has learned from the peer's packets
 * @param keepaliveSeconds interval of persistent keepalives; 0 for none
 * @param allowed          its allowed IPs: source addresses that it may use, and destinations that are sent to it
 */
public record KernelPeer(TunnelKey key, @Nullable PresharedKey presharedKey, @Nullable InetSocketAddress endpoint,
        int keepaliveSeconds, List<Prefix> allowed) {
    public KernelPeer {
        allowed = List.copyOf(allowed);
    }

    /**
     * The same peer without an endpoint: the kernel keeps the address from which it last heard the peer. A NAT may have
     * given the peer another port than the node knows.
     */
    public KernelPeer whereItIs() {
        return new KernelPeer(key, presharedKey, null, keepaliveSeconds, allowed);
    }

    /**
     * The kernel's counters for a peer.
     *
     * @param rxBytes received, keepalives included
     * @param txBytes sent, keepalives included
     */
    public record Traffic(TunnelKey key, long rxBytes, long txBytes) {}
}
