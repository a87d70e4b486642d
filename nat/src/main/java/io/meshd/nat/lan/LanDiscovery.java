package io.meshd.nat.lan;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds missing peers (trusted ones without a direct path) in the local networks of this host, and lets them find it.
 *
 * <p>A call names nobody, so replaying it elsewhere reveals nothing. An answer is bound to its call, so it is known to
 * be recent without synchronised clocks. Both are multicast, never sent to an address that somebody named. If a slot is
 * for this node, it begins a handshake with the sender's address, which the slot authenticates. Whether a node answers
 * depends only on whether it misses a peer, not on who calls, so answers do not reveal whom it trusts.
 *
 * <p>Has no clock or socket of its own; one thread owns it. A slot does not prove a path; the handshake does.
 */
public final class LanDiscovery {
    /** Most links, because each one gets its own calls and sockets. */
    public static final int LINKS_MAX = 16;

    private static final long MILLI = 1_000_000L;
    private static final long SECOND = 1_000 * MILLI;

    /**
     * How long answers to a call are accepted. They are late by at most {@link #ANSWER_NANOS_MAX} plus the time in the
     * network.
     */
    static final long CALL_NANOS = 3 * SECOND;
    /** Nodes that hear a call answer after a random delay below this, so that they do not all send at once. */
    static final long ANSWER_NANOS_MAX = 50 * MILLI;
    /** Most answers of this node at once: as many as four calls of four hosts need. */
    static final int ANSWERS_BURST = 16;
    /**
     * After that, one more answer is allowed in each such interval. If everybody calls, the answers grow with the
     * square of the number of hosts, for which a wireless network has no room.
     */
    static final long ANSWERS_EACH_NANOS = 2 * SECOND;
    /**
     * Most beacons accepted from one source: at once, and each second after that. Four calls and four answers, twice.
     */
    static final int SOURCE_BURST = 16;
    static final int SOURCE_RATE = 2;
    /**
     * Most sources with a limit of their own, as many as a large network has. When there are more, the source that was
     * silent for the longest time is forgotten.
     */
    static final int SOURCES_MAX = 256;
    /**
     * Most peers that this node looks for in one answer, each at the cost of a hash. Later calls look for the others.
     */
    static final int SOUGHT_MAX = 256;
    /**
     * Pause between two batches of new secrets, so that a thousand of them take only a twentieth of the thread's time.
     */
    private static final long PREPARE_NANOS = 50 * MILLI;

    private final LanContext context;
    private final RandomGenerator random;
    private final PairSecrets secrets;
    private final LanSchedule schedule;
    private final LanLoad load;
    private final ArrayDeque<OwnCall> calls = new ArrayDeque<>();
    private final ArrayDeque<DueAnswer> answers = new ArrayDeque<>();
    private final TokenBucket answering = TokenBucket.oneEach(ANSWERS_EACH_NANOS, ANSWERS_BURST);
    private final Map<InetAddress, TokenBucket> sources = new LinkedHashMap<>();
    private List<LanLink> links = List.of();
    private int port;
    private int soughtFrom;
    private int namedFrom;
    private long prepareNanos = Deadlines.NEVER;

    private long callsSent;
    private long callsHeard;
    private long answersSent;
    private long answersHeard;
    private long found;
    private long unexpected;
    private long refused;
    private long malformed;

    /** An answer that waits for its random delay. */
    private record DueAnswer(LanLink link, LanNonce call, long atNanos) {}

    /** Sends nothing until {@link #links} is called. */
    public LanDiscovery(Identity identity, LanContext context, RandomGenerator random) {
        this.context = context;
        this.random = random;
        this.secrets = new PairSecrets(identity.tunnelPrivateKey());
        this.load = new LanLoad(random);
        this.schedule = new LanSchedule(random);
    }

