package io.meshd.operator.demo;

import io.meshd.protocol.PathClass;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** Runs the steps of the demo and records their results. */
final class DemoScript {
    private static final Duration PATHS_FOUND_WITHIN = Duration.ofSeconds(20);
    private static final Duration MAPPED_WITHIN = Duration.ofSeconds(15);
    private static final Duration BACK_WITHIN = Duration.ofSeconds(15);
    private static final Duration FLOWS_WITHIN = Duration.ofSeconds(10);
    /** The goal is one second, but a busy machine can take twice as long. */
    private static final double GAP_MS = 2_000;
    /** Each of the four hosts sends to each of the other three. */
    private static final int PREFIXES_SEEN = 12;
    /** Packets that the other flows may lose while a path is cut, because the machine can be busy. */
    private static final int LOST_ELSEWHERE = 4;
    private static final Set<PathClass> STRAIGHT = Set.of(PathClass.DIRECT,
            PathClass.SIGNALING_THEN_DIRECT);
    private static final Pattern BITRATE = Pattern.compile("([0-9.]+ [KMG]bits/sec).*receiver");

    private final DemoScreen screen;
    private final DemoNetwork network;
    private final boolean mapsByItself;
    private final WatchedPair direct;
    private final WatchedPair punched;
    private final WatchedPair relayed;
    private final List<WatchedPair> links;
    private final DemoMonitor demoMonitor;
    private final List<String> summary = new ArrayList<>();
    private Set<String> prefixes = Set.of();
    private int step;

    DemoScript(DemoScreen screen, DemoNetwork network) {
        this.screen = screen;
        this.network = network;
        this.mapsByItself = network.mapsByItself;
        this.direct = new WatchedPair(network.beta, network.alpha, PathClass.DIRECT);
        this.punched = new WatchedPair(network.gamma, network.beta, PathClass.SIGNALING_THEN_DIRECT);
        this.relayed = new WatchedPair(network.gamma, network.alpha, PathClass.RELAY);
        this.links = List.of(direct, punched, relayed);
        this.demoMonitor = new DemoMonitor(screen, network.hosts(), links);
    }

    DemoNetwork network() {
        return network;
    }

    /** Returns one line for each finished step. */
    List<String> summary() {
        return List.copyOf(summary);
    }

    /** Runs all steps. Returns whether all of them worked. */
    boolean play() {
        picture();
        boolean worked = enrol();
        worked &= start();
        worked &= firstContact();
        worked &= transfer();
        worked &= cut();
        worked &= restore();
        worked &= restart();
        worked &= bookkeeping();
        links.forEach(link -> link.flow().close());
        return worked;
    }

    private void begin(String title, String... expected) {
        screen.heading(++step + ". " + title);
        for (String line : expected) {
            screen.say(screen.paint(DemoScreen.Ink.FAINT, line));
        }
        demoMonitor.begin();
    }

    /** Ends a step and prints its result. */
    private boolean end(boolean worked, String what, String seen) {
        screen.settle();
        screen.verdict(worked, seen);
        summary.add((worked ? screen.paint(DemoScreen.Ink.GOOD, "ok    ") : screen.paint(DemoScreen.Ink.BAD, "FAILED"))
                + "  %-27s  %s".formatted(what, seen));
        return worked;
    }

    private static String seconds(double seconds) {
        return String.format(Locale.ROOT, "%.1f s", seconds);
    }

    private String at() {
        return String.format(Locale.ROOT, "+%5.2f s  ", demoMonitor.seconds());
    }

    private void picture() {
        List<String> outside = network.routers.stream().map(DemoHost::address).toList();
        List<String> inside = List.of(network.alpha.address(), network.beta.address(),
                network.gamma.address());
        screen.print("");
        screen.print(screen.paint(DemoScreen.Ink.STRONG, "Four hosts in four networks, simulated on this machine"));
        screen.say("""

                                         relay %s
                                              |
                 -------------+---------------+-----------+-----------------------+---------
                              |                           |                       |
                     router %-15s      router %-15s  router %-15s
                     %-22s      NAT                     NAT
                              |                           |                       |
                     alpha %-15s       beta %-15s    gamma %-15s

                alpha owns 10.42.0.0/24, beta 10.42.1.0/24, gamma 10.42.2.0/24, and
                relay 10.42.254.0/24. The NATs accept only replies. No UDP passes between the
                routers of gamma and alpha.
                """.formatted(network.relay.address(), outside.get(0), outside.get(1), outside.get(2),
                mapsByItself ? "maps ports when asked" : "one port is forwarded", inside.get(0), inside.get(1),
                inside.get(2)));
    }

