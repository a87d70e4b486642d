package io.meshd.daemon.host.exit;

import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.WarningSet;
import io.meshd.identity.IpAddress;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.system.HostSystem;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends DNS queries through the exit node while there is one, or says why they bypass it. A part of
 * {@link ExitFirewall}.
 *
 * <p>The {@link ExitQueryRules} are loaded as soon as an exit node is in use, and removed if it turns out that it
 * forwards no queries. Once it has answered one, they stay until its grant ends, so that no failure or restart lets
 * queries bypass it. At boot, {@code packaging/close-internet} rejects queries until the first rules are loaded here.
 */
final class ExitQueries {
    /** Pause between probes of an exit node that does not answer. */
    private static final long SILENT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long ANSWERING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final HostSystem system;
    private final Firewall firewall;
    private final StateFiles state;
    private final WarningSet warnings;
    /** Also the uplinks that are gone, because they may return. */
    private final Set<String> uplinks = new HashSet<>();
    /** The interfaces that had a carrier and an address when the uplinks were last determined. */
    private Set<String> interfaces = Set.of();
    /** The exit node that has answered queries and gets all further ones. Saved for the next start. */
    private @Nullable TunnelKey answering;
    private boolean mayBeLoaded;

    /** Null while the plan has no exit node for IPv4. */
    private @Nullable Situation situation;
    private ExitQueryAdvice.Exit exit = ExitQueryAdvice.Exit.UNKNOWN;
    /** The name servers that do not answer through the exit node, and whose queries go to the exit node instead. */
    private Set<IpAddress> silent = Set.of();
    private String nftProblem = "";
    private @Nullable ExitQueryRules loaded;

    /** The situation of the running probe, or else of the last one. */
    private @Nullable Situation probed;
    private boolean isProbing;
    private long probedNanos;
    private ExitProbe.@Nullable Question question;
    private ExitProbe.@Nullable Answer answer;

    /**
     * All that the result of a probe depends on.
     *
     * @param name      of the exit node
     * @param addresses of the exit node, see {@link NameServerRoutes#reachable}
     * @param isWanted  whether the configuration sends queries to it
     */
    private record Situation(String name, TunnelKey key, boolean isAvailable, List<IpAddress> addresses,
            boolean isWanted, NameServerRoutes servers) {}

    ExitQueries(HostSystem system, Firewall firewall, StateFiles state, WarningSet warnings, boolean mayBeLoaded) {
        this.system = system;
        this.firewall = firewall;
        this.state = state;
        this.warnings = warnings;
        this.answering = state.queriesExit();
        this.mayBeLoaded = mayBeLoaded;
    }

    /** Loads or removes the rules, and sets the warning. Returns false if nft has failed. */
    boolean keep(long nowNanos, ExitFirewall.Wanted wanted) throws IOException {
        if (wanted.settings().source(false) == null) {
            reset();
            return unload();
        }
        Set<Integer> connected = system.routing().addresses().stream()
                .filter(local -> !local.address().isLinkLocalAddress()).map(LocalAddress::interfaceIndex)
                .collect(Collectors.toSet());
        List<Link> links = system.routing().links();
        NameServerRoutes servers = NameServerRoutes.read(system, links, wanted.index());
        uplinks.addAll(servers.uplinks());
        interfaces = links.stream().filter(link -> link.isRunning() && connected.contains(link.index())).map(Link::name)
                .filter(Firewall::isPlain).collect(Collectors.toSet());
        RouteView planned = wanted.plan().stream()
                .filter(view -> view.prefix().isDefaultRoute() && !view.prefix().address().isV6()).findFirst()
                .orElse(null);
        if (planned == null) {
            // The grant has expired or is not valid. If queries went through that exit node, they are rejected.
            forgetSituation();
            return (answering == null || !wanted.settings().sendsQueries())
                    ? unload()
                    : load(nowNanos, new ExitQueryRules(servers.device(), uplinks, List.of(), Set.of()));
        }
        Situation present = new Situation(planned.peer(), planned.owner(), planned.active(),
                servers.reachable(wanted.settings().addresses().getOrDefault(planned.owner(), List.of())),
                wanted.settings().sendsQueries(), servers);
        follow(present);
        evaluateAnswer(nowNanos, present);
        boolean isDone = (present.isWanted && exit.mayForward()) ? redirect(nowNanos, present) : unload();
        warn(present);
        if (present.isAvailable && !isProbing
                && (!present.equals(probed) || Deadlines.isDue(nextProbeNanos(), nowNanos))) {
            probed = present;
            isProbing = true;
            question = new ExitProbe.Question(present.isWanted ? present.addresses : null, servers.viaExit(),
                    loaded == null || !nftProblem.isEmpty() ? Set.of() : loaded.silent());
        }
        return isDone;
    }

