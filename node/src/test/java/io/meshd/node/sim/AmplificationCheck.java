package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Endpoint;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks, for one run of a host, how much it sends to addresses that have not proven that somebody there wants its
 * datagrams.
 */
final class AmplificationCheck {
    private static final long WINDOW_NANOS = 5 * SimulatedNetwork.SECOND;
    /** Size of an encrypted probe or its answer. */
    private static final int PROBE_BYTES_MAX = 80;
    /**
     * For each peer that may be at an address, within 5 s: two initiations with five copies each, and a few more when
     * new endpoints become known.
     */
    private static final int HANDSHAKES_MAX = 15;

    /** A peer that answers through the DHT gets a further initiation at once. */
    private static final int COPIES = 5;
    /** For each peer: its whole allowance of probes to unproven addresses, all sent to this one. */
    private static final int PROBES_MAX = 60;
    /** A STUN request is sent at 0, 0.5, 1.5 and 3.5 s. Two requests fit if one ended when the next began. */
    private static final int QUESTIONS_MAX = 8;
    /** From 256 extra sockets, each of which repeats its probe after 5 s. */
    private static final int SEARCH_MAX = 2 * 256;
    private static final int MAC1_AT = DatagramKind.INITIATION_BYTES - 32;
    private static final int MAC_BYTES = 16;

    private final SimulatedHost host;
    /** The amplification limit of QUIC (RFC 9000 section 8.1). */
    private static final int SHARE = 3;

    /** Bytes received from each address. */
    private final Map<InetSocketAddress, Long> heard = new HashMap<>();
    /** Bytes sent to each address where no host ever was, without probes and handshakes. */
    private final Map<InetSocketAddress, Long> wasted = new HashMap<>();
    /** Addresses that belonged to a host when a datagram was sent there. */
    private final Set<InetSocketAddress> inhabited = new HashSet<>();
    private final Map<InetSocketAddress, ArrayDeque<Long>> probes = new HashMap<>();
    private final Map<InetSocketAddress, ArrayDeque<Long>> searches = new HashMap<>();
    private final Map<InetSocketAddress, ArrayDeque<Long>> handshakes = new HashMap<>();
    private final Map<InetSocketAddress, ArrayDeque<Long>> questions = new HashMap<>();
    private final Set<Bytes> initiations = new HashSet<>();
    private final ArrayDeque<Long> begun = new ArrayDeque<>();

    AmplificationCheck(SimulatedHost host) {
        this.host = host;
    }

    void heard(Datagram datagram) {
        heard.merge(datagram.from(), (long) datagram.payload().length(), Long::sum);
    }

    boolean hasHeard(Endpoint endpoint) {
        return switch (endpoint) {
            case Endpoint.Direct(InetSocketAddress address, int _) -> heard.containsKey(address);
            // Relayed datagrams cannot be recognised from outside. The path to the relay itself is checked.
            case Endpoint.Relayed _ -> true;
        };
    }

    void sent(long nowNanos, Datagram datagram, boolean isInhabited) {
        Bytes payload = datagram.payload();
        DatagramKind kind = DatagramKind.of(payload.toArray(), 0, payload.length());
        if (kind == DatagramKind.DHT) {
            // SimulatedDht counts these.
            return;
        }
        if (kind == DatagramKind.INITIATION && initiations.add(Bytes.copyOf(payload.toArray(), MAC1_AT, MAC_BYTES))) {
            int inWindow = add(begun, nowNanos);
            // One for each peer, and one more for a peer that was trusted again meanwhile.
            Invariants.require(inWindow <= 2 * Math.max(1, host.grants().size()),
                    host + " begins " + inWindow + " handshakes in 5 s");
        }
        if (isInhabited) {
            inhabited.add(datagram.to());
        }
        Long heardBytes = heard.get(datagram.to());
        if (heardBytes != null && inhabited.contains(datagram.to())) {
            return;
        }
        boolean isSmall = kind == DatagramKind.DATA && payload.length() <= PROBE_BYTES_MAX;
        if (heardBytes != null && kind != DatagramKind.INITIATION && !isSmall) {
            long bytes = wasted.merge(datagram.to(), (long) payload.length(), Long::sum);
            Invariants.require(bytes <= SHARE * heardBytes, host + " sends " + bytes + " bytes to "
                    + SimulatedNetwork.text(datagram.to()) + ", where nobody is and " + heardBytes + " came from");
            return;
        }
        String where = host + " to unproven " + SimulatedNetwork.text(datagram.to());
        int peers = Math.max(1, host.grants().size());
        if (kind == DatagramKind.DATA) {
            Invariants.require(payload.length() <= PROBE_BYTES_MAX, where + ": " + payload.length() + " bytes of data");
            boolean isSearch = !host.addresses().contains(datagram.from());
            int inWindow = add((isSearch ? searches : probes).computeIfAbsent(datagram.to(), _ -> new ArrayDeque<>()),
                    nowNanos);
            Invariants.require(inWindow <= (isSearch ? SEARCH_MAX : peers * PROBES_MAX),
                    where + ": " + inWindow + " probes in 5 s");
        } else if (kind == DatagramKind.STUN) {
            int inWindow = add(questions.computeIfAbsent(datagram.to(), _ -> new ArrayDeque<>()), nowNanos);
            Invariants.require(inWindow <= QUESTIONS_MAX, where + ": " + inWindow + " STUN requests in 5 s");
        } else {
            Invariants.require(kind == DatagramKind.INITIATION, where + ": " + kind);
            boolean isSearch = !host.addresses().contains(datagram.from());
            int inWindow = add((isSearch ? searches : handshakes)
                    .computeIfAbsent(datagram.to(), _ -> new ArrayDeque<>()), nowNanos);
            Invariants.require(
                    inWindow <= (isSearch ? SEARCH_MAX : peers * HANDSHAKES_MAX + (host.usesDht() ? COPIES : 0)),
                    where + ": " + inWindow + " initiations in 5 s");
        }
    }

    private static int add(ArrayDeque<Long> moments, long nowNanos) {
        moments.addLast(nowNanos);
        while (nowNanos - moments.getFirst() >= WINDOW_NANOS) {
            moments.removeFirst();
        }
        return moments.size();
    }
}
