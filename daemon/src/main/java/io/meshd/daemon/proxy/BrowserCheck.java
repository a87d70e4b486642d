package io.meshd.daemon.proxy;

import io.meshd.netio.HttpHead;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Keeps foreign web pages from a forwarded port, which the user's browser could reach for them: by a request across
 * sites, or by a name of theirs that leads to loopback (DNS rebinding). Sees only the first request, in plain HTTP.
 *
 * @param names those of the target
 */
record BrowserCheck(Socket client, Set<String> names, Runnable onRefusal) implements Splicer.Opening {

    private static final int FIRST_BYTES = 32;
    private static final int WAITING_BYTES_MAX = 4_096;
    private static final Pattern REQUEST = Pattern.compile("[A-Za-z-]{3,} /[!-~]*( .*)?", Pattern.DOTALL);
    private static final Pattern LOCAL = Pattern.compile("(.*\\.)?localhost|127\\.0\\.0\\.1|\\[::1]");

    @Override
    public void pass(InputStream in, OutputStream out) throws IOException {
        byte[] first = new byte[FIRST_BYTES];
        int count = Math.max(0, in.read(first));
        InputStream read = new ByteArrayInputStream(first, 0, count);
        ByteArrayOutputStream start = new ByteArrayOutputStream();
        if (REQUEST.matcher(new String(first, 0, count, StandardCharsets.ISO_8859_1)).matches()) {
            InputStream all = new SequenceInputStream(read, in);
            String line = HttpHead.line(all);
            start.write(line.endsWith(" HTTP/1.1\r\n")
                    ? checked(HttpHead.read(line.strip(), all))
                    : line.getBytes(StandardCharsets.ISO_8859_1));
        }
        read.transferTo(start);
        // Simple servers take their first read for the whole request, so what came in one piece stays so.
        start.write(in.readNBytes(Math.min(in.available(), WAITING_BYTES_MAX)));
        if (start.size() > 0) {
            start.writeTo(out);
        }
    }

    private byte[] checked(HttpHead head) throws IOException {
        String host = head.value("Host");
        String origin = head.value("Origin");
        int port = client.getLocalPort();
        boolean isRebound = (host.endsWith(":" + port) || port == 80) && !isOwn(host);
        boolean isLink = head.word(0).equals("GET") && head.value("Sec-Fetch-Dest").equals("document");
        boolean isForeign = origin.isEmpty()
                ? head.value("Sec-Fetch-Site").equals("cross-site") && !isLink
                : !isOwn(origin) && !head.value("Sec-Fetch-Site").equals("same-origin");
        if (isRebound || isForeign) {
            onRefusal.run();
            client.getOutputStream().write(HttpProxyRequest.refusal("403 Forbidden",
                    "meshd forwards this port only for localhost and the name of its target, and not for other web pages"));
            throw new ProtocolException("a request of a foreign web page");
        }
        return head.bytes();
    }

    private boolean isOwn(String place) {
        String host = place.toLowerCase(Locale.ROOT).replaceAll("^https?://|:[0-9]+$", "");
        return LOCAL.matcher(host).matches() || names.contains(host);
    }
}