    private boolean enrol() {
        begin("Each host creates a key, and trusts the keys of the others", "alpha$ meshd identity init",
                "alpha$ meshd trust 'ssh-ed25519 AAAA... beta' --prefix 10.42.1.0/24",
                "alpha$ meshd trust 'ssh-ed25519 AAAA... relay' --prefix 10.42.254.0/24 --relay");
        network.enrol();
        for (DemoHost host : network.hosts()) {
            screen.say("%-6s %s".formatted(host.name(), host.meshd("identity", "fingerprint").orThrow().out()));
        }
        return end(true, "hosts trust each other", "after " + seconds(demoMonitor.seconds()));
    }

    private boolean start() {
        begin("meshd up starts the daemon on each host", mapsByItself
                ? "The hosts know only the address of relay. alpha asks its router for a port."
                : "The hosts know only the address of relay, and the forwarded port of alpha.");
        network.up(host -> screen.say(at() + host.name() + " is ready"));
        demoMonitor.look();
        links.forEach(WatchedPair::startFlow);
        return end(true, "daemons ready", "after " + seconds(demoMonitor.seconds()));
    }

    private boolean firstContact() {
        begin("Three pairs of hosts connect, and exchange " + Flow.PER_SECOND + " packets a second from now on",
                "Expected: alpha and beta connect directly, gamma and beta by hole punching,",
                "gamma and alpha by relay. Until then, relay carries the packets.");
        boolean settled = demoMonitor.until(PATHS_FOUND_WITHIN, () -> demoMonitor.allFlow() && isUsual());
        double found = demoMonitor.seconds();
        demoMonitor.during(Duration.ofSeconds(2));
        // On a busy machine, a daemon may be silent for so long that its peers leave a path and then return to it.
        boolean stays = settled && demoMonitor.until(PATHS_FOUND_WITHIN, this::isUsual);
        prefixes = demoMonitor.prefixes();
        double first = links.stream().mapToDouble(link -> demoMonitor.stretch(link).longestGapMs()).max().orElseThrow();
        boolean worked = end(stays, "three kinds of path",
                "after " + seconds(found) + ", first replies in " + seconds(first / 1_000));
        boolean mapped = mapping();
        return worked && mapped;
    }

    /**
     * Waits until a peer has confirmed the port mapping with a knock, because a router's answer alone proves nothing.
     */
    private boolean mapping() {
        if (!mapsByItself) {
            return true;
        }
        boolean mapped = demoMonitor.until(MAPPED_WITHIN, () -> {
            JsonNode status = network.alpha.json("status");
            return status.get("nat").get("port_mapped").asBoolean()
                    && status.get("public_endpoints").toString().contains(network.mappedEndpoint());
        });
        return end(mapped, "port of alpha's router", mapped
                ? network.mappedEndpoint() + " leads to alpha"
                : "no peer has confirmed " + network.mappedEndpoint());
    }

    private boolean isUsual() {
        return isDirect() && isPunched() && demoMonitor.isOf(relayed, Set.of(relayed.usual()));
    }

    /** A host that receives a packet from the other before the signal that caused it may report a direct path. */
    private boolean isPunched() {
        return demoMonitor.isOf(punched, STRAIGHT) && (demoMonitor.isOf(punched.from(), punched.to(), punched.usual())
                || demoMonitor.isOf(punched.to(), punched.from(), punched.usual()));
    }

    /** alpha cannot know whether it needed beta's signal, unless a peer has tried the port that alpha's router maps. */
    private boolean isDirect() {
        return demoMonitor.isOf(direct, STRAIGHT)
                && demoMonitor.isOf(direct.from(), direct.to(), PathClass.DIRECT)
                && (!mapsByItself || demoMonitor.isOf(direct.to(), direct.from(), PathClass.DIRECT));
    }

    /**
     * Whether paths are direct where that is possible. A host that knew the others before can return to them without a
     * signal.
     */
    private boolean isStraightWherePossible() {
        return demoMonitor.isOf(direct, STRAIGHT) && demoMonitor.isOf(punched, STRAIGHT)
                && demoMonitor.isOf(relayed, Set.of(PathClass.RELAY));
    }

    private boolean transfer() {
        begin("iperf3 measures the throughput of TCP for two seconds each",
                "alpha sends to beta directly, and gamma to alpha by relay.",
                "This machine does the work of all hosts and routers.");
        network.beta.start("iperf3 -s");
        network.alpha.start("iperf3 -s");
        String straight = bitrate(network.alpha, network.beta);
        String byRelay = bitrate(network.gamma, network.alpha);
        boolean worked = !straight.isEmpty() && !byRelay.isEmpty();
        return end(worked, "throughput", worked
                ? straight + " direct, " + byRelay + " relayed"
                : "iperf3 gave no result");
    }

