package io.meshd.daemon.host.exit;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.identity.IpAddress;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends DNS queries through the exit node while there is one, or says why they leave beside it.
 *
 * <p>The {@link ExitQueryRules} are loaded as soon as an exit node is in use, and removed if it turns out that it
 * forwards no queries. Once it has answered one, they stay until its grant ends, so that no failure or restart makes
 * queries leave beside it. They also stay when the daemon was killed, and when nobody calls {@link #remove}. At boot,
 * {@code packaging/close-internet} rejects queries until the first rules are loaded here.
 */
final class ExitQueries {
    /** Interval for asking an exit node that has not answered. */
    private static final long AGAIN_NANOS = TimeUnit.SECONDS.toNanos(9);
    private static final long CHECK_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int DNS = 53;
    private static final Path IPV6 = Path.of("/proc/net/if_inet6");

    private final Netlink netlink;
    private final EventLog log;
    private final StateFiles state;
    private final Firewall firewall;
    private volatile boolean isWanted = true;
    private volatile Function<TunnelKey, List<IpAddress>> addresses = _ -> List.of();
    /** Names of interfaces to other networks, also of those that are gone and may return. */
    private final Set<String> uplinks = new HashSet<>();
    /** The exit node that has answered queries and shall get all further ones. */
    private @Nullable TunnelKey answering;
    private @Nullable Situation now;
    private ExitQueryAdvice.Exit exit = ExitQueryAdvice.Exit.UNKNOWN;
    private Set<IpAddress> refused = Set.of();
    private String nftProblem = "";
    private @Nullable ExitQueryRules loaded;
    private boolean mayBeLoaded;
    /** The situation at the last check. */
    private @Nullable Situation checked;
    private long checkedNanos;
    private boolean isChecking;
    private @Nullable String warning;

    /**
     * The host's present situation.
     *
     * @param device  name of the mesh's interface
     * @param name    of the exit node
     * @param owner   its key
     * @param isThere whether it is available
     * @param exits   its addresses in the mesh, at most one for each family that this host has there
     * @param beside  configured name servers in other networks of this host
     * @param through configured name servers that are reached through the exit node
     * @param isFromHost whether the engine of this container sends its queries from the network of the host
     */
    private record Situation(String device, String name, TunnelKey owner, boolean isThere, List<IpAddress> exits,
            List<IpAddress> beside, List<IpAddress> through, boolean isWanted, boolean isFromHost) {}

    /** {@code mayBeLeft} tells whether a killed daemon may have left rules. */
    ExitQueries(Netlink netlink, Firewall firewall, EventLog log, StateFiles state, boolean mayBeLeft) {
        this.netlink = netlink;
        this.log = log;
        this.state = state;
        this.answering = state.queriesExit();
        this.mayBeLoaded = mayBeLeft || answering != null;
        this.firewall = firewall;
    }

    void follow(Snapshot now) {
        isWanted = now.config().names().throughExit();
        addresses = now::addressesOf;
    }

    /**
     * Loads the rules while the exit node is in use. Must be called regularly, on the thread of the routes.
     *
     * @param index number of the mesh's interface; 0 if no exit node for IPv4 is granted
     * @param plan  all routes of the mesh
     */
    void keep(int index, List<RouteView> plan) throws IOException {
        RouteView exitWay = plan.stream()
                .filter(view -> view.prefix().isDefaultRoute() && !view.prefix().address().isV6()).findFirst()
                .orElse(null);
        if (index == 0) {
            remove();
            return;
        }
        if (exitWay == null) {
            close(index);
            return;
        }
        List<IpAddress> own = netlink.addresses().stream().filter(local -> local.interfaceIndex() == index)
                .map(local -> IpAddress.of(local.address())).toList();
        List<Link> links = netlink.links();
        String device = name(links, index);
        Set<Integer> others = uplinks(links, index);
        List<IpAddress> exits = new ArrayList<>();
        for (IpAddress address : addresses.apply(exitWay.owner())) {
            if (exits.stream().noneMatch(other -> other.isV6() == address.isV6())
                    && own.stream().anyMatch(other -> other.isV6() == address.isV6() && !isLinkLocal(other))) {
                exits.add(address);
            }
        }
        List<IpAddress> beside = new ArrayList<>();
        List<IpAddress> through = new ArrayList<>();
        for (InetSocketAddress server : NameServerCheck.configured()) {
            IpAddress address = IpAddress.of(server.getAddress());
            if (!server.getAddress().isLoopbackAddress() && !own.contains(address)) {
                int way = way(server.getAddress());
                if (others.contains(way) || isLinkLocal(address)) {
                    beside.add(address);
                } else if (way == index) {
                    through.add(address);
                }
            }
        }
        update(new Situation(device, exitWay.peer(), exitWay.owner(), exitWay.active(), exits, beside, through,
                isWanted, NameServerCheck.isAskedFromHost()));
    }

    /** Rejects queries if they went through an exit node whose grant has expired, or is not valid. */
    private synchronized void close(int index) throws IOException {
        List<Link> links = netlink.links();
        Set<Integer> _ = uplinks(links, index);
        String device = name(links, index);
        now = null;
        checked = null;
        log.replace(WarningCode.EXIT_NODE, warning, null);
        warning = null;
        if (answering == null || !isWanted) {
            unload();
        } else if (canRedirect(device)) {
            load(new ExitQueryRules(device, uplinks, List.of(), Set.of()));
        }
    }

    /** Whether rules can name the interfaces. Without an uplink there is nothing to redirect yet. */
    private boolean canRedirect(String device) {
        return !uplinks.isEmpty() && Firewall.isPlain(device);
    }

    /** Returns the number of the interface for packets to an address; 0 if there is none. */
    private int way(InetAddress address) throws IOException {
        try {
            Route route = netlink.routeTo(address);
            return route == null ? 0 : route.interfaceIndex();
        } catch (NetlinkException _) {
            return 0;
        }
    }

    private static boolean isLinkLocal(IpAddress address) {
        return address.toInetAddress().isLinkLocalAddress();
    }

    private static String name(List<Link> links, int index) {
        return links.stream().filter(link -> link.index() == index).map(Link::name).findFirst().orElse("");
    }

    /**
     * Finds the interfaces to other networks: those with a default route, and network cards. Others lead to containers,
     * virtual machines and other VPNs, whose name servers have names of their own.
     */
    private synchronized Set<Integer> uplinks(List<Link> links, int mesh) throws IOException {
        Set<Integer> found = new HashSet<>();
        for (Route route : netlink.routes(RouteFilter.table(Route.MAIN_TABLE)
                .where(route -> route.isDefault() && route.type() == RouteType.UNICAST))) {
            found.add(route.interfaceIndex());
        }
        found.addAll(networkCards(links));
        found.remove(mesh);
        links.stream().filter(link -> found.contains(link.index())).map(Link::name)
                .filter(Firewall::isPlain).forEach(uplinks::add);
        return found;
    }

    static List<Integer> networkCards(List<Link> links) {
        return links.stream().filter(link -> Files.exists(Path.of("/sys/class/net", link.name(), "device")))
                .map(Link::index).toList();
    }

    private synchronized void update(Situation next) {
        Situation before = now;
        now = next;
        if (before == null || !before.owner().equals(next.owner()) || !before.exits().equals(next.exits())) {
            exit = Objects.equals(answering, next.owner())
                    ? ExitQueryAdvice.Exit.ANSWERS
                    : ExitQueryAdvice.Exit.UNKNOWN;
            refused = Set.of();
        } else if (!before.through().equals(next.through())) {
            refused = Set.of();
        }
        apply();
        long pause = exit == ExitQueryAdvice.Exit.ANSWERS ? CHECK_NANOS : AGAIN_NANOS;
        if (next.isThere() && !isChecking
                && (!next.equals(checked) || System.nanoTime() - checkedNanos >= pause)) {
            isChecking = true;
            Thread.ofVirtual().name("exit-queries").start(() -> look(next));
        }
    }

    /** Loads or removes the rules, and sets the warning. */
    private void apply() {
        Situation here = now;
        if (here == null) {
            return;
        }
        if (!here.isWanted() || !exit.mayForward()) {
            unload();
        } else if (canRedirect(here.device())) {
            load(new ExitQueryRules(here.device(), uplinks, here.exits(), refused));
            if (exit == ExitQueryAdvice.Exit.ANSWERS && nftProblem.isEmpty()) {
                remember(here.owner());
            }
        }
        String text = here.isThere()
                ? new ExitQueryAdvice(here.name(), here.isWanted(), exit, nftProblem, here.beside(), here.through(),
                        here.through().stream().filter(refused::contains).toList()).text()
                : null;
        if (text == null && here.isWanted() && here.isFromHost()) {
            text = ExitQueryAdvice.fromHost(here.name());
        }
        log.replace(WarningCode.EXIT_NODE, warning, text);
        warning = text;
    }

    private void load(ExitQueryRules rules) {
        mayBeLoaded = true;
        nftProblem = firewall.keep(rules.table(false));
        if (nftProblem.isEmpty() && Files.exists(IPV6)) {
            nftProblem = firewall.keep(rules.table(true));
        }
        loaded = rules;
    }

    private void remember(@Nullable TunnelKey exitNode) {
        if (!Objects.equals(answering, exitNode)) {
            answering = exitNode;
            state.writeQueriesExit(exitNode);
        }
    }

    private void unload() {
        remember(null);
        if (mayBeLoaded) {
            mayBeLoaded = false;
            firewall.remove("ip " + InternetAccess.QUERIES_TABLE, "ip6 " + InternetAccess.QUERIES_TABLE);
        }
        loaded = null;
        nftProblem = "";
    }

    /** Finds out who answers queries. Takes some seconds if nobody does. */
    private void look(Situation here) {
        ExitQueryAdvice.Exit found = ExitQueryAdvice.Exit.UNKNOWN;
        Set<IpAddress> silent = new LinkedHashSet<>();
        try {
            if (here.isWanted()) {
                found = here.exits().isEmpty()
                        ? ExitQueryAdvice.Exit.CLOSED
                        : ExitQueryAdvice.Exit.of(NameServerCheck.of(
                                new InetSocketAddress(here.exits().getFirst().toInetAddress(), DnsServer.EXIT_PORT)));
            }
            Set<IpAddress> redirected = redirected();
            for (IpAddress server : here.through()) {
                if (redirected.contains(server)
                        || NameServerCheck.of(
                                new InetSocketAddress(server.toInetAddress(), DNS)) != NameServerCheck.Result.ANSWERS) {
                    silent.add(server);
                }
            }
        } finally {
            looked(here, found, silent);
        }
    }

    private synchronized Set<IpAddress> redirected() {
        return loaded == null ? Set.of() : loaded.refused();
    }

    private synchronized void looked(Situation here, ExitQueryAdvice.Exit found, Set<IpAddress> silent) {
        isChecking = false;
        checked = here;
        checkedNanos = System.nanoTime();
        if (here.equals(now)) {
            exit = exit.then(found);
            refused = Set.copyOf(silent);
            apply();
        }
    }

    /** Removes the rules: queries leave again as without an exit node. */
    synchronized void remove() {
        now = null;
        checked = null;
        unload();
        log.replace(WarningCode.EXIT_NODE, warning, null);
        warning = null;
    }

    /** Ends the work and leaves the rules in place, so that no query leaves beside the exit node. */
    synchronized void leave() {
        now = null;
    }
}
