package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.rendezvous.InvitationCaller;
import io.meshd.nat.rendezvous.InvitationSlots;
import io.meshd.nat.search.RecentFlows;
import io.meshd.node.guests.FleetGuests;
import io.meshd.node.state.Admissions;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.invitation.Reuse;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Hosts behind NATs that have only a {@link SimulatedDht} to find each other. The first one administers them. */
final class DhtHomes {

    static final long MINUTE = 60 * SECOND;
    static final long HOUR = 60 * MINUTE;
    static final long DAY = 24 * HOUR;

    /** Long enough to see by how much a meeting misses its limit. */
    static final long PATIENCE_NANOS = 10 * MINUTE;

    /** From the answer to the start of the newcomer's daemon. */
    static final long START_NANOS = 2 * SECOND;

    /** The kinds of routers. */
    enum Gate {
        FULL_CONE(NatBoxBehaviour.FULL_CONE),
        ADDRESS_RESTRICTED(NatBoxBehaviour.ADDRESS_RESTRICTED),
        EASY(NatBoxBehaviour.PORT_RESTRICTED),
        /** Keeps port numbers, and remembers packets that nobody has asked for. */
        LINUX(NatBoxBehaviour.PORT_RESTRICTED.with(NatBoxBehaviour.Dependence.ENDPOINT_INDEPENDENT,
                NatBoxBehaviour.Ports.PRESERVED)),
        HARD_SEQUENTIAL(NatBoxBehaviour.SYMMETRIC_SEQUENTIAL),
        HARD(NatBoxBehaviour.SYMMETRIC_RANDOM);

        @SuppressWarnings("ImmutableEnumChecker")
        private final NatBoxBehaviour behaviour;

        Gate(NatBoxBehaviour behaviour) {
            this.behaviour = behaviour;
        }
    }

    final SimulatedNetwork network;
    final SimulatedDht dht;
    final List<SimulatedHost> members = new ArrayList<>();
    private final Map<SimulatedHost, List<InetSocketAddress>> invited = new HashMap<>();
    private final List<InvitationSlots.Offered> offered = new ArrayList<>();
    private final Map<PublicKey, FleetGuests.Served> fleets = new HashMap<>();
    private int admissions;

