package io.meshd.node.sim;

import io.meshd.node.sim.FamilyStep.Event;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares who connects after an event in a {@link Family} with what the {@link Oracle} demands. */
final class FamilyJudge {
    static final int LIMIT_SECONDS = 120;
    private static final int GOAL_SECONDS = 30;
    private static final int APART_SECONDS = 600;
    /** A pair that the event has not disturbed exchanges packets within this time. */
    private static final int UNDISTURBED_SECONDS = 3;
    /** Calls and port searches have ended after this time, so the diagnosis must be right. */
    private static final int DIAGNOSIS_SECONDS = 100;

    private static final long HEARD_NANOS = 10 * SimulatedNetwork.SECOND;

    /** The pairs of many stories that an event concerned or disturbed. */
    static final class Tally {
        final List<String> late = new ArrayList<>();
        int pairs;
        int withinGoal;
        int slowCases;
        int withoutSearches;
        int diagnoses;
        int forwards;

        @Override
        public String toString() {
            return ("%d pairs: %d within 30 s, %d late; also late: %d after a missed removal, %d at the limit of "
                    + "searches; %d diagnoses, %d port forwards on advice").formatted(pairs, withinGoal, late.size(),
                            slowCases, withoutSearches,
                            diagnoses, forwards);
        }
    }

    /** Two hosts, of which the first sends until a packet arrives, and then the second. */
    private static final class Pair {
        final SimulatedHost first;
        final SimulatedHost second;
        @Nullable
        SentPacket last;
        int arrived;
        /** For how long it should have been connected. */
        int seconds;

        Pair(SimulatedHost first, SimulatedHost second) {
            this.first = first;
            this.second = second;
        }

        boolean connects() {
            if (last != null && last.hasArrived()) {
                arrived++;
            }
            last = arrived == 0 ? first.send(second) : arrived == 1 ? second.send(first) : null;
            return last == null;
        }
    }

    final List<FamilyStep> steps = new ArrayList<>();

    /** Whether a pair could connect by a port search that mostly fails. Then another run may go on differently. */
    boolean dependsOnLuck;

    private final Family family;
    private final Tally tally;
    private final List<String> events = new ArrayList<>();
    private List<Pair> stillApart = List.of();

    FamilyJudge(Family family, Tally tally) {
        this.family = family;
        this.tally = tally;
        steps.add(FamilyStep.begin(family.network, Event.FOUNDS, family.administrator));
    }

    /** The newcomer must reach the administrator host also through a member that it does not know yet. */
    void afterJoin(SimulatedHost newcomer, long tookNanos) {
        judge(Event.JOINS, newcomer, (int) (tookNanos / SimulatedNetwork.SECOND));
    }

    void after(Event what, SimulatedHost host, Runnable event) {
        event.run();
        judge(what, host, 0);
    }

    private void judge(Event what, SimulatedHost host, int joinSeconds) {
        FamilyStep step = FamilyStep.begin(family.network, what, host);
        steps.add(step);
        events.add(step + " at " + family.network.nowNanos() / SimulatedNetwork.SECOND);
        family.network.note("story", events.getLast());
        List<SimulatedHost> hosts = family.hosts();
        List<SimulatedHost> behind = hosts.stream().filter(family::hasMissedARemoval).toList();
        List<Pair> open = new ArrayList<>();
        hosts.forEach(one -> hosts.subList(0, hosts.indexOf(one)).forEach(other -> open.add(new Pair(one, other))));
        Predicate<Pair> isJoin = pair -> joinSeconds > 0 && pair.first == host && pair.second == family.administrator;
        Predicate<Pair> must = pair -> Oracle.mustConnect(pair.first, pair.second, hosts)
                || (isJoin.test(pair) && hosts.stream().anyMatch(relay -> isWayIn(relay, host)));
        open.stream().filter(isJoin).forEach(pair -> pair.seconds = joinSeconds);

        for (int second = 0; open.stream().anyMatch(must)
                || (!open.isEmpty() && second < DIAGNOSIS_SECONDS); second++) {
            for (Pair pair : List.copyOf(open)) {
                boolean isDue = must.test(pair);
                dependsOnLuck |= !isDue && pair.first.shouldKnow(pair.second) && !Oracle.meet(pair.first, pair.second)
                        && Oracle.direct(pair.first, pair.second) == TraversalMethod.SEARCH;
                if (pair.first.shouldKnow(pair.second) && pair.connects()) {
                    open.remove(pair);
                    if (isDue) {
                        step.connected().add(new FamilyStep.Link(pair.first.name, pair.second.name));
                    }
                    if (isDue && (pair.seconds > UNDISTURBED_SECONDS || pair.first == host || pair.second == host)) {
                        count(pair);
                    }
                } else if (isDue && ++pair.seconds > LIMIT_SECONDS && isExcused(pair, isJoin.test(pair), behind)) {
                    open.remove(pair);
                } else if (pair.seconds > APART_SECONDS) {
                    throw new AssertionError("apart: " + describe(pair));
                }
            }
            family.network.run(SimulatedNetwork.SECOND);
        }
        stillApart = open;
        for (Pair pair : open) {
            requireTrueVerdict(pair.first, pair.second, pair);
            requireTrueVerdict(pair.second, pair.first, pair);
        }
    }