    /**
     * Sets the links to which beacons are sent; none if discovery is switched off.
     *
     * @param udpPort the port where this node accepts handshakes
     */
    public void links(long nowNanos, List<LanLink> now, int udpPort) {
        List<LanLink> usable = now.stream().distinct().limit(LINKS_MAX).toList();
        boolean isNew = udpPort != port || !links.containsAll(usable);
        links = usable;
        port = udpPort;
        if (links.isEmpty()) {
            schedule.end();
            calls.clear();
            answers.clear();
            prepareNanos = Deadlines.NEVER;
        } else if (isNew) {
            schedule.begin(nowNanos);
        }
    }

    /** Sets the trusted peers. Forgets the secrets of all others, and calls at once if a new peer is among them. */
    public void trust(long nowNanos, Set<PublicKey> trusted, boolean isSomebodyNew) {
        secrets.retain(trusted);
        if (isSomebodyNew && !links.isEmpty()) {
            schedule.begin(nowNanos);
        }
    }

    /** Processes a datagram that arrived at the multicast group on this link. */
    public void handle(long nowNanos, LanLink at, InetAddress from, byte[] datagram, LanOutbox out) {
        if (!links.contains(at)) {
            return;
        }
        if (!isWithinRate(nowNanos, from)) {
            refused++;
            return;
        }
        if (load.becomesBusy(nowNanos)) {
            answers.removeIf(_ -> !load.maySend(nowNanos, context.peers()));
        }
        switch (LanCodec.decode(datagram)) {
            case Decoded.Malformed<LanBeacon> _ -> malformed++;
            case Decoded.Message<LanBeacon>(LanBeacon.Call(LanNonce nonce)) -> called(nowNanos, at, nonce);
            case Decoded.Message<LanBeacon>(LanBeacon.Answer answer) -> answered(nowNanos, at, from, answer, out);
        }
    }

    private boolean isWithinRate(long nowNanos, InetAddress source) {
        TokenBucket bucket = sources.remove(source);
        if (bucket == null) {
            if (sources.size() >= SOURCES_MAX) {
                sources.remove(sources.keySet().iterator().next());
            }
            bucket = new TokenBucket(SOURCE_BURST, SOURCE_RATE);
        }
        // Reinserted, the source is now the last to be forgotten.
        sources.put(source, bucket);
        return bucket.take(nowNanos);
    }

    private void called(long nowNanos, LanLink at, LanNonce nonce) {
        if (ownCall(nowNanos, nonce) != null) {
            // A host hears its own calls, also on its other links. This is needed so that several nodes on one host
            // hear each other.
            return;
        }
        callsHeard++;
        if (!load.maySend(nowNanos, context.peers()) || context.missing(nowNanos).isEmpty()) {
            return;
        }
        if (!answering.take(nowNanos)) {
            refused++;
            return;
        }
        answers.add(new DueAnswer(at, nonce, nowNanos + random.nextLong(ANSWER_NANOS_MAX)));
    }

    private void answered(long nowNanos, LanLink at, InetAddress from, LanBeacon.Answer answer, LanOutbox out) {
        OwnCall call = ownCall(nowNanos, answer.call());
        if (call == null || !call.link.equals(at)) {
            unexpected++;
            return;
        }
        if (!call.takes(answer)) {
            refused++;
            return;
        }
        answersHeard++;
        for (PublicKey peer : call.sought) {
            PairSecret secret = secrets.of(peer);
            int told = secret == null ? 0 : secret.port(answer, from);
            if (told != 0) {
                found++;
                out.found(peer, new InetSocketAddress(from, told));
            }
        }
    }

    private @Nullable OwnCall ownCall(long nowNanos, LanNonce nonce) {
        forgetOldCalls(nowNanos);
        for (OwnCall call : calls) {
            if (call.nonce.equals(nonce)) {
                return call;
            }
        }
        return null;
    }

    private void forgetOldCalls(long nowNanos) {
        while (!calls.isEmpty() && nowNanos - calls.getFirst().madeNanos > CALL_NANOS) {
            calls.removeFirst();
        }
    }

