package io.meshd.netio.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JdkNetworkTablesTest {
    @ParameterizedTest
    @CsvSource({"192.168.5.77, 26, 0.0.0.0/0 via 192.168.5.65 dev #2", "192.168.5.1, 24, 0.0.0.0/0 dev #2",
            "10.0.0.2, 32, 0.0.0.0/0 dev #2", "203.0.113.9, 24, 0.0.0.0/0 dev #2"})
    void guessesARouterOnlyInAPrivateNetwork(String address, int length, String route) {
        InetAddress own = InetAddress.ofLiteral(address);
        List<LocalAddress> all = List.of(new LocalAddress(InetAddress.ofLiteral("172.17.0.2"), 16, 3, 0),
                new LocalAddress(own, length, 2, 0));
        assertThat(JdkNetworkTables.routes(all, List.of(own))).filteredOn(Route::isDefault).singleElement()
                .hasToString(route);
    }
}
