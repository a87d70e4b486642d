package io.meshd.node.sim;

import static io.meshd.node.sim.DhtHomes.MINUTE;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.diagnosis.RouterView;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A generated family without the DHT, whose members reach the administrator host through a port forward. That host moves
 * to new machines, and its router loses the forward. The judge knows only what the hosts say: it follows their advice,
 * and demands that this helps, and that nobody advises a forward that is in use.
 */
final class ForwardedFamily {

    private static final int EVENTS = 6;
    private static final long LIMIT_NANOS = FamilyJudge.LIMIT_SECONDS * SECOND;
    private static final Pattern ADVICE = Pattern.compile("forwards? UDP port (\\d+) to ([\\d.]+),");

    /** How often advice was followed. */
    int followed;

    private final SimulatedNetwork network;
    private final SplittableRandom random;
    private final NatBox router;
    private final SimulatedHost administrator;
    private final List<SimulatedHost> remote = new ArrayList<>();

    ForwardedFamily(SimulatedNetwork network) {
        this.network = network;
        this.random = network.random.split();
        this.router = newRouter();
        this.administrator = network.host("administrator", router.inside());
        InetSocketAddress outside = router.open(local(), SimulatedHost.PORT);
        for (int left = random.nextInt(1, 5); left > 0; left--) {
            remote.add(network.host("remote" + left, newRouter().inside()));
            remote.getLast().seed(administrator.key, outside);
        }
        if (random.nextBoolean()) {
            network.host("beside", router.inside()).discoverLan(true);
            administrator.discoverLan(true);
        }
        for (SimulatedHost host : network.hosts()) {
            network.hosts().stream().filter(other -> other != host).forEach(host::trust);
        }
        network.hosts().forEach(SimulatedHost::start);
    }

    private NatBox newRouter() {
        List<NatBoxBehaviour> kinds = List.of(NatBoxBehaviour.PORT_RESTRICTED, NatBoxBehaviour.ADDRESS_RESTRICTED,
                NatBoxBehaviour.SYMMETRIC_RANDOM, Office.CONE);
        return network.nat("router", kinds.get(random.nextInt(kinds.size())));
    }

    private InetSocketAddress local() {
        return administrator.addresses().getFirst();
    }

    void run() {
        judge("the start");
        for (int left = EVENTS; left > 0; left--) {
            network.run(MINUTE + random.nextLong(2 * MINUTE));
            judge(happen());
        }
    }

    private String happen() {
        SimulatedHost member = remote.get(random.nextInt(remote.size()));
        return switch (random.nextInt(4)) {
            case 0 -> {
                router.close(SimulatedHost.PORT);
                router.restart();
                yield "the router has lost its forward";
            }
            case 1 -> {
                member.crash();
                network.run(MINUTE);
                assertThat(why(administrator, member)).doesNotContain("let the router");
                member.start();
                yield "a member has restarted";
            }
            default -> {
                Runnable end = random.nextBoolean() ? administrator::crash : administrator::leave;
                end.run();
                network.run(10 * SECOND + random.nextLong(5 * MINUTE));
                administrator.move(List.of(router.inside().v4(router.inside().nextNumber())));
                administrator.start();
                yield "the administrator has moved to a new machine";
            }
        };
    }

    private void judge(String event) {
        network.note("story", event);
        List<SimulatedHost> apart = apartAfter(LIMIT_NANOS);
        if (apart.isEmpty()) {
            assertThat(view().needsForward()).as("after %s", event).isFalse();
            return;
        }
        SimulatedHost member = apart.getFirst();
        assertThat(why(member, administrator)).as("after %s", event).contains("router must forward UDP port",
                "`meshd ping administrator`");
        String said = why(administrator, member);
        Matcher advice = ADVICE.matcher(said);
        assertThat(advice.find()).as("advice after %s: %s", event, said).isTrue();
        int port = Integer.parseInt(advice.group(1));
        router.close(port);
        router.open(new InetSocketAddress(InetAddress.ofLiteral(advice.group(2)), port), port);
        followed++;
        // Flows that the administrator's own attempts keep in its NAT can swallow the answers to single handshakes.
        apartAfter(LIMIT_NANOS).forEach(waiting -> waiting.ping(administrator));
        assertThat(apartAfter(LIMIT_NANOS)).as("apart after %s, and after following: %s", event, said).isEmpty();
        assertThat(view().needsForward()).isFalse();
    }

    private RouterView view() {
        return Objects.requireNonNull(administrator.node().inspection().router(administrator.clockNanos()));
    }

    private static String why(SimulatedHost host, SimulatedHost peer) {
        return Objects.requireNonNull(host.node().inspection().verdict(host.clockNanos(), host.view(peer))).text();
    }

    /** The members that do not exchange packets with the administrator host within this time. */
    private List<SimulatedHost> apartAfter(long nanos) {
        List<SimulatedHost> apart = new ArrayList<>(remote);
        for (long endNanos = network.nowNanos() + nanos; !apart.isEmpty() && network.nowNanos() < endNanos;) {
            apart.removeIf(
                    member -> member.reaches(administrator, SECOND / 2) && administrator.reaches(member, SECOND / 2));
        }
        return apart;
    }
}
