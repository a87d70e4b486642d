package io.meshd.daemon.host.exit;

import io.meshd.daemon.core.HostMachine;
import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.NameServerCheck;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds out who answers DNS queries through the exit node. That takes seconds if nobody does, so it has its own thread. */
final class ExitProbe implements HostMachine {
    private final Function<InetSocketAddress, NameServerCheck.Result> ask;
    private @Nullable Question question;
    private @Nullable Answer answer;

    /**
     * Whom to ask.
     *
     * @param exit       the addresses of the exit node; null if queries do not go there
     * @param servers    the name servers that are reached through it
     * @param redirected those of them whose queries go to the exit node already
     */
    record Question(@Nullable List<IpAddress> exit, List<IpAddress> servers, Set<IpAddress> redirected) {}

    /** What the exit node does with queries, and which name servers do not answer. */
    record Answer(ExitQueryAdvice.Exit exit, Set<IpAddress> silent) {}

    ExitProbe(Function<InetSocketAddress, NameServerCheck.Result> ask) {
        this.ask = ask;
    }

    void want(Question next) {
        question = next;
    }

    @Override
    public Result step(long nowNanos) {
        Question asked = question;
        if (asked != null) {
            answer = new Answer(askExit(asked.exit), asked.servers.stream()
                    .filter(server -> !answers(server, asked.redirected.contains(server)))
                    .collect(Collectors.toSet()));
            question = null;
        }
        return Result.DONE;
    }

    private boolean answers(IpAddress server, boolean isRedirected) {
        return ask(server, isRedirected ? ExitQueryRules.PROBE_PORT : DnsServer.PORT) == NameServerCheck.Result.ANSWERS;
    }

    private ExitQueryAdvice.Exit askExit(@Nullable List<IpAddress> addresses) {
        if (addresses == null) {
            return ExitQueryAdvice.Exit.UNKNOWN;
        }
        return addresses.isEmpty()
                ? ExitQueryAdvice.Exit.CLOSED
                : ExitQueryAdvice.Exit.of(ask(addresses.getFirst(), DnsServer.EXIT_PORT));
    }

    private NameServerCheck.Result ask(IpAddress server, int port) {
        return ask.apply(new InetSocketAddress(server.toInetAddress(), port));
    }

    /** Returns each answer once; null if there is no new one. */
    @Nullable
    Answer takeAnswer() {
        Answer taken = answer;
        answer = null;
        return taken;
    }
}
