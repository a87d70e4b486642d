package io.meshd.netio;

import io.meshd.netio.tun.PacketBatch;
import io.meshd.netio.tun.TunDevice;
import io.meshd.netio.tun.TunSettings;
import io.meshd.netio.tun.TunWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Forwards packets between the TUNs of two namespaces in one JVM, without any cipher, for tests and measurements. */
public final class TunBridge implements AutoCloseable {
    static final String NAME = "mesh0";

    private final List<Thread> threads = new ArrayList<>();
    public final TunDevice left;
    public final TunDevice right;
    public final LongAdder packets = new LongAdder();
    public final LongAdder reads = new LongAdder();
    public final LongAdder written = new LongAdder();
    public final LongAdder writes = new LongAdder();
    public final LongAdder refused = new LongAdder();

    private TunBridge(TunDevice left, TunDevice right) {
        this.left = left;
        this.right = right;
    }

    /** Creates devices mesh0 with 10.9.0.1 and .2, fd09::1 and ::2, and a thread for each direction. */
    public static TunBridge between(Namespace a, Namespace b, boolean offloadOfA, boolean offloadOfB) throws Exception {
        TunBridge bridge = new TunBridge(device(a, 1, offloadOfA), device(b, 2, offloadOfB));
        bridge.threads.add(Thread.ofPlatform().name("bridge-right").start(() -> bridge.run(bridge.left, bridge.right)));
        bridge.threads.add(Thread.ofPlatform().name("bridge-left").start(() -> bridge.run(bridge.right, bridge.left)));
        return bridge;
    }

    public static TunDevice device(Namespace namespace, int last, boolean offload) throws Exception {
        TunDevice device = namespace.call(() -> TunDevice.open(new TunSettings(NAME, 1420, offload)));
        namespace.ip("addr add 10.9.0." + last + "/24 dev " + NAME);
        namespace.ip("addr add fd09::" + last + "/64 dev " + NAME + " nodad");
        namespace.ip("link set " + NAME + " up");
        // Even without duplicate address detection, the kernel activates an IPv6 address only a moment later.
        int looks = 0;
        while (!namespace.ip("-6 route show table local dev " + NAME).contains("local fd09::" + last)) {
            looks++;
            if (looks == 1000) {
                throw new IOException(NAME + " gets no address");
            }
        }
        return device;
    }

    private void run(TunDevice from, TunDevice to) {
        PacketBatch batch = PacketBatch.forReading();
        TunWriter writer = to.newWriter();
        try {
            int count;
            while ((count = from.read(batch, () -> {}, -1)) >= 0) {
                packets.add(count);
                reads.increment();
                writer.write(batch);
            }
        } catch (IOException e) {
            if (!to.isClosed()) {
                throw new IllegalStateException("bridge " + from.name(), e);
            }
        } finally {
            written.add(writer.packetsWritten());
            writes.add(writer.writes());
            refused.add(writer.packetsRefused());
        }
    }

    @Override
    public void close() {
        left.close();
        right.close();
        for (Thread thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
