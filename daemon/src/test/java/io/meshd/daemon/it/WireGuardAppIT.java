package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.assertStays;
import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.PortScan;
import io.meshd.daemon.lab.Router;
import io.meshd.daemon.lab.UserHost;
import io.meshd.operator.demo.NamespaceCall;
import io.meshd.operator.docs.Page;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * A laptop behind a NAT types the guide "Windows and macOS", with wg-quick as the app and systemd-resolved for split DNS.
 * alpha is the administrator and gateway of an office, and beta an ordinary member with a public address.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs({"curl", "dbus-daemon", "dig", "dnsmasq", "dropbear", "jq", "nginx", "nmap", "smbclient", "smbd", "ssh",
        "ssh-keygen",
        "systemd-resolved", "wg", "wg-quick", "wireguard-go"})
@Tag("nightly")
class WireGuardAppIT {
    private static final Duration SOON = Duration.ofSeconds(40);
    private static final Duration RETURN = Duration.ofSeconds(5);
    private static final String CURL = "curl -fsS --noproxy '*' -m 30 ";

    private final Lab lab = Lab.open();
    private final PortScan ports = new PortScan();
    private final Router office = lab.router("office", NatKind.PORT_RESTRICTED);
    private final Router cafe = lab.router("cafe", NatKind.PORT_RESTRICTED);
    private final MeshdHost alpha = new MeshdHost(office.host("alpha"), "");
    private final MeshdHost beta = new MeshdHost(lab.host("beta"), "");
    private final LabHost printer = office.host("printer");
    private final String lan = printer.address().replaceFirst("[0-9]+$", "0/24");
    private final Iterator<Page.Command> guide = Page.guide("windows-macos").commands().iterator();
    private UserHost laptop;
    private List<String> own;
    private String dnsCommand;
    private String hash;

    @BeforeAll
    void build() throws IOException {
        laptop = new UserHost(lab, cafe.host("laptop"), "127.0.0.53");
        LabHost world = lab.host("world");
        world.start("dns.log", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                "--user=root", "--pid-file=", "--local=/example/", "--host-record=www.example," + world.address());
        laptop.asRoot(Page.ROOT.resolve("build/fixtures/resolved.sh") + " $PWD " + world.address()).orThrow();
        hash = laptop
                .type("ssh-keygen -q -t ed25519 -N '' -f key; head -c 1000000 /dev/urandom | tee file | sha256sum");
        for (LabHost host : List.of(world, printer, alpha.host(), beta.host(), laptop.host())) {
            WebServer.run(host, "server { listen 80; listen [::]:80; root " + laptop.home()
                    + "; location = / { return 200 \"" + host.name() + " sees $remote_addr\"; } }");
        }
        for (LabHost host : List.of(alpha.host(), beta.host(), laptop.host())) {
            serve(host);
        }
        office.forward(51821, alpha.host(), 51821);
        alpha.up();
        typeNext();
        dnsCommand = typeNext().lines().filter(line -> line.contains("resolvectl")).findFirst().orElseThrow();
        own = laptop.overlays();
        assertThat(laptop.type("meshd status")).contains("the WireGuard app is not connected");
        activate();
        typeNext();
        typeNext();
        beta.meshd("join", invite("beta")).orThrow();
    }

    @AfterAll
    void end() throws IOException {
        try (lab) {
            ports.close();
        }
    }

    private void serve(LabHost host) throws IOException {
        ports.serve(host);
        host.start("servers.log", "sh", "-ec", """
                mount -t tmpfs none /run
                mkdir /run/samba
                cat >/run/smb.conf <<END
                [global]
                map to guest = bad user
                load printers = no
                $(printf '%s = /run/samba\\n' 'private dir' 'state directory' 'cache directory')
                [home]
                path = $0
                guest ok = yes
                END
                smbd --foreground --no-process-group --debug-stdout -l /run/samba -s /run/smb.conf </dev/null &
                mount -t tmpfs -o mode=700 none ~root
                install -Dm 600 $0/key.pub ~root/.ssh/authorized_keys
                dropbearkey -t ed25519 -f ~root/key
                exec dropbear -FEs -p 222 -r ~root/key -P ~root/pid
                """, laptop.home().toString());
    }

