package io.meshd.node.sim;

import io.meshd.daemon.core.NodeTask;
import io.meshd.daemon.core.SteppedInbox;
import io.meshd.node.core.LanEvent;
import io.meshd.node.core.MeshNode;
import io.meshd.node.core.WorkMeter;
import io.meshd.node.forwarding.PacketForwarder;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * One run of a node behind the daemon's own queues. Its node thread, its reader thread and the JVM's compilers compete
 * for a processor.
 */
final class SimulatedDaemon implements HostProcess {

    /** When to look again for the frames of a peer that has used up its share. */
    private static final long SHARE_NANOS = 10 * SimulatedNetwork.MILLI;

    /** Small datagrams that fit into the buffer of the UDP port, and into the default one for beacons. */
    private static final int DATAGRAMS_MAX = 8_192;
    private static final int BEACONS_MAX = 256;

    private final SimulatedNetwork network;
    private final SimulatedHost host;
    private final MeshNode node;
    private final SimulatedProcessor processor;
    private final SteppedInbox tasks;
    private final SimulatedReader reader;
    private final PacketForwarder forwarder;
    private final WorkMeter meter;
    private final Deque<Runnable> datagrams = new ArrayDeque<>();
    private final Deque<Runnable> beacons = new ArrayDeque<>();
    private final Worker nodeThread = new Worker(WorkMeter.START_NANOS, this::runTask);
    private final Worker udpThread = new Worker(0, () -> read(datagrams));
    private final Worker lanThread = new Worker(0, () -> read(beacons));

    private Worker running = nodeThread;
    private long alarmNanos = Deadlines.NEVER;
    private boolean isListening;

    SimulatedDaemon(SimulatedNetwork network, SimulatedHost host, MeshNode node, SimulatedProcessor processor) {
        this.network = network;
        this.host = host;
        this.node = node;
        this.processor = processor;
        this.tasks = new SteppedInbox(host::clockNanos);
        this.reader = new SimulatedReader(host, tasks.inbox);
        this.forwarder = node.dataPlane().newForwarder();
        this.meter = new WorkMeter(node);
        new Worker(WorkMeter.COMPILERS_NANOS, () -> {}).wake();
    }

    @Override
    public void receive(byte[] datagram, Endpoint.Direct from, int trafficClass) {
        if (isListening && datagrams.size() < DATAGRAMS_MAX) {
            long arrivedNanos = host.clockNanos();
            datagrams.add(() -> {
                reader.arrivedNanos = arrivedNanos;
                if (forwarder.inbound(host.clockNanos(), datagram, 0, datagram.length, from, trafficClass, reader)
                        || DatagramKind.of(datagram, 0, datagram.length) != DatagramKind.DATA) {
                    meter.datagram();
                } else {
                    meter.dropped();
                }
                if (node.dataPlane().wantsCollect()) {
                    tasks.inbox.collect();
                }
            });
            udpThread.wake();
        }
    }

    @Override
    public void hear(LanEvent beacon) {
        if (isListening && beacons.size() < BEACONS_MAX) {
            beacons.add(() -> {
                tasks.inbox.offerLan((_, now) -> node.lan(now, beacon));
                meter.datagram();
            });
            lanThread.wake();
        }
    }

    @Override
    public void offer(Consumer<MeshNode> task) {
        tasks.inbox.offer((_, _) -> task.accept(node));
        nodeThread.wake();
    }

    @Override
    public void transmit(Runnable sending) {
        meter.datagram();
        running.unsent.add(sending);
    }

    private void read(Deque<Runnable> socket) {
        if (!socket.isEmpty()) {
            socket.remove().run();
            nodeThread.wake();
        }
    }

    private void runTask() {
        isListening = true;
        long deadlineNanos = node.nextDeadlineNanos();
        NodeTask task = tasks.next(deadlineNanos);
        if (task == null) {
            wakeAt(tasks.inbox.size() == 0
                    ? deadlineNanos
                    : Deadlines.earlier(deadlineNanos, host.clockNanos() + SHARE_NANOS));
            return;
        }
        long sessions = host.sessionsMade();
        host.call(node, _ -> meter.task(() -> task.run(node, host.clockNanos())));
        meter.sessions(host.sessionsMade() - sessions);
    }

    private void wakeAt(long atNanos) {
        if (atNanos < alarmNanos) {
            alarmNanos = atNanos;
            network.in(atNanos - host.clockNanos(), () -> {
                if (alarmNanos == atNanos) {
                    alarmNanos = Deadlines.NEVER;
                    nodeThread.wake();
                }
            });
        }
    }

    /** A thread. It does a step at once, then uses the processor for as long as that costs, and then sends. */
    private final class Worker implements SimulatedProcessor.Job {
        private final Runnable step;
        private final List<Runnable> unsent = new ArrayList<>();
        private long owedNanos;
        private boolean isRunnable;

        Worker(long firstNanos, Runnable step) {
            this.owedNanos = firstNanos;
            this.step = step;
        }

        void wake() {
            if (!isRunnable) {
                isRunnable = true;
                processor.wake(this);
            }
        }

        @Override
        public long work(long mostNanos) {
            if (!host.isUp() || host.node() != node) {
                return 0;
            }
            if (owedNanos == 0) {
                unsent.forEach(Runnable::run);
                unsent.clear();
                running = this;
                step.run();
                owedNanos = meter.takeNanos();
            }
            long nanos = Math.min(owedNanos, mostNanos);
            owedNanos -= nanos;
            isRunnable = nanos > 0;
            return nanos;
        }
    }
}
