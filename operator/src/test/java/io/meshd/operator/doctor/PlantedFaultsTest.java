package io.meshd.operator.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.DhtReport;
import io.meshd.control.NetcheckReport;
import io.meshd.control.Overview;
import io.meshd.control.PeersReport;
import io.meshd.control.RouterReport;
import io.meshd.control.RoutesReport;
import io.meshd.control.StatusReport;
import io.meshd.identity.OverlayAddresses;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.netio.exit.DefaultRoutes;
import io.meshd.netio.firewall.Firewalls;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.Distrust;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that each fault in this list is found and its remedy is named. Every topic has at least one fault. */
final class PlantedFaultsTest {
    private static final PeersReport.Path BY_RELAY = new PeersReport.Path(PathClass.RELAY, null, "gamma", 24.5,
            0.0);

    @TempDir
    private Path directory;

    /**
     * One fault.
     *
     * @param message part of the expected message
     * @param remedy  part of the expected remedy
     * @param plant   adds the fault to the node
     */
    record Fault(Topic topic, Check.Result result, String message, String remedy, Consumer<HealthyNode> plant) {
        @Override
        public String toString() {
            return topic.label() + ": " + message;
        }
    }

    private static Fault fails(Topic topic, String message, String remedy, Consumer<HealthyNode> plant) {
        return new Fault(topic, Check.Result.FAIL, message, remedy, plant);
    }

    private static Fault warns(Topic topic, String message, String remedy, Consumer<HealthyNode> plant) {
        return new Fault(topic, Check.Result.WARN, message, remedy, plant);
    }

    static List<Fault> faults() {
        List<Fault> faults = new ArrayList<>();
        faults.addAll(ofFiles());
        faults.addAll(ofDevices());
        faults.addAll(ofNetworks());
        faults.addAll(ofTheMesh());
        return faults;
    }

    private static List<Fault> ofFiles() {
        return List.of(
                fails(Topic.CONFIG, "nod: unknown key", "meshd.toml:1", p -> p.config("[nod]")),
                fails(Topic.CONFIG, "can be changed by others", "chmod go-w ", p -> {
                    p.config("");
                    p.mode(p.home.config(), "rw-rw-rw-");
                }),
                warns(Topic.OPEN_DOOR, "strict_allowlist", "meshd.toml:2",
                        p -> p.config("[policy]\nstrict_allowlist = false")),
                fails(Topic.CLOCK, "1970-01-01", "timedatectl set-ntp true", p -> p.now = Instant.EPOCH),
                warns(Topic.CLOCK, "the clock was set back", "timedatectl set-ntp true", p -> touch(p.home.identity(),
                        HealthyNode.NOW.plusSeconds(86_400))),
                fails(Topic.IDENTITY, "can be read by others", "chmod 600 ",
                        p -> p.mode(p.home.identity(), "rw-r--r--")),
                fails(Topic.IDENTITY, "identity", "identity init --force", p -> {
                    p.write(p.home.identity(), "nonsense");
                    p.mode(p.home.identity(), "rw-------");
                }),
                warns(Topic.IDENTITY, "does not exist yet", " identity init", p -> delete(p.home.identity())),
                fails(Topic.IDENTITY, "another key", "restore the former key",
                        p -> p.up().peerId = HealthyNode.key(9).peerId()),
                fails(Topic.FINGERPRINT, "is expected, but", "meshd.toml:2", p -> p.config("[node]\nfingerprint = \""
                        + HealthyNode.key(7).fingerprint() + "\"")),
                fails(Topic.TRUST, "gamma.pub", "gamma.pub:1",
                        p -> p.write(p.home.operatorTrust().resolve("gamma.pub"), "nonsense")),
                fails(Topic.TRUST, "beta", " untrust", p -> p.trust("gamma", "", HealthyNode.BETA)),
                warns(Topic.TRUST, "no key is trusted", " invite",
                        p -> delete(p.home.operatorTrust().resolve("beta.pub"))),
                warns(Topic.EXPIRY, "trust in beta ends soon, on 2026-11-30", "beta.pub",
                        p -> p.trust("beta", "expires=\"2026-11-30\"", HealthyNode.BETA)),
                warns(Topic.EXPIRY, "trust in beta ended", " untrust beta",
                        p -> p.trust("beta", "expires=\"2026-11-01\"", HealthyNode.BETA)),
                fails(Topic.TRUST_FILES, "decide who can join", "chmod go-w ",
                        p -> p.mode(p.home.operatorTrust(), "rwxr-xrwx")),
                fails(Topic.TRUST_FILES, "runs as user 4999 and cannot read", "chmod a+r ", p -> {
                    p.up().host.process = new Processes.Running(4999, 4999, Set.of(), 1, 4096);
                    p.mode(p.home.operatorTrust().resolve("beta.pub"), "rw-------");
                }),
                fails(Topic.TRUST_FILES, "cannot read", "chown 4999 ", p -> {
                    p.up().host.process = new Processes.Running(4999, 4999, Set.of(), 1, 4096);
                    p.mode(p.write(p.home.operatorTrust().resolve("beta.psk"), "secret"), "rw-------");
                }),
                warns(Topic.DERIVED_ADDRESSES, "beta has no IPv4 address", " trust " + HealthyNode.BETA.peerId(),
                        p -> p.trust("gamma", "prefix=\"" + OverlayAddresses.DEFAULT.v4Of(HealthyNode.BETA) + "/32\"",
                                HealthyNode.key(2))),
                fails(Topic.STATE, "cannot be written", "findmnt -T ", p -> p.host.writable = false),
                fails(Topic.STATE, "is full", "df -h ", p -> p.host.usableBytes = 4096),
                warns(Topic.STATE, "only 5 MiB left", "df -h ", p -> p.host.usableBytes = 5 << 20),
                warns(Topic.LEFTOVERS, "meshd.pid", " up --detach", p -> {
                    makeDirectory(p.home.run());
                    p.write(p.home.pidFile(), "4711");
                }),
                warns(Topic.LEFTOVERS, "until the next start", " down --open",
                        p -> p.host.rules.add(RoutingRule.unmarked(false, RoutingRule.OWN_MARK, DefaultRoutes.TABLE)
                                .at(RoutingRule.OWN_PRIORITY))),
                warns(Topic.LEFTOVERS, "unreachable 10.42.1.0/24", " up --detach", p -> {
                    p.write(p.home.state().resolve("routes"), "10.42.1.0/24");
                    p.host.routes.add(Route.unreachable(InetAddress.ofLiteral("10.42.1.0"), 24, 0));
                }));
    }