    private String invite(String name) {
        return alpha.meshd("invite", "--name", name, "--endpoint", office.address() + ":51821").orThrow().out().strip();
    }

    /** Only on Linux does `join` need the option. */
    private String typeNext() {
        Page.Command command = guide.next();
        String line = command.line();
        String printed = laptop
                .type(line.contains("TOKEN") ? line.replace("TOKEN", invite("laptop") + " --userspace") : line);
        ShownOutput.assertPrinted(command, printed);
        return printed;
    }

    private void activate() {
        laptop.asRoot(
                "wg-quick down ./mesh.conf || true; while wg show mesh; do sleep 0.1; done; wg-quick up ./mesh.conf; "
                        + dnsCommand.replace("sudo ", ""))
                .orThrow();
    }

    private void awaitPath(boolean isRelayed) {
        await(SOON, () -> {
            assertSucceeds(alpha.ping(own.getFirst()));
            assertThat(alpha.meshd("ping", "-c", "1", "laptop").out().contains("relay")).isEqualTo(isRelayed);
        });
    }

    private void assertProgramsWork() throws IOException {
        UnaryOperator<String> onAlpha = line -> alpha.host()
                .run("bash", "-o", "pipefail", "-ec", "cd " + laptop.home() + "; " + line).orThrow().out().strip();
        for (boolean isV6 : List.of(false, true)) {
            assertProgramsWork(laptop.host(), line -> laptop.run(line).orThrow().out().strip(), alpha.overlay(isV6));
            assertProgramsWork(alpha.host(), onAlpha, own.get(isV6 ? 1 : 0));
        }
        String https = CURL + "--cacert root.crt https://%s.mesh:8443/file %s | sha256sum";
        assertThat(laptop.type(https.formatted("alpha", ""))).isEqualTo(hash);
        assertThat(onAlpha.apply(https.formatted("laptop",
                "--resolve laptop.mesh:8443:$(dig +short @" + alpha.overlay(false) + " laptop.mesh)"))).isEqualTo(hash);
    }

    private static void assertLargePacketsPass(LabHost from, String address) {
        // A relay has a smaller MTU, which the first packet finds.
        assertSucceeds(from.run("sh", "-c", "for i in 1 2 3; do ping -c 1 -W 2 -s 20000 $0 && exit; done", address));
    }

    private void assertProgramsWork(LabHost from, UnaryOperator<String> shell, String address) {
        assertThat(shell
                .apply("ssh -p 222 -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@" + address
                        + " sha256sum <file"))
                .isEqualTo(hash);
        assertThat(shell.apply("smbclient -E -U % -I " + address + " //server/home -c 'get file -' | sha256sum"))
                .isEqualTo(hash);
        assertThat(PortScan.probe(from, address, "udp/443")).isEqualTo(PortScan.Seen.OPEN);
        assertThat(PortScan.probe(from, address, "udp/444")).isEqualTo(PortScan.Seen.REFUSED);
        assertLargePacketsPass(from, address);
    }

    @Test
    @Order(1)
    void programsWorkInBothDirectionsDirectlyAndByRelay() throws IOException {
        alpha.meshd("expose", "--https", "alpha:8443", "80").orThrow();
        laptop.type("meshd expose --https laptop:8443 80; meshd cert --root >root.crt");
        awaitPath(false);
        assertProgramsWork();
        assertThat(laptop.type(CURL + "-4 beta.mesh")).as("a new member").isEqualTo("beta sees " + own.getFirst());
        assertThat(laptop.type("curl -fsS -x $(meshd proxy) beta")).startsWith("beta sees");

        cafe.machine().nft(
                "table inet cut { chain c { type filter hook forward priority -1; meta nfproto ipv6 drop; ip daddr "
                        + office.address() + " drop; ip saddr " + office.address() + " drop; }; }");
        try {
            awaitPath(true);
            assertProgramsWork();
        } finally {
            cafe.machine().nft("delete table inet cut");
        }
    }

