package io.meshd.daemon.host.gateway;

import static io.meshd.daemon.model.LinuxModel.prefix;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.GatewayConfig;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.model.HostStory;
import io.meshd.daemon.model.LinuxModel;
import io.meshd.identity.Prefix;
import io.meshd.netio.firewall.FirewallListing;
import io.meshd.netio.firewall.HostFirewall;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A gateway on a host whose iptables drops forwarded packets, as with Docker or ufw. */
@Tag("slow")
final class GatewayStoriesTest {
    private static final List<Prefix> NETWORKS = List.of(prefix("192.168.7.0/24"), prefix("0.0.0.0/0"),
            prefix("fd07::/64"));
    private static final String TABLE = "inet " + GatewayRules.name(LinuxModel.MESH);
    private static final String OTHERS_RULE = "-i docker0 -j ACCEPT";

    static LongStream seeds() {
        return TestSeeds.of(40, 242175523);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void forwardingConvergesAndNeverExceedsTheRules(long seed, @TempDir Path directory) {
        new Story(seed, directory).run();
    }

    private static final class Story extends HostStory implements HostFirewall.Programs {
        /** The chain FORWARD of iptables, whose policy is DROP. */
        private final List<String> chain = new ArrayList<>(List.of(OTHERS_RULE));
        private final Map<String, Integer> othersSettings = new TreeMap<>(host.sysctls.values);
        private @Nullable GatewayService service;
        private List<Prefix> networks = List.of();
        /** The interfaces that forward without rules, because another program has flushed these. */
        private final Set<String> unguarded = new HashSet<>();

        Story(long seed, Path directory) {
            super(seed, directory);
            host.nftables.bodies.put("ip filter", "of iptables");
        }

        @Override
        public FirewallListing listing() throws IOException {
            String problem = host.program("iptables-save", () -> "");
            if (!problem.isEmpty()) {
                throw new IOException(problem);
            }
            return new FirewallListing("", chain.stream().map(rule -> "-A FORWARD " + rule + "\n")
                    .collect(Collectors.joining("", "*filter\n:FORWARD DROP [0:0]\n", "COMMIT\n")), "");
        }

        @Override
        public String run(List<String> command) {
            return host.program("iptables", () -> {
                // iptables -w 2 -t filter VERB FORWARD [PLACE] RULE
                List<String> words = command.subList(7, command.size());
                switch (command.get(5)) {
                    case "-A" -> chain.add(String.join(" ", words));
                    case "-I" -> chain.add(Integer.parseInt(words.getFirst()) - 1,
                            String.join(" ", words.subList(1, words.size())));
                    default -> chain.remove(String.join(" ", words));
                }
                host.nftables.changed();
                host.changed();
                return "";
            });
        }

        @Override
        public boolean hidesLegacyTables() {
            return false;
        }

        @Override
        protected void start(DaemonRun run) {
            // As the daemon does when it takes the number of its run.
            run.state().writeEarlierGateway("");
            GatewayService made = new GatewayService(run.runners(), LinuxModel.MESH, host, host.nftables,
                    new HostFirewall(this), run.state());
            service = made;
            run.cleanup().add(made::close);
            tell();
            check();
            made.start();
        }

        private void tell() {
            if (isRunning()) {
                Objects.requireNonNull(service)
                        .want(new GatewaySettings(GatewayConfig.NONE.claiming(networks, networks),
                                List.of(), List.of(prefix("10.99.0.0/16"), prefix("fd99::/64"))));
            }
        }

        @Override
        protected void check() {
            Set<Integer> mesh = Set.of(process().tun().index());
            Objects.requireNonNull(service).check(mesh, mesh);
        }

        @Override
        protected void changeWanted() {
            networks = host.some(NETWORKS);
            events.add("want " + networks);
            tell();
        }

        @Override
        protected void disturb() {
            switch (host.random.nextInt(8)) {
                case 0, 1, 2 -> {
                    flushTables();
                    unguarded.addAll(forwarding());
                }
                case 3, 4 -> {
                    events.add("ufw reload");
                    chain.retainAll(List.of(OTHERS_RULE));
                    host.nftables.changed();
                }
                case 5, 6 -> {
                    events.add("the LAN's interface is configured again");
                    String setting = "ipv4/conf/lan0/forwarding";
                    host.sysctls.set(setting, Objects.requireNonNull(othersSettings.get(setting)));
                }
                default -> {
                    events.add("Docker starts");
                    host.sysctls.set("ipv4/ip_forward", 1);
                    othersSettings.replaceAll((path, value) -> path.startsWith("ipv4") ? Integer.valueOf(1) : value);
                }
            }
        }

        /** The interfaces that forward IPv4 only because of the daemon, and "all" if that holds for IPv6. */
        private Set<String> forwarding() {
            Stream<String> v4 = host.sysctls.devices().stream()
                    .filter(device -> host.sysctls.read("ipv4/ip_forward") == 0
                            && host.sysctls.read("ipv4/conf/" + device + "/forwarding") == 1);
            return Stream.concat(v4, Stream.of("all").filter(_ -> host.sysctls.read("ipv6/conf/all/forwarding") == 1))
                    .collect(Collectors.toSet());
        }

        /** The gateway replaces its exceptions once more if a command for them has failed. */
        @Override
        protected boolean hasLateRetry() {
            return true;
        }

        @Override
        protected void ended() {
            // The setting goes with the interface.
            host.sysctls.set("ipv4/conf/mesh0/forwarding", host.sysctls.read("ipv4/ip_forward"));
        }

        @Override
        protected void assertAfterChange() {
            assertThat(chain).contains(OTHERS_RULE);
            othersSettings.forEach((path, value) -> assertThat(host.sysctls.read(path)).as(path)
                    .isGreaterThanOrEqualTo(value));
            String rules = host.nftables.bodies.getOrDefault(TABLE, "");
            unguarded.retainAll(forwarding());
            for (String device : forwarding()) {
                boolean isGuarded = rules.contains(device.equals("all")
                        ? "\nip6 daddr != ff00::/8 drop"
                        : "iifname { \"" + device + "\" } ip daddr != 224.0.0.0/4 drop");
                assertThat(isGuarded || unguarded.contains(device)).as("%s forwards only what is wanted", device)
                        .isTrue();
            }
        }

        @Override
        protected void assertWantedState() {
            assertThat(warnings()).isEmpty();
            if (networks.isEmpty()) {
                assertThat(ownTables()).isEmpty();
                assertUndone();
                return;
            }
            unguarded.clear();
            assertAfterChange();
            for (Prefix network : NETWORKS) {
                boolean isWanted = networks.contains(network);
                if (!network.isDefaultRoute()) {
                    assertThat(
                            host.nftables.bodies.getOrDefault(TABLE, "").contains("daddr { " + network + " } accept"))
                            .as("the rule for %s", network).isEqualTo(isWanted);
                }
                if (network.address().isV6()) {
                    assertThat(host.sysctls.read("ipv6/conf/all/forwarding") == 1).isEqualTo(isWanted);
                } else {
                    String device = network.isDefaultRoute() ? "eth0" : "lan0";
                    assertThat(host.sysctls.read("ipv4/conf/" + device + "/forwarding") == 1).as(device)
                            .isEqualTo(isWanted || host.sysctls.read("ipv4/ip_forward") == 1);
                    assertThat(chain.stream().anyMatch(rule -> rule.contains("-o " + device)))
                            .as("an exception for %s in %s", device, chain).isEqualTo(isWanted);
                }
            }
        }

        @Override
        protected void assertUndone() {
            assertThat(chain).containsExactly(OTHERS_RULE);
            assertThat(host.sysctls.values).isEqualTo(othersSettings);
            assertThat(directory.resolve(StateFiles.FORWARDING)).doesNotExist();
        }
    }
}
