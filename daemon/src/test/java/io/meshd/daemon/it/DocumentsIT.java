package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Walkthrough;
import io.meshd.operator.docs.NotTyped;
import io.meshd.operator.docs.Page;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Follows pages of the documents step by step, on hosts without any configuration, and checks that the result is what
 * the page promises.
 *
 * <p>Most of the time is spent on program starts and waiting, so several pages are followed in parallel.
 */
@NeedsLab
@Needs({"dnsmasq", "jq"})
@Order(2)
class DocumentsIT {
    private static final int AT_A_TIME = 3;
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    /** The documents' address for the host that all others can reach. */
    private static final String ADDRESS = "198.51.100.10";
    private static final Page LAN = Page.guide("lan");
    private static final String CLAIM = "Claim and approve the subnet";
    private static final Page TAKEOVER = Page.guide("lost-administrator");
    private static final String UNDO = "Undo a takeover";
    /** The tests of these features, such as OfficeIT and WireGuardAppIT, run the commands of these pages. */
    private static final String ELSEWHERE = ".*/(troubleshooting|office|fleet|without-root|https|self-hosted|wake"
            + "|nas|container|windows-macos).md";

    /** Follows pages in a lab of its own. */
    private interface Reader {
        void read(Lab lab, Walkthrough typed) throws IOException;
    }

    private final Map<String, Reader> readers = new LinkedHashMap<>();
    private final List<Walkthrough> walkthroughs = new ArrayList<>();

    DocumentsIT() {
        readers.put("two hosts by invitation, then devices, logs, operations", (_, typed) -> operate(typed));
        readers.put("a backup, restored under another hostname", (_, typed) -> backUpAndRestore(typed));
        readers.put("a lost administrator", (_, typed) -> takeOver(typed));
        readers.put("a LAN", (_, typed) -> lan(typed));
        readers.put("a new key", (_, typed) -> newKey(typed));
        readers.put("a public host, behind home routers", DocumentsIT::internet);
        readers.put("a relay over TCP", (_, typed) -> {
            typed.type("relay", "meshd config init");
            start(typed, "relay");
            typed.follow(Page.guide("blocked-udp"));
        });
        readers.put("a LAN behind a peer, and the same network twice", DocumentsIT::lanBehindAPeer);
        readers.put("two LANs", DocumentsIT::twoLans);
        readers.put("an exit node", DocumentsIT::exitNode);
        readers.put("trust", (_, typed) -> {
            start(typed, "alpha");
            typed.type("alpha", "meshd invite --name beta");
            typed.type("beta", "meshd join meshd://…");
            Stream.of("invite", "administrators", "remove-host", "port-rules").map(Page::guide).forEach(typed::follow);
            // The page removes gamma, which is rightly warned of that. The others report its calls for a minute.
            typed.type("gamma", "meshd down");
            await(Duration.ofSeconds(70),
                    () -> assertThat(typed.type("beta", "meshd doctor").out()).containsPattern("PASS +knocks"));
        });
        readers.put("groups and rules", (_, typed) -> {
            start(typed, "alpha");
            typed.type("alpha", "meshd invite --name beta");
            typed.type("beta", "meshd join meshd://…");
            Stream.of("access", "dns").map(Page::guide).forEach(typed::follow);
        });
        readers.put("two hosts with keys", (lab, typed) -> {
            start(typed, "alpha", "beta");
            typed.patiently(PATIENCE).where(ADDRESS, lab.host("alpha").address())
                    .follow(Page.guide("exchange-keys"));
        });
        readers.put("the README, on a host whose service runs", DocumentsIT::joinWhileTheServiceRuns);
        readers.put("several networks on one host", (_, typed) -> {
            start(typed, "alpha", "desk");
            typed.follow(Page.guide("several-networks"));
        });

    }

