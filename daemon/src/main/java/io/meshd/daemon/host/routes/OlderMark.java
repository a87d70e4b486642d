package io.meshd.daemon.host.routes;

import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.util.List;

/**
 * Keeps rules in force that let the daemon's datagrams bypass another VPN. {@code meshd doctor} of older versions
 * told people to add them, with the mark of that time.
 */
final class OlderMark {
    private OlderMark() {}

    /** Adds a rule with the present mark for each one with the older mark. */
    static void renew(RoutingConfiguration routing) throws IOException {
        for (RoutingRule rule : missing(routing.rules())) {
            routing.addRule(rule);
        }
    }

    /** The rules that are missing beside these. */
    static List<RoutingRule> missing(List<RoutingRule> rules) {
        return rules.stream()
                .filter(rule -> !rule.isOwn() && !rule.inverted() && rule.mask() == -1
                        && rule.mark() == RoutingRule.OLDER_MARK && !rule.isForSome() && rule.destination() == null)
                .map(rule -> rule.marked(RoutingRule.OWN_MARK)).filter(rule -> !rules.contains(rule)).toList();
    }
}
