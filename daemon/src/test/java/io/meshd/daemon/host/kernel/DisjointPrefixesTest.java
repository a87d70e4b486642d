package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.testing.TestSeeds;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class DisjointPrefixesTest {
    private static Prefix prefix(String text) {
        return Prefix.parse(text).orThrow();
    }

    @Test
    void prefixInsideAnotherDividesIt() {
        assertThat(KernelRules.DisjointPrefixes.of(Map.of(prefix("10.0.0.0/30"), "a", prefix("10.0.0.2/32"), "b",
                prefix("10.0.1.0/24"), "a")))
                .containsExactlyInAnyOrderEntriesOf(Map.of(prefix("10.0.0.0/31"), "a", prefix("10.0.0.2/32"), "b",
                        prefix("10.0.0.3/32"), "a", prefix("10.0.1.0/24"), "a"));
        assertThat(KernelRules.DisjointPrefixes.of(Map.of(prefix("2001:db8::/62"), 1, prefix("2001:db8:0:3::/64"), 2)))
                .containsExactlyInAnyOrderEntriesOf(Map.of(prefix("2001:db8::/63"), 1, prefix("2001:db8:0:2::/64"), 1,
                        prefix("2001:db8:0:3::/64"), 2));
    }

    /** Against the definition: each address has the value of the longest prefix that contains it. */
    @Test
    void everyAddressKeepsItsValue() {
        SplittableRandom random = TestSeeds.random(5);
        for (int run = 0; run < 300; run++) {
            Map<Prefix, Integer> table = new HashMap<>();
            for (int number = 0; number < random.nextInt(1, 12); number++) {
                int length = random.nextInt(8, 33);
                table.put(Prefix.around(address(random), length), number);
            }
            Map<Prefix, Integer> parts = KernelRules.DisjointPrefixes.of(table);
            for (int look = 0; look < 50; look++) {
                IpAddress address = address(random);
                List<Integer> found = parts.entrySet().stream().filter(part -> part.getKey().contains(address))
                        .map(Map.Entry::getValue).toList();
                assertThat(found).as(address + " in " + table).isEqualTo(table.entrySet().stream()
                        .filter(entry -> entry.getKey().contains(address))
                        .max(Comparator.comparingInt(entry -> entry.getKey().length())).map(Map.Entry::getValue)
                        .stream()
                        .toList());
            }
        }
    }

    /** Few distinct addresses, so that many prefixes contain each other. */
    private static IpAddress address(SplittableRandom random) {
        return new IpAddress(false, 0, 0x0a00_0000L | random.nextInt(4) << 16 | random.nextInt(8));
    }
}
