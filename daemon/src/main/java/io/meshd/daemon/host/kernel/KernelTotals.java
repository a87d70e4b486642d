package io.meshd.daemon.host.kernel;

import io.meshd.control.CountersReport;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.netlink.KernelPeer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Adds up what the kernel's WireGuard counts for each peer. The kernel forgets the counters of a peer that it removes,
 * and begins at 0 when it gets the peer again. One thread.
 */
final class KernelTotals {
    private Map<TunnelKey, KernelPeer.Traffic> last = Map.of();
    private long sent;
    private long received;

    /** Evaluates the present counters of all peers, and returns the totals since this object was created. */
    CountersReport.Kernel add(List<KernelPeer.Traffic> traffic) {
        Map<TunnelKey, KernelPeer.Traffic> now = new HashMap<>();
        for (KernelPeer.Traffic peer : traffic) {
            KernelPeer.Traffic before = last.get(peer.key());
            sent += increase(before == null ? 0 : before.txBytes(), peer.txBytes());
            received += increase(before == null ? 0 : before.rxBytes(), peer.rxBytes());
            now.put(peer.key(), peer);
        }
        last = now;
        return new CountersReport.Kernel(sent, received);
    }

    /** A smaller counter than before is that of a peer that was removed and added again. */
    private static long increase(long before, long now) {
        return now < before ? now : now - before;
    }
}