    private static List<Fault> ofDevices() {
        return List.of(
                fails(Topic.TUN_DEVICE, "/dev/net/tun does not exist", "modprobe tun",
                        p -> p.host.tunFault = "/dev/net/tun does not exist: run `modprobe tun`"),
                fails(Topic.RIGHTS, "CAP_NET_ADMIN", "--cap-add NET_ADMIN", p -> p.host.netAdmin = false),
                fails(Topic.RIGHTS, "CAP_NET_ADMIN", "setpriv", p -> {
                    p.host.root = false;
                    p.host.netAdmin = false;
                }),
                fails(Topic.INTERFACE, "mesh0 is another interface of this host (bridge)", "tun.name",
                        p -> p.host.link(8, "mesh0", "bridge", FakeHost.ETHER)),
                fails(Topic.INTERFACE, "used by another program", "tun.name",
                        p -> p.host.link(8, "mesh0", "tun", FakeHost.NO_LINK_LAYER)),
                fails(Topic.INTERFACE, "mesh0 is missing", " up --detach", p -> p.running = true),
                fails(Topic.INTERFACE, "mesh0 is down", "ip link set mesh0 up", p -> {
                    p.running = true;
                    p.host.links.add(new Link(8, "mesh0", 0, 1420, "tun", FakeHost.NO_LINK_LAYER));
                }),
                warns(Topic.OFFLOAD, "kernel 4.15.0", "5.0 or newer", p -> p.host.kernel = "4.15.0"),
                warns(Topic.OFFLOAD, "mesh0 was created by another program", "ip link delete mesh0, then ",
                        p -> p.up().host.offload = false),
                warns(Topic.CIPHERS, "this host has no OpenSSL 3", "libssl3",
                        p -> p.up().ciphers = HealthyNode.ciphersOfJava(StatusReport.OpenSsl.MISSING)),
                warns(Topic.CIPHERS, "the OpenSSL 3 of this host does not work", " log, ",
                        p -> p.up().ciphers = HealthyNode.ciphersOfJava(StatusReport.OpenSsl.UNUSABLE)),
                warns(Topic.KERNEL_PATH, "mesh0k does not exist", " status` gives another reason",
                        p -> p.up().config("[tunnel]\nkernel = true")),
                fails(Topic.UDP_PORT, "51821 is used by coturn (pid 812)", "node.listen_port", p -> {
                    p.host.portFree = false;
                    p.host.portHolder = "coturn (pid 812)";
                }),
                fails(Topic.UDP_PORT, "another program", "ss -ulpn sport = :51821", p -> p.host.portFree = false),
                warns(Topic.UDP_PORT, "the daemon uses 40000", " reload", p -> p.up().port = 40_000),
                warns(Topic.SOCKET_BUFFERS, "net.core.rmem_max allows 212992",
                        "sysctl -w net.core.rmem_max=8388608 | tee -a /etc/sysctl.d/meshd.conf",
                        p -> {
                            p.host.userNamespace = true;
                            p.host.sysctls.put("net/core/rmem_max", "212992");
                        }),
                warns(Topic.OPEN_FILES, "96 more files", "LimitNOFILE=4096",
                        p -> p.up().host.process = new Processes.Running(0, 0, Set.of(), 160, 256)));
    }

