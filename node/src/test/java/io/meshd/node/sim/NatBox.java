package io.meshd.node.sim;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A NAT router between a network of its own and a larger one. It translates IPv4, and passes or filters IPv6.
 *
 * <p>Boxes nest: the outside of one may be the inside of another, as behind a carrier's NAT.
 */
final class NatBox implements Station {
    final String name;
    private final SimulatedNetwork network;
    private final Segment outside;
    private final Segment inside;
    private InetAddress address;
    private final InetAddress gatewayAddress;
    private final NatTable table;
    private final Set<InetAddress> refusedAddresses = new HashSet<>();
    private NatBoxBehaviour behaviour;
    private boolean refusesUdp;
    private int mtu = Integer.MAX_VALUE;
    private int sufferingFlows = Integer.MAX_VALUE;

    NatBox(SimulatedNetwork network, String name, NatBoxBehaviour behaviour, Segment outside, String insideV4,
            String insideV6, SplittableRandom random) {
        this.network = network;
        this.name = name;
        this.behaviour = behaviour;
        this.outside = outside;
        this.inside = new Segment(name, insideV4, insideV6, this);
        this.address = outside.v4(outside.nextNumber()).getAddress();
        this.gatewayAddress = inside.v4(inside.nextNumber()).getAddress();
        this.table = new NatTable(behaviour, random);
        outside.attach(address, this);
    }

    Segment inside() {
        return inside;
    }

    Segment outside() {
        return outside;
    }

    /** Returns the IPv4 address that all hosts inside share. */
    InetAddress address() {
        return address;
    }

    /** Attaches a server to the box's own inner address, such as one for port mappings. */
    void serve(Station server) {
        inside.attach(gatewayAddress, server);
    }

    /** Returns the address at which hosts inside reach the box. */
    InetAddress gatewayAddress() {
        return gatewayAddress;
    }

    NatBoxBehaviour behaviour() {
        return behaviour;
    }

    void behaviour(NatBoxBehaviour newBehaviour) {
        network.note(name, "is now " + newBehaviour);
        behaviour = newBehaviour;
        table.behaviour(newBehaviour);
    }

    /** Sets whether the box blocks all UDP. */
    void refuseUdp(boolean refuses) {
        network.note(name, refuses ? "refuses UDP" : "lets UDP pass");
        refusesUdp = refuses;
    }

    boolean refusesUdp() {
        return refusesUdp;
    }

    /** Blocks UDP to and from an outside address until {@link #admitAll}. */
    void refuse(InetAddress other) {
        network.note(name, "refuses " + other.getHostAddress());
        refusedAddresses.add(other);
    }

    void admitAll() {
        refusedAddresses.clear();
    }

    boolean refuses(InetAddress other) {
        return refusesUdp || refusedAddresses.contains(other);
    }

    /** Sets the MTU. Larger packets are dropped without an ICMP error. */
    void mtu(int newMtu) {
        mtu = newMtu;
    }

    /**
     * From now on, the box takes datagrams for itself that it does not let in, and remembers them, as Linux does without
     * a filter. Hosts inside then get another port for the senders of these.
     */
    void takeStrangers() {
        table.takeStrangers();
    }

    boolean takesStrangers() {
        return table.takesStrangers();
    }

    /** Restarts the box: all mappings are lost, and it continues with another port. */
    void restart() {
        network.note(name, "restarts");
        table.forget();
    }

    /** Gives new flows another port than the present ones, as Linux does after a collision between two hosts. */
    void movePorts() {
        network.note(name, "moves its ports");
        table.movePorts();
    }

    /** The provider gives the box another address, and it forgets its flows. */
    void renumber() {
        outside.detach(address, this);
        address = outside.v4(outside.nextNumber()).getAddress();
        outside.attach(address, this);
        restart();
    }