    /**
     * Forwards the port for a pair that is still apart and is advised to, and demands that this helps. Nobody can
     * do that at the carrier's NAT. A host that has missed a removal is a slow case, as in {@link #isExcused}.
     */
    void followAdvice(NatBox carrier) {
        for (Pair apart : stillApart) {
            List<SimulatedHost> ends = List.of(apart.first, apart.second);
            SimulatedHost owner = ends.stream().filter(host -> !routers(host).contains(carrier)).findFirst()
                    .orElse(null);
            if (owner == null || !ends.stream().allMatch(SimulatedHost::isAwake)
                    || !apart.first.shouldKnow(apart.second)
                    || family.hasMissedARemoval(apart.first) != family.hasMissedARemoval(apart.second)
                    || !verdict(apart.first, apart.second).contains("forward the UDP port")) {
                continue;
            }
            InetSocketAddress at = owner.addresses().stream().filter(one -> one.getAddress() instanceof Inet4Address)
                    .findFirst().orElseThrow();
            for (NatBox router : routers(owner)) {
                at = router.open(at, SimulatedHost.PORT);
            }
            events.add("the port of " + owner + " is forwarded");
            Pair pair = new Pair(apart.first, apart.second);
            while (!pair.connects()) {
                if (!pair.first.shouldKnow(pair.second)) {
                    // One of them has just learned that the other was removed.
                    return;
                }
                if (++pair.seconds > APART_SECONDS) {
                    throw new AssertionError("the advice does not help: " + describe(pair));
                }
                family.network.run(SimulatedNetwork.SECOND);
            }
            tally.forwards++;
            return;
        }
    }

    private static List<NatBox> routers(SimulatedHost host) {
        return Stream.iterate(host.segment().gateway, Objects::nonNull, box -> box.outside().gateway).toList();
    }

    private static String verdict(SimulatedHost host, SimulatedHost peer) {
        return Objects.requireNonNull(host.node().inspection().verdict(host.clockNanos(), host.view(peer))).text();
    }

    private void requireTrueVerdict(SimulatedHost host, SimulatedHost peer, Pair pair) {
        // A pair that need not connect may have done so by luck, too late for its packets.
        if (!host.isAwake() || !host.trusts(peer) || Family.hears(host, peer, HEARD_NANOS)) {
            return;
        }
        VerdictCheck check = VerdictCheck.of(host, peer);
        String text = verdict(host, peer);
        if (!check.faults(text).isEmpty()) {
            throw new AssertionError(check.faults(text) + " in what " + host + " says: " + text + " " + describe(pair));
        }
        tally.diagnoses++;
        // A newcomer without the log does not know the names of its first peers.
        if (!host.view(peer).grant().prefixes().isEmpty()) {
            steps.getLast().apart().add(check);
        }
    }

    private boolean isWayIn(SimulatedHost relay, SimulatedHost newcomer) {
        return relay != newcomer && relay.settings().relay().serves() && relay.shouldKnow(family.administrator)
                && relay.trusts(newcomer) && Oracle.meet(relay, family.administrator) && Oracle.meet(relay, newcomer);
    }

    private void count(Pair pair) {
        tally.pairs++;
        tally.withinGoal += pair.seconds <= GOAL_SECONDS ? 1 : 0;
        if (pair.seconds > LIMIT_SECONDS) {
            tally.late.add("seed " + family.network.seed + ": " + describe(pair));
        }
    }

    /** The slow cases of docs/developers/protocol.md. Each must concern the pair itself, or all its relays. */
    private boolean isExcused(Pair pair, boolean isJoin, List<SimulatedHost> behind) {
        if (isEveryWay(pair, isJoin, (a, b) -> behind.contains(a) != behind.contains(b))) {
            tally.slowCases++;
        } else if (isEveryWay(pair, isJoin, (a, b) -> mayNotSearch(a, b) || mayNotSearch(b, a))) {
            tally.withoutSearches++;
        } else {
            return false;
        }
        return true;
    }

    private boolean isEveryWay(Pair pair, boolean isJoin, BiPredicate<SimulatedHost, SimulatedHost> isSlow) {
        BiPredicate<SimulatedHost, SimulatedHost> isQuick = (a, b) -> a != b && Oracle.meet(a, b) && !isSlow.test(a, b);
        return !isQuick.test(pair.first, pair.second) && family.hosts().stream()
                .filter(relay -> relay.settings().relay().serves() && relay.shouldKnow(pair.second)
                        && (isJoin ? relay.trusts(pair.first) : relay.shouldKnow(pair.first)))
                .noneMatch(relay -> isQuick.test(pair.first, relay) && isQuick.test(relay, pair.second));
    }

    private static boolean mayNotSearch(SimulatedHost host, SimulatedHost peer) {
        return Oracle.direct(host, peer) == TraversalMethod.SEARCH
                && host.node().inspection().isOutOfSearches(host.clockNanos(), peer.key);
    }

    private String describe(Pair pair) {
        return pair.first + " and " + pair.second + " for " + pair.seconds + " s, after " + events + ", in "
                + family.hosts().stream().map(one -> one + " " + one.segment() + (one.isAwake() ? "" : " offline")
                        + (one.settings().relay().serves() ? "" : " unwilling")).toList();
    }
}
