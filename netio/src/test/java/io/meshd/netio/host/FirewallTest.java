package io.meshd.netio.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FirewallTest {
    @Test
    void anNftWithoutTypeofGetsItsTableToo() {
        List<String> loaded = new ArrayList<>();
        Firewall firewall = new Firewall(rules -> {
            if (rules.contains("typeof")) {
                return "nft: /dev/stdin:4:24-29: Error: syntax error, unexpected string";
            }
            loaded.add(rules);
            return "";
        }, _ -> false);

        assertThat(firewall.keep(new Firewall.Table("inet", "meshd", "chain own { }\n"))).isEmpty();
        assertThat(loaded).singleElement().asString().contains("type mark;", "chain own");
    }
}