    private static List<Fault> ofNetworks() {
        return List.of(
                fails(Topic.LOCAL_NETWORKS, "192.0.2.0/25 of beta overlaps 192.0.2.0/24 on eth0",
                        "trust beta --add --as 192.0.2.0/25=10.50.0.128/25",
                        p -> p.trust("beta", "prefix=\"192.0.2.0/25\"", HealthyNode.BETA)),
                fails(Topic.LOCAL_NETWORKS, "10.99.0.0/16 of tun.derive_from overlaps", "tun.derive_from",
                        p -> p.host.addresses.add(FakeHost.address(FakeHost.ETH0, "10.99.0.3", 16))),
                fails(Topic.OVERLAY_ADDRESS, "10.42.0.1", "choose another in tun.address in ", p -> {
                    p.config("[tun]\naddress = \"10.42.0.1\"\nprefix_len = 32");
                    p.host.addresses.add(FakeHost.address(FakeHost.ETH0, "10.42.0.1", 32));
                }),
                warns(Topic.FORWARDING, "off, so peers reach no other host in 192.168.50.0/24",
                        " claim 192.168.50.0/24, if there", p -> {
                            p.config("[node]\nprefixes = [\"192.168.50.0/24\"]");
                            p.host.sysctls.put("net/ipv4/ip_forward", "0");
                        }),
                warns(Topic.FORWARDING, "off, so peers reach no other host in fd42:1::/64",
                        " claim fd42:1::/64, if there",
                        p -> {
                            p.config("[node]\nprefixes = [\"fd42:1::/64\"]");
                            p.host.sysctls.put("net/ipv6/conf/all/forwarding", "0");
                        }),
                warns(Topic.RETURN_ROUTE, "has no address in it and no route to it", "ip route add 192.168.50.0/24 via",
                        p -> p.config("[node]\nprefixes = [\"192.168.50.0/24\"]")),
                fails(Topic.FORWARD_FILTER, "the policy of chain ip filter FORWARD",
                        " claim 192.168.50.0/24 --no-masquerade",
                        p -> {
                            p.config("[node]\nprefixes = [\"192.168.50.0/24\"]");
                            p.host.link(5, "lan0", "", FakeHost.ETHER);
                            p.host.addresses.add(FakeHost.address(5, "192.168.50.1", 24));
                            p.host.firewall = Firewalls.NFT_DOCKER;
                        }),
                fails(Topic.REVERSE_PATH, "the kernel drops packets that arrive on eth0",
                        "ip rule add from 192.0.2.10 lookup main priority 32765, ", p -> {
                            p.trust("beta", "prefix=\"0.0.0.0/0\"", HealthyNode.BETA);
                            p.host.sysctls.put("net/ipv4/conf/all/rp_filter", "0");
                            p.host.outgoingInterface = "mesh0";
                        }),
                fails(Topic.ROUTING_RULES,
                        "(table 52) diverts packets for 100.64.1.0/24 of beta to 100.64.0.0/10 on tailscale0",
                        "ip rule add to 100.64.1.0/24 lookup main suppress_prefixlength 0 priority 5269, ", p -> {
                            p.trust("beta", "prefix=\"100.64.1.0/24\"", HealthyNode.BETA);
                            p.host.link(5, "tailscale0", "tun", FakeHost.NO_LINK_LAYER);
                            p.host.routes.add(FakeHost.route("100.64.0.0", 10, 5, 52, null));
                            p.host.rules.add(FakeHost.rule(5_270, 52));
                        }),
                warns(Topic.DEFAULT_ROUTE, "there is none", "ip route add default",
                        p -> p.host.routes.removeIf(Route::isDefault)),
                warns(Topic.DEFAULT_ROUTE, "leads into wg0", "ip route add ADDRESS via", p -> {
                    p.host.link(5, "wg0", "wireguard", FakeHost.NO_LINK_LAYER);
                    p.host.routes.set(0, FakeHost.route("0.0.0.0", 0, 5, Route.MAIN_TABLE, null));
                }),
                warns(Topic.DEFAULT_ROUTE, "leads into tun0", "ip route add ADDRESS via", p -> {
                    p.host.link(5, "tun0", "tun", FakeHost.NO_LINK_LAYER);
                    p.host.routes.add(FakeHost.route("0.0.0.0", 1, 5, Route.MAIN_TABLE, null));
                    p.host.routes.add(FakeHost.route("128.0.0.0", 1, 5, Route.MAIN_TABLE, null));
                }),
                warns(Topic.DEFAULT_ROUTE, "wg0 has taken the default route", "ip rule add fwmark 0x6d", p -> {
                    p.host.link(5, "wg0", "wireguard", FakeHost.NO_LINK_LAYER);
                    p.host.routes.add(FakeHost.route("0.0.0.0", 0, 5, 51_820, null));
                    p.host.rules.add(new RoutingRule(false, 32_765, 0xca6c, -1, true, 51_820, -1, 0, 1));
                }),
                warns(Topic.MTU, "eth0, the interface to the internet, has 1400", "set tun.mtu in ",
                        p -> p.host.links.set(1, new Link(FakeHost.ETH0, "eth0", FakeHost.UP, 1400, "", 1))),
                warns(Topic.MTU, "only 1300", "ip -details link show eth0",
                        p -> p.host.links.set(1, new Link(FakeHost.ETH0, "eth0", FakeHost.UP, 1300, "", 1))),
                warns(Topic.MTU, "mesh0 has 1420, not 1280", "ip link set mesh0 mtu 1280",
                        p -> p.up().config("[tun]\nmtu = 1280")),
                warns(Topic.CONNECTION_TABLE, "65000 of 65536", "nf_conntrack_max=131072 | tee -a ", p -> {
                    p.host.sysctls.put("net/netfilter/nf_conntrack_count", "65000");
                    p.host.sysctls.put("net/netfilter/nf_conntrack_max", "65536");
                }),
                fails(Topic.FIREWALL, "packets to UDP port 51821 are dropped by a rule of chain inet filter",
                        "nft insert rule inet filter input handle 4 udp dport 51821 accept, ",
                        p -> p.host.firewall = Firewalls.PORT_DROPPED),
                warns(Topic.FIREWALL, "peers cannot contact this host first", "nft add rule inet filter input udp "
                        + "dport 51821 accept, ", p -> p.host.firewall = Firewalls.STATEFUL),
                warns(Topic.FIREWALL, "new connections to UDP port 51822", "dport 51822 accept, ", p -> {
                    p.config("[tunnel]\nkernel = true");
                    p.host.firewall = Firewalls.STATEFUL;
                }),
                fails(Topic.FIREWALL, "packets from mesh0 are dropped",
                        "nft insert rule inet filter mesh handle 9 iifname mesh0 accept, ",
                        p -> p.host.firewall = Firewalls.DEVICE_DROPPED),
                fails(Topic.FIREWALL, "packets from mesh0k are dropped", "handle 9 iifname mesh0k accept, ", p -> {
                    p.config("[tunnel]\nkernel = true");
                    p.host.firewall = Firewalls.DEVICE_DROPPED.replace("mesh0", "mesh0k");
                }),
                warns(Topic.FIREWALL, "not checked: neither nft nor iptables",
                        "nft list ruleset, which needs the package nftables, ",
                        p -> p.host.firewallFault = "neither nft nor iptables is installed"),
                warns(Topic.NAMES, "seed.example: it has no address", "getent hosts seed.example", p -> {
                    p.config("[[bootstrap_peers]]\naddress = \"udp://seed.example:51821\"");
                    p.host.nameFaults.put("seed.example", "it has no address");
                }),
                warns(Topic.MESH_NAMES, "this host does not find alpha.mesh: it has no address",
                        "echo 10.42.0.1 alpha.mesh >> /etc/hosts, ",
                        p -> p.up().host.nameFaults.put("alpha.mesh", "it has no address")),
                warns(Topic.MESH_NAMES, "alpha.mesh: it has no address",
                        "resolvectl domain mesh0 '~mesh' && resolvectl dns mesh0 10.42.0.1, ", p -> {
                            p.up().host.nameFaults.put("alpha.mesh", "it has no address");
                            p.host.resolver = ResolverProgram.RESOLVED;
                        }),
                warns(Topic.MESH_NAMES, "10.42.0.1 port 21854: Address already in use", "ss -lnup sport = :21854, ",
                        p -> p.up().warnings
                                .add(Warning.of(Warning.Kind.NAME_PORT,
                                        "cannot answer at 10.42.0.1 port 21854: Address already in use",
                                        "see `meshd doctor`"))),
                warns(Topic.MESH_NAMES, "the unit meshd-names does not write them",
                        "systemctl enable --now meshd-names.path",
                        p -> p.up().warnings.add(Warning.of(Warning.Kind.NAMES_UNIT_OFF,
                                "the unit meshd-names does not write them to /etc/hosts"))),
                warns(Topic.SEED_ADDRESSES, "192.0.2.10:51821 is this host itself", "remove it",
                        p -> p.config("[[bootstrap_peers]]\naddress = \"udp://192.0.2.10:51821\"")),
                fails(Topic.SEED_ADDRESSES, "10.99.3.4:51821 is inside the mesh", "beta.pub",
                        p -> p.trust("beta", "seed=\"10.99.3.4:51821\"", HealthyNode.BETA)),
                warns(Topic.SEED_ADDRESSES, "cannot send to 203.0.113.9:51821", "ip route get 203.0.113.9",
                        p -> {
                            p.trust("beta", "seed=\"203.0.113.9:51821\"", HealthyNode.BETA);
                            p.host.routeFaults.put("203.0.113.9", "Network is unreachable");
                        }));
    }

