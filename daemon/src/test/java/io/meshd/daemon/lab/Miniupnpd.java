package io.meshd.daemon.lab;

import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs miniupnpd on a router. It maps ports for hosts behind the router by NAT-PMP, PCP or UPnP-IGD, as many home
 * routers do.
 *
 * <p>It refuses to map ports if its outside address is not public. Addresses for documentation and benchmarks do not
 * count as public.
 */
@Needs("miniupnpd")
public final class Miniupnpd {
    private static final String PROGRAM = "miniupnpd";
    /** The chains into which miniupnpd writes its mappings. The router itself does the filtering. */
    private static final String CHAINS = """
            table inet home {
                chain mapped { }
                chain premapped { }
                chain prerouting {
                    type nat hook prerouting priority -100;
                    jump premapped
                }
                chain postmapped { }
                chain postrouting {
                    type nat hook postrouting priority 100;
                    jump postmapped
                }
            }
            """;

    private final LabHost machine;
    private @Nullable Process daemon;

    /**
     * Configures miniupnpd, but does not start it.
     *
     * @param wan       the interface with the outside address
     * @param range     the addresses inside, whose interface is {@code lan0}
     * @param protocols lines for its configuration that enable the protocols
     */
    public Miniupnpd(LabHost machine, String wan, String range, String protocols) {
        this.machine = machine;
        machine.nft(CHAINS);
        try {
            Files.writeString(Path.of(file("miniupnpd.conf")), """
                    ext_ifname=%s
                    listening_ip=lan0
                    http_port=0
                    secure_mode=yes
                    system_uptime=no
                    upnp_table_name=home
                    upnp_nat_table_name=home
                    upnp_forward_chain=mapped
                    upnp_nat_chain=premapped
                    upnp_nat_postrouting_chain=postmapped
                    uuid=4d534844-0000-4000-8000-000000000001
                    allow 1024-65535 %s 1024-65535
                    deny 0-65535 0.0.0.0/0 0-65535
                    %s
                    """.formatted(wan, range, protocols));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String file(String name) {
        return machine.home().resolve(name).toString();
    }

    public void start() {
        daemon = machine.start("miniupnpd.log", PROGRAM, "-d", "-f", file("miniupnpd.conf"), "-P", file("pid"));
    }

    /** Stops miniupnpd and deletes all mappings, as a power failure does. */
    public void cutPower() {
        if (daemon != null) {
            daemon.destroyForcibly();
            try {
                daemon.waitFor(5, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            daemon = null;
        }
        for (String chain : List.of("mapped", "premapped", "postmapped")) {
            machine.run("nft", "flush", "chain", "inet", "home", chain).orThrow();
        }
    }

    /** Whether the router forwards this outside port. */
    public boolean forwards(int port) {
        return machine.run("nft", "list", "chain", "inet", "home", "premapped").orThrow().out()
                .contains("dport " + port);
    }
}
