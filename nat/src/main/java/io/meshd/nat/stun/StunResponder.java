package io.meshd.nat.stun;

import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.TokenBucket;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Answers STUN requests of peers with their outside address.
 *
 * <p>The caller must tell whether the source address belongs to a live session; others get no answer. An answer is
 * never larger than its request, so that nobody can use this node to amplify an attack. A request that is too small for
 * the answer gets none. Owned by the node thread.
 */
public final class StunResponder {
    private static final int BURST = 10;
    private static final int PER_SECOND = 2;
    /** Maximum number of addresses whose rate is remembered: more than there are peers at once. */
    static final int SOURCES_MAX = 1_024;

    private final Map<InetSocketAddress, TokenBucket> allowances = new LinkedHashMap<>();
    private long answered;
    private long refused;

    /**
     * Answers a request.
     *
     * @param requestBytes size of the request, which the answer does not exceed
     * @param hasSession   whether a peer with a live session uses this address
     */
    public void handle(long nowNanos, StunMessage request, int requestBytes, InetSocketAddress from, boolean hasSession,
            Outbox out) {
        byte[] answer = hasSession && isAllowed(nowNanos, from) ? answer(request, from, requestBytes) : new byte[0];
        if (answer.length == 0) {
            refused++;
            return;
        }
        answered++;
        out.transmit(new Endpoint.Direct(from), answer, 0);
    }

    private boolean isAllowed(long nowNanos, InetSocketAddress from) {
        TokenBucket bucket = allowances.get(from);
        if (bucket == null) {
            if (allowances.size() >= SOURCES_MAX) {
                allowances.remove(allowances.keySet().iterator().next());
            }
            bucket = new TokenBucket(BURST, PER_SECOND);
            allowances.put(from, bucket);
        }
        return bucket.take(nowNanos);
    }

    /** Creates an answer that fits, or an empty array. */
    private static byte[] answer(StunMessage request, InetSocketAddress from, int room) {
        List<Integer> unknown = new ArrayList<>(request.notUnderstood());
        request.attributes().stream().filter(StunResponder::isBeyondThisNode).map(StunAttribute::type)
                .filter(type -> !unknown.contains(type)).forEach(unknown::add);
        StunMessage.Kind kind = unknown.isEmpty() ? StunMessage.Kind.SUCCESS : StunMessage.Kind.ERROR;
        List<StunAttribute> attributes = unknown.isEmpty()
                ? List.of(new StunAttribute.XorMappedAddress(from))
                : List.of(new StunAttribute.ErrorCode(StunAttribute.ErrorCode.UNKNOWN_ATTRIBUTE, ""),
                        new StunAttribute.UnknownAttributes(unknown));
        byte[] answer = StunCodec.encode(new StunMessage(kind, request.transaction(), attributes, request.checked()));
        if (answer.length > room && request.checked()) {
            answer = StunCodec.encode(new StunMessage(kind, request.transaction(), attributes, false));
        }
        return answer.length > room ? new byte[0] : answer;
    }

    /**
     * Whether an attribute asks for another source or destination of the answer (RFC 5780). A node has one address and
     * one port and answers to the source of the request, so it refuses these.
     */
    private static boolean isBeyondThisNode(StunAttribute attribute) {
        return attribute instanceof StunAttribute.ChangeRequest || attribute instanceof StunAttribute.Padding
                || attribute instanceof StunAttribute.ResponsePort;
    }

    int sources() {
        return allowances.size();
    }

    /** Number of requests that were answered. */
    public long answered() {
        return answered;
    }

    /** Number of requests without answer: from unknown addresses, too small, or too many. */
    public long refused() {
        return refused;
    }
}
