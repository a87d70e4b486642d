package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** {@link KernelFilterIT} sends packets through such rules. */
final class KernelRulesTest {
    @Test
    void textHasAllThatPeersMaySend() {
        TunnelKey beta = Identity.generate(new SplittableRandom(1)).publicKey().tunnelKey();
        String text = new KernelRules("mesh0k", 7, 6, 51_822, List.of(IpAddress.parse("10.99.1.1").orThrow()),
                List.of(Prefix.parse("10.99.1.1/32").orThrow(), Prefix.parse("192.168.5.0/24").orThrow()),
                Map.of(Prefix.parse("10.99.2.0/24").orThrow(), Set.of(beta))).text(0x1234);

        assertThat(text).startsWith("""
                table inet meshd_mesh0k
                delete table inet meshd_mesh0k
                table inet meshd_mesh0k {
                    set open_0000000000001234 {
                        typeof meta mark; size 64; flags dynamic,timeout; timeout 5s; elements = { 0x0 }
                    }
                """).contains("""
                    chain from_peers {
                        meta mark & 0x0 != @open_0000000000001234 drop
                        ip daddr != { 10.99.1.1/32, 192.168.5.0/24 } drop
                        meta nfproto ipv6 drop
                        ip option lsrr exists drop
                        ip option ssrr exists drop
                        rt seg-left != 0 drop
                        icmp type { 4, 5, 9, 10 } drop
                        icmpv6 type 133-138 drop
                        icmp type { 3, 11, 12 } goto errors4
                        icmpv6 type 0-127 goto errors6
                    }
                    chain receivers4 {
                        ip daddr . @th,160,32 { 10.99.1.1/32 . 0x0a630101/32 } accept
                        ip daddr { 10.99.1.1/32 } drop
                        ip daddr . @th,160,32 { 192.168.5.0/24 . 0xc0a80500/24 } accept
                        drop
                    }
                    chain peer4_1 {
                        @th,192,32 { 0x0a630200/24 } goto receivers4
                        drop
                    }
                    map senders4 { typeof ip saddr : verdict; flags interval; \
                elements = { 10.99.2.0/24 : goto peer4_1 }; }
                    chain errors4 {
                        ip saddr vmap @senders4
                        drop
                    }
                """.indent(0));
    }
}
