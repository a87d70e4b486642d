package io.meshd.identity;

import java.net.InetSocketAddress;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A host and a UDP port, as in {@code host:port}, {@code 192.0.2.1:51821} or {@code [2001:db8::1]:51821}; not resolved.
 *
 * @param host a DNS name in lower case, or the text of an address as {@link IpAddress#toString()} writes it
 * @param port 1 to 65,535
 */
public record HostPort(String host, int port) {
    private static final String SCHEME = "udp://";
    private static final int PORT_MAX = 65_535;
    private static final int PORT_DIGITS_MAX = 5;
    private static final int NAME_LENGTH_MAX = 253;
    private static final int LABEL_LENGTH_MAX = 63;

    /**
     * Checks host and port.
     *
     * @throws IllegalArgumentException when the host is neither a name nor an address in its canonical text, or the
     *         port is out of range
     */
    public HostPort {
        if (port < 1 || port > PORT_MAX) {
            throw new IllegalArgumentException("a port is 1 to 65535, not " + port);
        }
        IpAddress address = AddressText.parse(host).orNull();
        boolean known = address == null ? isName(host) && isLowerCase(host) : address.toString().equals(host);
        if (!known) {
            throw new IllegalArgumentException("\"" + host + "\" is no host");
        }
    }

    /** Reads {@code host:port} or {@code [v6]:port}, also after {@code udp://} as in the configuration. */
    public static Parsed<HostPort> parse(String text) {
        if (!text.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
            return parsePlain(text);
        }
        String plain = text.substring(SCHEME.length());
        return parsePlain(plain.endsWith("/") ? plain.substring(0, plain.length() - 1) : plain);
    }

    private static Parsed<HostPort> parsePlain(String text) {
        int scheme = text.indexOf("://");
        if (scheme >= 0) {
            return expected(text, "leave out " + text.substring(0, scheme + 3)
                    + (text.indexOf('/', scheme + 3) < 0 ? "" : " and the path"));
        }
        IpAddress alone = AddressText.parse(unbracketed(text)).orNull();
        if (alone != null) {
            return expected(text, "the port is missing" + (alone.isV6() ? " after [" + alone + "]" : ""));
        }
        int colon = text.lastIndexOf(':');
        if (colon < 0) {
            return expected(text,
                    Decimal.parse(text, PORT_DIGITS_MAX) > 0 ? "the host is missing" : "the port is missing");
        }
        int port = Decimal.parse(text.substring(colon + 1), PORT_DIGITS_MAX);
        if (port < 1 || port > PORT_MAX) {
            return expected(text, "a port is 1 to 65535");
        }
        String host = withoutRoot(text.substring(0, colon));
        if (host.isEmpty()) {
            return expected(text, "the host is missing");
        }
        if (host.startsWith("[")) {
            return parseBracketed(text, host, port);
        }
        if (host.indexOf(':') >= 0) {
            return expected(text, "an IPv6 address must be in [ ]");
        }
        IpAddress address = AddressText.parse(host).orNull();
        if (address != null) {
            return Parsed.valid(new HostPort(address.toString(), port));
        }
        return isName(host)
                ? Parsed.valid(new HostPort(host.toLowerCase(Locale.ROOT), port))
                : expected(text, host.chars().anyMatch(c -> c > 0x7f) && host.indexOf(' ') < 0
                        ? "write the name in the form of DNS, which begins with xn--"
                        : "\"" + host + "\" is neither a name nor an address");
    }

    private static String unbracketed(String text) {
        return text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
    }

    /** Removes the dot of the root zone, with which DNS tools print names. */
    private static String withoutRoot(String host) {
        return host.endsWith(".") && !host.endsWith("..") ? host.substring(0, host.length() - 1) : host;
    }

    private static Parsed<HostPort> parseBracketed(String text, String host, int port) {
        IpAddress address = host.endsWith("]")
                ? AddressText.parse(host.substring(1, host.length() - 1)).orNull()
                : null;
        return address != null && address.isV6()
                ? Parsed.valid(new HostPort(address.toString(), port))
                : expected(text, "expected an IPv6 address between [ and ]");
    }

    private static Parsed<HostPort> expected(String text, String why) {
        return Parsed.invalid("\"" + text + "\" is not HOST:PORT or [IPv6]:PORT: " + why);
    }

    /** The host as an address, or null when it is a name. */
    public @Nullable IpAddress address() {
        return AddressText.parse(host).orNull();
    }

    /**
     * Whether this is a host name as in RFC 1123 section 2.1. Its last label must contain a letter, so that a mistyped
     * address is not taken for a name.
     */
    private static boolean isName(String text) {
        if (text.isEmpty() || text.length() > NAME_LENGTH_MAX) {
            return false;
        }
        String[] labels = text.split("\\.", -1);
        for (String label : labels) {
            if (!isLabel(label)) {
                return false;
            }
        }
        return labels[labels.length - 1].chars().anyMatch(c -> c > '9');
    }

    private static boolean isLabel(String label) {
        if (label.isEmpty() || label.length() > LABEL_LENGTH_MAX || label.startsWith("-") || label.endsWith("-")) {
            return false;
        }
        for (int i = 0; i < label.length(); i++) {
            char c = label.charAt(i);
            boolean alphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            // Host names have no underscores by the standard, but those of containers and Windows hosts do.
            if (!alphanumeric && c != '-' && c != '_') {
                return false;
            }
        }
        return true;
    }

    private static boolean isLowerCase(String text) {
        return text.equals(text.toLowerCase(Locale.ROOT));
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }

    /** The endpoint that a text names by an address; null for a name, and for anything else. */
    public static @Nullable InetSocketAddress parseEndpoint(String text) {
        HostPort place = parse(text).orNull();
        IpAddress address = place == null ? null : place.address();
        return place == null || address == null ? null : new InetSocketAddress(address.toInetAddress(), place.port());
    }
}
