package io.meshd.config.ports;

import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Where the service of a site listens: at an {@code address} or at the path of a Unix {@code socket}. */
public record SiteTarget(Scheme scheme, @Nullable HostPort address, @Nullable String socket) {
    /** A socket address has room for 107 bytes; see unix(7). Other characters would need quotes in lists and commands. */
    private static final Pattern UNIX = Pattern.compile("(grpc\\+)?unix:/*(/[\\w./@:-]{1,106})");
    private static final Pattern URL = Pattern.compile("(?:(https?|grpcs?)://)?([^/]+)(/.*)?",
            Pattern.CASE_INSENSITIVE);

    /** What a service speaks. gRPC is HTTP/2 from the first byte. */
    public enum Scheme {
        HTTP, HTTPS, GRPC, GRPCS;

        public boolean hasTls() {
            return this == HTTPS || this == GRPCS;
        }

        public boolean isHttp2() {
            return this == GRPC || this == GRPCS;
        }

        private int port() {
            return hasTls() ? HttpsSite.PORT_DEFAULT : HttpsSite.HTTP_PORT;
        }
    }

    static Parsed<SiteTarget> parse(String text) {
        Matcher unix = UNIX.matcher(text);
        if (unix.matches()) {
            return isControlSocket(unix.group(2))
                    ? Parsed.invalid("that is the control socket of meshd, which no peer may reach")
                    : Parsed.valid(
                            new SiteTarget(unix.group(1) == null ? Scheme.HTTP : Scheme.GRPC, null, unix.group(2)));
        }
        if (text.contains("unix:/")) {
            return Parsed.invalid("expected unix:PATH or grpc+unix:PATH, with at most 107 letters, digits and _./@:-");
        }
        Matcher url = URL.matcher(text);
        boolean hasPort = url.matches() && url.group(2).matches("(.+:)?[0-9]+");
        if (!url.matches() || (url.group(1) == null && !hasPort)) {
            return Parsed
                    .invalid("expected the service after the name, such as localhost:3000, https://localhost:8006, "
                            + "grpc://localhost:50051 or unix:/run/wiki.sock");
        } else if (url.group(3) != null && !url.group(3).equals("/")) {
            return Parsed.invalid("a name leads to a whole service: leave out the path " + url.group(3));
        }
        Scheme scheme = url.group(1) == null ? Scheme.HTTP : Scheme.valueOf(url.group(1).toUpperCase(Locale.ROOT));
        return switch (PortForward.parse(scheme.port() + "=" + url.group(2) + (hasPort ? "" : ":" + scheme.port()))) {
            case Parsed.Valid(PortForward valid) -> Parsed.valid(new SiteTarget(scheme, valid.target(), null));
            case Parsed.Invalid<PortForward>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    /** The sockets of all daemons and networks have one name. */
    public static boolean isControlSocket(String path) {
        return path.endsWith("/meshd.sock");
    }

    public SiteTarget speaking(Scheme other) {
        return new SiteTarget(other, address, socket);
    }

    /** Whether it is a socket or on loopback. */
    public boolean isLocal() {
        return address == null || PortForward.isLocal(address);
    }

    /** Whether both are the same service, as far as their texts tell. */
    public boolean isSameService(SiteTarget other) {
        if (address == null || other.address == null) {
            return Objects.equals(socket, other.socket);
        }
        return address.equals(other.address)
                || (address.port() == other.address.port() && isLocal() && other.isLocal());
    }

    public boolean isTargetOf(PortForward plain) {
        return !plain.port().isUdp() && isSameService(new SiteTarget(scheme, plain.target(), null));
    }

    /** The Host header that a client would send directly. */
    public String authority() {
        return address == null ? PortForward.LOCALHOST : address.toString().replaceFirst(":" + scheme.port() + "$", "");
    }

    @Override
    public String toString() {
        String prefix = scheme == Scheme.HTTP
                ? ""
                : scheme.name().toLowerCase(Locale.ROOT) + (address == null ? "+" : "://");
        return prefix + (address == null ? "unix:" + socket : address.toString());
    }
}
