package io.meshd.daemon.core;

import io.meshd.discovery.KnownPeer;
import io.meshd.nat.rendezvous.DhtMemory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Saves what the node must remember, on a thread of its own, so that no packet and no change of trust waits for a disk.
 * A failure is a warning, and the content comes again: timestamps are reserved each minute, peers are reported each
 * half minute.
 */
public final class StateWriter {
    private static final long CLOSE_SECONDS_MAX = 1;

    private final StateFiles state;
    private final EventLog log;
    private final Faults faults;
    private final ExecutorService thread = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("meshd-state").daemon(true).factory());
    private final Slot<StateFiles.Timestamp> timestamp;
    private final Slot<List<KnownPeer>> peers;
    private final Slot<DhtMemory> dht;

    /** Writes one kind of content. */
    private interface Write<T> {
        void write(T content) throws IOException;
    }

    /** One file, of which only the newest content is written. */
    private final class Slot<T> {
        private final String what;
        private final Write<T> write;
        private final AtomicReference<@Nullable T> next = new AtomicReference<>();
        private @Nullable String trouble;

        Slot(String what, Write<T> write) {
            this.what = what;
            this.write = write;
        }

        void put(T content) {
            if (next.getAndSet(content) == null) {
                thread.execute(faults.guarded("writing " + what, this::write));
            }
        }

        private void write() {
            T content = next.getAndSet(null);
            if (content == null) {
                return;
            }
            String problem = null;
            try {
                write.write(content);
            } catch (IOException e) {
                problem = "cannot save " + what + ": " + e.getMessage();
            }
            log.replace(trouble, problem);
            trouble = problem;
        }
    }

    public StateWriter(StateFiles state, EventLog log, Faults faults) {
        this.state = state;
        this.log = log;
        this.faults = faults;
        this.timestamp = new Slot<>("the time of the last handshakes",
                moment -> this.state.writeTimestamp(moment.seconds(), moment.nanos()));
        this.peers = new Slot<>("the addresses of peers", this.state::writeKnownPeers);
        this.dht = new Slot<>("the nodes of the DHT", this.state::writeDht);
    }

    /** Saves that handshake timestamps up to this one may be used. */
    public void timestamp(StateFiles.Timestamp reserved) {
        timestamp.put(reserved);
    }

    /** Saves the peers and their addresses. */
    public void knownPeers(List<KnownPeer> known) {
        peers.put(known);
    }

    public void dht(DhtMemory memory) {
        dht.put(memory);
    }

    /** Runs the work of saving the history. */
    public void history(Runnable save) {
        thread.execute(faults.guarded("writing the history", save));
    }

    /** Writes what still waits, for a second at most, so that a disk that hangs does not delay the end. */
    public void close() throws InterruptedException {
        thread.shutdown();
        boolean _ = thread.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
    }
}
