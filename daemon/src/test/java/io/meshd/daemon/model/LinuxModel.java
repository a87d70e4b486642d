package io.meshd.daemon.model;

import io.meshd.daemon.core.VirtualRunners;
import io.meshd.daemon.packets.MeshLink;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.exit.RoutingModel;
import io.meshd.netio.host.HostProgram;
import io.meshd.netio.host.ModelNftables;
import io.meshd.netio.host.Sysctls;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.system.HostSystem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A Linux host with an uplink and a LAN, in virtual time. Its programs may fail or hang, its kernel may refuse a change,
 * and the daemon may be killed at any request. Other programs have routes, rules and tables of their own.
 */
public final class LinuxModel implements HostSystem, RoutingModel.Observer {
    public static final long SECOND = 1_000_000_000L;
    public static final String MESH = "mesh0";
    /** After this time, {@link HostProgram} gives up. */
    private static final long HANG_NANOS = 5 * SECOND;
    private static final int DHCP_PROTOCOL = 16;

    public final RandomGenerator random;
    public final AtomicLong clock = new AtomicLong();
    public final RoutingModel routing = new RoutingModel(this);
    public final ModelSysctls sysctls = new ModelSysctls(this);
    public final ModelNftables nftables = new Nft();
    public final int uplink = routing.plug("eth0", "");
    public final int lan = routing.plug("lan0", "");

    /** The share of programs that fail, of those that hang, and of changes that the kernel refuses. */
    public double failing;
    public double hanging;
    public double refusing;
    /** The share of requests before which another thread of the daemon makes a step. */
    public double preempting = 0.05;
    /** The number of the daemon's requests until it is killed; negative if it is not. */
    public int requestsLeft = -1;
    /** Runs after each change by the daemon, and while a program hangs. */
    public Runnable afterChange = () -> {};
    public Runnable whileHanging = () -> {};

    private VirtualRunners runners;
    private boolean isKilled;
    /** Whether the test uses the host now, and not the daemon. */
    private boolean isOutside = true;
    private int changes;
    private @Nullable AssertionError violation;

    /** Ends the daemon's work, as SIGKILL does. */
    static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    public LinuxModel(long seed) {
        random = new SplittableRandom(seed);
        runners = new VirtualRunners(clock, random);
        routing.addAddress(uplink, InetAddress.ofLiteral("192.0.2.10"), 24);
        routing.addAddress(uplink, InetAddress.ofLiteral("2001:db8::10"), 64);
        routing.addAddress(lan, InetAddress.ofLiteral("192.168.7.1"), 24);
        routing.addAddress(lan, InetAddress.ofLiteral("fd07::1"), 64);
        for (String router : List.of("192.0.2.1", "2001:db8::1")) {
            routing.restoreRoute(
                    new Route(InetAddress.ofLiteral(router.contains(":") ? "::" : "0.0.0.0"), 0, uplink, 100,
                            Route.MAIN_TABLE, RouteType.UNICAST, DHCP_PROTOCOL, InetAddress.ofLiteral(router)));
        }
    }

    public static Prefix prefix(String text) {
        return Prefix.parse(text).orThrow();
    }

    public static IpAddress address(String text) {
        return IpAddress.parse(text).orThrow();
    }

    public boolean chance(double share) {
        return random.nextDouble() < share;
    }

    public <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    public <T> List<T> some(List<T> choices) {
        return choices.stream().filter(_ -> random.nextBoolean()).toList();
    }

    /** Begins a new process of the daemon. */
    public VirtualRunners launch() {
        runners = new VirtualRunners(clock, random);
        isKilled = false;
        return runners;
    }

    public void kill() {
        isKilled = true;
        requestsLeft = -1;
        runners.kill();
    }

    public boolean isKilled() {
        return isKilled;
    }

    /** The number of changes that the daemon has made. */
    public int changes() {
        return changes;
    }

    /** Lets the daemon act. Fails if it has violated a rule of the test, although its runners catch all errors. */
    public void asDaemon(Runnable action) {
        boolean wasOutside = isOutside;
        isOutside = false;
        try {
            action.run();
        } catch (Killed _) {
            // The test sees that by isKilled.
        } finally {
            isOutside = wasOutside;
        }
        if (violation != null) {
            throw violation;
        }
    }

    /** Runs a part of the test in the middle of the daemon's work. */
    public void asOutsider(Runnable action) {
        boolean wasOutside = isOutside;
        isOutside = true;
        try {
            action.run();
        } catch (AssertionError e) {
            violation = violation == null ? e : violation;
        } finally {
            isOutside = wasOutside;
        }
    }

    @Override
    public void before() {
        if (isOutside) {
            return;
        }
        if (!isKilled && chance(preempting)) {
            boolean _ = runners.runOne();
        }
        if (requestsLeft >= 0 && requestsLeft-- == 0) {
            kill();
        }
        if (isKilled) {
            throw new Killed();
        }
    }

    @Override
    public boolean refuses() {
        return !isOutside && chance(refusing);
    }

    @Override
    public void changed() {
        if (!isOutside) {
            changes++;
            asOutsider(afterChange);
        }
    }

    /** Runs a program that has this effect, unless it fails or hangs. Returns its error message; empty if none. */
    public String program(String name, Supplier<String> effect) {
        before();
        if (chance(hanging)) {
            asOutsider(whileHanging);
            runners.run(HANG_NANOS);
            before();
            return name + " does not end";
        }
        return chance(failing) ? name + ": failed" : effect.get();
    }

    private final class Nft extends ModelNftables {
        @Override
        public String load(String rules) {
            return program("nft", () -> {
                String problem = super.load(rules);
                LinuxModel.this.changed();
                return problem;
            });
        }

        @Override
        public Set<String> tables() {
            before();
            return super.tables();
        }
    }

    /** The TUN device of a daemon. */
    public class Tun implements MeshLink {
        private int index = routing.openTun(MESH);
        private boolean isPersistent;
        private boolean isClosed;

        @Override
        public String name() {
            return MESH;
        }

        @Override
        public int index() {
            return index;
        }

        @Override
        public boolean isClosed() {
            return isClosed;
        }

        @Override
        public void mtu(int bytes) throws IOException {
            routing.setMtu(index, bytes);
        }

        @Override
        public void setPersistent(boolean persistent) {
            before();
            if (!isClosed && persistent != isPersistent) {
                isPersistent = persistent;
                routing.setPersistent(index, persistent);
                changed();
            } else if (!isClosed) {
                routing.setPersistent(index, persistent);
            }
        }

        /** Another program removes the interface, and the daemon's reader creates it again. */
        public void recreate() {
            routing.unplug(index);
            index = routing.openTun(MESH);
            routing.setPersistent(index, isPersistent);
        }

        public void close() {
            if (!isClosed) {
                isClosed = true;
                routing.closeTun(index);
            }
        }
    }

    @Override
    public RoutingConfiguration routing() {
        return routing;
    }

    @Override
    public Sysctls sysctls() {
        return sysctls;
    }

    @Override
    public boolean areSysctlsReadOnly() {
        return false;
    }

    @Override
    public boolean hasIpv6() {
        return true;
    }

    @Override
    public boolean isNetworkCard(Link link) {
        return link.index() == uplink || link.index() == lan;
    }

    @Override
    public List<InetSocketAddress> nameServers() {
        return List.of(new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 53));
    }

    @Override
    public boolean areQueriesSentByHost() {
        return false;
    }

    @Override
    public Duration uptime() {
        return Duration.ofNanos(clock.get());
    }
}
