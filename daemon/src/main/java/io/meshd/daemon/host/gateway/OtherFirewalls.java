package io.meshd.daemon.host.gateway;

import static io.meshd.netio.firewall.Passage.Kind.INWARD;
import static io.meshd.netio.firewall.Passage.Kind.OUTWARD;
import static io.meshd.netio.firewall.Passage.Kind.REPLIES;

import io.meshd.daemon.host.gateway.GatewayPlan.Egress;
import io.meshd.identity.Prefix;
import io.meshd.netio.firewall.Forwarded;
import io.meshd.netio.firewall.HostFirewall;
import io.meshd.netio.firewall.Obstacles;
import io.meshd.netio.firewall.Passage;
import io.meshd.netio.firewall.Placement;
import io.meshd.netio.firewall.Ruleset;
import io.meshd.netio.firewall.Ruleset.Stop;
import io.meshd.netio.host.DropMeter;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.Nftables;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Gets forwarded packets through the firewalls of other programs, or says what stops them.
 *
 * <p>Their rules tell where an exception belongs, and which command the operator needs. Counters tell whether packets
 * pass, also where these rules cannot be read or understood. If the two disagree, the counters decide. A part of
 * {@link GatewayKeeper}.
 */
final class OtherFirewalls {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    /** Interval for reading the rules of a host on which nothing tells of changes, as with iptables-legacy. */
    private static final long REREAD_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** Reading all rules takes at most a twentieth of a core on average, however often others change them. */
    private static final int SHARE = 20;
    /** A firewall reloads in several steps, and a later one can undo a repair. */
    private static final int REPAIRS_MAX = 3;
    /** The bridges that Docker makes. */
    private static final Pattern OF_DOCKER = Pattern.compile("docker0|br-[0-9a-f]{12}");

    private final String device;
    private final Nftables nftables;
    private final Firewall firewall;
    private final HostFirewall programs;
    private final DropMeter meter = new DropMeter();
    private List<Egress> measured = List.of();
    /** The packets for which other firewalls have exceptions. */
    private @Nullable Forwarded excepted;
    /** Whether the exceptions may be for other packets. {@link Placement#isInPlace} only counts them. */
    private boolean mayBeWrong;
    private int generation;
    private long readNanos;
    /** The rules are not read before this time, unless packets are dropped or the configuration has changed. */
    private long nextReadNanos;
    /** Whether the present step has read the rules, and counts towards {@link #SHARE}. */
    private boolean isCharged;
    private int failedRepairs;
    /** For each egress, the kinds of packets that the rules drop. */
    private List<Set<Passage.Kind>> stopped = List.of();
    /** The egresses that the rules close, for networks that have no open one. */
    private List<Egress> closed = List.of();
    /** The closed egresses. If there are none: those at which the rules drop some packets, as a kill switch does. */
    private List<Egress> obstructed = List.of();
    /** Null until the rules have been read. */
    private @Nullable Obstacles obstacles;

    private @Nullable String note;
    private @Nullable Set<String> earlierRules;

    /** The last warning and its egresses, because the rules need not be examined each second. */
    private @Nullable Warning warning;
    private List<List<Egress>> warned = List.of();

    /** Whether iptables has rules that this process may not read. */
    private boolean isHidden;
    private boolean wasDropping;

    OtherFirewalls(String device, Nftables nftables, Firewall firewall, HostFirewall programs) {
        this.device = device;
        this.nftables = nftables;
        this.firewall = firewall;
        this.programs = programs;
    }