    /** Handles all deadlines that have passed. */
    public void handleTimeout(long nowNanos, LanOutbox out) {
        if (Deadlines.isDue(prepareNanos, nowNanos)) {
            prepare(nowNanos, context.missing(nowNanos));
        }
        answers.removeIf(due -> {
            boolean isDue = Deadlines.isDue(due.atNanos, nowNanos);
            if (isDue && links.contains(due.link)) {
                answer(nowNanos, due, out);
            }
            return isDue;
        });
        if (schedule.isDue(nowNanos)) {
            call(nowNanos, out);
        }
    }

    private void call(long nowNanos, LanOutbox out) {
        List<PublicKey> missing = context.missing(nowNanos);
        if (missing.isEmpty() || !load.maySend(nowNanos, context.peers())) {
            schedule.scheduleCheck(nowNanos);
            return;
        }
        prepare(nowNanos, missing);
        // Behind a firewall, a host may hear no beacons at all, not even its own.
        forgetOldCalls(nowNanos);
        List<PublicKey> sought = cyclicSlice(missing, soughtFrom, SOUGHT_MAX);
        soughtFrom = (soughtFrom + sought.size()) % missing.size();
        for (LanLink link : links) {
            // Each link gets a nonce of its own. Otherwise, somebody who sees two networks would know that both calls
            // come from one host.
            LanNonce nonce = LanNonce.random(random);
            calls.add(new OwnCall(link, nonce, sought, nowNanos));
            callsSent++;
            out.multicast(link, LanCodec.encode(new LanBeacon.Call(nonce)));
        }
        schedule.called(nowNanos, context.isAlone(nowNanos));
    }

    private void answer(long nowNanos, DueAnswer due, LanOutbox out) {
        List<PublicKey> missing = context.missing(nowNanos);
        if (missing.isEmpty()) {
            return;
        }
        prepare(nowNanos, missing);
        List<PublicKey> named = cyclicSlice(missing, namedFrom, LanCodec.SLOTS);
        namedFrom = (namedFrom + named.size()) % missing.size();
        LanNonce nonce = LanNonce.random(random);
        List<AnswerSlot> slots = new ArrayList<>(LanCodec.SLOTS);
        for (PublicKey peer : named) {
            PairSecret secret = secrets.of(peer);
            if (secret != null) {
                slots.add(secret.slot(due.call, nonce, due.link.local(), port));
            }
        }
        while (slots.size() < LanCodec.SLOTS) {
            slots.add(AnswerSlot.random(random));
        }
        answersSent++;
        out.multicast(due.link, LanCodec.encode(new LanBeacon.Answer(due.call, nonce, slots)));
    }

    /** Returns at most {@code most} entries from index {@code from} on, continuing at the start of the list. */
    private static List<PublicKey> cyclicSlice(List<PublicKey> all, int from, int most) {
        List<PublicKey> some = new ArrayList<>();
        for (int i = 0; i < Math.min(all.size(), most); i++) {
            some.add(all.get((from + i) % all.size()));
        }
        return some;
    }

    private void prepare(long nowNanos, List<PublicKey> missing) {
        prepareNanos = secrets.prepare(missing) ? Deadlines.NEVER : nowNanos + PREPARE_NANOS;
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        long next = Deadlines.earlier(schedule.nextDeadlineNanos(), prepareNanos);
        for (DueAnswer due : answers) {
            next = Deadlines.earlier(next, due.atNanos);
        }
        return next;
    }

    /** Returns how many own calls are kept because answers to them may still come. */
    int callsKept() {
        return calls.size();
    }

    /** Returns the links to which beacons are sent. */
    public List<LanLink> links() {
        return links;
    }

    public LanCounters counters() {
        return new LanCounters(callsSent, callsHeard, answersSent, answersHeard, found, unexpected, refused, malformed);
    }

    /** Overwrites all secrets. The object must not be used afterwards. */
    public void wipe() {
        secrets.wipe();
    }
}
