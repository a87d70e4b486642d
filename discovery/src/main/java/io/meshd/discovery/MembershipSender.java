package io.meshd.discovery;

import io.meshd.protocol.time.Deadlines;
import io.meshd.identity.Bytes;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects what membership sends: messages, which it combines into frames for each peer, requests for sessions, and
 * events. {@link #flush} passes them to the outbox at the end of each call of {@link Membership}.
 *
 * <p>Urgent messages, such as pings and their answers, are sent at once, together with all others that wait for the
 * same peer. The others wait up to 2 ms for more. If a peer has no session, the sender requests one, and a few messages
 * wait for it.
 */
final class MembershipSender {
    /** Largest body of a frame. With its header it makes a packet of 1152 bytes, which needs no fragments. */
    static final int BODY_BYTES = 1148;
    /** How long a message waits for others to the same peer. */
    private static final long GATHER_NANOS = 2_000_000;
    /**
     * Number of frames sent to one peer at a time. More follow after {@link #PACE_NANOS}, so that a large table does
     * not overflow a socket buffer.
     */
    private static final int FRAMES_AT_ONCE = 16;
    private static final long PACE_NANOS = 5_000_000;
    /** Limit on frames that wait for a peer with a session: enough for a table of 4,096 records. */
    private static final int FRAMES_MAX = 2048;
    /** Limit on frames that wait for a session: a ping and a few other messages. */
    private static final int FRAMES_WITHOUT_SESSION_MAX = 8;
    /** How long frames wait for a session. A ping has failed after 1 s. */
    private static final long WAIT_FOR_SESSION_NANOS = 1_000_000_000L;
    /** Minimum time between two requests for a session with one peer. */
    private static final long CONNECT_INTERVAL_NANOS = 1_000_000_000L;

    private final Timers timers;
    private final Map<MemberEntry, Queue> queues = new LinkedHashMap<>();
    private final Map<MemberEntry, Long> lastConnectNanos = new LinkedHashMap<>();
    private final List<Endpoint.Direct> connectEndpoints = new ArrayList<>();
    private final List<MemberEntry> connectPeers = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();
    private final List<FrameTo> direct = new ArrayList<>();

    private record FrameTo(MemberEntry peer, Frame frame) {}

    private static final class Queue {
        private final ArrayDeque<SwimWriter> frames = new ArrayDeque<>();
        private long sinceNanos;
        private boolean due;
        private boolean timed;
    }

    MembershipSender(Timers timers) {
        this.timers = timers;
    }

    void emit(Event event) {
        events.add(event);
    }

    void drop(DropReason reason) {
        events.add(new Event.Dropped(reason));
    }

    /** Sends a message at the next {@link #flush}. */
    void sendNow(MemberEntry to, SwimMessage message) {
        if (!to.revoked) {
            enqueue(to, message).due = true;
        }
    }

    /**
     * Sends messages that may wait for others to the same peer. Messages of one call travel in one frame if they fit.
     */
    void sendSoon(MemberEntry to, SwimMessage... messages) {
        if (to.revoked) {
            return;
        }
        Queue queue = enqueue(to, messages);
        if (!queue.due) {
            makeDueLater(queue, GATHER_NANOS);
        }
    }

    private Queue enqueue(MemberEntry to, SwimMessage... messages) {
        Queue queue = queues.computeIfAbsent(to, _ -> new Queue());
        if (queue.frames.isEmpty()) {
            queue.sinceNanos = timers.nowNanos();
        }
        SwimWriter together = new SwimWriter();
        for (SwimMessage message : messages) {
            together.array(SwimCodec.encode(message));
        }
        byte[] encoded = together.toArray();
        SwimWriter last = queue.frames.peekLast();
        if (last == null || last.size() + encoded.length > BODY_BYTES) {
            last = new SwimWriter();
            queue.frames.addLast(last);
        }
        last.array(encoded);
        int most = to.session ? FRAMES_MAX : FRAMES_WITHOUT_SESSION_MAX;
        if (queue.frames.size() > most) {
            queue.frames.removeFirst();
            drop(DropReason.OVERFLOW);
        }
        return queue;
    }

    private void makeDueLater(Queue queue, long delayNanos) {
        if (!queue.timed) {
            queue.timed = true;
            timers.after(delayNanos, () -> {
                queue.timed = false;
                queue.due = true;
            });
        }
    }

    /** Sends a frame of another type than {@link Frame.Membership}. */
    void send(MemberEntry to, Frame frame) {
        direct.add(new FrameTo(to, frame));
    }

    /** Requests a session with a peer at its best addresses, at most once a second. */
    void connect(MemberEntry peer, int addressesMax) {
        Long last = lastConnectNanos.get(peer);
        if (peer.session || (last != null && timers.nowNanos() - last < CONNECT_INTERVAL_NANOS)) {
            return;
        }
        lastConnectNanos.put(peer, timers.nowNanos());
        for (InetSocketAddress address : peer.addresses().stream().limit(addressesMax).toList()) {
            connectPeers.add(peer);
            connectEndpoints.add(new Endpoint.Direct(address));
        }
    }

    void sessionUp(MemberEntry peer) {
        peer.openingNanos = Deadlines.NEVER;
        lastConnectNanos.remove(peer);
        Queue queue = queues.get(peer);
        if (queue != null) {
            queue.due = true;
        }
    }

    /** Drops everything that waits for this peer. */
    void forget(MemberEntry peer) {
        queues.remove(peer);
        lastConnectNanos.remove(peer);
    }

    /** Passes everything that is due to the outbox. */
    void flush(Outbox outbox) {
        for (Iterator<Map.Entry<MemberEntry, Queue>> i = queues.entrySet().iterator(); i.hasNext();) {
            Map.Entry<MemberEntry, Queue> entry = i.next();
            if (entry.getValue().due && flush(entry.getKey(), entry.getValue(), outbox)) {
                i.remove();
            }
        }
        direct.forEach(frame -> outbox.send(frame.peer().key, frame.frame()));
        direct.clear();
        for (int i = 0; i < connectEndpoints.size(); i++) {
            outbox.connect(connectPeers.get(i).key, connectEndpoints.get(i));
        }
        connectEndpoints.clear();
        connectPeers.clear();
        events.forEach(outbox::emit);
        events.clear();
    }

    /** Sends the frames that wait for a peer; returns true if its queue is no longer needed. */
    private boolean flush(MemberEntry peer, Queue queue, Outbox outbox) {
        if (!peer.session) {
            connect(peer, Integer.MAX_VALUE);
            if (timers.nowNanos() - queue.sinceNanos >= WAIT_FOR_SESSION_NANOS) {
                return true;
            }
            makeDueLater(queue, WAIT_FOR_SESSION_NANOS);
            return false;
        }
        queue.due = false;
        for (int i = 0; i < FRAMES_AT_ONCE && !queue.frames.isEmpty(); i++) {
            outbox.send(peer.key, new Frame.Membership(Bytes.copyOf(queue.frames.removeFirst().toArray())));
        }
        if (!queue.frames.isEmpty()) {
            makeDueLater(queue, PACE_NANOS);
        }
        return queue.frames.isEmpty() && !queue.timed;
    }
}
