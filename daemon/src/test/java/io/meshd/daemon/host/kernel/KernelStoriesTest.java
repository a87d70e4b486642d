package io.meshd.daemon.host.kernel;

import static io.meshd.daemon.model.LinuxModel.address;
import static io.meshd.daemon.model.LinuxModel.prefix;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.model.HostStory;
import io.meshd.daemon.model.LinuxModel;
import io.meshd.daemon.packets.InterfaceWriter;
import io.meshd.identity.Identity;
import io.meshd.identity.TunnelKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.netio.Errno;
import io.meshd.netio.netlink.KernelPeer;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.WireGuardLink;
import io.meshd.node.RouteView;
import io.meshd.node.forwarding.NoDestinations;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The kernel's WireGuard, with peers that always answer. {@link KernelCarriersTest} has those that do not. */
@Tag("slow")
final class KernelStoriesTest {
    private static final String DEVICE = KernelWireGuard.nameBeside(LinuxModel.MESH);
    private static final String TABLE = "inet " + KernelRules.table(DEVICE);
    private static final Identity IDENTITY = Identity.ofSeed(new byte[32]);
    private static final List<KernelCarriers.Candidate> PEERS = Stream.of(2, 3, 4).map(KernelStoriesTest::peer)
            .toList();

    private static KernelCarriers.Candidate peer(int number) {
        byte[] key = new byte[TunnelKey.BYTES];
        key[0] = (byte) number;
        return new KernelCarriers.Candidate(TunnelKey.of(key), null,
                new InetSocketAddress(InetAddress.ofLiteral("192.0.2." + number), 51_822), false,
                KernelCarriers.SILENCE_NANOS, 0, List.of(prefix("10.99.0." + number + "/32")));
    }

