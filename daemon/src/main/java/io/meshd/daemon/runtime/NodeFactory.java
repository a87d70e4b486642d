package io.meshd.daemon.runtime;

import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.StateWriter;
import io.meshd.discovery.KnownPeer;
import io.meshd.nat.rendezvous.DhtMemory;
import io.meshd.netio.BootClock;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeStartState;
import io.meshd.node.core.MeshNode;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Creates the node of a daemon: the first one, and another one in place of one that failed. One thread at a time. */
final class NodeFactory {
    /** The clock may be wrong, and an answer late, by less than this without harm. */
    private static final long STEP_NANOS = 1_000_000_000L;

    private final StateFiles state;
    private final InstantSource clock;
    private final BootClock bootClock;
    private final NodeEnvironment environment;
    private long epoch;

    /** What the latest node has had of the DHT. */
    private DhtMemory dht = DhtMemory.EMPTY;
    /** The wall clock's time minus that of the node's own clock. */
    private long offsetNanos;

    NodeFactory(StateFiles state, InstantSource clock, BootClock bootClock, NodeEnvironment environment) {
        this.state = state;
        this.clock = clock;
        this.bootClock = bootClock;
        this.environment = environment;
    }

    /** Creates the node for the start of the daemon. */
    MeshNode first(Snapshot snapshot) {
        epoch = state.nextEpoch(clock.millis());
        dht = state.dht();
        return make(snapshot, snapshot.node(), state.timestamp(), state.knownPeers());
    }

    /**
     * Creates a node that replaces another one. This is a new run, as after a restart of the daemon.
     *
     * @param plan     the present settings of the operator
     * @param reserved handshake timestamps that may have been used
     * @param known    the peers and their addresses
     */
    MeshNode next(Snapshot snapshot, NodePlan plan, StateFiles.Timestamp reserved,
            List<KnownPeer> known) {
        epoch = Math.max(epoch + 1, clock.millis());
        return make(snapshot, plan, reserved, known);
    }

    /**
     * Returns the peers of a node that failed, and their addresses.
     *
     * @param remembers false if it failed soon, perhaps because of what it remembered: then only addresses are kept
     * @param last      what was known some time ago
     */
    static List<KnownPeer> known(MeshNode failed, boolean remembers, List<KnownPeer> last, Faults faults) {
        if (!remembers) {
            return last.stream().map(peer -> new KnownPeer(peer.node(), peer.lastGood(), null)).toList();
        }
        try {
            return failed.knownPeers();
        } catch (RuntimeException e) {
            faults.caught("the daemon listed its peers after a failure", e);
            return last;
        }
    }

    private MeshNode make(Snapshot snapshot, NodePlan plan, StateFiles.Timestamp reserved,
            List<KnownPeer> known) {
        long now = bootClock.bootNanos();
        offsetNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis()) - now;
        NodeStartState origin = new NodeStartState(now, offsetNanos, epoch, reserved.seconds(), reserved.nanos(), known,
                dht);
        return new MeshNode(snapshot.identity(), plan, origin, new SecureRandom(), environment);
    }

    /** Saves what the node has of the DHT, if that has changed, and keeps it for its successor. Node thread. */
    void rememberDht(MeshNode node, StateWriter writer) {
        DhtMemory present = node.inspection().dhtMemory();
        if (!present.equals(dht)) {
            dht = present;
            writer.dht(present);
        }
    }

    /** Tells the node when the wall clock was set, which happens soon after a boot with a wrong clock. Node thread. */
    void followClock(MeshNode node, long now) {
        long present = TimeUnit.MILLISECONDS.toNanos(clock.millis()) - now;
        if (Math.abs(present - offsetNanos) >= STEP_NANOS) {
            offsetNanos = present;
            node.clockSet(now, present);
        }
    }
}
