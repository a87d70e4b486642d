package io.meshd.nat.mapping;

import io.meshd.identity.Bytes;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Maps one port at one router. It tries all protocols, uses the best answer, and starts again when that mapping is
 * lost.
 *
 * <p>The protocols start one after the other, so that a router does not create two mappings. PCP asks at once. NAT-PMP
 * asks if the router does not support PCP or has not answered it for 500 ms. UPnP searches for its device at once and
 * requests a mapping after 800 ms. The first mapping with a public address ends the search. One with a private address
 * is used while the search continues. All granted mappings are remembered and removed at exit.
 */
final class GatewayMapping {
    private final Gateway gateway;
    private final RandomGenerator random;
    private final PcpClient pcp;
    /** Only for IPv4, as is {@code igd}. */
    private final @Nullable PcpClient natPmp;
    private final @Nullable IgdClient igd;
    private final List<MappingClient> clients;
    private @Nullable MappingClient used;
    private long natPmpNanos = Deadlines.NEVER;
    private long igdNanos = Deadlines.NEVER;
    private long retryNanos = Deadlines.NEVER;
    private long remapNanos = Deadlines.NEVER;
    private int doubts;
    private boolean searching;
    /** Time at which the removal is given up; NEVER if it has not begun. */
    private long releaseEndNanos = Deadlines.NEVER;
    private boolean released;

    GatewayMapping(Gateway gateway, int port, Bytes secret, RandomGenerator random) {
        this.gateway = gateway;
        this.random = random;
        this.pcp = new PcpClient(gateway, new PcpCodec(gateway, port, secret), port, random);
        this.natPmp = gateway.isV4() ? new PcpClient(gateway, new NatPmpCodec(port), port, random) : null;
        this.igd = gateway.isV4() ? new IgdClient(gateway, port, random) : null;
        List<MappingClient> all = new ArrayList<>(List.of(pcp));
        if (natPmp != null && igd != null) {
            all.add(natPmp);
            all.add(igd);
        }
        this.clients = List.copyOf(all);
    }

    Gateway gateway() {
        return gateway;
    }

    void begin(long nowNanos, MappingOutbox out) {
        used = null;
        searching = true;
        retryNanos = Deadlines.NEVER;
        natPmpNanos = natPmp == null ? Deadlines.NEVER : nowNanos + MappingTimings.NAT_PMP_HEAD_START_NANOS;
        igdNanos = igd == null ? Deadlines.NEVER : nowNanos + MappingTimings.UPNP_HEAD_START_NANOS;
        clients.forEach(MappingClient::pause);
        pcp.begin(nowNanos, out);
        if (igd != null) {
            igd.begin(nowNanos, out);
        }
    }

    /** Handles a datagram that arrived at the socket for this gateway. Only the gateway itself can grant a mapping. */
    void handle(long nowNanos, InetSocketAddress from, byte[] datagram, MappingOutbox out) {
        if (from.getPort() == GatewayCodec.PORT && from.getAddress().equals(gateway.router())) {
            pcp.handle(nowNanos, datagram, out);
            if (natPmp != null) {
                natPmp.handle(nowNanos, datagram, out);
            }
        } else if (igd != null) {
            // An answer to a search may come from another port than 1900, and from another address if two routers share
            // the gateway's.
            igd.found(nowNanos, datagram, out);
        }
        conclude(nowNanos, out);
    }

    /** Handles a datagram to the multicast group for announcements of restarts. */
    void announced(long nowNanos, InetSocketAddress from, byte[] datagram) {
        boolean isAnnouncement = from.getAddress().equals(gateway.router()) && from.getPort() == GatewayCodec.PORT
                && (pcp.isAnnouncement(datagram) || (natPmp != null && natPmp.isAnnouncement(datagram)));
        if (!isAnnouncement || isReleasing()) {
            return;
        }
        pcp.hint(nowNanos);
        if (natPmp != null) {
            natPmp.hint(nowNanos);
        }
        if (used == null && !searching) {
            // The router has just started, and supports one of these protocols.
            long soon = nowNanos + random.nextLong(MappingTimings.HINT_NANOS);
            retryNanos = Deadlines.earlier(retryNanos, soon);
        }
    }

    void handle(long nowNanos, HttpAnswer answer, MappingOutbox out) {
        if (igd != null) {
            igd.handle(nowNanos, answer, out);
            conclude(nowNanos, out);
        }
    }

    /**
     * Notes that a peer could not reach this node at the mapped port. The mapping is replaced later, with a longer
     * delay each time.
     */
    void doubt(long nowNanos) {
        if (used != null && remapNanos == Deadlines.NEVER) {
            long pause = MappingTimings.DOUBT_FIRST_NANOS << Math.min(doubts, 6);
            doubts++;
            remapNanos = nowNanos + Math.min(pause, MappingTimings.DOUBT_MAX_NANOS);
        }
    }

    /** Notes that a peer has reached this node at the mapped port. */
    void confirmed() {
        doubts = 0;
        remapNanos = Deadlines.NEVER;
    }

