package io.meshd.config.ports;

import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A port whose connections or datagrams are passed on to a target, written as {@code tcp/5432=db:5432}. */
public record PortForward(Port port, HostPort target) {

    public static final String LOCALHOST = "localhost";

    /** A port of TCP or UDP. */
    public record Port(boolean isUdp, int number) {

        private static final Pattern FORM = Pattern.compile("(?:tcp/|(udp/))?([1-9][0-9]{0,4})");

        public static Parsed<Port> parse(String text) {
            Matcher form = FORM.matcher(text.toLowerCase(Locale.ROOT));
            return form.matches() && Integer.parseInt(form.group(2)) <= 65_535
                    ? Parsed.valid(new Port(form.group(1) != null, Integer.parseInt(form.group(2))))
                    : Parsed.invalid("\"" + text + "\" is not a port from 1 to 65535, such as 8080 or udp/53");
        }

        @Override
        public String toString() {
            return (isUdp ? "udp/" : "tcp/") + number;
        }
    }

    /** A target without a host is on this host, and one without a port has the same port. */
    public static Parsed<PortForward> parse(String text) {
        String[] parts = text.split("=", 2);
        return switch (Port.parse(parts[0])) {
            case Parsed.Valid(Port port) -> parse(port, parts.length == 1 ? LOCALHOST : parts[1]);
            case Parsed.Invalid<Port>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    private static Parsed<PortForward> parse(Port port, String target) {
        String whole = target.matches("[0-9]+") ? LOCALHOST + ":" + target : target;
        return switch (HostPort.parse(whole.contains(":") ? whole : whole + ":" + port.number)) {
            case Parsed.Valid(HostPort valid) -> Parsed.valid(new PortForward(port, valid));
            case Parsed.Invalid<HostPort>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    /** Whether the target is on loopback. */
    public boolean isLocal() {
        return isLocal(target);
    }

    static boolean isLocal(HostPort target) {
        IpAddress address = target.address();
        return address == null ? target.host().equals(LOCALHOST) : address.toInetAddress().isLoopbackAddress();
    }

    @Override
    public String toString() {
        return port + "=" + target;
    }
}
