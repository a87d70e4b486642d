package io.meshd.daemon.trust;

import io.meshd.config.ProxySetting;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.netio.dns.HostResolver;
import io.meshd.netio.dns.Nat64Prefix;
import io.meshd.netio.exit.OwnMark;
import io.meshd.node.guests.JoinClient;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.UnsupportedAddressTypeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives for one {@link JoinClient}, at any free port and for some seconds. One thread uses it; others look
 * up names.
 *
 * <p>The daemon that is to join need not run, and its port stays free for it.
 */
final class JoinSocket implements AutoCloseable, JoinClient.Outlet {
    private static final int DATAGRAM_BYTES_MAX = 65_536;
    private static final long WAIT_MILLIS_MAX = 1_000;
    /** For each name. More are of no use, and an invitation has few names. */
    private static final int ADDRESSES_MAX = 8;
    /** When TCP is tried too. Where UDP works, an answer has come by then, even if a datagram was lost. */
    private static final long STREAMS_AFTER_NANOS = 1_500_000_000L;
    /** How long a newcomer waits for its turn. A whole fleet may come at once to a small administrator. */
    private static final long QUEUE_NANOS = 180_000_000_000L;

    private final @Nullable Contact contact;
    private final List<HostPort> endpoints;
    private final boolean isReusable;
    private final DatagramChannel channel;
    private final Selector selector;
    private final JoinClient call;
    /** The host names from which addresses were resolved. */
    private final Map<InetSocketAddress, HostPort> named = new HashMap<>();
    private final HostResolver resolver = new HostResolver();
    private final Queue<Resolved> resolved = new ConcurrentLinkedQueue<>();
    private final JoinStreams streams;
    private boolean asksNat64;

    private record Resolved(HostPort name, InetSocketAddress at) {}