    /** Sends packets for the own addresses into the tunnel, as a Network Extension of macOS does. */
    @Test
    @Order(1)
    void macReachesItsOwnAddress() {
        laptop.asRoot("""
                sysctl net.ipv4.conf.mesh.accept_local=1
                ip route add %1$s dev mesh src %1$s table 77
                ip rule add pref 2 lookup local
                ip rule add pref 1 iif lo to %1$s lookup 77
                ip rule del pref 0
                """.formatted(own.getFirst())).orThrow();
        try {
            assertThat(laptop.type("ip route get " + own.getFirst())).contains("dev mesh").doesNotContain("local");
            assertThat(laptop.type(CURL + "-4 laptop.mesh")).isEqualTo("laptop sees " + own.getFirst());
            assertLargePacketsPass(laptop.host(), own.getFirst());
        } finally {
            laptop.asRoot("ip rule add pref 0 lookup local; ip rule del pref 1; ip rule del pref 2").orThrow();
        }
    }

    private List<String> scan(String address) {
        return alpha.host()
                .run(Duration.ofMinutes(2), "nmap", "-n", "-Pn", "-sS", "-sU", "-p", "T:1-1024,U:442-444", address)
                .orThrow()
                .out().lines().filter(line -> line.matches("[0-9]+/.*|Not shown.*")).toList();
    }

    @Test
    @Order(2)
    void portScanSeesTheSameAsOnAHostWithTunAlsoUnderAPolicy() {
        List<String> open = scan(own.getFirst());
        assertThat(open).isEqualTo(scan(beta.overlay(false))).anyMatch(line -> line.matches("445/tcp +open.*"));
        alpha.meshd("allow", "laptop", "all", "all", "--yes").orThrow();
        alpha.meshd("allow", "all", "all", "tcp/631").orThrow();
        assertThat(scan(own.getFirst())).isEqualTo(scan(beta.overlay(false))).noneMatch(line -> line.startsWith("445/"))
                .anyMatch(line -> line.matches("631/tcp +open.*"));
        alpha.meshd("allow", "all", "all", "all").orThrow();
    }

    @Test
    @Order(3)
    void theFileAndTheCommandsAvoidWhatWouldCutTheLaptopOff() {
        assertThat(laptop.type("stat -c %a mesh.conf; cat mesh.conf")).startsWith("600")
                .contains("MTU = 1420", "Endpoint = 127.0.0.1:21830").doesNotContain("DNS =", "/0", "PostUp");
        assertThat(laptop.type("meshd wireguard-app --out again.conf >/dev/null; cat again.conf"))
                .as("Windows takes a changed file for a new network").isEqualTo(laptop.type("cat mesh.conf"));
        assertThat(laptop.run("meshd exit alpha").err()).contains("would also take meshd's own packets");
        assertThat(laptop.type("dig +short +tcp @10.99.53.0 alpha.mesh; dig @10.99.53.0 www.example"))
                .contains(alpha.overlay(false), "REFUSED");
        assertThat(laptop.run("meshd doctor").out()).contains("carries packets", "finds names such as laptop.mesh")
                .doesNotContain("FAIL");
        beta.host().start("dns.log", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
                "--no-hosts",
                "--user=root", "--pid-file=", "--local=/example/",
                "--host-record=www.corp.example," + beta.overlay(false));
        alpha.meshd("name", "forward", "corp.example", beta.overlay(false)).orThrow();
        laptop.asRoot(laptop.type("meshd wireguard-app --out again.conf | sed -n 's/again/mesh/g; s/sudo //gp'"))
                .orThrow();
        assertThat(laptop.type(CURL + "www.corp.example alpha.mesh")).contains("beta sees", "alpha sees");
        laptop.asRoot("resolvectl revert mesh").orThrow();
        assertThat(laptop.run("meshd doctor").out()).contains(dnsCommand);
        activate();
    }

