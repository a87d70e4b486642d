package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.HostMachine;
import io.meshd.daemon.core.WarningSet;
import io.meshd.daemon.packets.MeshLink;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.ForwardedDomains;
import io.meshd.netio.dns.HostsFile;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.QueryForwarder;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.system.HostSystem;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Listens for DNS queries at this host's own addresses in the mesh, and makes the host's resolver ask there for the names
 * of the mesh. The host's WireGuard devices ask there too.
 */
final class MeshNames implements HostMachine {
    /** Interval for reading the hosts file while a unit of systemd is about to write it. */
    private static final long UNIT_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** The kernel does not report that a firewall has flushed the rules, without which devices have no DNS. */
    private static final long RULES_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final HostSystem system;
    private final MeshLink link;
    private final ResolverRegistration resolver;
    private final DnsListeners listeners;
    private final QueryForwarder forwarder;
    private final NamePort namePort;
    private final DevicePort devicePort;
    /** Where the server listens if port 53 cannot be redirected: 53, except in tests. */
    private final int port;
    private final WarningSet warnings = new WarningSet();

    /** Null while names are disabled in the configuration. */
    private @Nullable MeshZone zone;
    private NameService service = NameService.NONE;
    private boolean isDue;
    private boolean isRedirected;
    private boolean redirectsDevices;
    private boolean awaitsUnit;
    /** Addresses at which another name server listens. It must find them free when it restarts. */
    private final Set<InetSocketAddress> taken = new HashSet<>();

    private enum Subject {
        LISTENING, DEVICES, RESOLVER, FORWARDING
    }

    MeshNames(HostSystem system, Nftables nftables, MeshLink link, ResolverRegistration resolver,
            DnsListeners listeners, QueryForwarder forwarder, int port) {
        this.system = system;
        this.link = link;
        this.resolver = resolver;
        this.listeners = listeners;
        this.forwarder = forwarder;
        Firewall firewall = new Firewall(nftables);
        this.namePort = new NamePort(link.name(), firewall);
        this.devicePort = new DevicePort(link.name(), nftables, firewall);
        this.port = port;
    }

    /** Sets the names, or null for none, and the devices that may ask. */
    void want(@Nullable MeshZone names, NameService devices) {
        zone = names;
        service = devices;
        isDue = true;
    }

    /** The host may have another resolver, or may have lost the rules. */
    void check() {
        isDue = true;
    }

    /** Makes the next {@link #want} or {@link #check} repeat everything, as after a reload or with a new interface. */
    void reset() {
        taken.clear();
        resolver.forget();
    }

    @Override
    public Result step(long nowNanos) {
        if (isDue) {
            boolean isDone = listen(nowNanos);
            isDone &= serveDevices(nowNanos);
            isDone &= register(nowNanos);
            warnings.set(Subject.FORWARDING, WarningCode.DNS, zone == null ? null : silentServers(zone.forwarded()));
            isDue = !isDone;
        } else if (redirectsDevices) {
            isDue = !serveDevices(nowNanos);
        }
        awaitsUnit = warnings.get(Subject.RESOLVER) == null && resolver.awaitsUnit();
        return isDue ? Result.FAILED : Result.DONE;
    }

    @Override
    public long nextDeadlineNanos(long nowNanos) {
        return Deadlines.earlier(awaitsUnit ? nowNanos + UNIT_POLL_NANOS : Deadlines.NEVER,
                redirectsDevices ? nowNanos + RULES_POLL_NANOS : Deadlines.NEVER);
    }

    /** Listens for this host and its devices, and nowhere else. Returns false after a failure. */
    private boolean listen(long nowNanos) {
        List<IpAddress> own = zone == null ? List.of() : zone.self().addresses();
        Set<InetSocketAddress> wanted = new LinkedHashSet<>();
        Stream.concat(own.stream(), service.addresses().stream())
                .forEach(address -> wanted.add(DnsListeners.at(address, DnsServer.OWN_PORT)));
        List<IpAddress> atPort53 = addressesForPort53(own);
        boolean isDone = !own.isEmpty() || namePort.remove();
        isRedirected = !own.isEmpty() && namePort.redirect(nowNanos, atPort53);
        atPort53.forEach(
                address -> wanted.add(DnsListeners.at(address, isRedirected ? DnsServer.REDIRECTED_PORT : port)));
        listeners.retain(wanted);
        wanted.removeAll(taken);

        Warning problem = null;
        for (InetSocketAddress address : wanted) {
            try {
                listeners.open(address);
            } catch (IOException e) {
                if (address.getPort() == DnsServer.OWN_PORT) {
                    problem = Warning.of(Warning.Kind.NAME_PORT, "cannot answer for names of the mesh at "
                            + IpAddress.of(address.getAddress()) + " port " + address.getPort() + ": " + e.getMessage(),
                            "see `meshd doctor`. The daemon keeps trying");
                } else {
                    taken.add(address);
                }
            }
        }
        warnings.set(Subject.LISTENING, problem);
        return isDone && problem == null;
    }

