package io.meshd.netio.dns;

import io.meshd.netio.EventLoops;
import io.meshd.netio.NameLookup;
import io.meshd.netio.netlink.RoutingRule;
import io.netty.channel.AddressedEnvelope;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponse;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.resolver.dns.DnsNameResolver;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Sends DNS queries to name servers (RFC 1035). Tries one server after the other until one knows the answer. Answers
 * arrive on the client's own thread.
 */
final class DnsClient implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(3);
    /** Limits the memory that a hostile answer can take. More records of one name are of no use. */
    private static final int ANSWERS_MAX = NameLookup.ADDRESSES_MAX;
    private static final int V4_BYTES = 4;
    private static final int V6_BYTES = 16;
    /** SOL_SOCKET and SO_MARK of socket(7). */
    private static final ChannelOption<Integer> MARK = new IntegerUnixChannelOption("SO_MARK", 1, 36);

    private final EventLoopGroup thread = EventLoops.one("meshd-dns");
    private final DnsNameResolver plain = resolver(false);
    private final DnsNameResolver marked = resolver(true);
    /** Guarded by this. Netty would log each later query as an error. */
    private boolean isClosed;

    private DnsNameResolver resolver(boolean isMarked) {
        return new DnsNameResolverBuilder(thread.next())
                .datagramChannelFactory(() -> mark(EventLoops.newUdpChannel(null), isMarked))
                .socketChannelFactory(() -> mark(EventLoops.newTcpChannel(), isMarked))
                .queryTimeoutMillis(PATIENCE.toMillis())
                .build();
    }

    private static <C extends Channel> C mark(C channel, boolean isMarked) {
        if (isMarked) {
            try {
                channel.config().setOption(MARK, RoutingRule.OWN_MARK);
            } catch (ChannelException _) {
                // Without the right to set the mark, as in `doctor` for an ordinary user, send the query as every other
                // program does.
                return channel;
            }
        }
        return channel;
    }

    /** Looks up the IPv4 and IPv6 addresses of a name. */
    CompletableFuture<List<InetAddress>> addresses(String name, List<InetSocketAddress> servers, boolean isMarked) {
        CompletableFuture<List<InetAddress>> v4 = ask(name, DnsRecordType.A, servers, isMarked,
                record -> address(record, V4_BYTES));
        CompletableFuture<List<InetAddress>> v6 = ask(name, DnsRecordType.AAAA, servers, isMarked,
                record -> address(record, V6_BYTES));
        // One family is enough, because some servers never answer for the other.
        return v4.exceptionallyCompose(_ -> v6).thenCombine(v6.exceptionallyCompose(_ -> v4),
                (first, second) -> Stream.concat(first.stream(), second.stream()).distinct().toList());
    }

    private static Stream<InetAddress> address(DnsRawRecord record, int length) {
        byte[] bytes = new byte[length];
        if (record.content().readableBytes() != length) {
            return Stream.empty();
        }
        record.content().readBytes(bytes);
        try {
            return Stream.of(InetAddress.getByAddress(bytes));
        } catch (UnknownHostException _) {
            return Stream.empty();
        }
    }

    /** Looks up the TXT records of a name. */
    CompletableFuture<List<String>> texts(String name, List<InetSocketAddress> servers, boolean isMarked) {
        return ask(name, DnsRecordType.TXT, servers, isMarked, record -> Stream.of(text(record)));
    }

    /** RFC 1035 section 3.3.14: a sequence of character strings, each with its length in front. */
    private static String text(DnsRawRecord record) {
        StringBuilder text = new StringBuilder();
        while (record.content().isReadable()) {
            int length = Math.min(record.content().readUnsignedByte(), record.content().readableBytes());
            text.append(record.content().readCharSequence(length, StandardCharsets.UTF_8));
        }
        return text.toString();
    }

    private <T> CompletableFuture<List<T>> ask(String name, DnsRecordType type, List<InetSocketAddress> servers,
            boolean isMarked, Function<DnsRawRecord, Stream<T>> reading) {
        CompletableFuture<List<T>> answer = new CompletableFuture<>();
        try {
            ask(new DefaultDnsQuestion(name, type), servers, isMarked ? marked : plain, reading, answer);
        } catch (IllegalArgumentException _) {
            answer.completeExceptionally(new UnknownHostException("it is not a valid name"));
        }
        return answer;
    }

    private synchronized <T> void ask(DefaultDnsQuestion question, List<InetSocketAddress> servers,
            DnsNameResolver resolver, Function<DnsRawRecord, Stream<T>> reading, CompletableFuture<List<T>> answer) {
        if (isClosed || servers.isEmpty()) {
            answer.completeExceptionally(new UnknownHostException("no name server answers"));
            return;
        }
        resolver.query(servers.getFirst(), question).addListener(future -> {
            DnsResponseCode code = DnsResponseCode.SERVFAIL;
            List<T> found = List.of();
            if (future.isSuccess()) {
                @SuppressWarnings("unchecked")
                var envelope = (AddressedEnvelope<DnsResponse, InetSocketAddress>) future.getNow();
                try {
                    code = envelope.content().code();
                    found = records(envelope.content(), question.type(), reading);
                } finally {
                    envelope.release();
                }
            }
            if (!found.isEmpty()) {
                answer.complete(found);
            } else if (code.equals(DnsResponseCode.NOERROR) || code.equals(DnsResponseCode.NXDOMAIN)) {
                answer.completeExceptionally(new UnknownHostException(
                        question.type().equals(DnsRecordType.TXT) ? "it has no TXT record" : "it has no address"));
            } else {
                ask(question, servers.subList(1, servers.size()), resolver, reading, answer);
            }
        });
    }

    private static <T> List<T> records(DnsResponse response, DnsRecordType type,
            Function<DnsRawRecord, Stream<T>> reading) {
        List<T> found = new ArrayList<>();
        for (int i = 0; i < response.count(DnsSection.ANSWER) && found.size() < ANSWERS_MAX; i++) {
            if (response.recordAt(DnsSection.ANSWER, i) instanceof DnsRawRecord record && record.type().equals(type)) {
                reading.apply(record).forEach(found::add);
            }
        }
        return List.copyOf(found);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        plain.close();
        marked.close();
        var _ = thread.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
