package io.meshd.daemon.host.exit;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.exit.DefaultRoutes;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RoutingRule;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds routing rules of other programs that lead to the internet before the rules of an exit node. Tailscale's have
 * such a priority, and so has each rule that is added later without one, such as wg-quick's after a boot.
 */
final class EarlierRules {
    /** The table of the host's own addresses. */
    private static final int LOCAL_TABLE = 255;

    private final List<RoutingRule> rules;
    private final BiPredicate<Route, Prefix> isBypass;
    private @Nullable RoutingRule first;
    private @Nullable Prefix taken;

    /** @param isBypass whether it is a bypass if this route carries packets to this part of its prefix */
    EarlierRules(List<RoutingRule> all, BiPredicate<Route, Prefix> isBypass) {
        this.rules = all.stream().filter(EarlierRules::comesFirst).toList();
        this.isBypass = isBypass;
    }

    private static boolean comesFirst(RoutingRule rule) {
        // A program's new connection has neither a mark nor a source address.
        boolean matches = (rule.mark() & rule.mask()) == 0 && rule.source() == null && !rule.isForSome();
        return rule.priority() < DefaultRoutes.MESH && rule.table() != 0 && rule.table() != LOCAL_TABLE
                && rule.protocol() != Route.STATIC_PROTOCOL && !rule.isOwn()
                && (rule.inverted() ? !matches : matches)
                && !(rule.table() == Route.MAIN_TABLE && rule.suppressPrefixLength() >= 0)
                && ExitBypasses.isPublic(destinations(rule));
    }

    private static Prefix destinations(RoutingRule rule) {
        InetAddress to = rule.destination();
        return to == null || rule.inverted()
                ? new Prefix(new IpAddress(rule.isV6(), 0, 0), 0)
                : Prefix.around(IpAddress.of(to), rule.destinationLength());
    }

    /** The tables whose routes {@link #add} needs. */
    Set<Integer> tables() {
        return rules.stream().map(RoutingRule::table).collect(Collectors.toSet());
    }

    void add(Route route) {
        Prefix routed = Prefix.around(IpAddress.of(route.destination()), route.length());
        for (RoutingRule rule : rules) {
            Prefix ruled = destinations(rule);
            Prefix both = ruled.length() > routed.length() ? ruled : routed;
            if ((first == null || rule.priority() < first.priority()) && rule.table() == route.table()
                    && route.length() > rule.suppressPrefixLength() && ruled.overlaps(routed)
                    && isBypass.test(route, both)) {
                first = rule;
                taken = both;
            }
        }
    }

    @Nullable
    String warning() {
        return first == null
                ? null
                : "packets to " + taken + " bypass the exit node, because routing rule " + first.priority()
                        + " (table " + Integer.toUnsignedString(first.table()) + ") comes first. If it belongs to "
                        + "another VPN, give it the priority 32765, stop that VPN, or run `meshd exit off`. To keep a "
                        + "rule of your own, add it again with `protocol static`";
    }
}
