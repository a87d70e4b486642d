package io.meshd.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.protocol.RecordExtension.Release;
import io.meshd.protocol.status.Platform;
import io.meshd.testing.Property;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecordExtensionTest {
    private static final Identity IDENTITY = Identity.generate(new SplittableRandom(1));

    private static NodeRecord record(Bytes extension) {
        return NodeRecord.sign(IDENTITY, 1, 1, "relay", "default", 0, 1_420, List.of(), List.of(), extension);
    }

    @Test
    void placeIsReadAsItWasWritten() {
        for (String text : new String[]{"relay.example:443", "198.51.100.10:443", "[2001:db8::1]:8443"}) {
            HostPort place = HostPort.parse(text).orThrow();
            NodeRecord record = record(RecordExtension.of(place, 0));

            assertThat(RecordExtension.streamPlace(record)).isEqualTo(place);
            assertThat(record.verify()).isTrue();
        }
        assertThat(RecordExtension.of(null, 0)).isEqualTo(Bytes.EMPTY);
        assertThat(RecordExtension.streamPlace(record(Bytes.EMPTY))).isNull();
    }

    @Test
    void theVersionFollowsTheOtherFieldsAndDisplacesNone() {
        Release release = Release.parse("0.12.3+20261226093000.g1835ff9.modified");
        Platform platform = Platform.of("Mac OS X", "aarch64", true);
        NodeRecord record = record(RecordExtension.with(RecordExtension.of(null, 51_822), release, platform));

        assertThat(RecordExtension.release(record)).isEqualTo(release).hasToString("0.12.3+20261226093000");
        assertThat(RecordExtension.kernelPort(record)).isEqualTo(51_822);
        assertThat(RecordExtension.release(record(Bytes.EMPTY))).isNull();
        Bytes full = Bytes.copyOf(new byte[250]);
        assertThat(RecordExtension.platform(record)).isEqualTo(platform).extracting(Platform::text)
                .isEqualTo("macOS arm64");
        assertThat(RecordExtension.with(full, release, platform)).isEqualTo(full);
    }

    @ParameterizedTest
    @CsvSource({"0.9.0, 0.10.0, true", "0.2.0+20261226093000.g1, 0.2.0+20261226093001.g0, true",
            "0.2.0+20271226093000.g1, 0.2.1, true", "0.2.0, 0.2.0+20261226093000.g1, false", "unknown, 0.2.0, false"})
    void versionsAreComparedByNumbersAndThenByTime(String one, String other, boolean isOlder) {
        assertThat(Release.parse(one).isOlderThan(Release.parse(other))).isEqualTo(isOlder);
        assertThat(Release.parse(other).isOlderThan(Release.parse(one))).isFalse();
    }

    @Test
    void portOfTheKernelStandsBesideThePlace() {
        HostPort place = new HostPort("relay.example", 443);
        for (NodeRecord record : new NodeRecord[]{record(RecordExtension.of(place, 51_822)),
                record(RecordExtension.of(null, 51_822))}) {
            assertThat(RecordExtension.kernelPort(record)).isEqualTo(51_822);
        }
        assertThat(RecordExtension.streamPlace(record(RecordExtension.of(place, 51_822)))).isEqualTo(place);
        assertThat(RecordExtension.kernelPort(record(RecordExtension.of(place, 0)))).isZero();
    }

    @Test
    void whatARouterMapsToTheKernelIsReadAsItWasWritten() {
        for (String host : new String[]{"198.51.100.10", "2001:db8::1"}) {
            InetSocketAddress place = new InetSocketAddress(IpAddress.parse(host).orThrow().toInetAddress(), 40_001);
            NodeRecord record = record(RecordExtension.of(null, 51_822, place));
            assertThat(RecordExtension.kernelMapped(record)).isEqualTo(place);
            assertThat(RecordExtension.kernelPort(record)).isEqualTo(51_822);
        }
        assertThat(RecordExtension.kernelMapped(record(RecordExtension.of(null, 51_822)))).isNull();
        InetSocketAddress nowhere = new InetSocketAddress(IpAddress.parse("224.0.0.1").orThrow().toInetAddress(), 1);
        assertThat(RecordExtension.kernelMapped(record(RecordExtension.of(null, 51_822, nowhere)))).isNull();
    }

    @Test
    void fieldsOfLaterVersionsAreSkipped() {
        byte[] place = RecordExtension.of(new HostPort("relay.example", 443), 0).toArray();
        byte[] later = new byte[4 + place.length];
        later[0] = 77;
        later[1] = 2;
        System.arraycopy(place, 0, later, 4, place.length);

        assertThat(RecordExtension.streamPlace(record(Bytes.copyOf(later)))).hasToString("relay.example:443");
    }

    @Test
    void nonsenseIsNoPlace() {
        byte[] place = RecordExtension.of(new HostPort("relay.example", 443), 51_822,
                new InetSocketAddress(IpAddress.parse("198.51.100.10").orThrow().toInetAddress(), 40_001)).toArray();
        Property.forAll(2_000, random -> {
            byte[] bytes = Property.mutated(random, place);
            NodeRecord record = new NodeRecord(IDENTITY.publicKey(), 1, 1, "relay", "default", 1, 0, 0, 1_420,
                    List.of(),
                    List.of(), Bytes.copyOf(bytes), Bytes.copyOf(new byte[Identity.SIGNATURE_BYTES]));
            HostPort read = RecordExtension.streamPlace(record);
            assertThat(read == null || read.port() > 0).isTrue();
            InetSocketAddress mapped = RecordExtension.kernelMapped(record);
            assertThat(mapped == null || mapped.getPort() > 0).isTrue();
        });
    }
}
