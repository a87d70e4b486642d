package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.PortScan;
import io.meshd.daemon.lab.Router;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.daemon.lab.Walkthrough;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.operator.docs.Page;
import io.meshd.protocol.PathClass;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Types docs/guides/office.md on seven hosts behind NATs, with a LAN and two devices, and scans each pair of them. */
@NeedsLab
@InSteps
@Needs({"miniupnpd", "wg", "wireguard-go"})
@Tag("nightly")
class OfficeIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final List<String> HOSTS = List.of("hq", "nas", "web", "anna", "bob", "carl", "job");
    private static final List<String> DEVICES = List.of("phone", "tablet");
    private static final String PRINTER = "192.168.50.30";
    /** What the page allows. */
    private static final Set<String> OPEN = Set.of("anna nas tcp/443", "bob nas tcp/443", "phone nas tcp/443",
            "anna printer tcp/631", "bob printer tcp/631", "phone printer tcp/631", "carl nas tcp/22", "job nas tcp/22",
            "job web tcp/22");

    @AutoClose
    private final Lab lab = Lab.open("11.22.33.");
    @AutoClose
    private final PortScan servers = new PortScan();
    private final Walkthrough typed = new Walkthrough(lab);
    private final Map<String, Router> routers = new LinkedHashMap<>();
    private final Map<String, List<String>> addresses = new LinkedHashMap<>();
    /** What the inviter and a newcomer got from each other while that joined. */
    private final Set<String> seenWhileJoining = ConcurrentHashMap.newKeySet();

    @BeforeAll
    void build() throws IOException {
        for (String name : Stream.concat(HOSTS.stream(), DEVICES.stream()).toList()) {
            routers.put(name, lab.router("r" + name, NatKind.PORT_RESTRICTED));
            servers.serve(routers.get(name).host(name));
        }
        routers.get("hq").miniupnpd("enable_natpmp=yes\nenable_upnp=no\n").start();
        LabHost printer = lab.host("printer");
        lab.host("hq").run("sh", "-ec", "ip link add lan0 type veth peer name lan0 netns " + printer.namespace()
                + "; ip addr add 192.168.50.2/24 dev lan0; ip link set lan0 up").orThrow();
        printer.run("sh", "-ec", "ip link del eth0; ip addr add " + PRINTER + "/24 dev lan0; ip link set lan0 up")
                .orThrow();
        servers.serve(printer);
        addresses.put("printer", List.of(PRINTER));
        typed.type("hq", "meshd up --detach");
    }

    @Test
    @Order(1)
    void thePageNeedsFifteenCommandsAndNoNewHostIsEverOpen() throws InterruptedException {
        List<Page.Command> commands = Page.of("docs/guides/office.md").commands();
        assertThat(commands.stream().filter(command -> !command.line().matches(".*meshd (join|policy show).*"))
                .map(Page.Command::host))
                .hasSizeLessThanOrEqualTo(15).containsOnly("hq");

        for (Page.Command command : commands) {
            Thread scanner = command.host().equals("carl") ? scanWhileJoining("carl") : null;
            String printed = typed.type(command).out();
            DEVICES.stream().filter(device -> command.line().contains("peer add " + device))
                    .forEach(device -> configure(device, printed));
            if (scanner != null) {
                await(LIMIT, () -> assertThat(seenWhileJoining).contains("in REFUSED", "out REFUSED"));
                scanner.interrupt();
                scanner.join();
            }
        }

        assertThat(seenWhileJoining).doesNotContain("in OPEN", "out OPEN");
        HOSTS.forEach(name -> addresses.put(name, List.of(host(name).overlay(false), host(name).overlay(true))));
    }

    private MeshdHost host(String name) {
        return typed.host(name);
    }

    /** Starts an attempt in each direction every few milliseconds, from before the host joins. */
    private Thread scanWhileJoining(String name) {
        typed.type(name, "meshd identity init");
        String newcomer = OverlayAddresses.DEFAULT
                .v4Of(PublicKey.ofPeerId(host(name).json("identity", "show").get("peer_id").asString())).toString();
        String inviter = host("hq").overlay(false);
        LabHost here = lab.host(name);
        LabHost hq = lab.host("hq");
        return Thread.ofPlatform().start(() -> {
            try (ExecutorService attempts = Executors.newVirtualThreadPerTaskExecutor()) {
                while (!Thread.interrupted()) {
                    attempts.execute(() -> seenWhileJoining.add("in " + PortScan.probe(hq, newcomer, "udp/443")));
                    attempts.execute(() -> seenWhileJoining.add("out " + PortScan.probe(here, inviter, "udp/443")));
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
                }
            }
        });
    }

    private void configure(String name, String configuration) {
        addresses.put(name, StockWireGuard.importing(lab.host(name), configuration));
    }

    /** Each attempt must be answered: a port that is wrongly open or refused fails at once. */
    private void scan() {
        for (String from : routers.keySet()) {
            addresses.forEach((to, all) -> {
                // The gateway is in the printer's LAN.
                if (!to.equals(from) && !(from.equals("hq") && to.equals("printer"))) {
                    all.forEach(address -> PortScan.PORTS.forEach(port -> scan(from, to, address, port)));
                }
            });
        }
    }

    private void scan(String from, String to, String address, String port) {
        String attempt = from + " " + to + " " + port;
        AtomicReference<PortScan.Seen> seen = new AtomicReference<>();
        await(LIMIT, attempt + " at " + address, () -> {
            seen.set(PortScan.probe(lab.host(from), address, port));
            assertThat(seen).doesNotHaveValue(PortScan.Seen.SILENT);
        });
        assertThat(seen).as(attempt + " at " + address)
                .hasValue(OPEN.contains(attempt) || (from.equals("hq") && List.of("tcp/22", "icmp").contains(port))
                        ? PortScan.Seen.OPEN
                        : PortScan.Seen.REFUSED);
    }

    private void awaitPaths(PathClass... classes) {
        List<String> members = HOSTS.subList(1, HOSTS.size());
        for (String from : members) {
            for (String to : members.stream().filter(to -> !to.equals(from)).toList()) {
                await(LIMIT, from + " to " + to, () -> {
                    PortScan.probe(lab.host(from), addresses.get(to).getFirst(), "udp/443");
                    assertThat(host(from).pathTo(host(to)).pathClass()).isIn((Object[]) classes);
                });
            }
        }
    }

    @Test
    @Order(2)
    void eachPairAndPortAgreesWithThePolicyOnDirectPaths() {
        assertThat(addresses.values().stream().flatMap(List::stream)).hasSize(2 * routers.size() + 1);
        awaitPaths(PathClass.DIRECT, PathClass.SIGNALING_THEN_DIRECT);
        scan();
    }

    @Test
    @Order(3)
    void andByTheRelay() {
        HOSTS.subList(1, HOSTS.size()).forEach(name -> routers.get(name).machine().nft("""
                table inet cut {
                    chain out { type filter hook forward priority -5; oifname "wan" ip daddr != %s drop; }
                }
                """.formatted(routers.get("hq").address())));
        awaitPaths(PathClass.RELAY);
        scan();
    }

    @Test
    @Order(4)
    void changesAreShownCheckedAndExplained() {
        typed.type("hq", "printf '[[test]]\\nfrom = \"staff\"\\nto = \"nas\"\\ndeny = \"tcp/22\"\\n' >> policy.toml");
        typed.type("hq", "meshd policy apply policy.toml");

        assertThat(host("hq").meshd("allow", "anna", "servers", "tcp").err()).contains("anna reaches nas on tcp/22");
        assertThat(host("hq").meshd("invite", "--group", "staff,ci").err()).contains("reaches nas on tcp/22");
        assertThat(host("anna").meshd("allow", "anna", "all", "all").err()).contains("run the command on hq");
        assertThat(typed.type("hq", "meshd name add wiki web --dry-run").out()).contains("gain tcp/443 on web",
                "lose tcp/443 on nas");
        assertThat(typed.type("anna", "meshd why wiki tcp/443").out()).contains("by \"allow staff wiki tcp/443\"");
        assertThat(typed.type("anna", "meshd why nas tcp/22").out()).contains("no rule allows it");

        typed.type("hq", "meshd allow anna hq tcp/22");
        String ssh = "SSH_CONNECTION='" + addresses.get("anna").getFirst() + " 40000 " + addresses.get("hq").getFirst()
                + " 22' meshd disallow anna hq all";
        assertThat(typed.type("hq", "! " + ssh).err()).contains("`meshd allow anna hq tcp/22`", "--lock-me-out");
        assertThat(typed.type("hq", ssh + " --lock-me-out").out()).contains("anna loses tcp/22 on hq");
    }

    @Test
    @Order(5)
    void aChangeEndsTheConnectionsThatItForbidsAndNoOthers() throws IOException {
        String nas = addresses.get("nas").getFirst();
        try (Socket carl = PortScan.connect(lab.host("carl"), nas, 22);
                Socket anna = PortScan.connect(lab.host("anna"), nas, 443)) {
            assertThat(List.of(echo(carl), echo(anna))).containsOnly(1);

            typed.type("hq", "meshd disallow carl nas tcp/22");

            await(LIMIT, () -> assertThatThrownBy(() -> echo(carl)).isInstanceOf(SocketException.class));
            await(LIMIT,
                    () -> assertThat(lab.host("nas").run("ss", "-Htn", "state", "established", "sport", "22").out())
                            .isBlank());
            assertThat(echo(anna)).isOne();
        }
    }

    private static int echo(Socket socket) throws IOException {
        socket.getOutputStream().write(1);
        return socket.getInputStream().read();
    }

    @Test
    @Order(6)
    void aHostThatWasOffEnforcesTheNewRulesSoonAfterItsReturn() {
        typed.type("web", "meshd down");
        assertThat(typed.type("hq", "meshd disallow ci servers all").err())
                .containsPattern("not confirmed yet by .*web");

        typed.type("web", "meshd up --detach");
        long backNanos = System.nanoTime();
        await(Duration.ofSeconds(5),
                () -> assertThat(PortScan.probe(lab.host("job"), addresses.get("web").getFirst(), "tcp/22"))
                        .isEqualTo(PortScan.Seen.REFUSED));
        System.out.println("OfficeIT: the returning host refused after "
                + Duration.ofNanos(System.nanoTime() - backNanos).toMillis() + " ms");
    }
}
