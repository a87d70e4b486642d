package io.meshd.netio.dns;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.PortUnreachableException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Finds out whether a name server looks up names for this host. */
public final class NameServerCheck {
    private static final Duration PATIENCE = Duration.ofSeconds(3);
    /** Name servers treat it like every other name (RFC 6761 section 6.5). */
    private static final RawQuery QUERY = question("example.com", RawQuery.A);

    /** What a name server does with queries of this host. */
    public enum Result {
        /** It answers them, perhaps with the news that there is no such name. */
        ANSWERS,
        /** It refuses them, or its own name servers do not answer. */
        FAILS,
        /** No program listens there. */
        CLOSED,
        SILENT
    }

    private NameServerCheck() {}

    static RawQuery question(String name, int type) {
        return Objects.requireNonNull(RawQuery.of(name, type));
    }

    /** The configured name servers of this host, those that a local resolver asks in its place. */
    public static List<InetSocketAddress> configured() {
        return NameServers.ofThisHost().upstreamServers();
    }

    /** Whether this is a container whose queries Docker sends from the network of its host. */
    public static boolean isAskedFromHost() {
        return !NameServers.ofThisHost().ofDocker(true).isEmpty();
    }

    /** Whether queries of programs for a forwarded domain go to one of its servers, or to a daemon that asks those. */
    public static boolean isForwarded(String domain, List<InetSocketAddress> servers) {
        InetSocketAddress resolver = NameServers.ofThisHost().all().getFirst();
        return servers.contains(configured().getFirst())
                || (resolver.equals(NameServers.LOCAL) && servers.stream().anyMatch(NameServerCheck::isHere))
                || forwards(resolver, domain);
    }

    private static boolean isHere(InetSocketAddress server) {
        try {
            return NetworkInterface.getByInetAddress(server.getAddress()) != null;
        } catch (IOException _) {
            return false;
        }
    }

    static boolean forwards(InetSocketAddress resolver, String domain) {
        try {
            byte[] answer = DnsExchange.ask(question(QueryForwarder.PROBE + domain, RawQuery.TXT), resolver, false,
                    PATIENCE);
            return new String(answer, StandardCharsets.ISO_8859_1).contains(QueryForwarder.PROOF);
        } catch (IOException _) {
            return false;
        }
    }

    /** Asks a server, and waits up to three seconds. */
    public static Result of(InetSocketAddress server) {
        try {
            int code = QUERY.codeOf(DnsExchange.ask(QUERY, server, false, PATIENCE));
            return code == 0 || code == RawAnswer.NXDOMAIN ? Result.ANSWERS : Result.FAILS;
        } catch (PortUnreachableException _) {
            return Result.CLOSED;
        } catch (IOException _) {
            return Result.SILENT;
        }
    }
}