    DhtHomes(SimulatedNetwork network) {
        this.network = network;
        this.dht = new SimulatedDht(network);
        network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 5 * MILLI));
        network.invariants.viewsEvery = 101;
    }

    NatBox router(Gate gate) {
        NatBox box = network.nat(gate.name().toLowerCase(Locale.ROOT), gate.behaviour);
        if (gate == Gate.LINUX) {
            box.takeStrangers();
        }
        return box;
    }

    static NatBox router(SimulatedHost host) {
        return Objects.requireNonNull(host.segment().gateway);
    }

    /** Creates a host in a home of its own. It is no member yet, and does not run. */
    SimulatedHost home(String name, Gate gate) {
        return network.host(name, router(gate).inside());
    }

    /** Creates hosts that find each other behind one router. */
    List<SimulatedHost> lan(String name, int count, NatBox router) {
        List<SimulatedHost> hosts = IntStream.range(0, count).mapToObj(i -> network.host(name + i, router.inside()))
                .toList();
        hosts.forEach(host -> host.discoverLan(true));
        return hosts;
    }

    /** Makes hosts members, which all members trust. */
    void admit(SimulatedHost... hosts) {
        for (SimulatedHost host : hosts) {
            members.forEach(member -> member.trust(host));
            members.forEach(host::trust);
            members.add(host);
        }
        members.forEach(member -> member.useDht(SimulatedDht.plan(invited.getOrDefault(member, List.of()),
                members.stream().map(one -> one.key).toList()), dht::resolve));
    }

    /** Admits and starts hosts, and waits until they have met and saved what they know. */
    void settle(SimulatedHost... hosts) {
        admit(hosts);
        Stream.of(hosts).forEach(SimulatedHost::start);
        network.await(PATIENCE_NANOS, "the first meeting", network::isWhole);
        network.run(3 * MINUTE + network.random.nextLong(MINUTE));
    }

    /** Returns the time until packets pass both ways, or {@link #PATIENCE_NANOS}. The first host keeps sending. */
    long timeToReach(SimulatedHost from, SimulatedHost to) {
        long begunNanos = network.nowNanos();
        while (network.nowNanos() - begunNanos < PATIENCE_NANOS) {
            if (from.reaches(to, SECOND / 2) && to.reaches(from, SECOND / 2)) {
                return network.nowNanos() - begunNanos;
            }
        }
        return PATIENCE_NANOS;
    }

    // Invitations.

    /** Has the first member make an invitation, as {@code meshd invite --dht} does. */
    InvitationToken invite(boolean isReusable) {
        return invite(members.getFirst(), isReusable, this::admit);
    }

    /** The same for an inviter that admits a newcomer in its own way. */
    InvitationToken invite(SimulatedHost inviter, boolean isReusable, Consumer<SimulatedHost> admission) {
        Identity guest = Identity.generate(network.random);
        long madeSeconds = inviter.wallNanos() / SECOND;
        offered.add(new InvitationSlots.Offered(guest.publicKey(), madeSeconds, Invitation.EXPIRES_MAX, true));
        if (isReusable) {
            fleets.put(guest.publicKey(), new FleetGuests.Served(inviter.key, List.of(inviter.key), Set.of()));
        }
        inviter.tellAdmissions(state -> state.withByDht(Admissions.Source.SINGLE, offered).withFleets(fleets));
        inviter.doorman((key, join) -> {
            admissions++;
            network.hosts().stream().filter(host -> host.key.equals(join.newcomer()) && !members.contains(host))
                    .forEach(admission);
            inviter.turn(node -> node.answer(inviter.clockNanos(), key, join,
                    new Frame.Welcome(join.name(), List.of(), false)));
        });
        network.await(PATIENCE_NANOS, "the nodes of the invitation",
                () -> !inviter.node().inspection().dhtNodes(guest.publicKey()).isEmpty());
        return InvitationToken.issue(inviter.identity, guest,
                new Invitation(inviter.key, guest.publicKey(), "home-net", inviter.name, List.of(), false, List.of(),
                        "", List.of(),
                        false, Invitation.EXPIRES_MAX, List.of()),
                isReusable ? new Reuse(false, List.of()) : null,
                new DhtHint(madeSeconds, 0, inviter.node().inspection().dhtNodes(guest.publicKey()).stream()
                        .limit(DhtHint.NODES_MAX).toList()));
    }

    /** How often the administrator was asked to admit a host. */
    int admissions() {
        return admissions;
    }

    /**
     * Runs {@code meshd join} on hosts at once. Returns the time until all reach the inviter, or {@link
     * #PATIENCE_NANOS}.
     */
    long timeToJoin(InvitationToken token, List<SimulatedHost> newcomers) {
        long begunNanos = network.nowNanos();
        newcomers.forEach(host -> join(host, token, (_, nodes) -> {
            invited.put(host, nodes);
            admit();
            network.in(START_NANOS, host::start);
        }));
        SimulatedHost inviter = members.getFirst();
        while (network.nowNanos() - begunNanos < PATIENCE_NANOS
                && !newcomers.stream()
                        .allMatch(host -> host.isUp() && host.hasSession(inviter) && inviter.hasSession(host))) {
            network.run(SECOND / 10);
        }
        return network.nowNanos() - begunNanos;
    }

    /** Runs {@code meshd join}, which ends with the answer and the nodes of the DHT that it has found. */
    void join(SimulatedHost host, InvitationToken token, BiConsumer<Frame, List<InetSocketAddress>> answered) {
        new JoinProcess(host, token, answered).tick();
    }

    /** Closes all invitations, as their use does. */
    void closeInvitations(SimulatedHost inviter) {
        offered.replaceAll(one -> new InvitationSlots.Offered(one.guest(), one.madeSeconds(), one.endSeconds(), false));
        inviter.tellAdmissions(state -> state.withByDht(Admissions.Source.SINGLE, offered));
    }

    /** The command, which has another socket than the daemon that it starts. */
    private final class JoinProcess implements Station {

        private final BiConsumer<Frame, List<InetSocketAddress>> answered;
        private final InetSocketAddress at;
        private final DhtClient client;
        private final InvitationCaller caller;

        JoinProcess(SimulatedHost host, InvitationToken token, BiConsumer<Frame, List<InetSocketAddress>> answered) {
            Segment segment = host.segment();
            this.answered = answered;
            this.at = new InetSocketAddress(segment.v4(segment.nextNumber()).getAddress(), 40_000);
            segment.attach(at.getAddress(), this);
            this.client = new DhtClient(network.random.split(), new RecentFlows(),
                    (to, datagram) -> network.carry(this, segment,
                            new Datagram(at, to.address(), Bytes.copyOf(datagram), 0)));
            client.usable(network.nowNanos(), true, false);
            client.bootstrap(SimulatedDht.plan(List.of(), List.of()).bootstrap());
            client.remember(Objects.requireNonNull(token.dht()).nodes());
            this.caller = new InvitationCaller(network.nowNanos(), host.wallNanos() / SECOND, token,
                    token.join(host.identity, host.name, false), client, network.random.split());
        }

        void tick() {
            List.copyOf(client.bootstrap().unresolved())
                    .forEach(name -> client.resolved(network.nowNanos(), name, dht.resolve(name)));
            caller.handleTimeout(network.nowNanos());
            client.handleTimeout(network.nowNanos());
            if (caller.outcome() == null) {
                network.in(20 * MILLI, this::tick);
            } else {
                answered.accept(caller.outcome().frame(), client.nodes());
            }
        }

        @Override
        public void arrive(Datagram datagram) {
            boolean _ = client.handle(network.nowNanos(), datagram.payload().toArray(), datagram.from());
        }
    }
}