    static LongStream seeds() {
        return TestSeeds.of(30);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void peersConvergeAndNoneIsAddedWithoutTheFilter(long seed, @TempDir Path directory) {
        new Story(seed, directory).run();
    }

    /** Each attempt makes the kernel report a change, after which the daemon checks the network. */
    @Test
    void anInterfaceThatCannotBeCreatedAgainIsTriedSeldom(@TempDir Path directory) {
        Story story = new Story(1, directory);
        story.quietly(() -> {
            story.converge();
            story.loseInterfaceAndPort();
            for (int i = 0; i < 1_200; i++) {
                story.pass(LinuxModel.SECOND / 20);
            }
            assertThat(story.created).as("attempts in a minute").isBetween(10, 20);

            story.isPortTaken = false;
            story.converge();
        });
    }

    private static final class Story extends HostStory implements KernelPath.Node {
        private final List<Route> othersRoutes = host.routing.routes(RouteFilter.ALL);
        private List<KernelCarriers.Candidate> wanted = List.of();
        /** What the node has said last. */
        private List<KernelCarriers.Candidate> told = List.of();
        private @Nullable Device device;
        private @Nullable MachineRunner<KernelPath> runner;
        private Set<TunnelKey> carried = Set.of();
        private boolean isPortTaken;
        private int created;

        /** Each peer sends a keepalive between two polls. */
        private final class Device implements WireGuardLink {
            private final int index = host.routing.plug(DEVICE, "wireguard");
            private final Map<TunnelKey, Long> received = new HashMap<>();

            private void request() throws IOException {
                host.before();
                if (!host.routing.has(index) || host.refuses()) {
                    throw new NetlinkException("use " + DEVICE, Errno.ENODEV, "");
                }
            }

            @Override
            public String name() {
                return DEVICE;
            }

            @Override
            public int index() {
                return index;
            }

            @Override
            public void configure(TunnelPrivateKey key, int port, int mark) throws IOException {
                request();
                if (isPortTaken) {
                    throw new NetlinkException("configure " + DEVICE, Errno.EADDRINUSE, "");
                }
            }

            @Override
            public void set(KernelPeer peer) throws IOException {
                request();
                received.putIfAbsent(peer.key(), 0L);
                host.asOutsider(() -> assertThat(ownTables()).as("the filter").contains(TABLE));
                host.changed();
            }

            @Override
            public void sendKeepalive(KernelPeer peer) throws IOException {
                request();
            }

            @Override
            public void remove(TunnelKey peer) throws IOException {
                request();
                received.remove(peer);
                host.changed();
            }

            @Override
            public List<KernelPeer.Traffic> traffic() throws IOException {
                request();
                received.replaceAll((_, bytes) -> bytes + 32);
                return received.entrySet().stream()
                        .map(peer -> new KernelPeer.Traffic(peer.getKey(), peer.getValue(), 0))
                        .toList();
            }

            @Override
            public void close() {
                host.before();
                host.routing.unplug(index);
            }
        }

        Story(long seed, Path directory) {
            super(seed, directory);
            host.whileHanging = () -> {
                if (device != null && host.routing.has(device.index)) {
                    assertThat(device.received.keySet()).as("the end of trust does not wait for nft")
                            .isSubsetOf(keys(told));
                }
            };
        }

        private static List<TunnelKey> keys(List<KernelCarriers.Candidate> peers) {
            return peers.stream().map(KernelCarriers.Candidate::key).toList();
        }

        private WireGuardLink create() {
            host.before();
            if (device != null) {
                host.routing.unplug(device.index);
            }
            created++;
            device = new Device();
            return device;
        }

        void loseInterfaceAndPort() {
            host.routing.unplug(Objects.requireNonNull(device).index);
            isPortTaken = true;
        }

        @Override
        protected void start(DaemonRun run) throws IOException {
            KernelInterface kernel = new KernelInterface(_ -> create(), host.routing, IDENTITY,
                    List.of(new Overlay(address("10.99.0.1"), 16)), 1_420, 51_822);
            KernelFilter filter = new KernelFilter(new KernelFilter.Nft(host.nftables, InterfaceWriter.NOWHERE),
                    host.random);
            MachineRunner<KernelPath> made = run.runners().create("test", "the kernel's WireGuard",
                    new KernelPath(kernel, filter, run.tun(), this));
            runner = made;
            run.cleanup().add(() -> made.stop(0));
            made.start(path -> carried = path.status().carried());
        }

        @Override
        public @Nullable KernelPeers peers() {
            if (host.chance(host.failing / 2)) {
                return null;
            }
            told = wanted;
            return new KernelPeers(wanted, wanted.stream()
                    .map(peer -> new RouteView(peer.prefixes().getFirst(), "peer", peer.key(), true, null, false))
                    .toList(),
                    NoDestinations.VALUE, null);
        }

        @Override
        public void carried(KernelCarriers.Flow flow) {
            assertThat(keys(told)).contains(flow.peer());
        }

        @Override
        public void interfaceRecreated(String name) {
            events.add(name + " is created again");
        }

        @Override
        protected void check() {
            Objects.requireNonNull(runner).tell("check", KernelPath::check);
        }

        @Override
        protected void changeWanted() {
            wanted = host.some(PEERS);
            events.add("want " + wanted.stream().map(KernelCarriers.Candidate::prefixes).toList());
        }

        @Override
        protected void disturb() {
            int kind = host.random.nextInt(3);
            if (kind == 0 || device == null || !host.routing.has(device.index)) {
                flushTables();
            } else if (kind == 1) {
                events.add("the interface is removed");
                host.routing.unplug(device.index);
            } else {
                events.add("its routes are flushed");
                host.routing.switchLink(device.index, false);
                host.routing.switchLink(device.index, true);
            }
        }

        @Override
        protected void assertAfterChange() {
            assertThat(host.routing.routes(RouteFilter.ALL)).containsAll(othersRoutes);
        }

        @Override
        protected void assertWantedState() {
            Device present = Objects.requireNonNull(device);
            assertThat(host.routing.has(present.index)).isTrue();
            assertThat(ownTables()).containsExactly(TABLE);
            assertThat(present.received.keySet()).containsExactlyInAnyOrderElementsOf(keys(wanted)).isEqualTo(carried);
            assertThat(host.routing.routes(RouteFilter.ALL.over(present.index)).stream().map(RouteKeeper::prefix))
                    .containsExactlyInAnyOrderElementsOf(
                            wanted.stream().map(peer -> peer.prefixes().getFirst()).toList());
            assertThat(warnings()).isEmpty();
        }

        @Override
        protected void assertUndone() {
            assertThat(host.routing.link(DEVICE)).isNull();
            assertThat(host.routing.routes(RouteFilter.ALL)).isEqualTo(othersRoutes);
        }
    }
}