    /** Forgets results of probes that no longer apply. */
    private void follow(Situation present) {
        Situation before = situation;
        situation = present;
        if (before == null || !before.key.equals(present.key) || !before.addresses.equals(present.addresses)) {
            exit = Objects.equals(present.key, answering) ? ExitQueryAdvice.Exit.ANSWERS : ExitQueryAdvice.Exit.UNKNOWN;
            silent = Set.of();
        } else if (!before.servers.viaExit().equals(present.servers.viaExit())) {
            silent = Set.of();
        }
    }

    /** Returns the question for {@link ExitProbe} once; null if there is no new one. */
    ExitProbe.@Nullable Question takeQuestion() {
        ExitProbe.Question taken = question;
        question = null;
        return taken;
    }

    void answered(ExitProbe.Answer result) {
        answer = result;
    }

    private void evaluateAnswer(long nowNanos, Situation present) {
        if (answer == null) {
            return;
        }
        if (present.equals(probed)) {
            exit = exit.then(answer.exit());
            // While the exit node's uplink is down, every server is silent, and none of them is to blame.
            if (exit != ExitQueryAdvice.Exit.LOST) {
                silent = answer.silent();
            }
        }
        answer = null;
        isProbing = false;
        probedNanos = nowNanos;
    }

    long nextProbeNanos() {
        if (situation == null || !situation.isAvailable || isProbing) {
            return Deadlines.NEVER;
        }
        return probedNanos + (exit == ExitQueryAdvice.Exit.ANSWERS ? ANSWERING_PAUSE_NANOS : SILENT_PAUSE_NANOS);
    }

    private boolean redirect(long nowNanos, Situation present) {
        boolean isDone = load(nowNanos,
                new ExitQueryRules(present.servers.device(), uplinks, present.addresses, silent));
        if (isDone && loaded != null && exit == ExitQueryAdvice.Exit.ANSWERS) {
            remember(present.key);
        }
        return isDone;
    }

    private boolean load(long nowNanos, ExitQueryRules rules) {
        // Without an uplink there is nothing to redirect yet.
        if (uplinks.isEmpty() || !Firewall.isPlain(rules.device())) {
            return true;
        }
        mayBeLoaded = true;
        nftProblem = firewall.keep(nowNanos, rules.table(false));
        if (nftProblem.isEmpty() && system.hasIpv6()) {
            nftProblem = firewall.keep(nowNanos, rules.table(true));
        }
        loaded = rules;
        return nftProblem.isEmpty();
    }

    /** Loads the rules that stay when the daemon stops: the last ones, and a block for interfaces that connect later. */
    void leaveClosed(long nowNanos) {
        if (loaded != null) {
            boolean _ = load(nowNanos, loaded.closedExcept(interfaces));
        }
    }

    private boolean unload() {
        forgetRules();
        mayBeLoaded = mayBeLoaded
                && !firewall.remove("ip " + InternetAccess.QUERIES_TABLE, "ip6 " + InternetAccess.QUERIES_TABLE);
        return !mayBeLoaded;
    }

    private void warn(Situation present) {
        NameServerRoutes servers = present.servers;
        String text = present.isAvailable
                ? new ExitQueryAdvice(present.name, present.isWanted, exit, nftProblem, servers.viaUplink(),
                        servers.viaExit(), servers.viaExit().stream().filter(silent::contains).toList()).text()
                : null;
        if (text == null && present.isWanted && servers.areSentByHost()) {
            text = ExitQueryAdvice.fromHost(present.name);
        }
        warnings.set(ExitQueries.class, WarningCode.EXIT_NODE, text);
    }

    private void remember(@Nullable TunnelKey exitNode) {
        if (!Objects.equals(answering, exitNode)) {
            answering = exitNode;
            state.writeQueriesExit(exitNode);
        }
    }

    /** Forgets the exit node, because the rules are about to be removed. */
    void reset() {
        forgetSituation();
        forgetRules();
    }

    private void forgetSituation() {
        situation = null;
        probed = null;
        warnings.set(ExitQueries.class, null);
    }

    private void forgetRules() {
        remember(null);
        loaded = null;
        nftProblem = "";
    }
}