    /** Must be called each second. Returns the warning; null if there is none. */
    @Nullable
    Warning keep(long nowNanos, GatewayPlan plan, Forwarded wanted) throws IOException {
        List<Egress> egresses = plan.egresses().stream().distinct().toList();
        if (!egresses.equals(measured)) {
            measured = egresses;
            obstructed = List.of();
            meter.reset();
        }
        // Some kernels have no counters.
        if (!plan.mesh().isEmpty() && firewall.keep(nowNanos, DropMeter.table(table(device), kinds(plan))).isEmpty()) {
            meter.sample(nowNanos, nftables.counters(table(device)), nftables.generation());
        }
        List<Egress> dropped = egressesWhere(
                i -> meter.isDropped(index(i, OUTWARD)) || meter.isDropped(index(i, REPLIES)));
        addExceptions(nowNanos, plan, wanted, !dropped.isEmpty() && !wasDropping);
        wasDropping = !dropped.isEmpty();
        List<Egress> untried = egressesWhere(i -> !meter.hasPassed(index(i, OUTWARD)));
        List<Egress> explained = egressesWhere(this::isExplained);
        List<Egress> unexplained = egressesWhere(
                i -> meter.areAllDropped(index(i, OUTWARD)) || meter.areAllDropped(index(i, REPLIES)));
        if (!warned.equals(List.of(explained, unexplained))) {
            warned = List.of(explained, unexplained);
            warning = warning(plan, explained, unexplained);
        }
        if (warning != null) {
            return warning;
        }
        return untried.isEmpty() || !isHidden
                ? null
                : Warning.of(Warning.Kind.NOT_FORWARDED, unreachable(networks(untried))
                        + "this is likely if iptables-legacy drops forwarded packets, whose rules only root can read: "
                        + "run `sudo meshd doctor`");
    }

    /** The number of the counters for one kind of packets of an egress. */
    private static int index(int egress, Passage.Kind kind) {
        return egress * Passage.Kind.values().length + kind.ordinal();
    }

    /** Whether the rules drop packets of an egress, and its counters confirm that or have not disproved it. */
    private boolean isExplained(int i) {
        Egress egress = measured.get(i);
        return obstructed.contains(egress) && stopped.get(i).stream().anyMatch(kind -> meter.isDropped(index(i, kind))
                || (kind != INWARD && closed.contains(egress) && !meter.hasPassed(index(i, kind))));
    }

    private @Nullable Warning warning(GatewayPlan plan, List<Egress> explained, List<Egress> unexplained) {
        if (obstacles != null && !explained.isEmpty()) {
            Map<Passage, List<Stop>> stops = obstacles.closing(plan.passages(explained));
            return Warning.of(Warning.Kind.FORWARD_DROPPED,
                    between(explained) + " are dropped by " + Obstacles.where(stops),
                    "if that is not intended, " + obstacles.advice(stops, HostFirewall::bootFile));
        }
        if (unexplained.isEmpty()) {
            return null;
        }
        String problem = between(unexplained) + " come in and do not leave, so a firewall here drops them";
        Map<Passage, List<Stop>> suspected = obstacles == null || isToDocker(unexplained)
                ? Map.of()
                : obstacles.suspected(plan.passages(unexplained));
        return obstacles == null || suspected.isEmpty()
                ? Warning.of(Warning.Kind.FORWARD_DROPPED, problem, generalAdvice(unexplained))
                : Warning.of(Warning.Kind.FORWARD_DROPPED, problem + ", probably by " + Obstacles.where(suspected),
                        "if that is not intended, " + obstacles.advice(suspected, HostFirewall::bootFile));
    }

    /** Says which rule of the operator should replace the exceptions that only an upgraded gateway gets; or null. */
    @Nullable
    String note() {
        return note;
    }

    /** The {@link Placement#earlierRules}; empty until the rules have been read. */
    Optional<Set<String>> earlierRules() {
        return Optional.ofNullable(earlierRules);
    }

    private List<Egress> egressesWhere(IntPredicate holds) {
        return IntStream.range(0, measured.size()).filter(holds).mapToObj(measured::get).toList();
    }

    private static List<Prefix> networks(List<Egress> egresses) {
        return egresses.stream().map(Egress::network).distinct().toList();
    }

    /** The beginning of a warning about networks that are not reached at all. */
    static String unreachable(List<Prefix> networks) {
        return "peers cannot reach " + listed(networks) + " through this host: ";
    }