    /** Calls this contact, or the inviter itself if that is null. */
    JoinSocket(InvitationToken token, @Nullable Contact contact, Frame.Join question, @Nullable ProxySetting proxy,
            InstantSource clock) throws IOException {
        PublicKey called = contact == null ? token.invitation().inviter() : contact.key();
        this.contact = contact;
        this.isReusable = token.reuse() != null;
        this.endpoints = contact == null ? token.invitation().endpoints() : contact.endpoints();
        this.channel = OwnMark.openChannel();
        this.selector = Selector.open();
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ);
        this.streams = new JoinStreams(called.tunnelKey(), resolver, proxy, selector::wakeup);
        long now = System.nanoTime();
        this.call = new JoinClient(token, called, question, now, TimeUnit.MILLISECONDS.toNanos(clock.millis()) - now,
                new SecureRandom());
    }

    /**
     * Tries all endpoints of the invitation until there is an answer or the time is over. The time begins anew with
     * each step that succeeds, because a slow host needs seconds for its first TLS connection.
     */
    JoinAnswer call(Duration patience) throws IOException, InterruptedException {
        long endNanos = System.nanoTime() + patience.toNanos();
        long streamsNanos = System.nanoTime() + STREAMS_AFTER_NANOS;
        List<Endpoint.Direct> places = new ArrayList<>();
        for (HostPort endpoint : endpoints) {
            IpAddress address = endpoint.address();
            if (address == null) {
                lookUp(endpoint);
            } else {
                places.add(new Endpoint.Direct(new InetSocketAddress(address.toInetAddress(), endpoint.port())));
            }
        }
        call.tryAt(System.nanoTime(), places, this);
        ByteBuffer buffer = ByteBuffer.allocate(DATAGRAM_BYTES_MAX);
        while (call.answer() == null && System.nanoTime() - endNanos < 0) {
            await(endNanos);
            boolean wasHeard = call.isHeard();
            takeResolved();
            receiveAll(buffer);
            boolean hasConnected = receiveStreams();
            long now = System.nanoTime();
            if (hasConnected || call.isHeard() != wasHeard) {
                endNanos = now + (isReusable && call.isHeard() ? QUEUE_NANOS : patience.toNanos());
            }
            if (streamsNanos != Deadlines.NEVER && Deadlines.isDue(streamsNanos, now)) {
                streamsNanos = Deadlines.NEVER;
                if (!call.isHeard()) {
                    streams.open(endpoints);
                    endNanos += System.nanoTime() - now;
                }
            }
            if (Deadlines.isDue(call.nextDeadlineNanos(), now)) {
                call.handleTimeout(now, this);
            }
        }
        return answer();
    }

    private JoinAnswer answer() {
        Endpoint.Direct from = call.answeredFrom();
        return switch (call.answer()) {
            case Frame.Welcome welcome when from != null ->
                new JoinAnswer.Welcome(welcome, place(from), contact, call.inviter(), List.of());
            case Frame.JoinRefused refusal -> new JoinAnswer.Refused(refusal);
            case null, default -> new JoinAnswer.Silence(call.isHeard(), streams.problem());
        };
    }

    private HostPort place(Endpoint.Direct from) {
        HostPort called = from.isByStream() ? streams.place(from) : named.get(from.address());
        return called != null
                ? called
                : new HostPort(IpAddress.of(from.address().getAddress()).toString(), from.address().getPort());
    }

    /** Returns whether a connection has opened. */
    private boolean receiveStreams() {
        boolean hasConnected = false;
        for (JoinStreams.Arrived one = streams.take(); one != null; one = streams.take()) {
            Bytes datagram = one.datagram();
            if (datagram == null) {
                hasConnected = true;
                call.tryAt(System.nanoTime(), List.of(one.from()), this);
            } else {
                call.receive(System.nanoTime(), datagram.toArray(), one.from(), this);
            }
        }
        return hasConnected;
    }

    private void await(long endNanos) throws IOException, InterruptedException {
        long deadline = Deadlines.earlier(call.nextDeadlineNanos(), endNanos);
        long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime()) + 1;
        selector.select(Math.clamp(millis, 1, WAIT_MILLIS_MAX));
        selector.selectedKeys().clear();
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
    }

    private void receiveAll(ByteBuffer buffer) throws IOException {
        while (true) {
            InetSocketAddress from = receive(buffer.clear());
            if (from == null) {
                return;
            }
            byte[] datagram = new byte[buffer.flip().remaining()];
            buffer.get(datagram);
            call.receive(System.nanoTime(), datagram, new Endpoint.Direct(from), this);
        }
    }

    private @Nullable InetSocketAddress receive(ByteBuffer buffer) throws IOException {
        return (InetSocketAddress) channel.receive(buffer);
    }

    private void lookUp(HostPort name) {
        // If this name is not found, another endpoint may work; if none does, the caller reports that.
        var _ = resolver.addresses(name.host()).thenAccept(addresses -> {
            addresses.stream().limit(ADDRESSES_MAX)
                    .forEach(address -> resolved.add(new Resolved(name, new InetSocketAddress(address, name.port()))));
            selector.wakeup();
        });
    }

    /** Finds the IPv6 addresses of the inviter in a network that has no IPv4, only a NAT64. */
    private void lookUpNat64() {
        var _ = resolver.addresses(Nat64Prefix.NAME).thenAccept(addresses -> {
            Nat64Prefix prefix = Nat64Prefix.in(addresses);
            for (HostPort endpoint : endpoints) {
                IpAddress address = endpoint.address();
                if (prefix != null && address != null && address.toInetAddress() instanceof Inet4Address inner) {
                    resolved.add(new Resolved(endpoint, new InetSocketAddress(prefix.toV6(inner), endpoint.port())));
                }
            }
            selector.wakeup();
        });
    }

    private void takeResolved() {
        for (Resolved one = resolved.poll(); one != null; one = resolved.poll()) {
            named.put(one.at, one.name);
            call.tryAt(System.nanoTime(), List.of(new Endpoint.Direct(one.at)), this);
        }
    }

    @Override
    public void transmit(Endpoint.Direct to, byte[] datagram) {
        if (to.isByStream()) {
            streams.send(to, datagram);
            return;
        }
        try {
            channel.send(ByteBuffer.wrap(datagram), to.address());
        } catch (IOException | UnsupportedAddressTypeException _) {
            // This host has no route there, or none for this address family: another endpoint may work.
            if (!asksNat64 && to.address().getAddress() instanceof Inet4Address) {
                asksNat64 = true;
                lookUpNat64();
            }
            selector.wakeup();
        }
    }

    @Override
    public void close() throws IOException {
        call.shutdown();
        streams.close();
        resolver.close();
        selector.close();
        channel.close();
    }
}