    @Test
    void whoFollowsThePagesHasWhatTheyPromise() throws InterruptedException {
        List<String> failures = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(AT_A_TIME)) {
            Map<String, Future<?>> reading = new LinkedHashMap<>();
            readers.forEach((name, reader) -> reading.put(name, threads.submit(() -> {
                try (Lab lab = Lab.open()) {
                    Walkthrough typed = new Walkthrough(lab);
                    synchronized (walkthroughs) {
                        walkthroughs.add(typed);
                    }
                    reader.read(lab, typed);
                    typed.assertNoWarnings();
                }
                return null;
            })));
            for (Map.Entry<String, Future<?>> each : reading.entrySet()) {
                try {
                    each.getValue().get();
                } catch (ExecutionException e) {
                    failures.add(each.getKey() + ": " + e.getCause());
                }
            }
        }
        assertThat(failures).isEmpty();
        assertThat(Page.all().stream().filter(page -> !page.path().matches(ELSEWHERE))
                .flatMap(page -> page.commands().stream()).filter(command -> !NotTyped.names(command))
                .filter(command -> walkthroughs.stream().noneMatch(typed -> typed.hasTyped(command))))
                .as("commands that nobody typed").isEmpty();
    }

    /** Starts the daemons, which systemd does on a real host. */
    private static void start(Walkthrough typed, String... hosts) {
        for (String host : hosts) {
            typed.type(host, "meshd up --detach");
        }
    }

    private static void operate(Walkthrough typed) {
        start(typed, "alpha");
        typed.follow(Page.guide("install"));
        typed.follow(Page.of("docs/quick-start.md"));

        typed.follow(Page.guide("members"));
        typed.follow(Page.of("docs/guides/outages.md"));

        typed.follow(Page.guide("phone"));
        typed.where("KEY", "/O/zvkUBNzRZYnZjrT9OVpYwpVFLZNVHWCXWLQAmlz4=").follow(Page.guide("wireguard-router"));
        assertThat(typed.type("alpha", "cat router.conf").out()).contains("Endpoint = vpn.example:51821");

        typed.amongFaults().follow(Page.of("docs/monitoring/logs.md"));
        typed.withoutFaults().type("alpha", "f=/etc/meshd/meshd.toml; grep -qx '.tun.' $f || echo '[tun]' >>$f; "
                + "sed -i '/^.tun.$/a mtu = 1380' $f");
        typed.follow(Page.guide("configure"));

        typed.assertNoWarnings();
        typed.type("beta", "meshd down");
        typed.follow(Page.guide("uninstall"));
        assertThat(typed.host("alpha").host().run("ip", "link", "show", "mesh0").status()).isNotZero();
    }

    private static void backUpAndRestore(Walkthrough typed) {
        start(typed, "alpha", "nova");
        assertThat(typed.type("alpha", "meshd invite").err()).containsOnlyOnce("meshd backup FILE");
        typed.type("beta", "meshd join meshd://…");
        assertThat(typed.type("alpha", "meshd doctor").out()).containsPattern("WARN +backup");

        typed.patiently(PATIENCE).follow(Page.guide("backup"));

        assertThat(typed.host("nova").json("status").get("name").asString()).isEqualTo("alpha");
        assertThat(typed.type("nova", "meshd doctor").out()).containsPattern("PASS +backup +the last backup");
        assertThat(typed.type("nova", "meshd invite").err()).doesNotContain("backup");
    }

    private static void takeOver(Walkthrough typed) {
        start(typed, "alpha");
        for (String member : List.of("beta", "gamma")) {
            typed.type("alpha", "meshd invite");
            typed.type(member, "meshd join meshd://…");
        }
        typed.type("alpha", "meshd down");

        typed.patiently(PATIENCE).follow(TAKEOVER, heading -> !heading.equals(UNDO));

        assertThat(typed.type("gamma", "meshd admin list").out()).isEqualTo("administrators: beta\n");
        typed.type("gamma", "meshd ping -c 1 alpha");

        typed.type("nova", "meshd down");
        typed.follow(TAKEOVER, UNDO::equals);
        typed.type("gamma", "meshd admin takeover --undo --yes");
        start(typed, "alpha");
        typed.type("alpha", "meshd ping -c 1 beta");
        assertThat(typed.type("beta", "meshd admin list").out()).isEqualTo("administrators: alpha\n");
    }

    private static void joinWhileTheServiceRuns(Lab lab, Walkthrough typed) throws IOException {
        start(typed, "alpha", "beta");
        Path pid = lab.host("beta").home().resolve("run/meshd.pid");
        String before = Files.readString(pid);

        assertThat(typed.follow(Page.of("README.md"))).isEqualTo(3);

        typed.type("beta", "meshd ping -c 1 alpha");
        assertThat(Files.readString(pid)).isEqualTo(before);
    }

    private static void lan(Walkthrough typed) {
        start(typed, "alpha", "beta");
        typed.type("alpha", "meshd trust 'ssh-ed25519 AAAAC3… beta'");
        typed.type("beta", "meshd trust 'ssh-ed25519 AAAAC3… alpha'");

        typed.patiently(PATIENCE).follow(Page.of("docs/reference/connectivity.md"));

        typed.type("alpha", "meshd ping -c 1 beta");
        assertThat(typed.type("alpha", "meshd sessions").out())
                .containsPattern("(?m)^ .* (lan|observed) +(chosen|alive)");
    }

    private static void newKey(Walkthrough typed) {
        start(typed, "alpha");
        typed.type("alpha", "meshd invite --name beta");
        typed.type("beta", "meshd join meshd://…");
        String before = typed.type("beta", "meshd identity fingerprint").out().strip();

        typed.follow(Page.guide("rotate-key"));

        String now = typed.type("beta", "meshd identity fingerprint").out().strip();
        assertThat(now).isNotEqualTo(before);
        await(PATIENCE, () -> assertThat(typed.type("alpha", "meshd trust list").out()).contains(now));
        assertThat(typed.type("alpha", "meshd trust list").out()).doesNotContain(before);
        typed.patiently(PATIENCE).type("alpha", "meshd ping -c 1 beta");
    }

    private static void internet(Lab lab, Walkthrough typed) {
        lab.router("ra", NatKind.PORT_RESTRICTED).host("alpha");
        lab.router("rb", NatKind.PORT_RESTRICTED).host("beta");
        start(typed, "relay");

        typed.patiently(PATIENCE).follow(Page.guide("relay"));

        assertThat(typed.type("alpha", "meshd trust list").out()).contains("beta", "relay");
        assertThat(typed.type("alpha", "meshd why beta").out()).contains("beta is reached");
        assertThat(typed.type("alpha", "meshd netcheck").out()).contains("relay  usable");
    }

    private static void exitNode(Lab lab, Walkthrough typed) throws IOException {
        LabHost world = lab.host("world");
        LabHost alpha = lab.router("home", NatKind.PORT_RESTRICTED).host("alpha");
        wire(alpha, "192.168.70.1", lab.host("tv"), "192.168.70.30");
        lab.host("tv").run("ip", "route", "add", "default", "via", "192.168.70.1").orThrow();
        alpha.run("sysctl", "-qw", "net.ipv4.ip_forward=1").orThrow();
        world.run("ip", "address", "add", "203.0.113.80/32", "dev", "lo").orThrow();
        lab.host("gate").run("ip", "route", "add", "default", "via", world.address()).orThrow();
        world.start("dns.log", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                "--user=root", "--pid-file=", "--address=/example.com/203.0.113.80");
        for (LabHost host : List.of(alpha, lab.host("gate"))) {
            host.resolvConf("nameserver 203.0.113.80");
        }
        typed.type("alpha", "meshd identity init");
        typed.type("gate", "meshd identity init");
        typed.type("gate", "meshd trust 'ssh-ed25519 AAAAC3… alpha'");
        typed.type("alpha", "meshd trust 'ssh-ed25519 AAAAC3… gate' --seed "
                + lab.host("gate").address() + ":51821");
        typed.type("gate", "meshd up --detach");
        typed.type("alpha", "meshd up --detach");

        typed.patiently(PATIENCE).follow(Page.guide("exit-node"));

        // The page ends with `meshd down --open`.
        assertThat(lab.host("alpha").run("ip", "route", "get", world.address()).out()).contains("eth0");
        typed.type("alpha", "meshd up --detach");
        await(PATIENCE,
                () -> assertThat(lab.host("alpha").run("ip", "route", "get", world.address()).out()).contains("mesh0"));
        typed.patiently(PATIENCE).type("alpha", "ping -c 1 203.0.113.80");
    }

    /** Connects a host to a gateway by a LAN of their own, and to nothing else. */
    private static void wire(LabHost gateway, String address, LabHost inner, String innerAddress) {
        gateway.run("sh", "-ec", "ip link add lan0 type veth peer name lan0 netns " + inner.namespace()
                + "; ip addr add " + address + "/24 dev lan0; ip link set lan0 up; sysctl -qw net.ipv4.ip_forward=0")
                .orThrow();
        inner.run("sh", "-ec", "ip link del eth0; ip addr add " + innerAddress + "/24 dev lan0; ip link set lan0 up")
                .orThrow();
    }

    private static void twoLans(Lab lab, Walkthrough typed) {
        wire(lab.host("office"), "192.168.50.2", lab.host("router1"), "192.168.50.30");
        wire(lab.host("home"), "192.168.60.2", lab.host("router2"), "192.168.60.1");
        start(typed, "alpha");
        for (String gateway : List.of("office", "home")) {
            typed.type("alpha", "meshd invite --name " + gateway);
            typed.type(gateway, "meshd join meshd://…");
        }
        typed.patiently(PATIENCE).follow(LAN, CLAIM::equals);
        typed.follow(Page.guide("site-to-site"));
        typed.type("router1", "ping -c 1 192.168.60.1");
        typed.type("router1", "ip route add 10.99.0.0/16 via 192.168.50.2");
        typed.type("router1", "ping -c 1 " + typed.host("alpha").overlay(false));
    }

    private static void lanBehindAPeer(Lab lab, Walkthrough typed) {
        wire(lab.host("office"), "192.168.50.2", lab.host("printer"), "192.168.50.30");
        typed.type("alpha", "meshd identity init");
        typed.type("office", "meshd identity init");
        typed.type("office", "meshd trust 'ssh-ed25519 AAAAC3… alpha'");
        typed.type("alpha", "meshd trust 'ssh-ed25519 AAAAC3… office'");
        typed.type("alpha", "meshd up --detach");
        typed.type("office", "meshd up --detach");

        // Alpha is no administrator here, so its output differs.
        typed.patiently(PATIENCE);
        LAN.commands().stream().filter(command -> command.heading().equals(CLAIM))
                .forEach(command -> typed.type(command.host(), command.line()));

        assertThat(typed.type("alpha", "meshd routes").out()).contains("192.168.50.0/24", "office");
        assertThat(typed.type("alpha", "ping -c 1 192.168.50.30").out()).contains("1 received");
        assertThat(typed.host("office").meshd("doctor").out()).containsPattern("PASS +forwarding")
                .containsPattern("PASS +return-route").containsPattern("PASS +forward-filter");

        typed.type("gamma", "meshd identity init");
        typed.type("alpha", "meshd trust 'ssh-ed25519 AAAAC3… gamma'");
        typed.follow(LAN, "Failover with two gateways"::equals);
        typed.type("alpha", "ping -c 1 192.168.50.30");

        typed.follow(LAN, "Overlapping subnets"::equals);
        typed.type("alpha", "ping -c 1 10.50.1.30");
    }
}