    /**
     * Checks the state now, because the operator wants to know it. Without a mapping, requests one; else asks whether
     * the router still has it.
     */
    void refresh(long nowNanos, MappingOutbox out) {
        if (isReleasing()) {
            return;
        }
        if (used == null && !searching) {
            begin(nowNanos, out);
        } else if (used == pcp) {
            pcp.refresh(nowNanos);
        } else if (natPmp != null && used == natPmp) {
            natPmp.refresh(nowNanos);
        }
    }

    /** Whether there is no mapping yet, but one is being requested. */
    boolean isAsking() {
        return searching && used == null && !isReleasing();
    }

    /** Removes all mappings. Keep calling {@link #handleTimeout} until {@link #isReleased()}. */
    void release(long nowNanos, MappingOutbox out) {
        releaseEndNanos = nowNanos + MappingTimings.RELEASE_NANOS;
        used = null;
        natPmpNanos = Deadlines.NEVER;
        igdNanos = Deadlines.NEVER;
        retryNanos = Deadlines.NEVER;
        remapNanos = Deadlines.NEVER;
        clients.forEach(client -> client.release(nowNanos, out));
    }

    boolean isReleasing() {
        return released || releaseEndNanos != Deadlines.NEVER;
    }

    boolean isReleased() {
        return released || (isReleasing() && clients.stream().allMatch(MappingClient::isReleased));
    }

    void handleTimeout(long nowNanos, MappingOutbox out) {
        for (MappingClient client : clients) {
            client.handleTimeout(nowNanos, out);
        }
        if (Deadlines.isDue(releaseEndNanos, nowNanos)) {
            // The time for removals is over. Mappings that remain end with their lease.
            released = true;
            releaseEndNanos = Deadlines.NEVER;
        }
        if (Deadlines.isDue(retryNanos, nowNanos)) {
            begin(nowNanos, out);
        }
        if (Deadlines.isDue(remapNanos, nowNanos)) {
            remapNanos = Deadlines.NEVER;
            if (used != null) {
                used.remap(nowNanos, out);
            }
        }
        conclude(nowNanos, out);
    }

    /** Checks the state of all clients and does what follows from it. */
    private void conclude(long nowNanos, MappingOutbox out) {
        if (isReleasing()) {
            return;
        }
        startWhatIsDue(nowNanos, out);
        if (used != null && used.mapped() == null) {
            // The mapping in use is lost, and what the other clients found earlier is outdated.
            begin(nowNanos, out);
            return;
        }
        choose();
        if (searching && used == null && natPmpNanos == Deadlines.NEVER
                && clients.stream().allMatch(MappingClient::hasFailed)) {
            searching = false;
            retryNanos = nowNanos + retryPause();
        }
    }

    private void startWhatIsDue(long nowNanos, MappingOutbox out) {
        if (natPmp != null && natPmpNanos != Deadlines.NEVER
                && (pcp.hasFailed() || Deadlines.isDue(natPmpNanos, nowNanos))) {
            natPmpNanos = Deadlines.NEVER;
            if (!isGood(pcp)) {
                natPmp.begin(nowNanos, out);
            }
        }
        if (igd != null && Deadlines.isDue(igdNanos, nowNanos)) {
            igdNanos = Deadlines.NEVER;
            igd.allow(nowNanos, out);
        }
    }

    private void choose() {
        for (MappingClient client : clients) {
            boolean better = client != used && client.mapped() != null
                    && (used == null || (isGood(client) && !isGood(used)));
            used = better ? client : used;
        }
        if (searching && used != null && isGood(used)) {
            searching = false;
            natPmpNanos = Deadlines.NEVER;
            igdNanos = Deadlines.NEVER;
            clients.stream().filter(client -> client != used).forEach(MappingClient::pause);
        }
    }

    private static boolean isGood(MappingClient client) {
        MappedPort mapped = client.mapped();
        return mapped != null && mapped.isPublic();
    }

    private long retryPause() {
        long asked = clients.stream().mapToLong(MappingClient::waitNanos).filter(wait -> wait > 0).min()
                .orElse(MappingTimings.RETRY_NANOS);
        return Math.clamp(asked, MappingTimings.RETRY_MIN_NANOS, MappingTimings.RETRY_MAX_NANOS);
    }

    @Nullable
    MappedPort mapped() {
        return used == null ? null : used.mapped();
    }

    /** The result of each protocol, for operators. */
    List<PortMappings.Attempt> attempts() {
        List<PortMappings.Attempt> attempts = new ArrayList<>();
        attempts.add(attempt(MappingProtocol.PCP, pcp));
        if (natPmp != null && igd != null) {
            attempts.add(attempt(MappingProtocol.NAT_PMP, natPmp));
            attempts.add(attempt(MappingProtocol.UPNP, igd));
        }
        return attempts;
    }

    private PortMappings.Attempt attempt(MappingProtocol protocol, MappingClient client) {
        return new PortMappings.Attempt(gateway, protocol, client.state(), client == used, client.untilNanos());
    }

    long nextDeadlineNanos() {
        long next = Deadlines.earlier(Deadlines.earlier(natPmpNanos, igdNanos),
                Deadlines.earlier(retryNanos, remapNanos));
        next = Deadlines.earlier(next, releaseEndNanos);
        for (MappingClient client : clients) {
            next = Deadlines.earlier(next, client.nextDeadlineNanos());
        }
        return next;
    }
}
