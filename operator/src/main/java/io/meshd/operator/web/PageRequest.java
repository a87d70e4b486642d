package io.meshd.operator.web;

import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A request of a browser, after Netty has released its buffers.
 *
 * @param query  the first value of each parameter
 * @param client the browser's end of the connection
 * @param server this program's end
 */
record PageRequest(HttpMethod method, String path, Map<String, String> query, HttpHeaders headers, String body,
        InetSocketAddress client, InetSocketAddress server) {
    private static final String BEARER = "Bearer ";
    private static final Pattern HOST = Pattern.compile("(?:\\[([0-9a-f:.]+)]|([a-z0-9._-]+?)\\.?)(?::[0-9]{1,5})?");

    /**
     * Copies a request.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    static PageRequest of(FullHttpRequest request, InetSocketAddress client, InetSocketAddress server) {
        if (request.decoderResult().isFailure() || request.headers().getAll(HttpHeaderNames.HOST).size() != 1) {
            throw new IllegalArgumentException("malformed");
        }
        QueryStringDecoder target = new QueryStringDecoder(request.uri());
        Map<String, String> query = new HashMap<>();
        target.parameters().forEach((name, values) -> query.put(name, values.getFirst()));
        return new PageRequest(request.method(), target.path(), query, request.headers(),
                request.content().toString(StandardCharsets.UTF_8), client, server);
    }

    /** The name or address that the browser believes to talk to, without the port; empty if it is malformed. */
    String host() {
        Matcher host = HOST.matcher(headers.get(HttpHeaderNames.HOST).toLowerCase(Locale.ROOT));
        return host.matches() ? Objects.requireNonNullElse(host.group(1), host.group(2)) : "";
    }

    /** Whether the browser says that a page of another origin has caused it (RFC 6454, Fetch Metadata). */
    boolean isCrossOrigin() {
        String own = "http://" + headers.get(HttpHeaderNames.HOST);
        return !headers.get(HttpHeaderNames.ORIGIN, own).equalsIgnoreCase(own)
                || !List.of("same-origin", "none").contains(headers.get("sec-fetch-site", "none"));
    }

    /** The secret that it carries; empty if there is none. */
    String bearer() {
        String value = headers.get(HttpHeaderNames.AUTHORIZATION, "");
        return value.startsWith(BEARER) ? value.substring(BEARER.length()) : "";
    }

    /** Does not show the headers, which contain a secret. */
    @Override
    public String toString() {
        return method + " " + path;
    }
}
