package io.meshd.netio.dns;

import io.meshd.identity.Bytes;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Asks name servers that can stand in for each other, and remembers the silent ones. Thread-safe.
 *
 * <p>The first answer is final, also a refusal, because a filter or a check of DNSSEC may be its cause. The next server is
 * asked when one fails or is slow, and the earlier ones can still answer.
 */
public final class Upstreams {
    /** As in dnsmasq. Programs ask again after 5 s, and a late answer serves that query too. */
    static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final long NEXT_SERVER_NANOS = 1_000_000_000L;
    /** So often, a silent server gets a copy of a query. */
    private static final long RETRY_NANOS = 10_000_000_000L;
    private static final long FORGET_NANOS = 600_000_000_000L;

    private final Sockets sockets;
    private final Duration patience;
    /** When each silent server was last asked. */
    private final Map<InetSocketAddress, Long> silent = new ConcurrentHashMap<>();

    /** Makes sockets that are not yet connected. */
    public interface Sockets {
        Sockets OF_HOST = new Sockets() {};

        default DatagramSocket datagrams(InetSocketAddress server) throws IOException {
            return new DatagramSocket();
        }

        default Socket stream(InetSocketAddress server) throws IOException {
            return new Socket(Proxy.NO_PROXY);
        }
    }

    /** What came of one query to one server. It has no answer if the server has failed. */
    private record Outcome(InetSocketAddress server, @Nullable Bytes answer, boolean isClosed) {}

    public Upstreams(Sockets sockets) {
        this(sockets, PATIENCE);
    }

    Upstreams(Sockets sockets, Duration patience) {
        this.sockets = sockets;
        this.patience = patience;
    }

    /** Whether a server has lately left a query to others, or to nobody, and has answered none since. */
    boolean isSilent(InetSocketAddress server) {
        Long askedNanos = silent.get(server);
        return askedNanos != null && System.nanoTime() - askedNanos < FORGET_NANOS;
    }

    /**
     * Returns the first answer; null if the port of each server is closed.
     *
     * @throws IOException if none has answered
     */
    byte @Nullable [] ask(RawQuery query, List<InetSocketAddress> servers, boolean overTcp)
            throws IOException, InterruptedException {
        long now = System.nanoTime();
        long endNanos = now + patience.toNanos();
        silent.values().removeIf(askedNanos -> now - askedNanos >= FORGET_NANOS);
        Map<Boolean, List<InetSocketAddress>> bySilence = servers.stream().distinct()
                .collect(Collectors.partitioningBy(silent::containsKey));
        Deque<InetSocketAddress> unasked = new ArrayDeque<>(bySilence.getOrDefault(false, List.of()));
        BlockingQueue<Outcome> outcomes = new LinkedBlockingQueue<>();
        Function<InetSocketAddress, Thread> begin = server -> Thread.ofVirtual().name("dns")
                .start(() -> outcomes.add(exchange(query, server, overTcp, endNanos)));
        for (InetSocketAddress server : bySilence.getOrDefault(true, List.of())) {
            if (isDue(server, now)) {
                Thread _ = begin.apply(server);
            } else {
                unasked.add(server);
            }
        }
        long count = servers.stream().distinct().count();
        SequencedMap<InetSocketAddress, Thread> asked = new LinkedHashMap<>();
        try {
            int closed = 0;
            for (int failed = 0; failed < count && System.nanoTime() - endNanos < 0;) {
                if (!unasked.isEmpty()) {
                    asked.computeIfAbsent(unasked.remove(), begin);
                }
                Outcome outcome = outcomes.poll(unasked.isEmpty() ? endNanos - System.nanoTime() : NEXT_SERVER_NANOS,
                        TimeUnit.NANOSECONDS);
                if (outcome != null && outcome.answer != null) {
                    asked.keySet().stream().takeWhile(server -> !server.equals(outcome.server))
                            .filter(_ -> asked.containsKey(outcome.server)).forEach(this::silence);
                    return outcome.answer.toArray();
                }
                failed += outcome == null ? 0 : 1;
                closed += outcome != null && outcome.isClosed ? 1 : 0;
            }
            asked.keySet().forEach(this::silence);
            if (closed < count) {
                throw new SocketTimeoutException("no name server answers");
            }
            return null;
        } finally {
            asked.values().forEach(Thread::interrupt);
        }
    }

    private void silence(InetSocketAddress server) {
        silent.putIfAbsent(server, System.nanoTime());
    }

    /** Is true for only one of several callers. */
    private boolean isDue(InetSocketAddress server, long nowNanos) {
        Long askedNanos = silent.get(server);
        return askedNanos != null && nowNanos - askedNanos >= RETRY_NANOS
                && silent.replace(server, askedNanos, nowNanos);
    }

    private Outcome exchange(RawQuery query, InetSocketAddress server, boolean overTcp, long endNanos) {
        try {
            byte[] answer = DnsExchange.ask(query, server, overTcp, Duration.ofNanos(endNanos - System.nanoTime()),
                    sockets);
            silent.remove(server);
            return new Outcome(server, Bytes.copyOf(answer), false);
        } catch (IOException e) {
            return new Outcome(server, null, e instanceof PortUnreachableException || e instanceof ConnectException);
        }
    }
}
