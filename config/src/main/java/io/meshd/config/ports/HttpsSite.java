package io.meshd.config.ports;

import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A name whose HTTPS requests go to a service, written as {@code wiki=localhost:3000} or {@code wiki=3000+redirect}. */
public record HttpsSite(String name, int port, SiteTarget target, Set<Option> options) {
    public static final int HTTP_PORT = 80;

    public static final int PORT_DEFAULT = 443;

    /** Clients refuse certificates for other names, such as those with an underscore. */
    private static final Pattern NAME = Pattern.compile("[a-z0-9]+(?:(?:-+|\\.)[a-z0-9]+)*");

    /** Each is an option of {@code meshd expose}, and a word in the configuration. */
    public enum Option {
        REWRITE_HOST("send the target's own Host header; give the service a password first"),
        INSECURE("accept any certificate of a target beyond loopback"),
        REDIRECT("also take port 80, and redirect it to HTTPS"),
        CONTAINERS("admit all containers of this host, whatever the policy says"),
        ALLOW_BYPASS("do not warn that the service can be reached around the proxy");

        public final String meaning;

        Option(String meaning) {
            this.meaning = meaning;
        }

        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public HttpsSite {
        options = Set.copyOf(options);
    }

    public static Parsed<String> parseName(String text) {
        String name = text.toLowerCase(Locale.ROOT);
        return NodeName.isValid(name) && NAME.matcher(name).matches()
                ? Parsed.valid(name)
                : Parsed.invalid("\"" + text
                        + "\" is no name for a certificate: use letters, digits, and single dots or hyphens between them");
    }

    /** A host and port as URLs have them. */
    public static String authority(String host, int port) {
        return port == PORT_DEFAULT ? host : host + ":" + port;
    }

    /** The name may have a port, as in {@code wiki:8443}. */
    public static Parsed<HttpsSite> parse(String text) {
        String[] sides = text.split("=", 2);
        String[] front = sides[0].strip().split(":", 2);
        List<String> words = Stream.of((sides.length == 1 ? "" : sides[1]).split("\\+(?!unix:)", -1)).map(String::strip)
                .toList();
        Set<Option> options = EnumSet.noneOf(Option.class);
        List<String> known = Stream.of(Option.values()).map(Option::word).toList();
        for (String word : words.subList(1, words.size())) {
            if (!known.contains(word)) {
                return Parsed.invalid("\"" + word + "\" is none of the options " + String.join(", ", known));
            }
            options.add(Option.values()[known.indexOf(word)]);
        }
        Parsed<String> name = parseName(front[0]);
        Parsed<PortForward.Port> port = PortForward.Port
                .parse("tcp/" + (front.length == 1 ? String.valueOf(PORT_DEFAULT) : front[1]));
        Parsed<SiteTarget> target = SiteTarget.parse(words.getFirst());
        for (Parsed<?> part : List.of(name, port, target)) {
            if (part instanceof Parsed.Invalid<?> invalid) {
                return Parsed.invalid(invalid.message());
            }
        }
        return Parsed.valid(new HttpsSite(name.orThrow(), port.orThrow().number(), target.orThrow(), options));
    }

    public boolean has(Option option) {
        return options.contains(option);
    }

    /** The Host header for the service. */
    public String hostHeader(String asked) {
        return has(Option.REWRITE_HOST) ? target.authority() : asked;
    }

    public HttpsSite with(Option option) {
        return new HttpsSite(name, port, target,
                Stream.concat(options.stream(), Stream.of(option)).collect(Collectors.toSet()));
    }

    public HttpsSite speaking(SiteTarget.Scheme scheme) {
        return new HttpsSite(name, port, target.speaking(scheme), options);
    }

    /** The ports that it takes at the host's mesh addresses. */
    public List<PortForward.Port> ports() {
        return (has(Option.REDIRECT) ? Stream.of(port, HTTP_PORT) : Stream.of(port))
                .map(number -> new PortForward.Port(false, number)).toList();
    }

    /** Says why an exposed port cannot be open beside this site; else null. */
    public @Nullable String conflict(PortForward plain) {
        if (ports().contains(plain.port())) {
            return plain.port() + " cannot be exposed while " + name
                    + (plain.port().number() == port ? " has HTTPS there" : " redirects it");
        }
        return target.isTargetOf(plain)
                ? "the exposed port " + plain.port() + " would let peers forge their names at the service of " + name
                : null;
    }

    /** Its options, each after this text. */
    public String options(String before) {
        return options.stream().sorted().map(option -> before + option.word()).collect(Collectors.joining());
    }

    /** The command that sets it up. */
    public String command() {
        return "meshd expose --https " + authority(name, port) + " " + target + options(" --");
    }

    @Override
    public String toString() {
        return authority(name, port) + "=" + target + options("+");
    }
}