    private static String between(List<Egress> egresses) {
        return "packets between peers and " + listed(networks(egresses));
    }

    private static String listed(List<Prefix> networks) {
        return networks.stream().map(Prefix::toString).collect(Collectors.joining(", "));
    }

    static String table(String device) {
        return "meshd_counters_" + device;
    }

    /**
     * For each egress, the packets of each {@link Passage.Kind}. Those of peers may leave by any egress of their
     * network: a mark can change the route later, and for IPv6, the {@code fib} of newer kernels ignores
     * {@code suppress_prefixlength}.
     */
    private List<DropMeter.Kind> kinds(GatewayPlan plan) {
        String mesh = Firewall.names(plan.mesh());
        List<DropMeter.Kind> kinds = new ArrayList<>();
        for (Egress egress : measured) {
            boolean isV6 = egress.network().address().isV6();
            String ip = isV6 ? "ip6" : "ip";
            String out = '"' + egress.device() + '"';
            String anyOut = Firewall.names(devicesTo(egress.network(), measured));
            String to = "iifname " + mesh + " " + ip + " daddr " + egress.network()
                    + without(egress, ip + " daddr");
            // The kernel itself drops packets whose TTL expires, and reassembles fragments.
            String countable = isV6 ? "ip6 hoplimit > 1 exthdr frag missing" : "ip ttl > 1 ip frag-off & 0x1fff == 0";
            kinds.add(new DropMeter.Kind(to + " " + countable + " fib daddr type unicast fib daddr oifname " + anyOut,
                    to + " oifname " + anyOut));
            String from = "iifname " + out + " oifname " + mesh + " " + ip + " saddr " + egress.network()
                    + without(egress, ip + " saddr");
            kinds.add(new DropMeter.Kind(null, from + " ct state new"));
            kinds.add(new DropMeter.Kind(null,
                    from + (egress.network().isDefaultRoute() ? " ct state established" : "")));
        }
        return kinds;
    }

    /** Packets of a LAN behind the same interface must not count as proof that those of the internet pass. */
    private String without(Egress egress, String field) {
        List<Prefix> lans = GatewayPlan.joined(measured.stream().filter(other -> other.device().equals(egress.device()))
                .map(Egress::network).filter(lan -> !lan.isDefaultRoute() && lan.overlaps(egress.network())).toList());
        return egress.network().isDefaultRoute() && !lans.isEmpty() ? " " + field + " != { " + listed(lans) + " }" : "";
    }

    private static List<String> devicesTo(Prefix network, List<Egress> egresses) {
        return egresses.stream().filter(egress -> egress.network().equals(network)).map(Egress::device).toList();
    }

    private static boolean isToDocker(List<Egress> egresses) {
        return egresses.stream().anyMatch(egress -> OF_DOCKER.matcher(egress.device()).matches());
    }

    /** The advice if no rule is known that drops the packets. */
    private String generalAdvice(List<Egress> dropped) {
        if (isToDocker(dropped)) {
            return Obstacles.dockerAdvice(device);
        }
        return (isHidden
                ? "run `sudo meshd doctor`, because only root can read the rules of iptables-legacy"
                : "if that is not intended, let it forward between " + device + " and "
                        + String.join(" or ", devicesTo(dropped.getFirst().network(), dropped))
                        + "; `nft list ruleset` or `iptables-save` shows its rules");
    }

