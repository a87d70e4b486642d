package io.meshd.config;

import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An HTTP proxy, perhaps with a user and a password. It is a secret: only its address is ever printed. */
public final class ProxySetting {
    /** The default of curl. */
    private static final int PORT = 1080;
    /** Longer than any name or password; every proxy accepts a header of this length. */
    private static final int LENGTH_MAX = 2_000;
    private static final String SCHEME = "http://";
    /** In the order in which curl reads them. It ignores HTTP_PROXY, which a request to a CGI program can set. */
    private static final List<String> PLAIN_VARIABLES = List.of("http_proxy", "all_proxy", "ALL_PROXY");
    private static final List<String> VARIABLES = List.of("https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY");
    private static final List<String> EXCEPTIONS = List.of("no_proxy", "NO_PROXY");

    private final HostPort address;
    private final @Nullable String authorization;

    private ProxySetting(HostPort address, @Nullable String authorization) {
        this.address = address;
        this.authorization = authorization;
    }

    /**
     * Reads {@code [http://][USER:PASSWORD@]HOST[:PORT]}. In user and password, characters may be written as {@code %}
     * and two hexadecimal digits; those that have a meaning in a URL must be. Error messages never quote the text.
     */
    public static Parsed<ProxySetting> parse(String text) {
        String rest = text.strip();
        int scheme = rest.indexOf("://");
        if (scheme >= 0) {
            if (!rest.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
                String name = rest.substring(0, scheme).toLowerCase(Locale.ROOT);
                return expected(name.startsWith("socks")
                        ? "SOCKS proxies are not supported"
                        : name.equals("https") ? "TLS to the proxy is not supported" : "its scheme is unknown");
            }
            rest = rest.substring(SCHEME.length());
        }
        if (rest.length() > LENGTH_MAX) {
            return expected("it is too long");
        }
        if (rest.endsWith("/")) {
            rest = rest.substring(0, rest.length() - 1);
        }
        int at = rest.lastIndexOf('@');
        HostPort address = HttpsUrl.withPort(rest.substring(at + 1), PORT);
        if (address == null) {
            return expected("HOST is a name or an address, IPv6 in [ ], and a port is 1 to 65535");
        }
        if (at < 0) {
            return Parsed.valid(new ProxySetting(address, null));
        }
        byte[] credentials = unescaped(rest.substring(0, at));
        return credentials == null
                ? expected("in user and password, % must be followed by two hexadecimal digits")
                : Parsed.valid(new ProxySetting(address, "Basic " + Base64.getEncoder().encodeToString(credentials)));
    }

    private static Parsed<ProxySetting> expected(String why) {
        return Parsed.invalid("expected http://[USER:PASSWORD@]HOST[:PORT]: " + why);
    }

    /** The bytes of {@code USER[:PASSWORD]} in the form of RFC 7617; null when an escape is wrong. */
    private static byte @Nullable [] unescaped(String text) {
        byte[] bytes = ((text.indexOf(':') < 0) ? text + ":" : text).getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream plain = new ByteArrayOutputStream(bytes.length);
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] != '%') {
                plain.write(bytes[i]);
            } else if (i + 2 < bytes.length && HexFormat.isHexDigit(bytes[i + 1])
                    && HexFormat.isHexDigit(bytes[i + 2])) {
                plain.write(HexFormat.fromHexDigit(bytes[i + 1]) << 4 | HexFormat.fromHexDigit(bytes[i + 2]));
                i += 2;
            } else {
                return null;
            }
        }
        return plain.toByteArray();
    }

    /**
     * The proxy that the environment sets for connections to this place, read as curl does: {@code HTTPS_PROXY} and
     * {@code NO_PROXY}, where names in lower case take precedence. Null for a direct connection.
     */
    public static @Nullable Parsed<ProxySetting> ofEnvironment(Map<String, String> environment, HttpsUrl url) {
        return ofEnvironment(environment, url.address(), false);
    }

    /** The same for any target. {@code isPlainHttp} selects {@code http_proxy}. */
    public static @Nullable Parsed<ProxySetting> ofEnvironment(Map<String, String> environment, HostPort target,
            boolean isPlainHttp) {
        String exceptions = first(environment, EXCEPTIONS);
        String variable = (isPlainHttp ? PLAIN_VARIABLES : VARIABLES).stream()
                .filter(name -> !environment.getOrDefault(name, "").isEmpty()).findFirst()
                .orElse(null);
        if (variable == null || (exceptions != null && NoProxyList.covers(exceptions, target))) {
            return null;
        }
        return switch (parse(Objects.requireNonNull(environment.get(variable)))) {
            case Parsed.Valid<ProxySetting> valid -> valid;
            case Parsed.Invalid<ProxySetting> invalid -> Parsed
                    .invalid("the environment variable " + variable + ": " + invalid.message());
        };
    }

    private static @Nullable String first(Map<String, String> environment, List<String> names) {
        return names.stream().map(name -> environment.getOrDefault(name, "")).filter(value -> !value.isEmpty())
                .findFirst().orElse(null);
    }

    /** Where the proxy listens. */
    public HostPort address() {
        return address;
    }

    /** Whether it is at this port of loopback, as the daemon's own is once a user has set the variables to it. */
    public boolean isAtLocalPort(int port) {
        IpAddress literal = address.address();
        return address.port() == port
                && (literal == null ? address.host().equals("localhost") : literal.toInetAddress().isLoopbackAddress());
    }

    /** The value of {@code Proxy-Authorization}, or null without a user. */
    @Nullable
    public String authorization() {
        return authorization;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ProxySetting setting && address.equals(setting.address)
                && Objects.equals(authorization, setting.authorization);
    }

    @Override
    public int hashCode() {
        return address.hashCode();
    }

    /** Without user and password. */
    @Override
    public String toString() {
        return SCHEME + address;
    }
}
