package io.meshd.node.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.DropReason;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class EmbeddedNodeTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private static final Prefix CAMERAS = Prefix.parse("192.168.7.0/24").orThrow();

    private final Identity alpha = Identity.generate(new SplittableRandom(1));
    private final Identity beta = Identity.generate(new SplittableRandom(2));
    private final BlockingQueue<byte[]> received = new LinkedBlockingQueue<>();

    private static EmbeddedConfig trusting(String name, PublicKey key, @Nullable EmbeddedNode at) {
        return new EmbeddedConfig("test", "node", List.of(new EmbeddedConfig.Peer(name, key,
                at == null ? null : new HostPort("localhost", at.address().getPort()))));
    }

    private static byte[] packet(Identity from, Identity to) {
        return packet(from, EmbeddedConfig.addresses(to.publicKey()).getFirst());
    }

    private static byte[] packet(Identity from, IpAddress to) {
        return ByteBuffer.allocate(24).put((byte) 0x45).put((byte) 0).putShort((short) 24).putInt(0).put((byte) 64)
                .put((byte) 253).putShort((short) 0)
                .put(EmbeddedConfig.addresses(from.publicKey()).getFirst().toInetAddress().getAddress())
                .put(to.bytes())
                .putInt(42).array();
    }

    private byte @Nullable [] send(EmbeddedNode by, Identity from, Identity to, int attempts) throws Exception {
        return send(by, packet(from, to), attempts);
    }

    private byte @Nullable [] send(EmbeddedNode by, byte[] packet, int attempts) throws Exception {
        byte[] arrived = null;
        for (int i = 0; i < attempts && arrived == null; i++) {
            assertThat(by.send(packet.clone())).isTrue();
            arrived = received.poll(100, TimeUnit.MILLISECONDS);
        }
        return arrived;
    }

    @Test
    @Tag("slow")
    void packetsOfTrustedPeersArriveAlsoWhenTheListenerFails() throws Exception {
        try (EmbeddedNode a = EmbeddedNode.start(alpha, trusting("beta", beta.publicKey(), null), ANY_PORT, _ -> {});
                EmbeddedNode b = EmbeddedNode.start(beta, trusting("alpha", alpha.publicKey(), a), ANY_PORT, packet -> {
                    received.add(packet);
                    throw new IllegalStateException("a defect of the program");
                })) {
            for (int i = 0; i < 3; i++) {
                assertThat(send(a, alpha, beta, 100)).isEqualTo(packet(alpha, beta));
            }
            EmbeddedSnapshot now = b.snapshot();
            assertThat(now.packetsReceived()).isGreaterThanOrEqualTo(3);
            assertThat(now.peers()).singleElement().matches(peer -> peer.hasSession());

            b.apply(new EmbeddedConfig("test", "beta", List.of()));
            assertThat(b.snapshot().peers()).isEmpty();
            received.clear();
            assertThat(send(a, alpha, beta, 5)).as("trusted no more").isNull();
        }
    }

    @Test
    void programGetsOnlyPacketsToItsOwnAddressesAndClaims() throws Exception {
        List<EmbeddedConfig.Peer> peers = List.of(new EmbeddedConfig.Peer("alpha", alpha.publicKey(), null));
        for (List<Prefix> claims : List.of(List.<Prefix>of(), List.of(CAMERAS))) {
            received.clear();
            try (EmbeddedNode b = EmbeddedNode.start(beta, new EmbeddedConfig("test", "beta", peers, claims), ANY_PORT,
                    received::add);
                    WireGuardDevice a = new WireGuardDevice(alpha, beta.publicKey(), b.address())) {
                List<byte[]> expected = new ArrayList<>();
                for (String to : List.of("10.99.255.254", "192.168.1.1", "198.51.100.7", "192.168.7.9")) {
                    IpAddress address = IpAddress.parse(to).orThrow();
                    a.send(packet(alpha, address));
                    if (claims.stream().anyMatch(claim -> claim.contains(address))) {
                        expected.add(packet(alpha, address));
                    }
                }
                a.send(packet(alpha, beta));
                expected.add(packet(alpha, beta));
                for (byte[] packet : expected) {
                    assertThat(received.poll(10, TimeUnit.SECONDS)).isEqualTo(packet);
                }
                assertThat(b.snapshot().dropped()).containsEntry(DropReason.UNAUTHORIZED_DESTINATION,
                        5L - expected.size());
            }
        }
    }

    @Test
    @Tag("slow")
    void programCanForwardPacketsToANetworkThatItClaims() throws Exception {
        List<Prefix> owned = new ArrayList<>(List.of(CAMERAS));
        EmbeddedConfig.addresses(beta.publicKey()).forEach(address -> owned.add(Prefix.host(address)));
        try (EmbeddedNode b = EmbeddedNode.start(beta, new EmbeddedConfig("test", "beta",
                List.of(new EmbeddedConfig.Peer("alpha", alpha.publicKey(), null)), List.of(CAMERAS)), ANY_PORT,
                received::add);
                EmbeddedNode a = EmbeddedNode.start(alpha, new EmbeddedConfig("test", "alpha",
                        List.of(new EmbeddedConfig.Peer("beta", beta.publicKey(), owned,
                                new HostPort("localhost", b.address().getPort()), false))),
                        ANY_PORT, _ -> {})) {
            byte[] packet = packet(alpha, IpAddress.parse("192.168.7.9").orThrow());
            assertThat(send(a, packet, 100)).isEqualTo(packet);
        }
    }

    @Test
    void whatCannotBeIsRefusedBeforeTheNodeHearsOfIt() throws IOException {
        EmbeddedConfig itself = trusting("alpha", alpha.publicKey(), null);
        try (EmbeddedNode node = EmbeddedNode.start(alpha, trusting("beta", beta.publicKey(), null), ANY_PORT,
                _ -> {})) {
            assertThatThrownBy(() -> node.apply(itself)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> new EmbeddedConfig("test", "Alpha!", List.of()))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThat(node.snapshot().peers()).hasSize(1);
        }
    }

    @Test
    void closedNodeTakesNothingAndGivesItsPortBack() throws IOException {
        EmbeddedNode node = EmbeddedNode.start(alpha, trusting("beta", beta.publicKey(), null), ANY_PORT, _ -> {});
        InetSocketAddress at = node.address();
        assertThatThrownBy(
                () -> EmbeddedNode.start(beta, trusting("alpha", alpha.publicKey(), null), at, _ -> {}).close())
                .isInstanceOf(IOException.class);

        node.close();

        assertThat(node.send(packet(alpha, beta))).isFalse();
        assertThatThrownBy(node::snapshot).isInstanceOf(IllegalStateException.class);
        EmbeddedNode.start(beta, trusting("alpha", alpha.publicKey(), null), at, _ -> {}).close();
    }

    @Test
    @Tag("long")
    void exampleRuns() throws Exception {
        Path example = Path.of("docs/examples/embed/ThreeNodes.java");
        Path file = Files.exists(example) ? example : Path.of("..").resolve(example);
        Process program = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")), file.toString())
                .redirectErrorStream(true).start();

        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(program.waitFor()).as(output).isZero();
        assertThat(output).contains("alpha received greetings from beta", "alpha received greetings from gamma",
                "beta received greetings from alpha", "beta received greetings from gamma",
                "gamma received greetings from alpha", "gamma received greetings from beta");
    }
}
