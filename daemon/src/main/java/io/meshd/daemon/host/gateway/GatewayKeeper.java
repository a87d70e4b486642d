package io.meshd.daemon.host.gateway;

import io.meshd.config.GatewayConfig;
import io.meshd.control.plan.ForwardedTraffic;
import io.meshd.daemon.core.HostMachine;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.StateFiles;
import io.meshd.netio.firewall.Forwarded;
import io.meshd.netio.firewall.HostFirewall;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.KernelForwarding;
import io.meshd.netio.host.KernelForwarding.Changed;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.system.HostSystem;
import io.meshd.netio.system.SysctlCommands;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes the host forward packets between the mesh and the networks that the operator opens to it, and between WireGuard
 * devices and other peers, as long as the daemon runs. Restores what other programs remove, and at the end everything
 * that it has changed.
 *
 * <p>The rules are loaded before the kernel's forwarding is turned on, and removed after it is turned off, so that the
 * host never forwards more than they allow.
 */
final class GatewayKeeper implements HostMachine {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    /** The kernel reports no change of a firewall or of its forwarding. */
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String device;
    private final HostSystem system;
    private final Nftables nftables;
    private final StateFiles state;
    private final Firewall firewall;
    private final OtherFirewalls others;
    private final EarlierGateway earlier;
    private final KernelForwarding kernel;

    private GatewaySettings wanted = GatewaySettings.NOTHING;
    private Set<Integer> ownInterfaces = Set.of();
    private Set<Integer> meshInterfaces = Set.of();
    private GatewayPlan plan = new GatewayPlan(List.of(), List.of(), List.of(), List.of());
    private boolean isPlanOld = true;
    /** The names of the interfaces by their numbers, when the plan was read. */
    private Map<Integer, String> names = Map.of();

    /** Whether the host may have rules or settings of this class, perhaps from a daemon that was killed. */
    private boolean hasChangedHost;
    private boolean hasSeenIptables;
    private Changed changed;
    /** See {@link GatewayChanges#isSwitching}. */
    private boolean isSwitching;
    /** What this run has last written to the state file. */
    private @Nullable GatewayChanges saved;
    private boolean hasForwarded;
    private @Nullable Warning problem;

    /** {@code device} is the name of the mesh's interface. */
    GatewayKeeper(String device, HostSystem system, Nftables nftables, HostFirewall programs, StateFiles state) {
        this.device = device;
        this.system = system;
        this.nftables = nftables;
        this.state = state;
        this.firewall = new Firewall(nftables);
        this.others = new OtherFirewalls(device, nftables, firewall, programs);
        this.earlier = new EarlierGateway(state, system);
        this.kernel = new KernelForwarding(system.sysctls());
        String text = state.forwarding();
        this.hasChangedHost = text != null;
        GatewayChanges left = text == null ? null : GatewayChanges.parse(text);
        this.changed = left == null ? Changed.NOTHING : left.kernel();
        this.isSwitching = left != null && left.isSwitching();
    }

    void want(GatewaySettings settings) {
        wanted = settings;
        isPlanOld = true;
    }

    /**
     * The host's interfaces or routes may have changed.
     *
     * @param own    the interfaces of this mesh
     * @param meshes the interfaces of all meshes of this process
     */
    void check(Set<Integer> own, Set<Integer> meshes) {
        ownInterfaces = own;
        meshInterfaces = meshes;
        isPlanOld = true;
    }

    @Override
    public Result step(long nowNanos) {
        if (wanted.isNothing()) {
            var _ = earlier.among(List.of(), List.of());
            findLeftovers();
            return undo();
        }
        try {
            if (isPlanOld) {
                follow(readPlan());
            }
            forward(nowNanos);
            GatewayConfig config = wanted.config();
            problem = others.keep(nowNanos, plan, new Forwarded(plan.passages(), wanted.peers(),
                    ForwardedTraffic.tables(config), earlier.among(config.forward(), wanted.devices())));
            others.earlierRules().ifPresent(earlier::settle);
            return Result.DONE;
        } catch (IOException e) {
            problem = Warning.of(Warning.Kind.NOT_FORWARDED,
                    OtherFirewalls.unreachable(wanted.destinations()) + e.getMessage());
            return Result.FAILED;
        }
    }

    @Override
    public long nextDeadlineNanos(long nowNanos) {
        others.stepEnded(nowNanos);
        return wanted.isNothing() ? Deadlines.NEVER : nowNanos + POLL_NANOS;
    }

    private GatewayPlan readPlan() throws IOException {
        GatewayPlan.Finder finder = new GatewayPlan.Finder(wanted.config().forward());
        var _ = system.routing().routes(RouteFilter.ALL.where(route -> {
            finder.add(route);
            return false;
        }));
        List<Link> links = system.routing().links();
        followRenames(links);
        return finder.plan(links, ownInterfaces, meshInterfaces, wanted.devices());
    }

