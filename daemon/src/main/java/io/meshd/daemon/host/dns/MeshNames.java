package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.DeviceQueries;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.ForwardedDomains;
import io.meshd.netio.dns.HostsFile;
import io.meshd.netio.dns.MeshAnswers;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.dns.QueryForwarder;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.HostProgram;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries for the names of the mesh at this host's own mesh addresses, and makes the host's resolver ask
 * there. The host's WireGuard devices ask there too.
 *
 * <p>Retries what fails, because the resolver may start later. Thread-safe; callers never wait for sockets or programs.
 */
public final class MeshNames implements Part, AutoCloseable {
    private static final long RETRY_MILLIS_MIN = 1_000;
    private static final long RETRY_MILLIS_MAX = 60_000;

    private final EventLog log;
    private final Faults faults;
    private final EventLoopGroup loop;
    private final ResolverRegistration resolver;
    private final UnaryOperator<List<Overlay>> accepted;
    private final String device;
    private final IntSupplier deviceIndex;
    private final NamePort namePort;
    private final DevicePort devicePort;
    private final ForwardCheck forwardCheck;
    /** The port without a redirection: 53, except in tests. */
    private final int port;
    private boolean isRedirected;
    private final Map<InetSocketAddress, DnsServer> servers = new LinkedHashMap<>();
    /** Places that another program has. */
    private final Set<InetSocketAddress> refusedPlaces = new HashSet<>();
    /** Null while names are disabled in the configuration. */
    private volatile @Nullable MeshZone zone;
    private volatile NameService service = NameService.NONE;
    public final QueryForwarder forwarder = new QueryForwarder();
    private final MeshAnswers answers = new MeshAnswers(() -> zone, asker -> service.devices().contains(asker),
            forwarder);
    private @Nullable String silence;
    private @Nullable String deviceProblem;
    private @Nullable Warning problem;
    private @Nullable Warning refusal;
    /** The turns that have not begun. */
    private final AtomicInteger due = new AtomicInteger();
    private long retryMillis = RETRY_MILLIS_MIN;
    private @Nullable Future<?> again;
    private boolean closed;
    private @Nullable Snapshot last;

    /**
     * Answers nothing yet.
     *
     * @param accepted    this host's addresses without those that the host refuses
     * @param device      name of the mesh's interface
     * @param deviceIndex its number, which may change
     * @param firewall    redirects port 53 to the server
     * @param port        where the server listens if that does not work: 53, except in tests
     */
    MeshNames(EventLog log, Faults faults, EventLoopGroup loop, ResolverRegistration resolver,
            UnaryOperator<List<Overlay>> accepted, String device, IntSupplier deviceIndex,
            Firewall firewall, int port) {
        this.log = log;
        this.faults = faults;
        this.loop = loop;
        this.resolver = resolver;
        this.accepted = accepted;
        this.device = device;
        this.deviceIndex = deviceIndex;
        this.namePort = new NamePort(device, firewall);
        this.devicePort = new DevicePort(device, firewall);
        this.forwardCheck = new ForwardCheck(log);
        this.port = port;
    }

    /** Serves the names on this interface of the host. */
    public static MeshNames of(DaemonContext context, EventLoopGroup loop, UnaryOperator<List<Overlay>> accepted,
            MeshInterface device) {
        return new MeshNames(context.log(), context.faults(), loop,
                new ResolverRegistration(ResolverProgram::ofThisHost, HostProgram::run,
                        HostsEntries.of(context.home())),
                accepted, device.name(), device::index, new Firewall(), DnsServer.PORT);
    }

    @Override
    public void follow(Snapshot now) {
        List<Overlay> own = accepted.apply(now.overlays());
        answer(MeshZones.of(now, own));
        service = DeviceQueries.service(now.config(), own, now.trust().peers());
        if (now.isReadAgain(last)) {
            begin();
        } else {
            soon(this::turn);
        }
        last = now;
    }

    /** Sets the names for later answers; null for none. */
    public void answer(@Nullable MeshZone names) {
        zone = names;
    }

    /** The domain of the names; null when there are none. */
    public @Nullable String domain() {
        MeshZone now = zone;
        return now == null ? null : now.domain();
    }

    /** Whether names are found only by those who ask this daemon themselves. */
    public boolean areUnregistered() {
        return resolver.isUnregistered();
    }

    /** Updates sockets and resolver after a change of the configuration or the interface. */
    public void begin() {
        soon(() -> {
            retryMillis = RETRY_MILLIS_MIN;
            refusedPlaces.clear();
            resolver.forget();
            forwardCheck.forget();
            turn();
        });
    }

    /** Checks whether the host has another resolver now, or old ones among these tables. Must be called regularly. */
    public void lookAgain(Set<String> tables) {
        soon(() -> {
            devicePort.found(tables);
            if (zone == null) {
                namePort.endIfFound(tables);
            }
            if (again == null) {
                turn();
            }
        });
    }

    /** Whether programs find the present names, or never will. */
    public boolean isAnnounced() {
        if (due.get() > 0) {
            return false;
        }
        synchronized (this) {
            return refusal != null || !resolver.awaitsUnit();
        }
    }

