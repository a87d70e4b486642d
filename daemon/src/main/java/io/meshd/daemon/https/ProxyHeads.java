package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.meshd.config.ports.SiteTarget;
import io.meshd.identity.HostPort;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks and rewrites the heads of requests and responses, as RFC 9110 section 7.6 demands of a gateway. It adds no Via,
 * with which nginx and others stop compressing. */
final class ProxyHeads {

    private static final int GRPC_DENIED = 7;
    private static final int GRPC_UNAVAILABLE = 14;
    private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "[::1]", "0.0.0.0");
    private static final String DESTINATION = "Destination";
    private static final String WEBSOCKET = "websocket";
    private static final Set<String> HOP_BY_HOP = Set.of("connection", "keep-alive", "proxy-connection", "te",
            "transfer-encoding",
            "upgrade", "http2-settings");
    /**
     * What only this server may say. CGI gives other signs in a name the meaning of a hyphen, and "Proxy" that of
     * http_proxy.
     */
    private static final Pattern OWN = Pattern
            .compile("(meshd|x-forwarded|x-http2)-.*|forwarded|x-real-ip|proxy|host|content-length|transfer-encoding");
    private static final Pattern SIGN = Pattern.compile("[^a-z0-9]");
    private static final Pattern TARGET = Pattern.compile("/[!-~\\x80-\\xff]*|\\*");
    private static final Pattern BEYOND_ASCII = Pattern.compile("[\\x80-\\xff]");
    private static final Pattern METHOD = Pattern.compile("[A-Za-z_-]{1,32}");
    private static final Pattern WEB_URL = Pattern.compile("https?://([^/?#]+)(.*)", Pattern.CASE_INSENSITIVE);

    private ProxyHeads() {}

    /** Why a request is not passed on. */
    record Refusal(HttpResponseStatus status, String text) {}

    /** An absolute target replaces the Host header (RFC 9112 section 3.2.2). */
    static void toOriginForm(HttpRequest request) {
        Matcher url = WEB_URL.matcher(request.uri());
        if (url.matches() && TARGET.matcher("/" + url.group(1)).matches()) {
            request.headers().set(HttpHeaderNames.HOST, url.group(1));
            request.setUri(url.group(2).startsWith("/") ? url.group(2) : "/" + url.group(2));
        }
    }

    /** Refuses what is for another site, or what a service might divide into requests otherwise than this server. */
    static @Nullable Refusal check(HttpRequest request, ServedSite site) {
        if (request.decoderResult().cause() instanceof TooLongFrameException) {
            return new Refusal(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                    "The URL or the headers are too long.");
        }
        List<String> hosts = request.headers().getAll(HttpHeaderNames.HOST);
        if (request.decoderResult().isFailure() || !METHOD.matcher(request.method().name()).matches()
                || request.method().name().equalsIgnoreCase("CONNECT") || request.protocolVersion().majorVersion() != 1
                || !TARGET.matcher(request.uri()).matches() || hosts.isEmpty() || !hasClearEnd(request)) {
            return new Refusal(HttpResponseStatus.BAD_REQUEST, "The request is malformed.");
        }
        // Chromium calls a foreign page's prefetch the user's own request. After an error, a click asks again.
        if (request.headers().contains("sec-purpose")
                && !"same-origin".equals(request.headers().get("sec-fetch-site"))) {
            return new Refusal(HttpResponseStatus.SERVICE_UNAVAILABLE, "Only the site itself may prefetch.");
        }
        return hosts.stream().allMatch(site::isNamedBy)
                ? null
                : new Refusal(HttpResponseStatus.MISDIRECTED_REQUEST, "This connection is for " + site.host() + ".");
    }

    private static boolean hasClearEnd(HttpRequest request) {
        List<String> codings = request.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING);
        List<String> lengths = request.headers().getAll(HttpHeaderNames.CONTENT_LENGTH);
        // A service that declines the upgrade keeps the connection, and may read a body as the next request.
        return isWebSocket(request)
                ? codings.isEmpty() && lengths.stream().allMatch("0"::equals)
                : codings.size() + lengths.size() <= 1 && codings.stream().allMatch("chunked"::equalsIgnoreCase)
                        && lengths.stream().allMatch(length -> length.matches("[0-9]{1,18}"));
    }

    /** No other upgrade passes: after one to HTTP/2, the caller would write its own headers. */
    static boolean isWebSocket(HttpMessage message) {
        return WEBSOCKET.equalsIgnoreCase(message.headers().get(HttpHeaderNames.UPGRADE));
    }

    /** Each request has its own connection to the service, so none can get the answer or the name of another. */
    static HttpRequest forService(HttpRequest request, HttpsSite site, Callers.Caller caller) {
        String host = request.headers().get(HttpHeaderNames.HOST);
        HttpRequest passed = new DefaultHttpRequest(HttpVersion.HTTP_1_1, request.method(),
                BEYOND_ASCII.matcher(request.uri()).replaceAll(one -> "%%%02X".formatted((int) one.group().charAt(0))));
        String sent = site.hostHeader(host);
        HttpHeaders headers = passed.headers().add("Host", sent);
        copy(request, headers, name -> !OWN.matcher(SIGN.matcher(name).replaceAll("-")).matches());
        // Services compare these with the URL at which they got the request; for WebDAV see RFC 4918 section 10.3.
        for (String name : sent.equals(host) ? List.of(DESTINATION) : List.of(DESTINATION, "Origin", "Referer")) {
            Matcher url = WEB_URL.matcher(headers.get(name, ""));
            if (url.matches() && hasTls(url)
                    && Stream.of(host, host + ":" + HttpsSite.PORT_DEFAULT).anyMatch(url.group(1)::equalsIgnoreCase)) {
                headers.set(name, (site.target().scheme().hasTls() ? "https://" : "http://") + sent + url.group(2));
            }
        }
        headers.add("Content-Length", request.headers().getAll(HttpHeaderNames.CONTENT_LENGTH));
        if (HttpUtil.isTransferEncodingChunked(request)) {
            headers.add("Transfer-Encoding", "chunked");
        }
        if (site.target().scheme().isHttp2()) {
            headers.add("TE", "trailers");
        } else if (isWebSocket(request)) {
            upgrade(headers);
        } else {
            headers.add("Connection", "close");
        }
        headers.add("X-Forwarded-For", caller.address().toString()).add("X-Forwarded-Host", host)
                .add("X-Forwarded-Proto", "https");
        if (caller.name() != null && isOfUser(request, host)) {
            headers.add("Meshd-Host", caller.name()).add("Meshd-Groups", String.join(",", caller.groups()));
        }
        return passed;
    }

    /**
    * The passed request with the caller's own Destination; null if it has that, or cannot be repeated. A service that reads
    * X-Forwarded-Proto takes the translated one for another server's, and answers 502 (RFC 4918 section 9.9.4).
    */
    static @Nullable HttpRequest untranslated(HttpRequest request, HttpRequest passed) {
        String own = request.headers().get(DESTINATION);
        if (own == null || own.equals(passed.headers().get(DESTINATION, own))
                || !List.of("MOVE", "COPY").contains(request.method().name())) {
            return null;
        }
        return new DefaultHttpRequest(passed.protocolVersion(), passed.method(), passed.uri(),
                passed.headers().copy().set(DESTINATION, own));
    }

    /** As for a cookie with SameSite=Lax: a foreign page acts in the caller's name only by a link that is followed. */
    private static boolean isOfUser(HttpRequest request, String host) {
        HttpHeaders headers = request.headers();
        String from = headers.get("sec-fetch-site");
        if (from == null) {
            return headers.getAll(HttpHeaderNames.ORIGIN).stream().allMatch(("https://" + host)::equalsIgnoreCase);
        }
        return from.equals("same-origin") || from.equals("none")
                || (request.method().equals(HttpMethod.GET) && "document".equals(headers.get("sec-fetch-dest")));
    }

    /** {@code host} is that of the request. The result says nothing about chunks or the connection. */
    static HttpResponse forCaller(HttpResponse response, HttpsSite site, String host) {
        // An error of gRPC is a head that also ends its stream, and must stay one frame.
        HttpResponse passed = response instanceof FullHttpResponse
                || response.status().codeClass() == HttpStatusClass.INFORMATIONAL
                        ? new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, response.status(), Unpooled.EMPTY_BUFFER)
                        : new DefaultHttpResponse(HttpVersion.HTTP_1_1, response.status());
        copy(response, passed.headers(), name -> !name.startsWith("x-http2-"));
        if (response.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS)) {
            upgrade(passed.headers());
        } else if (response.status().equals(HttpResponseStatus.NO_CONTENT)) {
            // HTTP/2 takes a length without content for an error.
            passed.headers().remove(HttpHeaderNames.CONTENT_LENGTH);
        }
        // A service that ignores X-Forwarded-Proto redirects to a port that is closed.
        Matcher url = WEB_URL
                .matcher(response.headers().get(HttpHeaderNames.LOCATION, "").replaceFirst("^//", "http://"));
        if (url.matches() && isOfService(url, site.target(), host)) {
            passed.headers().set("Location", "https://" + host + url.group(2));
        }
        return passed;
    }

    /** This server's own answer. A client of gRPC shows no body, so it gets the text as its status. */
    static HttpResponse error(HttpRequest request, HttpResponseStatus status, String text) {
        if (request.headers().get(HttpHeaderNames.CONTENT_TYPE, "").matches("application/grpc(\\+.*)?")) {
            HttpResponse error = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK,
                    Unpooled.EMPTY_BUFFER);
            error.headers().add("Content-Type", "application/grpc").add("Connection", "close")
                    .addInt("grpc-status", status.equals(HttpResponseStatus.FORBIDDEN) ? GRPC_DENIED : GRPC_UNAVAILABLE)
                    .add("grpc-message", "meshd: " + text.replaceAll("[^ -~]|%", "?").strip());
            return error;
        }
        byte[] body = ("meshd: " + text + "\n").getBytes(StandardCharsets.UTF_8);
        HttpResponse error = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status,
                request.method().equals(HttpMethod.HEAD) ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body));
        error.headers().add("Content-Type", "text/plain; charset=utf-8").addInt("Content-Length", body.length)
                .add("Connection", "close");
        return error;
    }

    private static boolean hasTls(Matcher url) {
        return url.start(1) == "https://".length();
    }

    private static boolean isOfService(Matcher url, SiteTarget target, String host) {
        String name = host.replaceFirst("\\.?(:[0-9]+)?$", "");
        HostPort address = target.address();

        Stream<String> own = address == null
                ? Stream.empty()
                : Stream.concat(Stream.of(name), target.isLocal() ? LOOPBACK.stream() : Stream.of(address.host()))
                        .map(one -> one + ":" + address.port());
        // With TLS, the name without a port may be another server of this host.
        return Stream.concat(own,
                Stream.of(host, host + ":" + HttpsSite.PORT_DEFAULT, hasTls(url) ? host : name,
                        name + ":" + HttpsSite.HTTP_PORT, target.authority()))
                .anyMatch(url.group(1)::equalsIgnoreCase);
    }

    private static void upgrade(HttpHeaders headers) {
        headers.add("Connection", "Upgrade").add("Upgrade", WEBSOCKET);
    }

    private static void copy(HttpMessage from, HttpHeaders to, Predicate<String> isPassed) {
        Set<String> listed = from.headers().getAll(HttpHeaderNames.CONNECTION).stream()
                .flatMap(list -> Stream.of(list.split(",", -1)))
                .map(name -> name.strip().toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
        for (Map.Entry<String, String> header : from.headers()) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            if (!HOP_BY_HOP.contains(name) && !listed.contains(name) && isPassed.test(name)) {
                to.add(header.getKey(), header.getValue());
            }
        }
    }
}
