package io.meshd.protocol.services;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.status.Platform;
import io.meshd.testing.TestSeeds;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AdvertisementTest {

    private static final WakeTarget TARGET = new WakeTarget(true, false, List.of(0xee01_0203_04f5L, 2L, 3L, 4L),
            Prefix.parse("192.168.1.0/24").orThrow(), 7);

    private static final Advertisement FULL = new Advertisement(TARGET,
            Stream.of("10.42.1.1", "fd00::1").map(text -> IpAddress.parse(text).orThrow()).toList(),
            new AdvertisedSites(IntStream.rangeClosed(1, AdvertisedSites.MAX)
                    .mapToObj(
                            port -> new AdvertisedSites.Site(AdvertisedSites.hash("site" + port), port, port % 4 == 0))
                    .toList()));

    private final SplittableRandom random = TestSeeds.random(1);
    private final Identity identity = Identity.generate(random);

    private NodeRecord record(Bytes extension) {
        return NodeRecord.sign(identity, 1, 1, "nas", "default", 0, 1_420, List.of(), List.of(), extension);
    }

    @Test
    void theMagicPacketHasTheAddressAsOnTheCable() {
        assertThat(HexFormat.of().formatHex(WakeTarget.magicPacket(TARGET.cards().getFirst())))
                .isEqualTo("ff".repeat(6) + "ee01020304f5".repeat(16));
    }

    @Test
    void allSitesFitBesideTheOtherFields() {
        NodeRecord record = record(FULL.after(RecordExtension.with(
                RecordExtension.of(new HostPort("relay.example.org", 443), 51_820), RecordExtension.Release.UNTOLD,
                Platform.UNKNOWN)));

        assertThat(WakeTarget.of(record)).isEqualTo(TARGET);
        assertThat(Advertisement.addressesIn(record)).isEqualTo(FULL.addresses());
        assertThat(AdvertisedSites.of(record)).isEqualTo(FULL.sites());
        assertThat(FULL.sites().named("site7").port()).isEqualTo(7);
        assertThat(FULL.sites().named("other")).isNull();
    }

    @Test
    void damagedFieldsAreHarmless() {
        for (int round = 0; round < 500; round++) {
            byte[] fields = FULL.after(Bytes.EMPTY).toArray();
            fields[random.nextInt(fields.length)] = (byte) random.nextInt(random.nextBoolean() ? 40 : 256);
            NodeRecord record = record(Bytes.copyOf(fields));

            assertThat(Objects.requireNonNullElse(WakeTarget.of(record), TARGET).cards()).hasSizeBetween(1,
                    WakeTarget.CARDS_MAX);
            assertThat(AdvertisedSites.of(record).all()).hasSizeLessThanOrEqualTo(AdvertisedSites.MAX);
            assertThat(Objects.requireNonNullElse(Advertisement.addressesIn(record), List.of()))
                    .hasSizeLessThanOrEqualTo(NodeRecord.PREFIXES_MAX);
        }
    }
}
