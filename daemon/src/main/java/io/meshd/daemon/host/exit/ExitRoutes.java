package io.meshd.daemon.host.exit;

import io.meshd.config.ExitGrants;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.netio.exit.DefaultRoutes;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.Sysctls;
import io.meshd.netio.netlink.Netlink;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.RouteProblem;
import java.io.IOException;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps packets for the internet in the mesh as long as the operator's trust grants a default route, whether or not the
 * exit node is there. The daemon's own datagrams bypass the mesh, so it finds the exit node nevertheless.
 *
 * <p>Packets that the exit node does not carry are dropped. That also holds after the daemon has ended: the interface
 * remains, and the next start continues with it. Used only by {@code RouteKeeper}, on its thread.
 */
public final class ExitRoutes {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");

    private enum Family {
        V4, V6;

        boolean isV6() {
            return this == V6;
        }

        boolean isOf(Prefix prefix) {
            return prefix.isDefaultRoute() && prefix.address().isV6() == isV6();
        }
    }

    /** The key of a warning about the default route of a family. */
    private record About(Family family) {}

    private final Netlink netlink;
    private final DefaultRoutes routes;
    private final ExitForwarding forwarding;
    private final ExitQueries queries;
    private final StateFiles state;
    /** Whether the state says that default routes are granted. */
    private boolean isSaved;
    /** The families whose default route is granted, with the sources of the grants. */
    private final Map<Family, String> granted = new EnumMap<>(Family.class);
    /** The default routes of trusted peers. The node adds them to its plan a moment later. */
    private List<Prefix> trusted = List.of();
    /** The name of the peer that has replaced the chosen exit node; null if none has. */
    private @Nullable String successor;
    /** Families that have, or may have, a default route over the mesh in the kernel. */
    private final Set<Family> installed = EnumSet.noneOf(Family.class);

    /** {@code hadRoutes} tells whether a killed daemon may have left default routes. */
    public ExitRoutes(Netlink netlink, EventLog log, StateFiles state, boolean hadRoutes) {
        this.netlink = netlink;
        this.state = state;
        this.isSaved = state.hadExits();
        boolean mayBeLeft = isSaved || hadRoutes;
        this.routes = new DefaultRoutes(netlink);
        Firewall firewall = new Firewall();
        this.forwarding = new ExitForwarding(firewall, log, mayBeLeft);
        this.queries = new ExitQueries(netlink, firewall, log, state, mayBeLeft);
        if (mayBeLeft) {
            installed.addAll(EnumSet.allOf(Family.class));
        }
    }

    /** Follows the default routes that the operator grants. Returns whether one that was granted is not among them. */
    public boolean follow(Snapshot now) {
        queries.follow(now);
        routes.expectWgQuick(now.config().gateway().wgQuickBypass());
        ExitGrants exits = now.exits();
        Set<Family> before = Set.copyOf(granted.keySet());
        trusted = now.node().grants().stream().flatMap(grant -> grant.prefixes().stream())
                .filter(Prefix::isDefaultRoute).toList();
        PublicKey chosen = now.config().gateway().exit();
        PublicKey next = chosen == null ? null : now.map().successors().get(chosen);
        successor = next == null ? null : now.names().get(next);
        granted.clear();
        exits.sources().forEach((prefix, source) -> {
            for (Family family : Family.values()) {
                if (family.isOf(prefix)) {
                    granted.put(family, source);
                }
            }
        });
        if (isUsed()) {
            isSaved = true;
            state.writeExits(exits);
        }
        return !granted.keySet().containsAll(before);
    }

    /** Forgets the last grant, but only after the way is open: a daemon that is killed before must open it later. */
    private void forget() {
        if (isSaved && !isUsed()) {
            isSaved = false;
            state.writeExits(ExitGrants.NONE);
        }
    }

    /** Closes the host's own way to the internet for the granted families, before the node has said anything. */
    public void close(String device, int interfaceIndex) throws IOException {
        for (Family family : Family.values()) {
            if (isLed(family)) {
                installed.add(family);
                boolean _ = routes.install(family.isV6(), interfaceIndex);
            }
        }
        if (isUsed()) {
            keepWithoutCarrier(device);
            routes.removeBootInterface();
        }
    }

