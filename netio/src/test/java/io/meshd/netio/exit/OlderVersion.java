package io.meshd.netio.exit;

import static io.meshd.netio.exit.ExitSimulation.addresses;

import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A daemon of an older version, which opens the way when it ends. Its routes and rules have a protocol number of their
 * own.
 */
final class OlderVersion {
    private final RoutingModel host;
    /** Whether it is the version that has only two rules, to which the kernel gives priorities. */
    private final boolean isFirst;
    private int index;

    OlderVersion(RoutingModel host, boolean isFirst) {
        this.host = host;
        this.isFirst = isFirst;
    }

    void start() throws IOException {
        index = host.openTun("mesh0");
        addresses("10.99.1.1", "fd99::1").forEach(own -> host.addAddress(index, own, RoutingModel.isV6(own) ? 64 : 16));
        host.switchLink(index, true);
        for (InetAddress any : addresses("0.0.0.0", "::")) {
            host.addRoute(Route.via(index, any, 0, 1).inTable(DefaultRoutes.OLDER_TABLE));
            if (!isFirst) {
                host.addRoute(Route.unreachable(any, 0, 2).inTable(DefaultRoutes.OLDER_TABLE));
            }
            for (RoutingRule rule : rules(RoutingModel.isV6(any))) {
                host.addRule(rule);
            }
        }
    }

    private List<RoutingRule> rules(boolean isV6) {
        int first = isFirst ? 32_763 : 31_800;
        List<RoutingRule> rules = new ArrayList<>();
        if (!isFirst) {
            rules.add(RoutingRule.landing(isV6).at(first + 3));
            host.present().stream().filter(local -> local.interfaceIndex() != index
                    && RoutingModel.isV6(local.address()) == isV6)
                    .forEach(local -> rules.add(RoutingRule.skip(local.address(), first + 3).at(first)));
        }
        rules.add(RoutingRule.mainWithoutDefault(isV6).at(first + 1));
        rules.add(RoutingRule.unmarked(isV6, RoutingRule.OLDER_MARK, DefaultRoutes.OLDER_TABLE).at(first + 2));
        return rules.stream().map(OlderVersion::own).toList();
    }

    private static RoutingRule own(RoutingRule rule) {
        return new RoutingRule(rule.isV6(), rule.priority(), rule.mark(), rule.mask(), rule.inverted(), rule.table(),
                rule.suppressPrefixLength(), Route.OWN_PROTOCOL, rule.action(), rule.source(), rule.sourceLength(),
                rule.target(), rule.destination(), rule.destinationLength(), rule.isForSome(), rule.isLocal(), 0);
    }

    void stop() throws IOException {
        for (RoutingRule rule : host.rules().stream().filter(RoutingRule::isOlder)
                .sorted(Comparator.comparingInt(RoutingRule::table).reversed()).toList()) {
            host.deleteRule(rule);
        }
        for (Route route : host.routes(RouteFilter.table(DefaultRoutes.OLDER_TABLE).by(Route.OWN_PROTOCOL))) {
            host.deleteRoute(route);
        }
        end();
    }

    /** Ends as a killed process does. */
    void end() {
        host.closeTun(index);
    }
}
