package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.ExitAnswers;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.QueryForwarder;
import io.meshd.protocol.status.WarningCode;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries of peers while this host is an exit node: while it claims the default route.
 *
 * <p>Thread-safe; callers never wait for sockets.
 */
public final class PeerQueries implements Part, AutoCloseable {
    private static final long AGAIN_SECONDS = 10;

    private final EventLog log;
    private final Faults faults;
    private final EventLoopGroup loop;
    private final UnaryOperator<List<Overlay>> accepted;
    private final Map<IpAddress, DnsServer> servers = new HashMap<>();
    private volatile Set<IpAddress> peers = Set.of();
    private volatile Set<IpAddress> members = Set.of();
    private volatile @Nullable MeshZone zone;
    private final ExitAnswers answers;
    private volatile List<IpAddress> wanted = List.of();
    private @Nullable String problem;
    private boolean isAgain;
    private boolean closed;

    /** {@code accepted} returns this host's addresses without those that the host refuses. */
    public PeerQueries(EventLog log, Faults faults, EventLoopGroup loop,
            UnaryOperator<List<Overlay>> accepted, QueryForwarder forwarder) {
        this.answers = new ExitAnswers(peer -> peers.contains(peer), peer -> members.contains(peer), () -> zone,
                forwarder);
        this.log = log;
        this.faults = faults;
        this.loop = loop;
        this.accepted = accepted;
    }

    @Override
    public void follow(Snapshot snapshot) {

        List<Overlay> own = accepted.apply(snapshot.overlays());
        peers = snapshot.trust().peers().stream().flatMap(peer -> snapshot.addressesOf(peer.tunnelKey()).stream())
                .collect(Collectors.toUnmodifiableSet());
        members = snapshot.parties().members().stream().flatMap(member -> member.addresses().stream())
                .map(Prefix::address).collect(Collectors.toUnmodifiableSet());
        zone = MeshZones.of(snapshot, own);
        wanted = snapshot.node().settings().prefixes().stream().anyMatch(Prefix::isDefaultRoute)
                ? own.stream().map(Overlay::address).toList()
                : List.of();
        begin();
    }

    private void begin() {
        Thread.ofVirtual().name("peer-queries").start(faults.guarded("sockets for queries of peers were opened",
                this::listen));
    }

    private synchronized void listen() {
        isAgain = false;
        List<IpAddress> now = closed ? List.of() : wanted;
        servers.entrySet().removeIf(entry -> {
            boolean isOld = !now.contains(entry.getKey());
            if (isOld) {
                entry.getValue().close();
            }
            return isOld;
        });
        String found = null;
        for (IpAddress address : now) {
            if (!servers.containsKey(address)) {
                try {
                    servers.put(address, DnsServer
                            .start(new InetSocketAddress(address.toInetAddress(), DnsServer.EXIT_PORT), loop, answers));
                } catch (IOException e) {
                    found = "peers that use this host as exit node get no answers to DNS queries: " + address + " port "
                            + DnsServer.EXIT_PORT + ": " + e.getMessage()
                            + ". Stop the program that uses the port; the daemon keeps trying";
                }
            }
        }
        log.replace(WarningCode.DNS_PORT, problem, found);
        problem = found;
        if (found != null && !isAgain) {
            isAgain = true;
            // Binding waits for the event loop, so the event loop itself must not do it.
            var _ = loop.next().schedule(this::begin, AGAIN_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        listen();
    }
}
