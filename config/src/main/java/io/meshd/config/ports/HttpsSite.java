package io.meshd.config.ports;

import io.meshd.identity.HostPort;
import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A name whose HTTPS requests go to a service with plain HTTP, written as {@code wiki=localhost:3000}. */
public record HttpsSite(String name, int port, HostPort target) {

    public static final int PORT_DEFAULT = 443;

    /** Clients refuse certificates for other names, such as those with an underscore. */
    private static final Pattern NAME = Pattern.compile("[a-z0-9]+(?:(?:-+|\\.)[a-z0-9]+)*");

    public static Parsed<String> parseName(String text) {
        String name = text.toLowerCase(Locale.ROOT);
        return NodeName.isValid(name) && NAME.matcher(name).matches()
                ? Parsed.valid(name)
                : Parsed.invalid("\"" + text
                        + "\" is no name for a certificate: use letters, digits, and single dots or hyphens between them");
    }

    /** The name may have a port, as in {@code wiki:8443}. The target is a URL of HTTP, or as for {@link PortForward}. */
    public static Parsed<HttpsSite> parse(String text) {
        String[] sides = text.split("=", 2);
        String[] front = sides[0].split(":", 2);
        String target = sides.length == 1 ? "" : sides[1].replaceFirst("^http://", "").replaceFirst("/$", "");
        if (parseName(front[0]) instanceof Parsed.Invalid<String>(var faults)) {
            return new Parsed.Invalid<>(faults);
        }
        if (!target.matches("([^/]+:)?[0-9]+")) {
            return Parsed.invalid(
                    "expected the HOST:PORT of a service with plain HTTP after the name, such as localhost:3000");
        }
        return switch (PortForward
                .parse("tcp/" + (front.length == 1 ? String.valueOf(PORT_DEFAULT) : front[1]) + "=" + target)) {
            case Parsed.Valid(PortForward valid) ->
                Parsed.valid(new HttpsSite(parseName(front[0]).orThrow(), valid.port().number(), valid.target()));
            case Parsed.Invalid<PortForward>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    /** A host and port as URLs have them. */
    public static String authority(String host, int port) {
        return port == PORT_DEFAULT ? host : host + ":" + port;
    }

    /** Its port and its target. */
    public PortForward forward() {
        return new PortForward(new PortForward.Port(false, port), target);
    }

    /** Says why an exposed port cannot be open beside this site; else null. */
    public @Nullable String conflict(PortForward plain) {
        if (plain.port().isUdp()) {
            return null;
        }
        if (plain.port().number() == port) {
            return plain.port() + " cannot be exposed while " + name + " has HTTPS there";
        }
        return plain.hasTargetOf(forward())
                ? "the exposed port " + plain.port() + " would let peers forge their names at the service of " + name
                : null;
    }

    @Override
    public String toString() {
        return authority(name, port) + "=" + target;
    }
}