    /** Adds exceptions where other firewalls would drop the packets, if their rules may have changed. */
    private void addExceptions(long nowNanos, GatewayPlan plan, Forwarded wanted, boolean isUrgent)
            throws IOException {
        boolean isNewlyWanted = !wanted.equals(excepted);
        mayBeWrong |= excepted == null || !excepted.passages().equals(wanted.passages());
        boolean mayDiffer = nftables.generation() != generation || nowNanos - readNanos >= REREAD_NANOS
                || failedRepairs % REPAIRS_MAX != 0;
        if (!isNewlyWanted && !isUrgent && (nowNanos - nextReadNanos < 0 || !mayDiffer)) {
            return;
        }
        excepted = wanted;
        try {
            // First, so that a change in between is noticed next time.
            generation = nftables.generation();
            Ruleset rules = programs.rules();
            Placement placement = new Placement(rules, owner(), wanted);
            if (mayBeWrong || !placement.isInPlace()) {
                mayBeWrong = !programs.replace(owner(), wanted);
                generation = nftables.generation();
                rules = programs.rules();
                placement = new Placement(rules, owner(), wanted);
            }
            failedRepairs = placement.isInPlace() && !mayBeWrong ? 0 : failedRepairs + 1;
            findObstacles(new Obstacles(rules, wanted), plan);
            note = placement.isInPlace() ? note(placement, wanted) : null;
            earlierRules = wanted.passages().isEmpty() ? null : placement.earlierRules();
            isHidden = programs.hidesLegacyTables();
        } catch (IOException e) {
            failedRepairs++;
            // There are too many rules to read, for example. The counters tell whether that matters.
            LOG.log(System.Logger.Level.DEBUG, "cannot read the rules of other firewalls: {0}", e.getMessage());
        }
        readNanos = nowNanos;
        // Unused time accumulates for up to a minute, so that a burst of changes is handled at once.
        nextReadNanos = nowNanos
                - (isNewlyWanted ? REREAD_NANOS : Math.clamp(nowNanos - nextReadNanos, 0, REREAD_NANOS));
        // What the operator has asked for must not delay the next repair.
        isCharged = !isNewlyWanted;
    }

    /** Postpones the next reading of the rules by what the last one has cost. */
    void stepEnded(long nowNanos) {
        if (isCharged) {
            isCharged = false;
            nextReadNanos += SHARE * (nowNanos - readNanos);
        }
    }

    private void findObstacles(Obstacles present, GatewayPlan plan) {
        List<Set<Passage.Kind>> before = stopped;
        stopped = measured.stream()
                .map(egress -> present.closing(plan.passages(List.of(egress))).keySet().stream().map(Passage::kind)
                        .collect(Collectors.toSet()))
                .toList();
        if (!stopped.equals(before)) {
            // Packets that have passed other rules disprove nothing.
            meter.reset();
        }
        // Peers reach a network even if its hosts may begin no connections.
        List<Prefix> reached = networks(
                egressesWhere(i -> stopped.get(i).stream().allMatch(kind -> kind == INWARD)));
        closed = measured.stream().filter(egress -> !reached.contains(egress.network())).toList();
        obstructed = closed.isEmpty() ? egressesWhere(i -> !stopped.get(i).isEmpty()) : closed;
        obstacles = present;
        warned = List.of();
    }

    private static @Nullable String note(Placement placement, Forwarded wanted) {
        Obstacles without = placement.obstaclesOfNewGateway();
        // A network that is closed nevertheless has a warning.
        List<Prefix> closedNetworks = placement.obstacles().closing(wanted.passages()).keySet().stream()
                .filter(passage -> passage.kind() != INWARD).map(Passage::network).toList();
        Map<Passage, List<Stop>> stopped = without
                .suspected(placement.earlier().stream().filter(passage -> !closedNetworks.contains(passage.network()))
                        .toList());
        return stopped.isEmpty()
                ? null
                : "packets between peers and "
                        + listed(stopped.keySet().stream().map(Passage::network).distinct().toList())
                        + " pass " + Obstacles.where(stopped)
                        + " by an exception that only gateways from before version "
                        + "0.4.0 get. For a lasting rule, " + without.advice(stopped, HostFirewall::bootFile);
    }

    private String owner() {
        return "meshd-" + device;
    }

    /** Removes the exceptions, also those of a daemon that was killed. */
    void remove() throws IOException {
        excepted = null;
        measured = List.of();
        programs.remove(owner());
    }
}