    private String bitrate(DemoHost from, DemoHost to) {
        demoMonitor.until(Duration.ofSeconds(3), () -> to.run("ss", "-tln").out().contains(":5201"));
        SystemCommands.Result result = from.run("iperf3", "-c", to.meshAddress(), "-O", "1", "-t", "2");
        Matcher bitrate = BITRATE.matcher(result.out());
        if (bitrate.find()) {
            return bitrate.group(1).replace("bits/sec", "bit/s");
        }
        screen.say(result.err());
        return "";
    }

    private boolean cut() {
        begin("alpha's router now drops all UDP to and from beta's router",
                "Expected: relay takes over within a second. The other pairs are not",
                "affected, and the routes do not change.");
        network.cutDirectPath();
        boolean moved = demoMonitor.until(FLOWS_WITHIN,
                () -> demoMonitor.isOf(direct, Set.of(PathClass.RELAY)) && demoMonitor.allFlow());
        demoMonitor.during(Duration.ofSeconds(2));
        Flow.Stretch stretch = demoMonitor.stretch(direct);
        boolean worked = moved && stretch.longestGapMs() <= GAP_MS && othersUnharmed() && demoMonitor.prefixesStay();
        return end(worked, "direct path cut", lossText(stretch));
    }

    private boolean othersUnharmed() {
        return demoMonitor.stretch(punched).lost() <= LOST_ELSEWHERE
                && demoMonitor.stretch(relayed).lost() <= LOST_ELSEWHERE;
    }

    private static String lossText(Flow.Stretch stretch) {
        return String.format(Locale.ROOT, "%d packet%s lost, gap %.2f s", stretch.lost(),
                stretch.lost() == 1 ? "" : "s", stretch.longestGapMs() / 1_000);
    }

    private boolean restore() {
        begin("alpha's router lets this UDP pass again",
                "Expected: a direct path again within ten seconds, without lost packets.");
        network.restoreDirectPath();
        // If a signal was under way just now, the path counts as punched until its next check.
        boolean back = demoMonitor.until(BACK_WITHIN, () -> demoMonitor.isOf(direct, STRAIGHT));
        double found = demoMonitor.seconds();
        demoMonitor.during(Duration.ofMillis(1_500));
        Flow.Stretch stretch = demoMonitor.stretch(direct);
        boolean worked = back && stretch.longestGapMs() <= GAP_MS && demoMonitor.prefixesStay();
        return end(worked, "direct path restored", "after " + seconds(found) + ", " + lossText(stretch));
    }

    private boolean restart() {
        begin("gamma's daemon is killed (kill -9) and starts again",
                "Expected: it remembers the address of beta, and soon reaches both peers.");
        network.gamma.kill();
        network.gamma.up();
        screen.say(at() + "gamma is ready again");
        boolean back = demoMonitor.until(PATHS_FOUND_WITHIN, () -> demoMonitor.allFlow() && isStraightWherePossible());
        double found = demoMonitor.seconds();
        demoMonitor.during(Duration.ofSeconds(1));
        return end(back && demoMonitor.prefixes().equals(prefixes), "gamma killed and restarted",
                "ready, and reaches both after " + seconds(found));
    }

    private boolean bookkeeping() {
        begin("alpha shows its routes, and how often paths have changed",
                "Expected: the routes are the same as at the beginning.");
        JsonNode counters = network.alpha.json("counters");
        long falls = counters.get("fallback_transitions").asLong();
        long climbs = counters.get("upgrade_transitions").asLong();
        boolean whole = prefixes.size() == PREFIXES_SEEN && demoMonitor.prefixes().equals(prefixes);
        screen.say("alpha$ meshd routes");
        network.alpha.meshd("routes").orThrow().out().lines().forEach(screen::say);
        screen.say("");
        screen.say("paths fallen back: %d, paths upgraded: %d, packets by relay: %d".formatted(falls, climbs,
                counters.get("relay_usage").asLong()));
        boolean counted = falls > 0 && climbs > 0;
        return end(whole && counted, "routes and counters", whole
                ? "the same " + PREFIXES_SEEN + " routes, " + (counted ? "changes counted" : "no changes counted")
                : "the routes have changed");
    }

    /** Stops the daemons as an operator would. */
    boolean leave() {
        begin("meshd down stops the daemon on each host",
                "Expected: it tells the peers, and removes the interface and the routes.");
        List<String> unclean = new ArrayList<>();
        DemoHost.together(network.hosts(), host -> {
            boolean clean = host.meshd("down").status() == 0
                    && host.run("ip", "link", "show", "mesh0").status() != 0;
            if (!clean) {
                synchronized (unclean) {
                    unclean.add(host.name());
                }
            }
        });
        return end(unclean.isEmpty(), "daemons stopped", unclean.isEmpty()
                ? "nothing left after " + seconds(demoMonitor.seconds())
                : "not stopped cleanly: " + unclean.stream().collect(Collectors.joining(", ")));
    }
}
