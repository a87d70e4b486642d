package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.it.NeedsLab;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.PortScan;
import io.meshd.daemon.lab.Waits;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.node.forwarding.OffloadPolicy;
import io.meshd.trust.policy.Ports;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules for the kernel's WireGuard only look at an interface, so a veth pair can stand in for it. */
@NeedsLab
class KernelPolicyIT {
    @AutoClose
    private final Lab lab = Lab.open();
    @AutoClose
    private final PortScan servers = new PortScan();
    private final LabHost nas = lab.host("nas");

    private static List<Prefix> addresses(LabHost host) {
        return Stream.of(host.address(), host.address6()).map(text -> Prefix.host(IpAddress.parse(text).orThrow()))
                .toList();
    }

    private void load(LabHost exempt, Map<LabHost, String> allowed) {
        int index = Integer.parseInt(nas.run("cat", "/sys/class/net/eth0/ifindex").orThrow().out().strip());
        nas.nft("table inet meshd\ndelete table inet meshd\n" + KernelPolicy.text("meshd", index,
                new OffloadPolicy(addresses(nas), addresses(exempt), allowed.entrySet().stream()
                        .map(one -> new OffloadPolicy.Rule(addresses(one.getKey()), addresses(nas),
                                Ports.parse(one.getValue()).orThrow()))
                        .toList())));
    }

    private void assertOpen(LabHost from, LabHost to, String... ports) {
        for (String address : List.of(to.address(), to.address6())) {
            assertThat(PortScan.open(from, address)).as("%s to %s", from.name(), address)
                    .containsExactlyInAnyOrder(ports);
        }
    }

    @Test
    @Tag("story")
    void nftablesLetsThroughWhatTheRulesAllow() throws IOException {
        LabHost anna = lab.host("anna");
        LabHost bob = lab.host("bob");
        LabHost guest = lab.host("guest");
        String[] all = PortScan.PORTS.toArray(String[]::new);
        servers.serve(nas);
        servers.serve(bob);
        // A tunnel has no neighbour discovery, which the rules would refuse.
        for (LabHost host : List.of(anna, bob, guest)) {
            Waits.await(Duration.ofSeconds(10), () -> assertThat(host.ping(nas.address6()).status()).isZero());
            for (List<LabHost> pair : List.of(List.of(host, nas), List.of(nas, host))) {
                pair.getFirst()
                        .run("ip", "neigh", "change", pair.getLast().address6(), "dev", "eth0", "nud", "permanent")
                        .orThrow();
            }
        }

        load(guest, Map.of(anna, "tcp/20-25,icmp,other", bob, "udp,tcp/631"));
        assertOpen(anna, nas, "tcp/22");
        assertOpen(bob, nas, "tcp/631", "udp/443");
        assertOpen(guest, nas, all);
        assertOpen(nas, bob, all);
        assertThat(Stream.of(anna, bob).map(host -> host.ping(nas.address()).status() == 0)).containsExactly(true,
                false);

        load(guest, Map.of(anna, "all"));
        assertOpen(anna, nas, all);
        assertOpen(bob, nas);
    }
}
