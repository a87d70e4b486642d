package io.meshd.daemon.host.gateway;

import io.meshd.config.GatewayConfig;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.identity.Prefix;
import io.meshd.netio.firewall.Forwarded;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.KernelForwarding;
import io.meshd.netio.host.KernelForwarding.Changed;
import io.meshd.netio.host.Sysctls;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NftSets;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.operator.doctor.HostView;
import io.meshd.operator.doctor.KernelSettings;
import io.meshd.operator.plan.Devices;
import io.meshd.operator.plan.ForwardedTraffic;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the host forward packets between the mesh and the networks that the operator opens to it, and between WireGuard
 * devices and other peers, as long as the daemon runs. Restores what other programs remove, and at the end everything
 * that it has changed.
 *
 * <p>The rules come before the kernel's settings, so that the host never forwards more than they allow. All work is done
 * by one thread of its own, because it runs programs such as {@code nft}.
 */
public final class GatewayKeeper implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final long SECOND = 1_000_000_000L;
    private static final long RETRY_NANOS = 30 * SECOND;
    private static final long CLOSE_SECONDS_MAX = 4;

    private final String device;
    private final Supplier<Set<Integer>> here;
    private final Supplier<Set<Integer>> meshes;
    private final EventLog log;
    private final StateFiles state;
    private final Faults faults;
    private final Firewall firewall = new Firewall();
    private final OtherFirewalls others;
    private final EarlierGateway earlier;
    private final KernelForwarding kernel = new KernelForwarding(Sysctls.ofThisHost());
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1,
            Thread.ofPlatform().name("meshd-gateway").daemon(true).factory());
    private final AtomicBoolean hasSeenIptables = new AtomicBoolean();
    private volatile Wanted wanted = Wanted.NOTHING;
    private volatile @Nullable String note;
    /** Whether what is wanted or the host's networks may have changed. */
    private volatile boolean isDue = true;

    /** Used only by {@link #follow}. */
    private volatile @Nullable Snapshot last;
    /** Whether this host has rules or settings of this class, perhaps from a daemon that was killed. */
    private volatile boolean isUsed;
    /** Changes are still reported after {@link #close}, such as the removal of the own table. They start no work. */
    private volatile boolean isClosed;

    // Used only by the thread.
    private boolean isTicking;
    private Changed changed;
    private GatewayPlan plan = new GatewayPlan(List.of(), List.of(), List.of(), List.of());
    private boolean isPlanOld = true;
    private @Nullable GatewayRules loaded;
    private boolean hasFailed;
    private long retryNanos;
    private @Nullable Warning problem;

    /**
     * What the operator wants to be forwarded.
     *
     * @param devices the addresses of WireGuard devices that exchange packets with the other peers
     * @param peers   the ranges of the mesh, and the networks of peers
     */
    private record Wanted(GatewayConfig config, List<Prefix> devices, List<Prefix> peers) {
        private static final Wanted NOTHING = new Wanted(GatewayConfig.NONE, List.of(), List.of());

        static Wanted of(Snapshot now) {
            return new Wanted(now.config().gateway(), GatewayPlan.joined(now.trust().peers().stream()
                    .filter(Devices::isForwarded).flatMap(device -> device.prefixes().stream())
                    .filter(prefix -> !prefix.isDefaultRoute()).toList()),
                    GatewayPlan.joined(ForwardedTraffic.peers(now.config(), now.trust().peers())));
        }

        boolean isNothing() {
            return config.forward().isEmpty() && devices.isEmpty();
        }

        List<Prefix> all() {
            return Stream.concat(config.forward().stream(), devices.stream()).toList();
        }
    }

    /**
     * Creates the part.
     *
     * @param device name of the mesh interface
     * @param here   returns the interfaces of this mesh
     * @param meshes returns the interfaces of all meshes of this process
     */
    public GatewayKeeper(String device, Supplier<Set<Integer>> here, Supplier<Set<Integer>> meshes, EventLog log,
            StateFiles state, Faults faults) {
        this.device = device;
        this.here = here;
        this.meshes = meshes;
        this.log = log;
        this.state = state;
        this.faults = faults;
        this.others = new OtherFirewalls(device, firewall);
        this.earlier = new EarlierGateway(state);
        String before = state.forwarding();
        this.isUsed = before != null;
        GatewayChanges left = before == null ? null : GatewayChanges.parse(before);
        this.changed = left == null ? Changed.NOTHING : left.kernel();
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    @Override
    public void follow(Snapshot now) {
        Wanted next = Wanted.of(now);
        // A reload repeats what failed.
        if (now.isReadAgain(last) || !next.equals(wanted)) {
            wanted = next;
            lookAgain(Set.of());
        }
        if (last == null && next.isNothing() && !isUsed) {
            // No thread runs on a host that forwards nothing.
            state.writeEarlierGateway("");
        }
        last = now;
    }

    @Override
    public List<String> notes() {
        String now = note;
        return now == null ? List.of() : List.of(now);
    }

    /** Looks at the host's networks again, whose firewall has these tables. */
    public void lookAgain(Set<String> tables) {
        isDue = true;
        if (last != null && wanted.isNothing()
                && (tables.contains(GatewayRules.name(device)) || tables.contains(OtherFirewalls.table(device)))) {
            run(() -> {
                isUsed |= wanted.isNothing();
                keep();
            });
        }
        // Saved rules of iptables bring back the exceptions, without a table of ours.
        if (last != null && tables.contains("filter") && !hasSeenIptables.getAndSet(true)) {
            run(this::removeLeftExceptions);
        }
        if (!wanted.isNothing() || isUsed) {
            run(this::keep);
        }
    }

    private void removeLeftExceptions() {
        try {
            if (wanted.isNothing() && !isUsed) {
                others.remove();
            }
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "cannot read the rules of other firewalls: {0}", e.getMessage());
        }
    }

    private void run(Runnable work) {
        if (!thread.isShutdown()) {
            thread.execute(faults.guarded("packets were forwarded", work));
        }
    }

    /** Waits until the last configuration is in force, at most this long. */
    public boolean settle(long patienceMillis) throws InterruptedException {
        if (thread.getPoolSize() == 0) {
            return true;
        }
        CountDownLatch done = new CountDownLatch(1);
        run(done::countDown);
        return done.await(patienceMillis, TimeUnit.MILLISECONDS);
    }

    private void keep() {
        if (isClosed) {
            return;
        }
        // In this order, a change in between is noticed next time.
        boolean hasNews = isDue;
        isDue = false;
        isPlanOld |= hasNews;
        Wanted now = wanted;
        if (!isTicking) {
            isTicking = true;
            var _ = thread.scheduleWithFixedDelay(faults.guarded("packets were forwarded", this::keep), 1, 1,
                    TimeUnit.SECONDS);
        }
        long nanos = System.nanoTime();
        if (now.isNothing()) {
            var _ = earlier.among(List.of(), List.of());
            note = null;
            end();
        } else if (hasNews || !hasFailed || nanos - retryNanos >= 0) {
            try (NftSets rules = NftSets.open()) {
                if (isPlanOld) {
                    follow(look(now));
                }
                forward(now);
                report(others.keep(nanos, rules, plan, new Forwarded(plan.passages(), now.peers,
                        ForwardedTraffic.tables(now.config), earlier.among(now.config.forward(), now.devices))));
                note = others.note();
                others.earlierRules().ifPresent(earlier::settle);
                hasFailed = false;
            } catch (IOException e) {
                hasFailed = true;
                retryNanos = nanos + RETRY_NANOS;
                report(Warning.of(Warning.Kind.NOT_FORWARDED, OtherFirewalls.unreachable(now.all()) + e.getMessage()));
            }
        }
    }

    /**
     * Podman and others turn on the forwarding of IPv6 only if it is off, so nothing tells that they need it. It is
     * theirs from the moment when their bridge appears.
     */
    private void follow(GatewayPlan newer) {
        if (loaded != null && changed.v6() && plan.lacksContainersOf(newer)) {
            changed = changed.withoutV6();
        }
        plan = newer;
        isPlanOld = false;
    }

    private void report(@Nullable Warning now) {
        log.exchange(problem, now);
        problem = now;
    }

    private void forward(Wanted now) throws IOException {
        Changed next = kernel.next(changed, plan.devices(false), plan.devices(true));
        GatewayRules rules = new GatewayRules(device, plan.mesh(), plan.others(), plan.bridges(),
                now.config.forward(), now.devices, now.config.masquerade(), next);
        boolean isNew = !isUsed || !rules.equals(loaded);
        if (isNew) {
            isUsed = true;
            state.writeForwarding(new GatewayChanges(device, changed.with(next)).text());
            kernel.turnOff(changed, next);
        }
        String fault = firewall.keep(rules.table());
        if (!fault.isEmpty()) {
            kernel.turnOff(next, Changed.NOTHING);
            throw new IOException(fault + ": install the package nftables, or update the kernel");
        }
        // Also without a change here, others may have turned off an interface.
        turnOn(next);
        if (loaded == null) {
            LOG.log(System.Logger.Level.INFO, "this host forwards packets of peers to {0}", now.all());
        }
        if (isNew) {
            loaded = rules;
            changed = next;
            state.writeForwarding(new GatewayChanges(device, next).text());
        }
    }

    private void turnOn(Changed next) throws IOException {
        try {
            kernel.turnOn(next);
        } catch (IOException e) {
            throw new IOException(
                    "the kernel does not forward packets, and the daemon may not change that: run as root: "
                            + KernelSettings.forward(new HostView(), !next.devices().isEmpty(),
                                    next.v6() || !next.devices6().isEmpty()),
                    e);
        }
    }

    private GatewayPlan look(Wanted now) throws IOException {
        try (Netlink netlink = Netlink.open()) {
            GatewayPlan.Finder finder = new GatewayPlan.Finder(now.config.forward());
            var _ = netlink.routes(RouteFilter.ALL.where(route -> {
                finder.add(route);
                return false;
            }));
            return finder.plan(netlink.links(), here.get(), meshes.get(), now.devices);
        }
    }

    /** Restores everything. */
    private void end() {
        if (!isUsed) {
            return;
        }
        try {
            new GatewayChanges(device, changed).undo(firewall, others);
            changed = Changed.NOTHING;
            loaded = null;
            isUsed = false;
            state.writeForwarding(null);
            report(null);
        } catch (IOException e) {
            report(Warning.of(WarningCode.NOT_FORWARDED, "cannot restore the host's forwarding: " + e.getMessage()));
        }
    }

    /** Restores everything, and ends the thread. */
    @Override
    public void close() throws InterruptedException {
        isClosed = true;
        run(this::end);
        // The thread drops what it has not begun when it is shut down.
        if (!settle(TimeUnit.SECONDS.toMillis(CLOSE_SECONDS_MAX))) {
            LOG.log(System.Logger.Level.WARNING, "the host's forwarding is restored at the next start");
        }
        thread.shutdownNow();
    }
}
