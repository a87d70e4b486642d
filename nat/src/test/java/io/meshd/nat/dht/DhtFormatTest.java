package io.meshd.nat.dht;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.WireWriter;
import io.meshd.testing.Property;
import io.meshd.testing.TestSeeds;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The formats of the DHT against the vectors in BEP 42 and BEP 44, and against hostile bytes. */
class DhtFormatTest {
    private static final InetSocketAddress NODE = at("198.51.100.7:6881");

    private static Bytes hex(String digits) {
        return Bytes.copyOf(HexFormat.of().parseHex(digits));
    }

    private static InetSocketAddress at(String text) {
        return Objects.requireNonNull(HostPort.parseEndpoint(text));
    }

    @Test
    void itemOfBep44HasItsTargetAndSignature() {
        PublicKey key = PublicKey.of(hex("77ff84905a91936367c01360803104f92432fcd904a43511876df5cdf3e7e548").toArray());
        Bytes value = Bytes.copyOf("Hello World!".getBytes(UTF_8));
        Bytes signature = hex("305ac8aeb6c9c151fa120f120ea2cfb923564e11552d06a5d856091e5e853cff"
                + "1260d3f39e4999684aa92eb73ffd136e6f4f3ecbfda0ce53a1608ecd7ae21f01");

        assertThat(MutableItem.target(key).bytes()).isEqualTo(hex("4a533d47ec9c7d95b1ad75f576cffc641853b750"));
        assertThat(new MutableItem(key, 1, value, signature).verify()).isTrue();
        assertThat(new MutableItem(key, 2, value, signature).verify()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"124.31.75.21, 5fbfbff10c5d6a4ec8a88e4c6ab4c28b95eee401",
            "21.75.31.124, 5a3ce9c14e7a08645677bbd1cfe7d8f956d53256",
            "65.23.51.170, a5d43220bc8f112a3d426c84764f8c2a1150e616",
            "84.124.73.14, 1b0321dd1bb1fe518101ceef99462b947a01ff41",
            "43.213.53.83, e56f6cbf5b7c4be0237986d5243b87aa6d51305a"})
    void idsOfBep42FitOnlyTheirAddresses(String address, String id) {
        assertThat(new NodeId(hex(id)).fits(at(address + ":6881").getAddress())).isTrue();
        assertThat(new NodeId(hex(id)).fits(NODE.getAddress())).isFalse();
    }

    private static byte[] compact(InetSocketAddress at) {
        byte[] address = at.getAddress().getAddress();
        return ByteBuffer.allocate(address.length + 2).put(address).putShort((short) at.getPort()).array();
    }

    private static byte[] answer(MutableItem item, InetSocketAddress... nodes) {
        WireWriter named = new WireWriter(64);
        Stream.of(nodes).forEach(node -> named.array(new byte[NodeId.BYTES]).array(compact(node)));
        return Bencode.encode(Map.of("t", "abcd", "y", "r", "ip", Bytes.copyOf(compact(NODE)), "r",
                Map.of("id", Bytes.copyOf(new byte[NodeId.BYTES]), "nodes", Bytes.copyOf(named.toArray()), "token",
                        "tok",
                        "seq", item.sequence(), "v", item.value(), "sig", item.signature())));
    }

    @Test
    void nodesAtPrivateAddressesAndLowPortsAreNeverAsked() {
        SplittableRandom random = new SplittableRandom(1);
        MutableItem item = new SlotKey(SlotSecret.generate(random), 1).item(1, List.of(), false, random);
        byte[] answer = answer(item, at("10.0.0.1:6881"), at("127.0.0.1:6881"), at("169.254.0.9:6881"),
                at("100.64.0.1:6881"), at("224.0.0.251:5353"), at("255.255.255.255:6881"), at("198.51.100.7:53"), NODE);

        assertThat(Objects.requireNonNull(Krpc.decode(answer, false)).nodes()).extracting(DhtNode::at)
                .containsExactly(NODE);
    }

    @Test
    void changedAnswersAreDroppedOrHaveTheSameEntries() {
        SplittableRandom seeded = TestSeeds.random(2);
        SlotKey key = new SlotKey(SlotSecret.generate(seeded), 1);
        List<Bytes> entries = List.of(hex("0102"), hex("03"));
        byte[] answer = answer(key.item(7, entries, false, seeded), NODE);
        assertThat(key.entries(Objects.requireNonNull(Krpc.decode(answer, false)))).isEqualTo(entries);

        Property.forAll(5_000, random -> {
            byte[] changed = random.nextInt(8) == 0 ? Property.bytes(random, 2_000) : Property.mutated(random, answer);
            Krpc.Reply reply = Krpc.decode(changed, random.nextInt(4) == 0);
            List<Bytes> read = reply == null ? null : key.entries(reply);
            if (read != null) {
                assertThat(read).isEqualTo(entries);
                assertThat(reply.sequence()).isEqualTo(7);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "d", "de0", "d1:ai1", "d1:a-1:e", "d1:a99999999999999999999:e", "d1:a2147483648:xe",
            "d1:allllllleeeeeeee", "di1ei1ee", "le", "d1:aiee"})
    void malformedBencodingIsRefused(String text) {
        assertThat(Bencode.decode(text.getBytes(UTF_8))).isNull();
    }

    @Test
    void valuesHaveOneLengthAndEachDayAnotherKey() {
        SplittableRandom random = new SplittableRandom(3);
        SlotSecret secret = SlotSecret.generate(random);
        MutableItem empty = new SlotKey(secret, 1).item(1, List.of(), false, random);
        MutableItem full = new SlotKey(secret, 2).item(1, List.of(Bytes.copyOf(new byte[500])), false, random);

        assertThat(full.value().length()).isEqualTo(empty.value().length());
        assertThat(full.key()).isNotEqualTo(empty.key());
    }
}