    /** Otherwise the setting of a renamed interface would count as another program's, and get no rule and no end. */
    private void followRenames(List<Link> links) {
        Map<String, String> newNames = new HashMap<>();
        for (Link link : links) {
            String before = names.get(link.index());
            if (before != null) {
                newNames.put(before, link.name());
            }
        }
        changed = changed.renamed(newNames);
        names = links.stream().collect(Collectors.toMap(Link::index, Link::name, (_, last) -> last));
    }

    /**
     * Podman and others turn on the forwarding of IPv6 only if it is off, so nothing shows that they need it. The setting
     * counts as theirs from the moment when their bridge appears.
     */
    private void follow(GatewayPlan newer) {
        if (hasForwarded && changed.v6() && plan.lacksContainersOf(newer)) {
            changed = changed.withoutV6();
        }
        plan = newer;
        isPlanOld = false;
    }

    private void forward(long nowNanos) throws IOException {
        if (isSwitching) {
            kernel.finishSwitch(changed);
            isSwitching = false;
            save(changed);
        }
        Changed next = kernel.next(changed, plan.devices(false), plan.devices(true));
        GatewayRules rules = new GatewayRules(device, plan.mesh(), plan.others(), plan.bridges(),
                wanted.config().forward(), wanted.devices(), wanted.config().masquerade(), next);
        hasChangedHost = true;
        save(changed.with(next));
        kernel.turnOff(changed, next);
        String fault = firewall.keep(nowNanos, rules.table());
        if (!fault.isEmpty()) {
            kernel.turnOff(next, Changed.NOTHING);
            throw new IOException(fault + ": install the package nftables, or update the kernel");
        }
        // Recorded first, so that a partial change is undone too.
        changed = next;
        // Also without a change here, others may have turned off an interface.
        turnOn(next);
        save(next);
        if (!hasForwarded) {
            hasForwarded = true;
            LOG.log(System.Logger.Level.INFO, "this host forwards packets of peers to {0}", wanted.destinations());
        }
    }

    private void save(Changed settings) {
        GatewayChanges changes = new GatewayChanges(device, settings, isSwitching);
        if (!changes.equals(saved)) {
            saved = changes;
            state.writeForwarding(changes.text());
        }
    }

    private void turnOn(Changed next) throws IOException {
        boolean switches = kernel.switchesV6(next);
        if (switches) {
            isSwitching = true;
            save(next);
        }
        try {
            kernel.turnOn(next);
            isSwitching = false;
        } catch (IOException e) {
            // If IPv6 forwarding is still off, nothing needs finishing. The operator may now turn it on, as advised.
            isSwitching &= !kernel.switchesV6(next);
            RoutingConfiguration routing = system.routing();
            List<String> autoconfigured = SysctlCommands.autoconfigured(routing.links(), routing.addresses(),
                    path -> system.sysctls().read(path.substring("net/".length())));
            throw new IOException(
                    "the kernel does not forward packets, and the daemon may not change that: run as root: "
                            + SysctlCommands.forward(!next.devices().isEmpty(), next.v6() || !next.devices6().isEmpty(),
                                    autoconfigured, system.areSysctlsReadOnly()),
                    e);
        } finally {
            if (switches && !isSwitching) {
                save(next);
            }
        }
    }

    /** A firewall that was saved while this host was a gateway brings back the rules of that time. */
    private void findLeftovers() {
        Set<String> tables = nftables.tables();
        hasChangedHost |= tables.contains(GatewayRules.name(device)) || tables.contains(OtherFirewalls.table(device));
        // Saved rules of iptables have the exceptions, but no table of meshd.
        if (!hasSeenIptables && tables.contains("filter")) {
            hasSeenIptables = true;
            try {
                if (!hasChangedHost) {
                    others.remove();
                }
            } catch (IOException e) {
                LOG.log(System.Logger.Level.DEBUG, "cannot read the rules of other firewalls: {0}", e.getMessage());
            }
        }
    }

    private Result undo() {
        try {
            if (hasChangedHost) {
                hasForwarded = false;
                new GatewayChanges(device, changed, isSwitching).undo(kernel, firewall, others);
                isSwitching = false;
                changed = Changed.NOTHING;
                hasChangedHost = false;
                saved = null;
                state.writeForwarding(null);
            }
            problem = null;
            return Result.DONE;
        } catch (IOException e) {
            problem = Warning.of(WarningCode.NOT_FORWARDED, "cannot restore the host's forwarding: " + e.getMessage());
            return Result.FAILED;
        }
    }

    @Override
    public List<Warning> warnings() {
        return problem == null ? List.of() : List.of(problem);
    }

    /** See {@link Part#notes}. */
    List<String> notes() {
        String note = others.note();
        return note == null || wanted.isNothing() ? List.of() : List.of(note);
    }

    @Override
    public void stop() {
        Result _ = undo();
    }
}
