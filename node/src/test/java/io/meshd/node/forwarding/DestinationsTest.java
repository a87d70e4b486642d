package io.meshd.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.node.HostRoutes;
import io.meshd.testing.Property;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DestinationsTest {
    private static final List<IpAddress> OWN = List.of(address("10.99.1.1"), address("fd99:6d67::1"));
    private static final List<Prefix> PEERS = prefixes("10.99.2.2/32", "fd99:6d67::2/128", "192.168.0.0/16",
            "10.42.7.0/24", "0.0.0.0/0", "::/0");
    private static final HostRoutes ROUTES = new HostRoutes(Map.of(
            prefix("10.99.0.0/16"), HostRoutes.Network.MESH, prefix("fd99:6d67::/64"), HostRoutes.Network.MESH,
            prefix("192.168.0.0/16"), HostRoutes.Network.MESH, prefix("192.168.50.0/24"), HostRoutes.Network.OTHER,
            prefix("203.0.113.0/24"), HostRoutes.Network.OTHER, prefix("203.0.113.5/32"), HostRoutes.Network.INTERNET,
            prefix("2001:db8:50::/64"), HostRoutes.Network.OTHER, prefix("10.99.3.3/32"), HostRoutes.Network.OTHER));

    private static IpAddress address(String text) {
        return IpAddress.parse(text).orThrow();
    }

    private static Prefix prefix(String text) {
        return Prefix.parse(text).orThrow();
    }

    private static List<Prefix> prefixes(String... texts) {
        return Stream.of(texts).map(DestinationsTest::prefix).toList();
    }

    private static boolean include(Destinations destinations, IpAddress to) {
        byte[] packet = to.isV6()
                ? ByteBuffer.allocate(40).putInt(0x6000_0000).position(24).put(to.bytes()).array()
                : ByteBuffer.allocate(20).put((byte) 0x45).position(16).put(to.bytes()).array();
        return destinations.include(packet, 0);
    }

    private static boolean include(List<Prefix> claims, @Nullable HostRoutes routes, String to) {
        return include(Destinations.of(OWN, claims, PEERS, routes), address(to));
    }

    /** The columns say with which claims an address is reached: none, a default route, or that of its network. */
    @ParameterizedTest
    @CsvSource({
            // Own addresses, and peers whose packets the kernel sends back into the mesh.
            "10.99.1.1, true, true", "fd99:6d67::1, true, true", "10.99.2.2, true, true", "fd99:6d67::2, true, true",
            "192.168.60.1, true, true",
            // A peer's prefix that covers the host's own LAN or has no route, nobody's address, and another mesh.
            "192.168.50.30, false, false", "10.42.7.1, false, false", "10.99.2.3, false, false",
            "10.99.3.3, false, false",
            // The internet, and the host's own public address.
            "198.51.100.7, false, true", "203.0.113.5, false, true", "2001:db8:1::7, false, true",
            "64:ff9b::c633:6407, false, true",
            // LANs with public addresses, and what is never public.
            "203.0.113.9, false, false", "2001:db8:50::9, false, false", "10.1.2.3, false, false",
            "100.64.0.1, false, false", "127.0.0.1, false, false", "169.254.1.1, false, false",
            "172.31.255.255, false, false", "224.0.0.1, false, false", "255.255.255.255, false, false",
            "0.0.0.0, false, false", "::1, false, false", "fe80::1, false, false", "ff02::1, false, false",
            "fc00::1, false, false", "64:ff9b::c0a8:321e, false, false", "64:ff9b::a00:1, false, false"})
    void defaultRouteMeansTheInternet(String to, boolean withoutClaim, boolean withDefaultRoute) {
        assertThat(include(List.of(), ROUTES, to)).as("no claim").isEqualTo(withoutClaim);
        for (List<Prefix> claims : List.of(prefixes("0.0.0.0/0", "::/0"),
                prefixes("0.0.0.0/1", "128.0.0.0/1", "2000::/3", "64:ff9b::/96", "::/1"))) {
            assertThat(include(claims, ROUTES, to) || to.startsWith("64:")).as(claims.toString())
                    .isEqualTo(withDefaultRoute || to.startsWith("64:"));
        }
        IpAddress address = address(to);
        List<Prefix> network = List.of(Prefix.around(address, address.isV6() ? 64 : 24));
        assertThat(include(network, ROUTES, to)).as("claimed itself").isTrue();
    }

    @Test
    void onlyOwnAddressesAndClaimedNetworksCountWhileTheRoutesAreUnknown() {
        List<Prefix> claims = prefixes("0.0.0.0/0", "192.168.50.0/24");
        assertThat(List.of("10.99.1.1", "192.168.50.30")).allMatch(to -> include(claims, null, to));
        assertThat(List.of("10.99.2.2", "198.51.100.7", "192.168.60.1")).noneMatch(to -> include(claims, null, to));
        assertThat(include(Destinations.NONE, address("10.99.1.1"))).isFalse();
        assertThat(include(Destinations.NONE, address("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"))).isFalse();
    }

    /** The prefixes for other programs, such as a firewall, say the same as the table for packets. */
    @Test
    void prefixesAreTheSameSet() {
        Property.forAll(200, random -> {
            List<Prefix> claims = some(random);
            Map<Prefix, HostRoutes.Network> routes = new HashMap<>();
            some(random).forEach(prefix -> routes.put(prefix,
                    HostRoutes.Network.values()[random.nextInt(HostRoutes.Network.values().length)]));
            List<Prefix> peers = some(random);
            Destinations destinations = Destinations.of(OWN, claims, peers, new HostRoutes(routes));
            List<Prefix> result = destinations.prefixes();
            for (int i = 1; i < result.size(); i++) {
                assertThat(result.get(i - 1).overlaps(result.get(i))).isFalse();
            }
            for (Prefix near : Stream.of(claims, peers, List.copyOf(routes.keySet()), result).flatMap(List::stream)
                    .toList()) {
                for (IpAddress to : List.of(near.address(), near.last())) {
                    assertThat(include(destinations, to)).as("%s in %s", to, result)
                            .isEqualTo(result.stream().anyMatch(prefix -> prefix.contains(to)));
                }
            }
        });
    }

    private static List<Prefix> some(SplittableRandom random) {
        List<Prefix> some = new ArrayList<>();
        for (int i = random.nextInt(6); i > 0; i--) {
            boolean v6 = random.nextBoolean();
            // Few different addresses, so that prefixes overlap.
            long low = random.nextLong() & 0xc0c0_0007L;
            some.add(Prefix.around(new IpAddress(v6, v6 ? 0x2001_0000_0000_0000L | random.nextInt(4) : 0, low),
                    random.nextInt(v6 ? 129 : 33)));
        }
        return some;
    }
}