    /**
     * Makes IPv6 use the interface's routes while no daemon runs. The kernel looks up a missing route again with an
     * address outside the mesh, so a packet would bypass the mesh if the next daemon started in between.
     */
    private static void keepWithoutCarrier(String device) {
        String setting = "ipv6/conf/" + device + "/ignore_routes_with_linkdown";
        Sysctls sysctls = Sysctls.ofThisHost();
        try {
            if (sysctls.read(setting) > 0) {
                sysctls.write(setting, 0);
            }
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING,
                    "a packet can bypass the exit node when the daemon restarts: cannot clear " + e.getMessage());
        }
    }

    /** Must be called before the addresses of the interface change. {@link #close} must follow. */
    public void pause(int interfaceIndex) throws IOException {
        if (!installed.isEmpty()) {
            routes.pause(interfaceIndex);
        }
    }

    /**
     * Makes the kernel's default routes match the plan.
     *
     * @param problems   receives what does not work, by prefix
     * @param setWarning receives a warning by its key, or null when it no longer holds
     * @return whether something was changed
     */
    public boolean apply(List<RouteView> plan, int interfaceIndex, Map<Prefix, RouteProblem> problems,
            BiConsumer<Object, @Nullable String> setWarning) throws IOException {
        boolean changed = false;
        for (Family family : Family.values()) {
            RouteView way = way(plan, family);
            String problem = null;
            if (isLed(family)) {
                try {
                    installed.add(family);
                    changed |= routes.install(family.isV6(), interfaceIndex);
                    problem = way == null
                            ? closed(family, plan, interfaceIndex)
                            : isOfOtherFamily(way, plan) ? closedV6(plan, interfaceIndex) : away(way);
                } catch (IOException e) {
                    problem = "packets to the internet do not go through the exit node: " + e.getMessage();
                    if (way != null) {
                        problems.put(way.prefix(), RouteProblem.of(String.valueOf(e.getMessage())));
                    }
                }
            } else {
                changed |= remove(family, interfaceIndex);
            }
            setWarning.accept(new About(family), problem);
        }
        ExitBypasses.Warnings bypasses = isUsed()
                ? ExitBypasses.read(netlink, interfaceIndex, isLed(Family.V4))
                : ExitBypasses.Warnings.NONE;
        setWarning.accept(EarlierRules.class, bypasses.ofRules());
        setWarning.accept(ExitBypasses.class, bypasses.ofRoutes());
        return changed;
    }

    /** Does what an exit node needs besides its routes. */
    public void secure(String device, int interfaceIndex, List<RouteView> plan) throws IOException {
        if (isUsed()) {
            forwarding.keep(device, plan.stream().map(RouteView::prefix).toList());
        } else {
            forwarding.remove();
        }
        queries.keep(granted.containsKey(Family.V4) ? interfaceIndex : 0, plan);
        forget();
    }

    private static @Nullable RouteView way(List<RouteView> plan, Family family) {
        return plan.stream().filter(view -> family.isOf(view.prefix())).findFirst().orElse(null);
    }

    /**
     * Whether the family's default route is in the mesh. With an exit node for IPv4, IPv6 must not bypass it; an exit
     * node for IPv6 alone does not affect IPv4.
     */
    private boolean isLed(Family family) {
        return granted.containsKey(family) || granted.containsKey(Family.V4);
    }

    /** Whether packets for the internet go through an exit node, or would if it were available. */
    public boolean isUsed() {
        return !granted.isEmpty();
    }

    /** Whether the exit node is there and carries only IPv4. */
    private static boolean isOfOtherFamily(RouteView way, List<RouteView> plan) {
        RouteView other = way(plan, Family.V4);
        return Family.V6.isOf(way.prefix()) && !way.active() && other != null && other.active()
                && other.owner().equals(way.owner());
    }

    static @Nullable String away(RouteView way) {
        return way.active()
                ? null
                : "no connection to the internet, because the exit node " + way.peer() + " is not available ("
                        + way.prefix() + ": " + Objects.requireNonNull(way.reason()).text()
                        + "). To use this host's own connection instead, "
                        + "run `meshd exit off`";
    }

    /** The problem of a family without an exit node. */
    private @Nullable String closed(Family family, List<RouteView> plan, int interfaceIndex) throws IOException {
        if (trusted.stream().anyMatch(family::isOf)) {
            return null;
        }
        String source = granted.get(family);
        if (source != null && successor != null) {
            return "no connection to the internet, because the exit node was replaced by a new machine. To use that one, "
                    + "run `meshd exit " + successor
                    + "`. To use this host's own connection instead, run `meshd exit off`";
        }
        return source == null
                ? closedV6(plan, interfaceIndex)
                : "no connection to the internet, because the exit node in " + source + " is no longer trusted: it "
                        + "was removed or has expired, or its trust file is not valid. `meshd exit` shows "
                        + "other exit nodes. To use this host's own connection instead, run `meshd exit off`, and "
                        + "correct or delete an invalid trust file";
    }

    /** The problem of a host with IPv6 whose exit node carries only IPv4. */
    private @Nullable String closedV6(List<RouteView> plan, int interfaceIndex) throws IOException {
        RouteView exit = way(plan, Family.V4);
        return exit == null || !routes.hasPublicV6(interfaceIndex)
                ? null
                : "IPv6 to the internet is blocked, because " + exit.peer() + " carries only IPv4, and IPv6 would "
                        + "bypass it. To use IPv6, run `meshd claim ::/0` on " + exit.peer() + ", then `meshd exit "
                        + exit.peer() + "` here";
    }

    /** Prepares the end of the daemon: the internet stays closed as long as an exit node is granted. */
    public void end(@Nullable String device, int interfaceIndex) throws IOException {
        for (Family family : Family.values()) {
            if (isLed(family)) {
                routes.leave(family.isV6(), interfaceIndex);
            } else {
                boolean _ = remove(family, interfaceIndex);
            }
        }
        if (isUsed()) {
            if (device != null) {
                keepWithoutCarrier(device);
            }
            queries.leave();
            LOG.log(System.Logger.Level.WARNING, InternetAccess.CLOSED);
        } else {
            forwarding.remove();
            queries.remove();
            forget();
        }
    }

    private boolean remove(Family family, int interfaceIndex) throws IOException {
        if (!installed.contains(family)) {
            return false;
        }
        routes.remove(family.isV6(), interfaceIndex);
        installed.remove(family);
        if (installed.isEmpty()) {
            routes.removeBootInterface();
        }
        return true;
    }
}