    private void assertThatOnlyTheTrueLanIsAsked() {
        printer.start("dns.log", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
                "--no-hosts",
                "--user=root", "--pid-file=", "--address=/lan.example/192.0.2.7");
        alpha.meshd("name", "forward", "lan.example", printer.address()).orThrow();
        String dig = "dig +tries=1 +time=9 @10.99.53.0 www.lan.example";
        await(SOON, () -> assertThat(laptop.run(dig).out()).contains("192.0.2.7"));
        // As in another network with the same addresses.
        laptop.host().nft("table ip away { chain c { type filter hook input priority 0; ip saddr "
                + alpha.host().address() + " drop; }; }");
        await(SOON, () -> assertThat(laptop.run(dig).out()).contains("SERVFAIL"));
        laptop.host().nft("delete table ip away");
    }

    private void assertReturns() {
        assertWithin(RETURN, () -> assertSucceeds(laptop.host().ping(alpha.overlay(false))));
    }

    @Test
    @Order(4)
    void eitherSideRestartsAndConnectionsGoOn() throws IOException {
        try (Socket open = PortScan.connect(alpha.host(), own.getFirst(), 631)) {
            laptop.asRoot("wg-quick down ./mesh.conf").orThrow();
            open.getOutputStream().write(1);
            activate();
            assertWithin(RETURN, () -> assertSucceeds(alpha.ping(own.getFirst())));
            assertThat(open.getInputStream().read()).isEqualTo(1);

            laptop.type("kill -9 " + laptop.pid());
            assertThat(laptop.type(CURL + "www.example")).startsWith("world sees");
            try (var _ = NamespaceCall.in(laptop.host().namespace(), () -> new DatagramSocket(21_830))) {
                assertThat(laptop.type("meshd up --detach; meshd status")).contains("cannot open UDP port 21830");
                await(SOON, () -> assertSucceeds(alpha.meshd("ping", "-c", "1", "laptop")));
            }
            assertReturns();
            open.getOutputStream().write(2);
            assertThat(open.getInputStream().read()).isEqualTo(2);
        }
    }

    @Test
    @Order(5)
    void lanRoutesCarryNoPacketOfTheDaemon() {
        typeNext();
        alpha.meshd("claim", lan).orThrow();
        alpha.meshd("allow", "all", lan, "all").orThrow();
        assertThat(laptop.type("meshd status")).contains("its file is outdated", "has no route to " + lan,
                "delete the tunnel");
        assertThat(laptop.type("meshd why " + printer.address() + " || true"))
                .contains("outdated file", "may lack the route to " + printer.address());
        assertThat(laptop.type("meshd wireguard-app --lans --out mesh.conf")).contains("delete it before the import");
        activate();
        String counter = "table inet loop { chain c { type filter hook %s priority 0; %s udp sport 51831 counter; }; }";
        laptop.host().nft(counter.formatted("output", "oifname mesh"));
        alpha.host().nft(counter.formatted("prerouting", "iifname mesh0"));
        laptop.type("meshd down; meshd up --detach");
        await(SOON, () -> {
            assertThat(laptop.run(CURL + printer.address()).out()).isEqualTo("printer sees " + alpha.host().address());
            assertThat(laptop.host().run("nft", "list table inet loop").out()).containsPattern("packets [1-9]");
        });
        assertThat(laptop.type("meshd status")).contains("its file is current");
        assertThat(alpha.host().run("nft", "list table inet loop").out()).contains("packets 0 ");
    }

