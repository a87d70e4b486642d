package io.meshd.daemon.trust;

import io.meshd.control.trust.JoinAnswer;
import io.meshd.identity.HostPort;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.Krpc;
import io.meshd.nat.rendezvous.InvitationCaller;
import io.meshd.nat.search.RecentFlows;
import io.meshd.netio.dns.HostResolver;
import io.meshd.netio.exit.OwnMark;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.UnsupportedAddressTypeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/** Sends and receives for one {@link InvitationCaller}, at any free port. One thread uses it; others look up names. */
final class DhtJoinSocket implements AutoCloseable {

    private static final long WAIT_MILLIS_MAX = 250;

    /** Nodes that answer do so within this time, also if those of the token are gone and names must be looked up. */
    private static final long SILENT_NANOS = 30_000_000_000L;

    private record Resolved(String name, List<InetAddress> addresses) {}

    private final InvitationToken token;
    private final DatagramChannel channel;
    private final Selector selector;
    private final HostResolver resolver = new HostResolver();
    private final Set<String> asked = new HashSet<>();
    private final Queue<Resolved> resolved = new ConcurrentLinkedQueue<>();
    private final DhtClient client;
    private final InvitationCaller caller;

    DhtJoinSocket(InvitationToken token, DhtHint hint, Frame.Join question, List<HostPort> bootstrap,
            InstantSource clock)
            throws IOException {
        this.token = token;
        this.channel = OwnMark.openChannel();
        this.selector = Selector.open();
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ);
        SecureRandom random = new SecureRandom();
        long now = System.nanoTime();
        this.client = new DhtClient(random, new RecentFlows(), (to, datagram) -> send(to.address(), datagram));
        client.bootstrap(bootstrap);
        client.remember(hint.nodes());
        client.usable(now, true, true);
        this.caller = new InvitationCaller(now, clock.instant().getEpochSecond(), token, question, client, random);
    }

    /** Asks until there is an answer, the time is over, or the DHT has proved to be out of reach. */
    JoinAnswer call(Duration patience) throws IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        ByteBuffer buffer = ByteBuffer.allocate(Krpc.MESSAGE_BYTES_MAX);
        boolean wasReached = false;
        while (caller.outcome() == null
                && System.nanoTime() - begunNanos < (wasReached ? patience.toNanos() : SILENT_NANOS)) {
            long dueNanos = Deadlines.earlier(caller.nextDeadlineNanos(), client.nextDeadlineNanos());
            selector.select(
                    Math.clamp(TimeUnit.NANOSECONDS.toMillis(dueNanos - System.nanoTime()) + 1, 1, WAIT_MILLIS_MAX));
            selector.selectedKeys().clear();
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            while (channel.receive(buffer.clear()) instanceof InetSocketAddress from) {
                boolean _ = client.handle(System.nanoTime(), Arrays.copyOf(buffer.array(), buffer.position()), from);
            }
            resolveNames();
            caller.handleTimeout(System.nanoTime());
            client.handleTimeout(System.nanoTime());
            wasReached |= client.isReached();
        }
        return answer(wasReached);
    }

    private void resolveNames() {
        for (Resolved one = resolved.poll(); one != null; one = resolved.poll()) {
            asked.remove(one.name);
            client.resolved(System.nanoTime(), one.name, one.addresses);
        }
        for (String name : client.bootstrap().unresolved()) {
            if (asked.add(name)) {
                HostResolver.follow(resolver.addresses(name),
                        (addresses, _) -> resolved.add(new Resolved(name, addresses)));
            }
        }
    }

    private JoinAnswer answer(boolean wasReached) {
        InvitationCaller.Outcome outcome = caller.outcome();
        if (outcome != null && outcome.frame() instanceof Frame.Welcome welcome) {
            return new JoinAnswer.Welcome(welcome, null,
                    token.contacts().stream().filter(one -> one.key().equals(outcome.called())).findFirst()
                            .orElse(null),
                    outcome.signer(), client.nodes());
        }
        return outcome != null && outcome.frame() instanceof Frame.JoinRefused refusal
                ? new JoinAnswer.Refused(refusal)
                : new JoinAnswer.DhtSilence(wasReached, caller.hasFoundAdministrator());
    }

    private void send(InetSocketAddress to, byte[] datagram) {
        try {
            channel.send(ByteBuffer.wrap(datagram), to);
        } catch (IOException | UnsupportedAddressTypeException _) {
            // This host has no route for this address family. The other DHT may work.
        }
    }

    @Override
    public void close() throws IOException {
        resolver.close();
        selector.close();
        channel.close();
    }
}
