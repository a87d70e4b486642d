package io.meshd.daemon.proxy;

import io.meshd.config.ProxySetting;
import io.meshd.config.ports.ProxyPassword;
import io.meshd.identity.HostPort;
import io.meshd.netio.HttpHead;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Answers CONNECT, or passes on one request for an absolute URL (RFC 9112 section 3.2). A web page can make a browser
 * send neither to a port of its choice.
 */
final class HttpProxyRequest {

    private static final Pattern URL = Pattern.compile("(?i)http://(?:[^/?@]*@)?([^/?]+)/?(.*)");
    private static final Pattern WITH_PORT = Pattern.compile(".*:[0-9]+");
    private static final String BASIC = "Basic ";
    private static final String AUTHORIZATION = "Proxy-Authorization";
    private static final String CONNECTION = "Connection";
    private static final int DRAINED_BYTES_MAX = 1 << 20;

    private HttpProxyRequest() {}

    /** {@code password} is null for a client that needs none. */
    static Splicer.@Nullable Target answer(Socket client, HttpHead head, @Nullable ProxyPassword password,
            Dialer dialer) throws IOException {
        boolean isTunnel = head.word(0).equals("CONNECT");
        Matcher url = URL.matcher(head.word(1));
        String authority = isTunnel ? head.word(1) : url.matches() ? url.group(1) : "";
        HostPort target = HostPort.parse(WITH_PORT.matcher(authority).matches() ? authority : authority + ":80")
                .orNull();
        if (target == null) {
            refuse(client, "400 Bad Request", "this is a proxy: enter its address in the settings of your program");
            return null;
        }
        if (password != null && !password.matches(shownPassword(head.value(AUTHORIZATION)))) {
            refuse(client, "407 Proxy Authentication Required", "`meshd proxy --password` shows the password",
                    "Proxy-Authenticate: Basic realm=\"meshd\"");
            return null;
        }
        Dialer.Dialed server;
        try {
            server = isTunnel ? new Dialer.Dialed(dialer.tunnel(target), null) : dialer.proxy(target, true);
        } catch (IOException e) {
            refuse(client, "502 Bad Gateway", Dialer.failure(target, e));
            return null;
        }
        if (isTunnel) {
            return new Splicer.Target(server.socket(), Splicer.Opening.none(),
                    (_, out) -> out.write(new HttpHead("HTTP/1.1 200 Connected", List.of()).bytes()));
        }
        ProxySetting upstream = server.upstream();
        HttpHead passed = new HttpHead(head.word(0) + (upstream == null ? " /" : " http://" + authority + "/")
                + url.group(2) + " " + head.word(2), head.fields())
                .without(AUTHORIZATION, "Proxy-Connection", "Keep-Alive")
                .with(CONNECTION, head.value("Upgrade").isEmpty() ? "close" : "Upgrade").with("Host", authority);
        byte[] request = (upstream == null ? passed : UpstreamProxy.authorized(passed, upstream)).bytes();

        return new Splicer.Target(server.socket(), (_, out) -> out.write(request), HttpProxyRequest::passResponse);
    }

    /** Makes the client close the connection. Its next request may be for another host, and has the password. */
    private static void passResponse(InputStream in, OutputStream out) throws IOException {
        HttpHead head = HttpHead.read(in);
        for (; head.word(1).startsWith("1"); head = HttpHead.read(in)) {
            out.write(head.bytes());
            if (head.word(1).equals("101")) {
                return;
            }
        }
        out.write(
                head.without("Proxy-Connection", "Proxy-Authenticate", "Keep-Alive").with(CONNECTION, "close").bytes());
    }

    private static byte[] shownPassword(String field) {
        try {
            String both = field.regionMatches(true, 0, BASIC, 0, BASIC.length())
                    ? new String(Base64.getDecoder().decode(field.substring(BASIC.length())), StandardCharsets.UTF_8)
                    : "";
            return both.substring(both.indexOf(':') + 1).getBytes(StandardCharsets.UTF_8);
        } catch (IllegalArgumentException _) {
            return new byte[0];
        }
    }

    private static void refuse(Socket client, String status, String reason, String... fields) throws IOException {
        client.getOutputStream().write(refusal(status, reason, fields));

        client.shutdownOutput();
        // An unread body would reset the connection before the client has the answer (RFC 9112 section 9.6).
        long _ = client.getInputStream().skip(DRAINED_BYTES_MAX);
    }

    /** A whole response that gives a reason. */
    static byte[] refusal(String status, String reason, String... fields) {
        byte[] body = (reason + "\n").getBytes(StandardCharsets.UTF_8);
        byte[] head = new HttpHead("HTTP/1.1 " + status, List.of(fields)).with(CONNECTION, "close")
                .with("Content-Type", "text/plain; charset=utf-8").with("Content-Length", Integer.toString(body.length))
                .bytes();
        return ByteBuffer.allocate(head.length + body.length).put(head).put(body).array();
    }
}
