package io.meshd.protocol.services;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.testing.TestSeeds;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AdvertisementTest {

    private static final WakeTarget TARGET = new WakeTarget(true, false, 0xee01_0203_04f5L,
            Prefix.parse("192.168.1.0/24").orThrow(), 7);

    private final SplittableRandom random = TestSeeds.random(1);
    private final Identity identity = Identity.generate(random);

    private NodeRecord record(Bytes extension) {
        return NodeRecord.sign(identity, 1, 1, "nas", "default", 0, 1_420, List.of(), List.of(), extension);
    }

    @Test
    void theMagicPacketHasTheAddressAsOnTheCable() {
        assertThat(HexFormat.of().formatHex(TARGET.magicPacket()))
                .isEqualTo("ff".repeat(6) + "ee01020304f5".repeat(16));
    }

    @Test
    void allSitesFitBesideTheOtherFields() {
        Map<String, Integer> sites = IntStream.rangeClosed(1, Advertisement.SITES_MAX).boxed()
                .collect(Collectors.toMap(port -> "site" + port, port -> port));
        NodeRecord record = record(new Advertisement(TARGET, sites).after(RecordExtension.with(
                RecordExtension.of(new HostPort("relay.example.org", 443), 51_820), RecordExtension.Release.UNTOLD)));

        assertThat(WakeTarget.of(record)).isEqualTo(TARGET);
        sites.forEach((name, port) -> assertThat(Advertisement.port(record, name)).isEqualTo(port));
        assertThat(Advertisement.port(record, "other")).isZero();
    }

    @Test
    void damagedFieldsAreHarmless() {
        for (int round = 0; round < 500; round++) {
            byte[] fields = new Advertisement(TARGET, Map.of("wiki", 443)).after(Bytes.EMPTY).toArray();
            fields[random.nextInt(fields.length)] = (byte) random.nextInt(random.nextBoolean() ? 40 : 256);
            NodeRecord record = record(Bytes.copyOf(fields));

            assertThat(Objects.requireNonNullElse(WakeTarget.of(record), TARGET).magicPacket()).hasSize(102);
            assertThat(Advertisement.port(record, "wiki")).isBetween(0, 65_535);
        }
    }
}