    private void soon(Runnable work) {
        due.incrementAndGet();
        Thread.ofVirtual().name("names").start(faults.guarded("names of the mesh were announced", () -> {
            synchronized (this) {
                due.decrementAndGet();
                if (!closed) {
                    work.run();
                }
            }
        }));
    }

    /** Updates sockets and resolver now, and schedules a retry if something failed. */
    synchronized void turn() {
        if (again != null) {
            boolean _ = again.cancel(false);
            again = null;
        }
        MeshZone now = zone;
        NameService served = service;
        Warning found = listen(now, served);
        log.exchange(problem, found);
        problem = found;
        String unserved = devicePort.keep(served,
                served.addresses().stream().allMatch(address -> servers.containsKey(at(address, port))));
        if (unserved == null && !served.devices().isEmpty() && forwarder.failsDevices()) {
            unserved = DevicePort.LOST + "the name server at 127.0.0.1 refuses their queries, or answers late or not at"
                    + " all: let it look up names for this host, or let it listen at another address";
        }
        log.replace(WarningCode.DNS, deviceProblem, unserved);
        deviceProblem = unserved;
        String refused = resolver.want(new ResolverRegistration.Registration(device, deviceIndex.getAsInt(),
                servers.keySet().stream().filter(place -> now != null && place.getPort() == DnsServer.OWN_PORT)
                        .toList(),
                isRedirected || servers.keySet().stream().anyMatch(place -> place.getPort() == port),
                now == null ? List.of() : now.domains()), now == null ? List.of() : HostsFile.entries(now));
        Warning unknown = refused.isEmpty()
                ? null
                : Warning.of(resolver.awaitsUnit() ? Warning.Kind.NAMES_UNIT_OFF : Warning.Kind.NAMES_UNKNOWN,
                        "programs of this host do not find names of the mesh: " + refused);
        log.exchange(refusal, unknown);
        refusal = unknown;
        forwardCheck.look(resolver.asksDaemon() ? null : now);
        String silent = now == null ? null : silentServers(now.forwarded());
        log.replace(WarningCode.DNS, silence, silent);
        silence = silent;
        if (problem != null || unknown != null) {
            again = loop.next().schedule(() -> soon(this::turn), retryMillis, TimeUnit.MILLISECONDS);
            retryMillis = Math.min(2 * retryMillis, RETRY_MILLIS_MAX);
        }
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

    /** Listens for this host and its devices, and nowhere else. Returns the problem; null if there is none. */
    private @Nullable Warning listen(@Nullable MeshZone now, NameService served) {
        List<IpAddress> own = now == null ? List.of() : now.self().addresses();
        Set<InetSocketAddress> places = new LinkedHashSet<>();
        Stream.concat(own.stream(), served.addresses().stream())
                .forEach(address -> places.add(at(address, DnsServer.OWN_PORT)));
        places.addAll(atNamePort(own, now == null ? ForwardedDomains.NONE : now.forwarded()));
        servers.entrySet().removeIf(entry -> {
            boolean isOld = !places.contains(entry.getKey());
            if (isOld) {
                entry.getValue().close();
            }
            return isOld;
        });
        Warning found = null;
        for (InetSocketAddress place : places) {
            if (servers.containsKey(place) || refusedPlaces.contains(place)) {
                continue;
            }
            try {
                servers.put(place, DnsServer.start(place, loop, answers));
            } catch (IOException e) {
                if (place.getPort() == DnsServer.OWN_PORT) {
                    found = Warning.of(Warning.Kind.NAME_PORT, "cannot answer for names of the mesh at "
                            + IpAddress.of(place.getAddress()) + " port " + place.getPort() + ": " + e.getMessage(),
                            "see `meshd doctor`. The daemon keeps trying");
                } else {
                    // Another name server has it, and must find it free when it restarts.
                    refusedPlaces.add(place);
                }
            }
        }
        return found;
    }

    /** Where to listen for queries to port 53 of these addresses and of one loopback address. */
    private List<InetSocketAddress> atNamePort(List<IpAddress> own, ForwardedDomains forwarded) {
        List<IpAddress> addresses = new ArrayList<>(own);
        // If this host has the server of a forwarded domain, the daemon would else ask itself.
        addresses.removeIf(forwarded::hasServer);
        // Older versions told people to enter this address in /etc/resolv.conf. Queries there must fail at once when the
        // daemon was killed, and a redirection would remain.
        own.stream().limit(1).map(DnsServer::loopback).filter(address -> !NameServerCheck.isConfigured(address))
                .forEach(addresses::add);
        isRedirected = !own.isEmpty() && namePort.redirect(addresses);
        int listening = isRedirected ? DnsServer.REDIRECTED_PORT : port;
        return addresses.stream().map(address -> at(address, listening)).toList();
    }

    private static InetSocketAddress at(IpAddress address, int port) {
        return new InetSocketAddress(address.toInetAddress(), port);
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (again != null) {
            boolean _ = again.cancel(false);
        }
        resolver.end();
        namePort.end();
        devicePort.end();
        forwardCheck.look(null);
        servers.values().forEach(DnsServer::close);
        servers.clear();
    }
}
