package io.meshd.netio.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A host behind an exit node, whose daemons start, stop and are killed at random moments while its networks change. After
 * each request to the kernel, packets of programs, services, containers and daemons are looked up.
 */
final class ExitSimulation implements RoutingModel.Observer {
    private static final List<Boolean> FAMILIES = List.of(false, true);
    private static final List<InetAddress> INTERNET = addresses("198.51.100.7", "2606:4700::7");
    private static final List<InetAddress> NEIGHBOURS = addresses("192.0.2.9", "2001:db8::9");
    private static final List<InetAddress> CONTAINERS = addresses("172.17.0.2", "fd17::2");
    private static final int STEPS = 25;
    private static final int REQUESTS_MAX = 45;

    /** Ends the run of a daemon, wherever it is. */
    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Killed() {
            super(null, null, false, false);
        }
    }

    /** What a daemon does for its exit node, in the order of {@code RouteKeeper} and {@code ExitRoutes}. */
    private final class Daemon {
        final String device;
        List<InetAddress> own = List.of();
        int index;
        private @Nullable DefaultRoutes routes;

        Daemon(String device) {
            this.device = device;
        }

        boolean isRunning() {
            return routes != null;
        }

        /** Whether it runs and its interface is in the table of the mesh. */
        private boolean isUsed(boolean isV6) {
            return isRunning() && host.interfaces(DefaultRoutes.TABLE, isV6).contains(index);
        }

        /** Its configuration may have changed since the last time. */
        void start() throws IOException {
            index = host.openTun(device);
            routes = new DefaultRoutes(host);
            if (own.isEmpty() || random.nextInt(4) == 0) {
                int number = 1 + random.nextInt(9);
                List<InetAddress> more = addresses("10.99." + index + "." + number, "fd99:" + index + "::" + number);
                own = switch (random.nextInt(5)) {
                    case 0 -> more.subList(0, 1);
                    case 1, 2 -> more;
                    default -> Stream.concat(own.stream(), more.stream()).distinct().toList();
                };
            }
            bringUp();
        }

        private void bringUp() throws IOException {
            served.removeIf(address -> own.stream().noneMatch(mesh -> isV6(mesh) == isV6(address)));
            host.setPersistent(index, true);
            if (!host.present().stream().map(LocalAddress::address).toList().containsAll(own)) {
                running().pause(index);
            }
            for (LocalAddress old : host.present()) {
                if (old.interfaceIndex() == index && !own.contains(old.address())) {
                    running().pause(index);
                    host.removeAddress(old);
                    check();
                }
            }
            for (InetAddress address : own) {
                host.addAddress(index, address, isV6(address) ? 64 : 16);
                check();
            }
            host.switchLink(index, true);
            install();
        }

        /** What a daemon does after each change of the host. */
        void restore() throws IOException {
            if (!host.has(index)) {
                index = host.openTun(device);
            }
            bringUp();
        }

        private void install() throws IOException {
            boolean leads = true;
            for (boolean isV6 : FAMILIES) {
                leads &= install(isV6);
            }
            if (leads) {
                running().removeBootInterface();
                isClosed = true;
                settle(index);
                requireSteady();
            }
            INTERNET.forEach(internet -> leads(RoutingModel.Packet.to(internet)));
        }

        /** Otherwise each repair would cause the next one. */
        private void requireSteady() throws IOException {
            for (boolean isV6 : FAMILIES) {
                int count = events.size();
                boolean _ = running().install(isV6, index);
                assertThat(running().install(isV6, index) && events.size() == count).as(ExitSimulation.this::situation)
                        .isFalse();
            }
        }

        /** Returns false if another daemon leads packets through the mesh. */
        private boolean install(boolean isV6) throws IOException {
            String before = daemons.stream().allMatch(Daemon::isRunning) ? host.toString() : "";
            int count = events.size();
            try {
                Set<Integer> others = host.interfaces(DefaultRoutes.TABLE, isV6);
                Link boot = host.link(DefaultRoutes.BOOT_INTERFACE);
                others.removeIf(other -> boot != null && boot.index() == other);
                found = () -> assertThat(host.interfaces(DefaultRoutes.TABLE, isV6)).as("`down --open` finds them")
                        .containsAll(others);
                boolean _ = running().install(isV6, index);
                found.run();
                return true;
            } catch (NetlinkException e) {
                if (!e.isPresent() || before.isEmpty()) {
                    throw e;
                }
                assertThat(events.size() > count || host.toString().equals(before)).as("nothing is changed").isTrue();
                return false;
            } finally {
                found = () -> {};
            }
        }

        private DefaultRoutes running() {
            if (routes == null) {
                throw new IllegalStateException("the daemon does not run");
            }
            return routes;
        }

        void stop() throws IOException {
            for (boolean isV6 : FAMILIES) {
                running().leave(isV6, index);
            }
            // Without its addresses, the daemon cannot tell answers of services.
            if (host.present().stream().filter(local -> local.interfaceIndex() == index).count() == own.size()) {
                settle(index);
            }
            end();
        }

        /** Ends as a process does. */
        void end() {
            routes = null;
            host.closeTun(index);
        }

        /** The operator has removed the grants. */
        void open() throws IOException {
            isClosed = isClosed && daemons.stream()
                    .anyMatch(other -> other != this && FAMILIES.stream().allMatch(other::isUsed));
            isOpening = INTERNET.stream().allMatch(internet -> isLed(internet)
                    && host.interfaces(DefaultRoutes.TABLE, isV6(internet)).equals(Set.of(index)));
            for (boolean isV6 : FAMILIES) {
                running().remove(isV6, index);
            }
            isOpening = false;
            running().removeBootInterface();
            host.setPersistent(index, false);
            end();
        }
    }

    private final SplittableRandom random;
    private final boolean ignoresLinkdown;
    private final RoutingModel host = new RoutingModel(this);
    private final int uplink = host.plug("eth0", "");
    private final List<String> events = new ArrayList<>();
    private final List<Daemon> daemons = List.of(new Daemon("mesh0"), new Daemon("mesh1"));
    /** Addresses of services whose answers must leave, because the last daemon knew them. */
    private final Set<InetAddress> served = new HashSet<>();
    /** The uplink's addresses before the present action. */
    private Set<InetAddress> known = new HashSet<>();
    /** That of the daemon's own datagrams, which must leave by the uplink; 0 while there are none. */
    private int mark = RoutingRule.OWN_MARK;
    /** Whether the host must use the exit node only. */
    private boolean isClosed;
    /** Whether programs must reach the internet all the time, first by the mesh and then by the uplink. */
    private boolean isOpening;
    /** Checks that interfaces of other daemons stay in the table of the mesh, whenever this one is killed. */
    private Runnable found = () -> {};
    /** The number of requests until the daemon is killed; negative if it is not. */
    private int left = -1;

    ExitSimulation(long seed) {
        random = TestSeeds.random(seed);
        ignoresLinkdown = random.nextBoolean();
        host.setIgnoresLinkdown(ignoresLinkdown);
        int bridge = host.plug("docker0", "bridge");
        host.addAddress(bridge, InetAddress.ofLiteral("172.17.0.1"), 16);
        host.addAddress(bridge, InetAddress.ofLiteral("fd17::1"), 64);
        renumber();
    }

    /** What the host did before: nothing, a boot, or the upgrade from one of two older versions. */
    private void begin() throws IOException {
        int before = random.nextInt(4);
        if (before == 0) {
            return;
        }
        OlderVersion older = new OlderVersion(host, before == 2);
        if (before > 1) {
            events.add("older version");
            mark = RoutingRule.OLDER_MARK;
            older.start();
            // Its datagrams wait until the new version runs.
            mark = 0;
        }
        events.add("close-internet");
        // The older version did not keep IPv6 closed on such a host.
        isClosed = before > 1 && !ignoresLinkdown;
        BootScript.run(host, random.nextBoolean());
        assertThat(host.rules()).as("the script has the daemon's numbers")
                .containsAll(DefaultRoutes.running(false, List.of()))
                .containsAll(DefaultRoutes.running(true, List.of()));
        isClosed = true;
        check();
        if (before > 1) {
            older.stop();
            mark = RoutingRule.OWN_MARK;
            check();
        }
    }

    static List<InetAddress> addresses(String... texts) {
        return List.of(texts).stream().map(InetAddress::ofLiteral).toList();
    }

    private static boolean isV6(InetAddress address) {
        return RoutingModel.isV6(address);
    }

    /** Gives the uplink other addresses, as DHCP and router advertisements do, and their default routes. */
    private void renumber() {
        for (LocalAddress old : uplinkAddresses()) {
            if (random.nextBoolean()) {
                host.removeAddress(old);
                served.remove(old.address());
                known.remove(old.address());
            }
        }
        host.addAddress(uplink, InetAddress.ofLiteral("192.0.2." + (10 + random.nextInt(5))), 24);
        host.addAddress(uplink, InetAddress.ofLiteral("2001:db8::" + (10 + random.nextInt(5))), 64);
        for (boolean isV6 : FAMILIES) {
            host.restoreRoute(new Route(InetAddress.ofLiteral(isV6 ? "::" : "0.0.0.0"), 0, uplink, 100,
                    Route.MAIN_TABLE, RouteType.UNICAST, 16,
                    InetAddress.ofLiteral(isV6 ? "2001:db8::1" : "192.0.2.1")));
        }
    }

    private List<LocalAddress> uplinkAddresses() {
        return host.present().stream().filter(local -> local.interfaceIndex() == uplink).toList();
    }

    /**
     * From now on, the host's services must stay reachable. Without addresses of its own, the mesh cannot tell answers
     * from other packets.
     */
    private void settle(int device) {
        served.clear();
        uplinkAddresses().stream().map(LocalAddress::address)
                .filter(address -> known.contains(address) && hasAddresses(device, isV6(address))).forEach(served::add);
    }

    private boolean hasAddresses(int device, boolean isV6) {
        Set<Integer> mesh = new HashSet<>(host.interfaces(DefaultRoutes.TABLE, isV6));
        mesh.add(device);
        return mesh.stream().allMatch(index -> host.present().stream()
                .anyMatch(local -> local.interfaceIndex() == index && isV6(local.address()) == isV6));
    }

    void run() throws IOException {
        begin();
        for (int step = 0; step < STEPS; step++) {
            Daemon daemon = daemons.get(random.nextInt(5) == 0 ? 1 : 0);
            left = random.nextInt(3) == 0 ? random.nextInt(REQUESTS_MAX) : -1;
            known = uplinkAddresses().stream().map(LocalAddress::address).collect(Collectors.toSet());
            try {
                act(daemon);
            } catch (Killed _) {
                events.add("killed");
                isOpening = false;
                daemon.end();
            }
            left = -1;
            check();
        }
    }

    private void act(Daemon daemon) throws IOException {
        int kind = random.nextInt(21);
        if (kind == 0) {
            events.add("the uplink has other addresses");
            renumber();
        } else if (kind <= 3 && host.has(daemon.index)) {
            change(daemon, kind);
        } else if (kind == 4) {
            open();
        } else if (kind == 20) {
            stopWgQuick();
        } else if (!daemon.isRunning()) {
            events.add("start of " + daemon.device);
            daemon.start();
        } else if (kind == 5) {
            events.add("end of the grants of " + daemon.device);
            daemon.open();
        } else if (kind <= 10) {
            events.add("stop of " + daemon.device);
            daemon.stop();
        } else {
            events.add("repair by " + daemon.device);
            daemon.restore();
        }
    }

    /** The operator runs {@code meshd down --open}, which has no effect while another daemon uses an exit node. */
    private void open() throws IOException {
        events.add("down --open");
        boolean isUsed = daemons.stream().anyMatch(daemon -> FAMILIES.stream().anyMatch(daemon::isUsed));
        isClosed = isClosed && isUsed;
        assertThat(InternetAccess.open(host)).isEqualTo(!isUsed);
        if (!isUsed) {
            INTERNET.forEach(internet -> leaves(RoutingModel.Packet.to(internet)));
        }
    }

    /** {@code wg-quick down} deletes each rule that looks like its own for the main table ({@code del_if}). */
    private void stopWgQuick() {
        events.add("wg-quick down");
        left = -1;
        host.rules().stream().filter(rule -> rule.table() == Route.MAIN_TABLE && rule.suppressPrefixLength() == 0)
                .forEach(host::deleteRule);
    }

    /** Somebody changes the interface of a daemon. */
    private void change(Daemon daemon, int kind) {
        if (kind == 1) {
            events.add(daemon.device + " is removed");
            host.unplug(daemon.index);
        } else if (kind == 2) {
            events.add(daemon.device + " is switched off");
            host.switchLink(daemon.index, false);
        } else {
            events.add(daemon.device + " is renamed");
            host.rename(daemon.index, "other" + events.size());
        }
    }

    @Override
    public void before() {
        if (left == 0) {
            throw new Killed();
        }
        left--;
        if (random.nextInt(100) == 0) {
            events.add("the uplink has other addresses meanwhile");
            renumber();
            check();
        }
    }

    @Override
    public void changed() {
        check();
        found.run();
    }

    private void check() {
        for (InetAddress internet : INTERNET) {
            RoutingModel.Packet packet = RoutingModel.Packet.to(internet);
            if (isClosed) {
                staysIn(packet);
                host.setWithoutDaemons(true);
                staysIn(packet);
                host.setWithoutDaemons(false);
            }
            if (isOpening && way(packet).isEmpty()) {
                throw new AssertionError(packet + " has no way" + situation());
            }
            if (!isV6(internet) || isLed(internet)) {
                served.stream().filter(own -> isV6(own) == isV6(internet)).map(packet::from).forEach(this::leaves);
            }
            if (mark != 0) {
                leaves(new RoutingModel.Packet(internet, null, mark, false));
            }
        }
        NEIGHBOURS.forEach(neighbour -> leaves(RoutingModel.Packet.to(neighbour)));
    }

    /** Checks a packet of a program, and others to the same destination. */
    private void staysIn(RoutingModel.Packet packet) {
        boolean isV6 = isV6(packet.destination());
        staysIn(packet, host.ways(packet));
        meshAddresses(isV6).forEach(own -> staysIn(packet.from(own), way(packet.from(own))));
        CONTAINERS.stream().filter(own -> isV6(own) == isV6)
                .map(own -> new RoutingModel.Packet(packet.destination(), own, 0, true))
                .forEach(forwarded -> staysIn(forwarded, way(forwarded)));
    }

    /** Whether the mesh has an interface for these packets. Otherwise IPv6 cannot tell answers from others. */
    private boolean isLed(InetAddress destination) {
        Route route = host.search(DefaultRoutes.TABLE, IpAddress.of(destination));
        return route == null || route.type() == RouteType.UNICAST;
    }

    /** The addresses of the interfaces to which packets for the internet go. */
    private Stream<InetAddress> meshAddresses(boolean isV6) {
        Set<Integer> mesh = new HashSet<>(host.interfaces(DefaultRoutes.TABLE, isV6));
        mesh.addAll(host.interfaces(DefaultRoutes.OLDER_TABLE, isV6));
        return host.present().stream().filter(local -> mesh.contains(local.interfaceIndex()))
                .map(LocalAddress::address).filter(address -> isV6(address) == isV6);
    }

    private List<Route> way(RoutingModel.Packet packet) {
        Route route = host.lookUp(packet);
        return route == null || route.type() != RouteType.UNICAST ? List.of() : List.of(route);
    }

    private void staysIn(RoutingModel.Packet packet, List<Route> ways) {
        if (ways.stream().anyMatch(route -> route.interfaceIndex() == uplink)) {
            throw new AssertionError(packet + " leaves beside the exit node" + situation());
        }
    }

    private void leaves(RoutingModel.Packet packet) {
        if (way(packet).stream().noneMatch(route -> route.interfaceIndex() == uplink)) {
            throw new AssertionError(packet + " does not leave by the uplink" + situation());
        }
    }

    private void leads(RoutingModel.Packet packet) {
        Set<Integer> running = daemons.stream().filter(Daemon::isRunning).map(daemon -> daemon.index)
                .collect(Collectors.toSet());
        List<Route> ways = host.ways(packet);
        if (ways.isEmpty() || !ways.stream().allMatch(route -> running.contains(route.interfaceIndex()))) {
            throw new AssertionError(packet + " does not reach a daemon" + situation());
        }
    }

    private String situation() {
        return " after " + events + "\n" + host;
    }
}