    private static List<Fault> ofTheMesh() {
        String trustThere = "run there: meshd trust ";
        return List.of(
                warns(Topic.DAEMON, "not running", " up", p -> p.running = false),
                warns(Topic.VERSION, "still version 0.0.9", "systemctl restart meshd", p -> {
                    p.up().version = "0.0.9";
                    p.host.unit = "meshd.service";
                }),
                warns(Topic.SEEDS, "198.51.100.10:51821 (option) is not reachable: no trusted peer answers",
                        trustThere, p -> p.up().seed("option", "198.51.100.10:51821", null, "trying",
                                "no trusted peer answers")),
                warns(Topic.SEEDS, "there is no seed", "--seed HOST:PORT", p -> p.up().alive = 0),
                fails(Topic.TUNNELS, "beta is alive but not reached: Both NATs are hard.", " why beta",
                        p -> p.up().peers.set(0, HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE,
                                "Both NATs are hard."))),
                warns(Topic.SEEDS, "neither a peer nor the DHT answers", "internet access", p -> {
                    p.up().alive = 0;
                    p.seeds.clear();
                    p.dht = new DhtReport(DhtReport.State.UNREACHED, "not reached", List.of(), 0, 0, null);
                }),
                warns(Topic.TUNNELS, "no peer is alive: beta", " why beta", p -> {
                    p.up().alive = 0;
                    p.peers.set(0, HealthyNode.peer(MemberState.DEAD, PeersReport.Path.NONE, "It no longer answers."));
                }),
                warns(Topic.RELAYED, "beta is reached only by the relay gamma: Both NATs are hard.",
                        " why beta", p -> p.up().peers.set(0, HealthyNode.peer(MemberState.ALIVE, BY_RELAY,
                                "Both NATs are hard."))),
                warns(Topic.ONE_SIDED_TRUST, "beta does not answer", trustThere, p -> {
                    p.up().peers.set(0, HealthyNode.peer(MemberState.UNKNOWN, PeersReport.Path.NONE, null));
                    p.seed("trust", "beta.example:51821", "beta", "trying", "no answer");
                }),
                warns(Topic.ONE_SIDED_TRUST, "beta does not answer", trustThere, p -> p.up().peers.set(0,
                        HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE,
                                "It may not trust this host. To change that, run there: meshd trust ID --name alpha",
                                Distrust.LIKELY))),
                warns(Topic.KNOCKS, "3 handshakes", "meshd export", p -> p.up().knocks = 3),
                warns(Topic.NETWORKS, "beta is in another mesh than home-net", "node.network_id",
                        p -> p.up().routes.set(0, new RoutesReport.Route("10.42.1.0/24", "beta", null,
                                PathClass.DIRECT, false, "its owner is of another network",
                                RouteProblem.Cause.OTHER_MESH))),
                warns(Topic.PREFIXES, "beta claims 192.168.50.0/24", " approve beta",
                        p -> p.up().offers
                                .add(new Overview.Offer("beta", List.of("192.168.50.0/24"), List.of(), false))),
                fails(Topic.ROUTES, "the route to 10.42.1.0/24 of beta is not installed: taken by eth0",
                        "ip route show",
                        p -> p.up().routes.set(0, new RoutesReport.Route("10.42.1.0/24", "beta", null,
                                PathClass.DIRECT, false, "taken by eth0", RouteProblem.Cause.OTHER))),
                fails(Topic.ROUTES, "not claimed by its owner", "on beta: meshd claim 10.42.1.0/24, ",
                        p -> p.up().routes.set(0, new RoutesReport.Route("10.42.1.0/24", "beta",
                                HealthyNode.BETA.peerId(), PathClass.DIRECT, false,
                                "not claimed by its owner", RouteProblem.Cause.UNCLAIMED))),
                fails(Topic.CLONED_KEY, "two daemons use the key of alpha",
                        "stop meshd there",
                        p -> p.up().warnings.add(new Warning(Warning.Kind.CLONED_KEY,
                                "two daemons use the key of alpha (run 7)", "stop one", "alpha"))),
                warns(Topic.SOURCES, "does not own 192.168.50.30", " approve beta", p -> p.up().warnings
                        .add(Warning.of(Warning.Kind.FOREIGN_SOURCE, "beta does not own 192.168.50.30",
                                "run `meshd approve beta`"))),
                warns(Topic.LOSS, "the path to beta loses 25 %", " why beta",
                        p -> p.up().peers.set(0,
                                HealthyNode.peer(MemberState.ALIVE, new PeersReport.Path(PathClass.DIRECT,
                                        "203.0.113.9:51821", null, 12.5, 0.25), null))),
                fails(Topic.NAT, "UDP is blocked on the way", "allow outgoing packets of UDP port 51821", p -> {
                    p.up().alive = 0;
                    p.publicEndpoints = List.of();
                    p.seed("option", "198.51.100.10:51821", null, "trying", "no answer");
                }),
                fails(Topic.NAT, "no address that others can reach", "ip address",
                        p -> p.up().netcheck = HealthyNode.look(false, List.of(), List.of(), List.of(), 1420)),
                warns(Topic.NAT, "another port for each destination", "forward UDP port 51821 to this host",
                        p -> p.up().mapping = MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT),
                warns(Topic.NAT, "did not report", " netcheck", p -> p.up().netcheck = null),
                fails(Topic.RELAYS, "beta can only be reached by a relay, but no peer is trusted as a relay", "--relay",
                        p -> p.up().peers.set(0, HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE, "Hard."))),
                fails(Topic.RELAYS, "gamma cannot relay: relay.serve is false there", "--relay", p -> {
                    p.up().peers.set(0, HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE, "Hard."));
                    p.netcheck = HealthyNode.look(true, List.of(), List.of(),
                            List.of(new NetcheckReport.Relay("gamma", false, "relay.serve is false there", null)),
                            1420);
                }),
                warns(Topic.RELAYS, "no marked relay is online (gamma)", " why gamma",
                        p -> p.up().peers.add(new PeersReport.Peer("gamma", "g".repeat(52), null, List.of(), List.of(),
                                MemberState.DEAD, null, true, PeersReport.Path.NONE, null, 0, 0, 0,
                                PeersReport.Source.TRUST, null, null, null, false))),
                fails(Topic.RELAYS, "policy.allow_relay is false", "policy.allow_relay = true", p -> {
                    p.config("[policy]\nallow_relay = false");
                    p.up().peers.set(0, HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE, "Hard."));
                }),
                warns(Topic.STUN, "stun.example:3478 does not answer", "nat.stun_servers",
                        p -> p.up().netcheck = HealthyNode.look(true, List.of(),
                                List.of(new NetcheckReport.StunServer("stun.example:3478", "203.0.113.1:3478", null,
                                        "no answer", 3L)),
                                List.of(), 1420)),
                warns(Topic.DHT, "the DHT is not reached", "netcheck", p -> {
                    NetcheckReport usual = HealthyNode.look(true, List.of(), List.of(), List.of(), 1420);
                    p.up().netcheck = new NetcheckReport(usual.families(), usual.publicEndpoints(), usual.portMapping(),
                            usual.stunServers(), usual.relays(), usual.paths(), usual.bindingLifetimeSeconds(),
                            new DhtReport(DhtReport.State.UNREACHED, "not reached", List.of(), 0, 0,
                                    new DhtReport.Check(0, false, 0)));
                }),
                warns(Topic.PORT_MAPPING, "100.64.7.7:51821, which is not a public address", "bridge mode",
                        p -> p.up().netcheck = HealthyNode.look(true, List.of(new NetcheckReport.Mapping("pcp",
                                "192.0.2.1", "100.64.7.7:51821", false, false, 3600L)), List.of(), List.of(), 1420)),
                warns(Topic.PATH_MTU, "the path to beta carries only 1200 bytes", "tracepath 203.0.113.9",
                        p -> p.up().netcheck = HealthyNode.look(true, List.of(), List.of(), List.of(), 1200)),
                warns(Topic.NAT, "no peer outside has connected", "forward UDP port 51821 to 192.168.1.3",
                        p -> p.up().router = new RouterReport("192.168.1.3", false, true, List.of())),
                fails(Topic.CLONED_KEY, "two devices", "delete the tunnel", p -> p.up().warnings.add(new Warning(
                        Warning.Kind.OTHER, "two devices", "delete the tunnel", "phone", WarningCode.CLONED_DEVICE))),
                warns(Topic.ADMINISTRATORS, "no administrator is reached", "admin takeover", p -> {
                    p.up().administrators = List.of("beta");
                    p.peers.set(0, HealthyNode.peer(MemberState.DEAD, PeersReport.Path.NONE, null));
                }),
                warns(Topic.BACKUP, "only administrator", " backup FILE", p -> p.up().isOnlyAdministrator = true),
                warns(Topic.WARNINGS, "the interface was removed", " status",
                        p -> p.up().warnings.add(Warning.of("the interface was removed by somebody else"))));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void plantedFaultIsFoundAndItsCureNamed(Fault fault) throws IOException {
        HealthyNode healthyNode = new HealthyNode(directory);
        assertThat(healthyNode.examine()).noneMatch(check -> check.topic() == fault.topic
                && check.result() == fault.result && check.message().contains(fault.message)
                && fault.topic != Topic.DAEMON);

        fault.plant.accept(healthyNode);

        List<Check> found = healthyNode.examine();
        assertThat(found).as(found.toString()).anyMatch(check -> check.topic() == fault.topic
                && check.result() == fault.result && check.message().contains(fault.message)
                && Objects.requireNonNull(check.remedy()).contains(fault.remedy));
        for (RemedyStep step : found.stream().flatMap(check -> Stream.ofNullable(check.remedy()))
                .flatMap(remedy -> RemedyStep.of(remedy).stream()).toList()) {
            if (step.isCommand()) {
                assertThat(step.text()).as("a command has no words of a sentence")
                        .doesNotContainPattern("\\b(which|unless|the|that|here|there)\\b|[,`]");
            } else {
                assertThat(step.text()).as("words have no command")
                        .doesNotContainPattern("meshd (--home|[a-z]+ -)| -[a-z]");
            }
        }
    }

    @Test
    void everyTopicHasAFault() {
        // Hosts without IPv6 are set up that way on purpose, so that topic has no fault.
        EnumSet<Topic> without = EnumSet.complementOf(EnumSet.of(Topic.IPV6));
        faults().forEach(fault -> without.remove(fault.topic));

        assertThat(without).isEmpty();
    }

    private static void delete(Path file) {
        try {
            Files.delete(file);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static void makeDirectory(Path directory) {
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static void touch(Path file, Instant moment) {
        try {
            Files.setLastModifiedTime(file, FileTime.from(moment));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
