package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.packets.MeshLink;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.ExitAnswers;
import io.meshd.netio.dns.MeshAnswers;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.dns.QueryForwarder;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.system.HostSystem;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link MeshNames}, {@link PeerQueries} and {@link ForwardCheck}. Answers follow new settings at once, without
 * waiting for these. Thread-safe.
 */
public final class DnsService {
    private static final long STOP_MILLIS = 6_000;

    private final MachineRunner<MeshNames> names;
    private final MachineRunner<PeerQueries> peers;
    private final MachineRunner<ForwardCheck> forwarding;
    private volatile DnsSettings settings = DnsSettings.NONE;
    private volatile boolean isUnregistered;
    private volatile boolean isAnnounced;
    /** What {@link ForwardCheck} was told last. */
    private volatile ForwardCheck.@Nullable Wanted checked;

    /**
     * The parts of the host that serve names.
     *
     * @param isForwarded tests a domain, as {@link NameServerCheck#isForwarded} does
     */
    public record Host(HostSystem system, Nftables nftables, DnsListeners.Sockets sockets,
            ResolverRegistration resolver, BiPredicate<String, List<InetSocketAddress>> isForwarded) {}

    public DnsService(MachineRunner.Factory runners, Host host, MeshLink link) {
        QueryForwarder forwarder = new QueryForwarder();
        DnsListeners ofMesh = new DnsListeners(host.sockets,
                new MeshAnswers(() -> settings.zone(), asker -> settings.devices().devices().contains(asker),
                        forwarder));
        DnsListeners ofExit = new DnsListeners(host.sockets, new ExitAnswers(asker -> settings.peers().contains(asker),
                asker -> settings.members().contains(asker), () -> settings.zone(), forwarder));
        this.names = runners.create("meshd-resolver", "the announcement of the mesh's names",
                new MeshNames(host.system, host.nftables, link, host.resolver, ofMesh, forwarder, DnsServer.PORT));
        this.peers = runners.create("meshd-peer-dns", "the DNS server for peers", new PeerQueries(ofExit));
        this.forwarding = runners.create("meshd-domains", "the check of forwarded domains",
                new ForwardCheck(host.isForwarded));
    }

    public void start() {
        peers.start(_ -> {});
        forwarding.start(_ -> {});
        names.start(machine -> {
            isUnregistered = machine.isUnregistered();
            isAnnounced = machine.isAnnounced();
            ForwardCheck.Wanted wanted = ForwardCheck.Wanted.of(machine.zoneInHostsFile());
            if (!Objects.equals(wanted, checked)) {
                checked = wanted;
                forwarding.tell(ForwardCheck.class, check -> check.want(wanted));
            }
        });
    }

    /** One thread at a time. */
    public void want(DnsSettings next) {
        boolean wasExitNode = !settings.exit().isEmpty();
        settings = next;
        names.tell(DnsSettings.class, machine -> machine.want(next.zone(), next.devices()));
        if (wasExitNode || !next.exit().isEmpty()) {
            peers.tell(DnsSettings.class, machine -> machine.want(next.exit()));
        }
    }

    /** See {@link MeshNames#check}. */
    public void check() {
        names.tell("check", MeshNames::check);
    }

    /** See {@link MeshNames#reset}. */
    public void reset() {
        names.tell("reset", MeshNames::reset);
        if (checked != null) {
            forwarding.wake();
        }
    }

    public NameStatus status() {
        MeshZone zone = settings.zone();
        return new NameStatus(zone == null ? null : zone.domain(), isUnregistered, isAnnounced);
    }

    /** For {@link MachineRunner#settle}. */
    public MachineRunner<?> runner() {
        return names;
    }

    public void stop() throws InterruptedException {
        forwarding.stopLater();
        boolean _ = peers.stop(STOP_MILLIS);
        boolean _ = names.stop(STOP_MILLIS);
    }
}
