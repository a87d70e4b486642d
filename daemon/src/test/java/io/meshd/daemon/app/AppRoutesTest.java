package io.meshd.daemon.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.services.Advertisement;
import io.meshd.trust.model.Facts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AppRoutesTest {
    private static List<Prefix> prefixes(String text) {
        return Stream.of(text.split(" ", -1)).filter(one -> !one.isEmpty()).map(one -> Prefix.parse(one).orThrow())
                .toList();
    }

    private static AppRoutes routes(String lans) {
        return new AppRoutes(List.of(), prefixes(lans), AppRoutes.nameServer(OverlayAddresses.DEFAULT, false));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # LANs of the mesh, networks and servers of the laptop, routes
            192.168.1.0/24,                192.168.1.0/24 192.168.1.1/32, 192.168.0.0/23
            192.168.0.0/24 192.168.1.0/24, 192.168.0.0/24,                192.168.0.0/23
            192.168.1.0/24,                192.168.0.0/23,                ''
            10.1.1.0/24,                   10.0.0.0/8,                    ''
            10.1.1.0/24,                   10.5.0.0/24 10.1.0.53/32,      ''
            192.168.0.0/16,                192.168.1.0/24,                192.168.0.0/16
            192.168.1.7/32,                192.168.1.0/24,                ''
            203.0.113.0/24,                '',                            ''
            fd00:1::/64,                   fd00:1::/64,                   fd00:1::/63
            """)
    void routesTakeNeitherTheInternetNorTheOwnNetwork(String lans, String own, String expected) {
        assertThat(routes(lans).wanted(true, prefixes(own))).isEqualTo(prefixes(expected));
        assertThat(routes(lans).wanted(false, prefixes(own))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.0/8, 1", "10.99.53.0/24, 1", "10.3.0.0/24 10.99.53.0/32, 0"})
    void networkInTheRangeOfTheMeshIsNamed(String own, int warnings) {
        AppRoutes routes = new AppRoutes(prefixes("10.99.0.0/16"), List.of(), routes("").nameServer());
        AppCheck check = new AppCheck(routes, false, prefixes(own), address -> !address.equals(routes.nameServer()));
        assertThat(check.isActive()).isTrue();
        assertThat(check.overlaps()).hasSize(warnings);
    }

    @Test
    void laptopThatHasMovedIntoAWiderNetworkIsTold() {
        assertThat(new AppCheck(routes("10.1.1.0/24"), true, prefixes("10.1.0.0/16"), _ -> true).problems())
                .singleElement()
                .asString().contains("10.1.0.0/23, which takes a part of the network");
        assertThat(new AppCheck(routes("10.1.1.0/24"), true, prefixes("10.1.0.0/16"), _ -> false).problems()).isEmpty();
        assertThat(new AppCheck(routes(""), false, prefixes("192.168.8.0/22"), _ -> true).problems())
                .as("the route of a former LAN").hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"10.99.0.0/16, false, 10.99.53.0", "10.7.7.0/24, false, 10.7.7.0", "'', false, 10.99.53.0",
            "fd01::/64, true, fd01::3500"})
    void nameServerIsInTheRange(String ranges, boolean isV6, String expected) {
        assertThat(AppRoutes.nameServer(OverlayAddresses.of(prefixes(ranges)).orThrow(), isV6)).hasToString(expected);
    }

    @Test
    void gatewayWithAnAddressInItsLanGetsARouteOnlyForThatAddress(@TempDir Path directory) throws Exception {
        Home home = Home.at(directory);
        Identity gateway = Identity.generate(new SplittableRandom(1));
        Files.createDirectories(home.operatorTrust());
        Files.writeString(home.operatorTrust().resolve("gate.pub"),
                new Facts(gateway.publicKey(), "gate", prefixes("10.99.1.2/32 192.168.1.0/24"), false, null).entry()
                        .text());
        try (ConfigurationSources sources = new ConfigurationSources(home, new ConfigLoader(home, null, Overrides.NONE),
                () -> Instant.EPOCH)) {
            Advertisement told = Advertisement.NONE.withAddresses(List.of(IpAddress.parse("192.168.1.1").orThrow()));
            sources.peerAddresses().learned(NodeRecord.sign(gateway, 1, 1, "gate", "default", 0, 1_420, List.of(),
                    List.of(), told.after(Bytes.EMPTY)), sources.load());

            AppRoutes routes = AppRoutes.of(sources.load());

            assertThat(routes.wanted(false, List.of())).filteredOn(route -> route.toString().startsWith("192."))
                    .isEqualTo(prefixes("192.168.1.1/32"));
            assertThat(routes.wanted(true, List.of())).containsAll(prefixes("192.168.0.0/23"));
            assertThat(routes.wanted(true, prefixes("192.168.0.0/16")))
                    .noneMatch(route -> route.toString().startsWith("192."));
        }
    }
}
