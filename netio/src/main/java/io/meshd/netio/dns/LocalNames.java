package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A zone that no server on the internet may be asked about.
 *
 * @param zone its name, for the answer that says so
 */
record LocalNames(String zone, Scope scope) {
    /** The common end of the domains of all networks, unless configured otherwise. */
    private static final String MESH = "mesh";
    /** Public servers answer it with their own encrypted service, which knows no mesh (RFC 9462 section 6.1). */
    private static final String RESOLVER = "resolver.arpa";
    private static final List<LocalNames> SPECIAL = Stream.concat(
            Stream.of(MESH, RESOLVER, "onion", "invalid", "alt").map(zone -> new LocalNames(zone, Scope.NOBODY)),
            Stream.of("home.arpa", "service.arpa", "local", "internal", "test", "localhost")
                    .map(zone -> new LocalNames(zone, Scope.SITE)))
            .toList();
    /** Ranges whose reverse names no public server has (RFC 6303). */
    private static final List<Prefix> PRIVATE = Stream
            .of("0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12",
                    "192.168.0.0/16", "::/64", "fc00::/7", "fe80::/10")
            .map(text -> Prefix.parse(text).orThrow()).toList();

    /** Who may be asked. */
    enum Scope {
        /** A resolver on this host may know the names of its meshes, and those show whom it trusts. */
        NOBODY,
        /** Servers with a private address, such as the router. */
        SITE,
        /** The same, only for this host's own devices, because the answers list the machines of its networks. */
        OWN_SITE
    }

    /** Null for a query that any server may get. */
    static @Nullable LocalNames of(RawQuery query, @Nullable MeshZone mesh) {
        String name = query.name();
        MeshZone.Entry entry = mesh == null ? null : mesh.find(name);
        ReverseName reverse = ReverseName.parse(name);
        if (entry != null) {
            return new LocalNames(entry.zone(), Scope.NOBODY);
        } else if (reverse != null) {
            return PRIVATE.stream()
                    .filter(range -> range.length() <= reverse.part().length()
                            && range.contains(reverse.part().address()))
                    .map(range -> new LocalNames(reverse.zone(range.length()), Scope.OWN_SITE)).findFirst()
                    .orElse(null);
        }
        // As dnsmasq's domain-needed. Other types serve DNSSEC, which asks about top-level domains.
        boolean isBare = !name.isEmpty() && !name.contains(".")
                && (query.asks(RawQuery.A) || query.asks(RawQuery.AAAA) || query.asks(RawQuery.HTTPS));
        return SPECIAL.stream().filter(special -> ("." + name).endsWith("." + special.zone)).findFirst()
                .orElse(isBare ? new LocalNames(name, Scope.SITE) : null);
    }

    static boolean isOfSite(InetSocketAddress server) {
        IpAddress address = IpAddress.of(server.getAddress());
        return PRIVATE.stream().anyMatch(range -> range.contains(address));
    }

    /** Whether an answer gives a name in some mesh, as a resolver does that reads the hosts file. */
    static boolean namesMesh(byte[] answer) {
        return new String(answer, StandardCharsets.ISO_8859_1)
                .contains(new String(RawAnswer.name(MESH), StandardCharsets.ISO_8859_1));
    }

    /** The answer that nobody knows the name. */
    byte[] unknown(RawQuery query, boolean overTcp) {
        return new RawAnswer(query, zone.equals(RESOLVER) ? RawAnswer.NO_ERROR : RawAnswer.NXDOMAIN).of(zone)
                .bytes(overTcp);
    }
}
