package io.meshd.netio.dns;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Passes DNS queries on to name servers, and the answers back.
 *
 * <p>The same question is asked only once at a time, whoever sends it. So a query also ends its way when two hosts are
 * each other's exit nodes. Thread-safe.
 */
final class QueryForwarder {
    static final int EACH_MAX = 64;
    static final int ALL_MAX = 512;
    /** Less than programs wait before they ask again: 5 s (resolv.conf(5)). */
    private static final Duration PATIENCE = Duration.ofMillis(4_500);
    private static final Duration PATIENCE_EACH = Duration.ofMillis(1_500);

    private final Function<String, List<InetSocketAddress>> servers;
    private final Predicate<String> isLocal;
    private final Map<Question, CompletableFuture<byte[]>> asked = new ConcurrentHashMap<>();
    private final Map<IpAddress, Integer> waiting = new ConcurrentHashMap<>();
    private final Semaphore free = new Semaphore(ALL_MAX);

    /** A query without its id. */
    private record Question(Bytes message, boolean overTcp) {}

    /**
     * Creates a forwarder.
     *
     * @param servers returns the name servers for a name, the first one to ask first
     * @param isLocal whether a name, in lower case, is nobody else's business; such names do not exist for peers
     */
    QueryForwarder(Function<String, List<InetSocketAddress>> servers, Predicate<String> isLocal) {
        this.servers = servers;
        this.isLocal = isLocal;
    }

    /**
     * Passes on a query. The answer may come on another thread.
     *
     * @return false if there will be no answer, because it is no valid query or the peer sends too many
     */
    boolean forward(IpAddress peer, byte[] message, boolean overTcp, Consumer<byte[]> answers) {
        RawQuery query = RawQuery.parse(message);
        if (query == null) {
            return false;
        }
        if (isLocal.test(query.name())) {
            answers.accept(query.failure(RawQuery.NXDOMAIN));
            return true;
        }
        if (!free.tryAcquire()) {
            return false;
        }
        if (waiting.merge(peer, 1, Integer::sum) > EACH_MAX) {
            release(peer);
            return false;
        }
        Question question = new Question(query.withId(0).message(), overTcp);
        CompletableFuture<byte[]> fresh = new CompletableFuture<>();
        CompletableFuture<byte[]> present = asked.putIfAbsent(question, fresh);
        var _ = (present == null ? fresh : present).whenComplete((answer, _) -> {
            release(peer);
            answers.accept(RawQuery.withId(answer == null ? query.failure(RawQuery.SERVFAIL) : answer, query.id()));
        });
        if (present == null) {
            Thread.ofVirtual().name("dns").start(() -> {
                try {
                    fresh.complete(ask(query, overTcp));
                } finally {
                    asked.remove(question);
                    fresh.complete(query.failure(RawQuery.SERVFAIL));
                }
            });
        }
        return true;
    }

    private void release(IpAddress peer) {
        waiting.computeIfPresent(peer, (_, count) -> count == 1 ? null : count - 1);
        free.release();
    }

    /** Asks one server after the other, twice, until one knows whether the name exists. */
    private byte[] ask(RawQuery query, boolean overTcp) {
        long endNanos = System.nanoTime() + PATIENCE.toNanos();
        byte[] refusal = query.failure(RawQuery.SERVFAIL);
        List<InetSocketAddress> all = servers.apply(query.name());
        for (int i = 0; i < 2 * all.size(); i++) {
            Duration left = Duration.ofNanos(endNanos - System.nanoTime());
            if (!left.isPositive()) {
                break;
            }
            try {
                byte[] answer = DnsExchange.ask(query, all.get(i % all.size()), overTcp,
                        left.compareTo(PATIENCE_EACH) < 0 ? left : PATIENCE_EACH);
                int code = query.codeOf(answer);
                if (code == 0 || code == RawQuery.NXDOMAIN) {
                    return answer;
                }
                refusal = answer;
            } catch (IOException _) {
                // The next server may answer.
            }
        }
        return refusal;
    }
}
