package io.meshd.node.sim;

import static io.meshd.node.sim.DhtHomes.DAY;
import static io.meshd.node.sim.DhtHomes.MINUTE;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import io.meshd.node.RelaySettings;
import io.meshd.node.sim.FamilyStep.Event;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** A generated {@link Family} of 2 to 8 hosts, and what happens to it. {@link FamilyJudge} judges each event. */
final class FamilyStory {
    private static final int EVENTS = 6;

    /** How a home reaches the internet. */
    private enum Uplink {
        ROUTER,
        DOUBLE_NAT,
        /** All such homes of a story are behind one NAT, which passes nothing between them. */
        CARRIER_GRADE,
        DS_LITE,
        DUAL_STACK,
        PUBLIC,
        /** The host shares a home with another one. */
        SHARED
    }

    private final SimulatedNetwork network;
    private final SplittableRandom random;
    private final DhtHomes homes;
    private final NatBox carrier;
    private final Family family;
    final FamilyJudge judge;

    FamilyStory(SimulatedNetwork network, FamilyJudge.Tally tally) {
        this.network = network;
        this.random = network.random.split();
        this.homes = new DhtHomes(network);
        this.carrier = network.carrierNat("carrier",
                any(List.of(NatBoxBehaviour.PORT_RESTRICTED, NatBoxBehaviour.SYMMETRIC_RANDOM)));
        this.family = new Family(homes, newHost());
        this.judge = new FamilyJudge(family, tally);
    }

    void run() {
        run(random.nextInt(1, 8), EVENTS);
        moveToNewMachine(any(family.hosts()));
        judge.followAdvice(carrier);
    }

    /** The host's files are restored on another machine in its home. */
    private void moveToNewMachine(SimulatedHost host) {
        judge.after(Event.STARTS, host, () -> {
            if (host.isUp()) {
                host.crash();
            }
            takeAddresses(host);
            host.start();
        });
    }

    void run(int allJoins, int allEvents) {
        int joins = allJoins;
        for (int events = allEvents; joins + events > 0;) {
            if (family.hosts().size() == 1 || random.nextInt(3 * joins + events) < 3 * joins) {
                joins--;
                join();
            } else {
                events--;
                happen(any(family.hosts()));
            }
            network.run(random.nextLong(2 * MINUTE));
        }

    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private SimulatedHost newHost() {
        Segment home = newHome();
        SimulatedHost host = network.host("host" + network.hosts().size(), home);
        takeAddresses(host);
        return host;
    }

    private static void takeAddresses(SimulatedHost host) {
        Segment home = host.segment();
        int number = home.nextNumber();
        host.move(home.hasV6() ? List.of(home.v6(number), home.v4(number)) : List.of(home.v4(number)));
        host.discoverLan(home.gateway != null);
    }

    private Segment newHome() {
        NatBoxBehaviour easy = NatBoxBehaviour.PORT_RESTRICTED;
        NatBoxBehaviour withV6 = easy.withV6(NatBoxBehaviour.V6.FIREWALL);
        return switch (random.nextBoolean() ? Uplink.ROUTER : any(List.of(Uplink.values()))) {
            case ROUTER -> homes.router(any(List.of(DhtHomes.Gate.values()))).inside();
            case DOUBLE_NAT -> network.nat("inner", easy, homes.router(DhtHomes.Gate.EASY).inside()).inside();
            case CARRIER_GRADE -> network.nat("customer", easy, carrier.inside()).inside();
            case DS_LITE ->
                network.nat("ds-lite", NatBoxBehaviour.SYMMETRIC_RANDOM.withV6(NatBoxBehaviour.V6.FIREWALL)).inside();
            case DUAL_STACK -> network.nat("dual", withV6).inside();
            case PUBLIC -> network.internet();
            case SHARED -> network.hosts().isEmpty() ? newHome() : any(network.hosts()).segment();
        };
    }

    private void join() {
        needAdministrator();
        SimulatedHost newcomer = newHost();
        long tookNanos = family.join(newcomer);
        if (random.nextInt(8) == 0) {
            newcomer.relaying(RelaySettings.GUEST);
        }
        judge.afterJoin(newcomer, tookNanos);
    }

    private void needAdministrator() {
        if (!family.administrator.isAwake()) {
            comeBack(family.administrator);
        }
    }

    private void happen(SimulatedHost host) {
        if (!host.isAwake()) {
            comeBack(host);
            return;
        }
        switch (random.nextInt(7)) {
            case 0 -> judge.after(Event.SLEEPS, host, host::suspend);
            case 1 -> {
                boolean crashes = random.nextBoolean();
                judge.after(crashes ? Event.CRASHES : Event.STOPS, host, crashes ? host::crash : host::leave);
            }
            case 2 -> judge.after(Event.TRAVELS, host, () -> travel(host));
            case 3 -> {
                host.crash();
                comeBack(host);
            }
            case 4 -> {
                if (host != family.administrator) {
                    needAdministrator();
                    judge.after(Event.IS_REMOVED, host, () -> family.remove(host));
                }
            }
            default -> judge.after(Event.GETS_A_NEW_ADDRESS, host, () -> renumber(host));
        }
    }

    private void travel(SimulatedHost host) {
        host.roam(newHome());
        takeAddresses(host);
        host.turn(node -> node.networkChanged(host.clockNanos()));
    }

    private void renumber(SimulatedHost host) {
        for (NatBox box = host.segment().gateway; box != null; box = box.outside().gateway) {
            box.renumber();
        }
    }

    private void comeBack(SimulatedHost host) {
        boolean hasOldClock = !host.isUp() && random.nextBoolean();
        judge.after(host.isUp() ? Event.WAKES : Event.STARTS, host, () -> {
            any(List.<Consumer<SimulatedHost>>of(this::travel, this::renumber, _ -> {})).accept(host);
            if (host.isUp()) {
                host.wake();
            } else {
                host.setWallClockBack(hasOldClock ? random.nextLong(30 * DAY) : 0);
                host.start();
            }
        });
        // NTP comes only now, as behind an exit node.
        host.synchronizeClock();
        network.run(SECOND);
    }
}