    /**
     * Simulates that the provider gave the box another address, as at night: the flows that it remembers still use the
     * old one, to which no answer comes. They live for as long as something is sent.
     */
    void keepStaleFlows() {
        network.note(name, "uses its old address for all flows that it remembers");
        table.spoilFlows();
    }

    /**
     * Opens an outer port for an inner endpoint, as an operator or a mapping protocol does. Returns the outer endpoint.
     */
    InetSocketAddress open(InetSocketAddress inner, int port) {
        table.fix(inner, port);
        return new InetSocketAddress(address, port);
    }

    void close(int port) {
        table.close(port);
    }

    /** Returns how many flows the box remembers now. */
    int flows() {
        return table.flows(network.nowNanos());
    }

    /** Begins to count new flows. */
    void countFlows() {
        table.count();
    }

    /** Returns how many flows began since {@link #countFlows}. */
    int flowsBegun() {
        return table.begun();
    }

    /** Returns the largest number of them that began within a second. */
    int mostFlowsInASecond() {
        return table.mostInASecond();
    }

    /** Simulates overload: the box drops everything, including known flows, while it remembers more flows than this. */
    void sufferAbove(int flows) {
        sufferingFlows = flows;
    }

    private boolean isSuffering() {
        return sufferingFlows < Integer.MAX_VALUE && table.flows(network.nowNanos()) > sufferingFlows;
    }

    /** Returns how many datagrams were dropped because the table was full. */
    long refused() {
        return table.refused();
    }

    /** Translates a datagram from inside; null when it does not pass. */
    @Nullable
    Datagram leaving(Datagram datagram) {
        if (refuses(datagram.to().getAddress()) || datagram.packetBytes() > mtu || isSuffering()
                || datagram.trafficClass() == Datagram.OPENER) {
            return null;
        }
        long now = network.nowNanos();
        if (datagram.isV6()) {
            boolean passes = switch (behaviour.v6()) {
                case NONE -> false;
                case FIREWALL -> table.asked(now, datagram.from(), datagram.to());
                case OPEN -> true;
            };
            return passes ? datagram : null;
        }
        int port = table.outward(now, datagram.from(), datagram.to());
        return port == 0 ? null : datagram.withFrom(new InetSocketAddress(address, port)).afterRouter();
    }

    /** Translates a datagram from outside; null when it does not pass. */
    @Nullable
    Datagram arriving(Datagram datagram) {
        InetAddress from = datagram.from().getAddress();
        boolean hairpin = from.equals(address);
        if (refuses(from) || datagram.packetBytes() > mtu || isSuffering() || (hairpin && !behaviour.hairpin())) {
            return null;
        }
        if (datagram.trafficClass() == Datagram.OPENER) {
            return null;
        }
        long now = network.nowNanos();
        if (datagram.isV6()) {
            boolean passes = switch (behaviour.v6()) {
                case NONE -> false;
                case FIREWALL -> table.isAnswer(now, datagram.to(), datagram.from());
                case OPEN -> true;
            };
            return passes ? datagram : null;
        }
        InetSocketAddress inner = table.inward(now, datagram.to().getPort(), datagram.from());
        return inner == null ? null : datagram.withTo(inner).afterRouter();
    }

    /**
     * Returns the station that would get a datagram for an outside address if filters let it pass; null when there is
     * none.
     */
    @Nullable
    Station holder(InetSocketAddress outer) {
        InetSocketAddress inner = outer.getAddress().equals(address)
                ? table.holder(network.nowNanos(), outer.getPort())
                : outer;
        Station holder = inner == null ? null : inside.at(inner.getAddress());
        return inner != null && holder instanceof NatBox box ? box.holder(inner) : holder;
    }

    @Override
    public void arrive(Datagram datagram) {
        Datagram passed = arriving(datagram);
        Station next = passed == null ? null : inside.at(passed.to().getAddress());
        if (passed != null && next != null) {
            next.arrive(passed);
        } else {
            network.note(name, "does not let in", datagram);
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