    /** The addresses at whose port 53 the daemon answers: its own, and one loopback address. */
    private List<IpAddress> addressesForPort53(List<IpAddress> own) {
        List<IpAddress> addresses = new ArrayList<>(own);
        if (zone != null) {
            // If this host has the server of a forwarded domain, the daemon would otherwise forward queries to itself.
            addresses.removeIf(zone.forwarded()::hasServer);
        }
        // Older versions told people to enter this address in /etc/resolv.conf. Queries there must fail at once when the
        // daemon was killed, and a redirection would remain.
        own.stream().limit(1).map(DnsServer::loopback)
                .filter(loopback -> system.nameServers().stream()
                        .noneMatch(server -> server.getAddress().equals(loopback.toInetAddress())))
                .forEach(addresses::add);
        return addresses;
    }

    private boolean serveDevices(long nowNanos) {
        boolean hasPort = service.addresses().stream()
                .allMatch(address -> listeners.addresses().contains(DnsListeners.at(address, port)));
        redirectsDevices = !service.devices().isEmpty() && !hasPort;
        String problem = redirectsDevices ? devicePort.redirect(nowNanos, service) : null;
        if (problem == null && !service.devices().isEmpty() && forwarder.failsDevices()) {
            problem = DevicePort.NO_NAMES
                    + "the name server at 127.0.0.1 refuses their queries, or answers late or not at"
                    + " all: let it look up names for this host, or let it listen at another address";
        }
        warnings.set(Subject.DEVICES, WarningCode.DNS, problem);
        return redirectsDevices || devicePort.remove();
    }

    private boolean register(long nowNanos) {
        List<InetSocketAddress> listening = listeners.addresses();
        String problem = resolver.want(nowNanos, new ResolverRegistration.Registration(link.name(), link.index(),
                listening.stream().filter(address -> zone != null && address.getPort() == DnsServer.OWN_PORT).toList(),
                isRedirected || listening.stream().anyMatch(address -> address.getPort() == port),
                zone == null ? List.of() : zone.domains()), zone == null ? List.of() : HostsFile.entries(zone));
        warnings.set(Subject.RESOLVER, problem.isEmpty()
                ? null
                : Warning.of(resolver.awaitsUnit() ? Warning.Kind.NAMES_UNIT_OFF : Warning.Kind.NAMES_UNKNOWN,
                        "programs of this host do not find names of the mesh: " + problem));
        return problem.isEmpty();
    }

    private @Nullable String silentServers(ForwardedDomains domains) {
        List<String> found = domains.servers().entrySet().stream()
                .flatMap(domain -> domain.getValue().stream().filter(forwarder::isSilent)
                        .map(server -> IpAddress.of(server.getAddress()) + " of " + domain.getKey()))
                .limit(ForwardCheck.NAMED_MAX).toList();
        return found.isEmpty()
                ? null
                : "the name server " + String.join(", and ", found)
                        + " answers late or not at all: start it, or change "
                        + "the servers with `meshd name forward`";
    }

    /** Whether programs find the present names, or never will. */
    boolean isAnnounced() {
        return !awaitsUnit;
    }

    /** See {@link ResolverRegistration#isUnregistered}. */
    boolean isUnregistered() {
        return resolver.isUnregistered();
    }

    /** The zone if its names are in the hosts file, which cannot forward a domain; else null. */
    @Nullable
    MeshZone zoneInHostsFile() {
        return resolver.asksDaemon() ? null : zone;
    }

    @Override
    public List<Warning> warnings() {
        return warnings.all();
    }

    @Override
    public void stop() {
        resolver.end();
        boolean _ = namePort.remove();
        boolean _ = devicePort.remove();
        listeners.retain(List.of());
    }
}