    @Test
    @Order(6)
    void laptopSleepsWakesInTheRoutedLanAndKeepsThatWithoutTheDaemon() {
        laptop.type("kill -STOP " + laptop.pid());
        laptop.host().moveTo(office);
        // As on Windows, where the tunnel has the better metric.
        laptop.asRoot("ip route add %1$s dev eth0 metric 100; ip route del %1$s dev eth0 proto kernel".formatted(lan))
                .orThrow();
        laptop.type("kill -CONT " + laptop.pid());
        await(SOON, () -> assertSucceeds(alpha.meshd("ping", "-c", "1", "laptop")));
        assertReturns();
        assertThat(laptop.type("meshd status; meshd wireguard-app --out again.conf; cmp again.conf mesh.conf"))
                .contains("its file is current");
        assertThat(laptop.type("meshd down >/dev/null; " + CURL + printer.address()))
                .isEqualTo("printer sees " + laptop.host().address());
        laptop.type("meshd up --detach");
        assertThatOnlyTheTrueLanIsAsked();
        laptop.type("meshd trust alpha --add --prefix " + lan + " --as " + lan + "=10.50.1.0/24");
        assertThat(laptop.type("meshd wireguard-app --out again.conf; cat again.conf")).contains("10.50.0.0/23")
                .doesNotContain("192.168.");
        for (Router place : List.of(cafe, office)) {
            laptop.host().moveTo(place);
            await(SOON, () -> assertSucceeds(alpha.ping(own.getFirst())));
            assertStays(RETURN, () -> assertThat(laptop.type("meshd routes")).contains("10.50.1.0/24"));
        }
        assertThat(laptop.type("meshd claim 10.50.0.0/24; meshd wireguard-app --out again.conf; cat again.conf"))
                .doesNotContain("10.50.0.0/23");
    }

    @Test
    @Order(7)
    void additionalNetworkDoesNotTakeTheRoutesOfTheFirst() {
        MeshdHost other = new MeshdHost(lab.host("other"), "");
        other.up();
        laptop.type("meshd join --network club " + other.meshd("invite").orThrow().out().strip());
        assertThat(laptop.run("meshd wireguard-app --network club --out club.conf").err())
                .contains("the same addresses");
    }

    @Test
    @Order(8)
    void withoutIpv6TheFileLoadsAndPeersDoNotWait() {
        laptop.asRoot("sysctl net.ipv6.conf.{all,default}.disable_ipv6=1").orThrow();
        laptop.type("meshd wireguard-app --out mesh.conf");
        activate();
        await(SOON, () -> assertThat(own).map(address -> PortScan.probe(alpha.host(), address, "tcp/631"))
                .containsExactly(PortScan.Seen.OPEN, PortScan.Seen.REFUSED));

        laptop.type("meshd down; meshd up --detach");
        laptop.asRoot("sysctl net.ipv6.conf.{all,default}.disable_ipv6=0").orThrow();
        laptop.type("meshd wireguard-app --out mesh.conf");
        activate();
        await(SOON, () -> assertSucceeds(laptop.run("curl -6fsS --noproxy '*' -m 3 alpha.mesh")));
    }

    @Test
    @Order(9)
    void newKeyOfTheHostEndsTheKeysOfTheApp() {
        String former = laptop.type("grep Key mesh.conf");
        await(SOON, () -> assertSucceeds(laptop.run("meshd ping -c 1 alpha")));

        assertThat(laptop.run("meshd identity renew").orThrow().err()).contains("meshd wireguard-app --out mesh.conf");

        laptop.type("meshd wireguard-app --out mesh.conf");
        assertThat(laptop.type("grep Key mesh.conf").lines()).doesNotContainAnyElementsOf(former.lines().toList());
        activate();
        await(SOON, () -> assertSucceeds(laptop.run("curl -fsS --noproxy '*' -m 3 alpha.mesh")));
    }

    @Test
    @Order(10)
    void removalClosesThePortsAndEndsTheKeys() {
        typeNext();
        assertThat(guide).isExhausted();
        assertThat(laptop.type("curl -fsS -x $(meshd proxy) alpha")).startsWith("alpha sees");
        assertThat(PortScan.probe(alpha.host(), own.getFirst(), "tcp/631")).isEqualTo(PortScan.Seen.REFUSED);
        laptop.asRoot("wg-quick down ./mesh.conf; while wg show mesh; do sleep 0.1; done").orThrow();
        laptop.type("meshd wireguard-app --out again.conf");
        activate();
        assertThat(laptop.type("meshd status")).contains("outdated keys");
        assertThat(laptop.type("meshd leave --yes")).contains("delete the tunnel");
        assertThat(laptop.type("find . -name app_keys")).isEmpty();
    }
}
