package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.NameServer;
import io.meshd.operator.demo.NamespaceCall;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import io.meshd.testing.TestPrograms;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Programs on a host can look up names of the mesh, with each kind of resolver, and other names as before. Each host
 * has its own /run and /etc/resolv.conf, so that the test does not change this machine.
 */
@NeedsLab
@Needs("dig")
class MeshNamesIT {
    private static final Duration EFFECT = Duration.ofSeconds(10);
    private static final Path ROOT = Path.of(System.getProperty("meshd.root", "..")).toAbsolutePath().normalize();
    private static final String OTHER = "other.example";
    private static final String OTHER_ADDRESS = "203.0.113.9";

    private final Lab lab = Lab.open();
    private final MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
    private final MeshdHost beta = new MeshdHost(lab.host("beta"), "");
    private final LabHost world = lab.host("world");
    private final Path resolvConf = alpha.host().home().resolve("resolv.conf");
    private final NameServer server;
    private long holder;

    MeshNamesIT() throws IOException {
        server = new NameServer(NamespaceCall.in(world.namespace(), () -> new DatagramSocket(DnsServer.PORT)),
                Map.of("A " + OTHER, InetAddress.ofLiteral(OTHER_ADDRESS).getAddress()));
        alpha.trust(beta);
    }

    @AfterEach
    void end() {
        server.close();
        // Kill the first process in the namespace, because unshare itself ignores the signal to end.
        if (holder > 0) {
            ProcessHandle.of(holder).ifPresent(ProcessHandle::destroyForcibly);
        }
        lab.close();
    }

    /** Gives alpha its own /run, /etc/resolv.conf and process ids. */
    private void separate(String nameServer, String prepare) throws IOException {
        Files.writeString(resolvConf, "nameserver " + nameServer + "\n");
        Process process = alpha.host().start("holder.log", "unshare", "--mount", "--pid", "--fork", "--kill-child",
                "--mount-proc", "--propagation", "private", "sh", "-ec",
                "mount -t tmpfs tmpfs /run; mount --bind " + resolvConf + " /etc/resolv.conf\n"
                        + "echo 127.0.0.1 localhost >/run/hosts; mount --bind /run/hosts /etc/hosts\n" + prepare
                        + "\ntouch /run/ready; while :; do sleep 1000 & wait; done");
        await(EFFECT, () -> alpha.host().log("holder.log"), () -> {
            holder = process.toHandle().children().findFirst().orElseThrow(() -> new AssertionError("no child process"))
                    .pid();
            assertThat(Path.of("/proc", Long.toString(holder), "root/run/ready")).exists();
        });
    }

    private SystemCommands.Result run(String... command) {
        List<String> words = new ArrayList<>(
                List.of("nsenter", "--target", Long.toString(holder), "--mount", "--pid", "env",
                        "PATH=/run/bin:" + System.getenv("PATH")));
        words.addAll(List.of(command));
        return alpha.host().run(words.toArray(String[]::new));
    }

    private void startResolved() {
        run(ROOT.resolve("build/fixtures/resolved.sh").toString(), alpha.host().home().toString(), world.address())
                .orThrow();
    }

    private void up() {
        run(alpha.command("up", "--detach").toArray(String[]::new)).orThrow();
    }

    private void down() {
        run(alpha.command("down").toArray(String[]::new)).orThrow();
    }

    private void kill9() {
        run("kill", "-9", alpha.json("status").get("pid").asString()).orThrow();
        await(EFFECT, () -> assertFails(run("ip", "link", "show", "mesh0")));
    }

    /** The first address that programs get for a name. */
    private String getent(String name) {
        return run("getent", "ahostsv4", name).out().lines().findFirst().orElse("").replaceFirst(" .*", "");
    }

    private void awaitFound(String name, String address) {
        await(EFFECT, () -> assertThat(getent(name)).as(name).isEqualTo(address));
    }

    private String betaAddress() {
        return alpha.json("peers").get("peers").get(0).get("addresses").get(0).asString();
    }

    private String dig(String... question) {
        List<String> words = new ArrayList<>(List.of("dig", "+time=2", "+tries=1", "@" + alpha.overlay(false)));
        words.addAll(List.of(question));
        return run(words.toArray(String[]::new)).out();
    }

    @Test
    @Tag("story")
    void answersAtItsOwnAddressAndFollowsTrust() throws Exception {
        separate(world.address(), "true");
        up();
        String address = betaAddress();
        await(EFFECT, () -> assertThat(dig("+short", "beta.mesh").strip()).isEqualTo(address));

        assertThat(dig("+short", "+tcp", "www.beta.mesh")).isEqualToIgnoringNewLines(address);
        assertThat(dig("+short", "beta.mesh", "AAAA")).contains("fd99:6d67:");
        assertThat(dig("+short", "-x", address)).isEqualToIgnoringNewLines("beta.mesh.");
        assertThat(dig("beta.mesh", "MX")).contains("status: NOERROR", "ANSWER: 0, AUTHORITY: 1");
        assertThat(dig("gamma.mesh")).contains("status: NXDOMAIN");
        assertThat(dig(OTHER)).contains("status: REFUSED");

        alpha.meshd("untrust", "beta").orThrow();
        assertWithin(Duration.ofSeconds(1), () -> assertThat(dig("beta.mesh")).contains("status: NXDOMAIN"));
    }

    @Test
    void answersNobodyElse() throws Exception {
        separate(world.address(), "true");
        beta.trust(alpha, "--seed", alpha.seed());
        up();
        beta.up();
        await(Duration.ofSeconds(20), () -> assertSucceeds(beta.ping(alpha.overlay(false))));

        assertThat(beta.host().run("dig", "+time=1", "+tries=1", "@" + alpha.overlay(false), "beta.mesh").out())
                .contains("no servers could be reached");
        assertThat(beta.host().run("dig", "+time=1", "+tries=1", "@" + beta.overlay(false), "alpha.mesh").out())
                .contains("status: NOERROR");
    }

    @Test
    @Needs({"dbus-daemon", "systemd-resolved"})
    void systemdResolvedAsksForNamesOfTheMeshOnly() throws Exception {
        separate("127.0.0.53", "true");
        startResolved();
        awaitFound(OTHER, OTHER_ADDRESS);
        String before = run("resolvectl", "status").orThrow().out();

        up();
        String address = betaAddress();
        // Before the daemon has registered, lookups go to the server for all other names.
        await(EFFECT, () -> assertThat(run("resolvectl", "dns").out()).contains("mesh0): 1"));
        awaitFound("beta.mesh", address);
        assertThat(run("resolvectl", "query", "beta.mesh").orThrow().out()).contains(address, "mesh0");
        assertThat(run("getent", "hosts", address).out()).contains("beta.mesh");
        assertThat(getent("gamma.mesh")).isEmpty();
        awaitFound(OTHER, OTHER_ADDRESS);
        assertThat(run(alpha.command("doctor").toArray(String[]::new)).out())
                .containsPattern("PASS +mesh-names +this host finds names such as alpha.mesh");
        assertThat(server.questions).noneMatch(question -> question.endsWith("mesh"));

        kill9();
        await(EFFECT, () -> assertThat(run("resolvectl", "status").out()).isEqualTo(before));
        up();
        awaitFound("beta.mesh", address);

        Files.writeString(alpha.host().home().resolve("meshd.toml"), "[names]\ndomain = \"lab.example\"\n");
        alpha.meshd("reload").orThrow();
        awaitFound("beta.lab.example", address);
        assertThat(getent("beta.mesh")).isEmpty();

        down();
        await(EFFECT, () -> assertThat(run("resolvectl", "status").out()).isEqualTo(before));
        awaitFound(OTHER, OTHER_ADDRESS);
    }

    @Test
    @Needs({"dbus-daemon", "systemd-resolved"})
    void systemdResolvedAsksForForwardedDomainsButNotForTheWayIntoTheMesh() throws Exception {
        LabHost office = lab.host("office");
        byte[] inside = InetAddress.ofLiteral("192.0.2.5").getAddress();
        try (NameServer _ = new NameServer(
                NamespaceCall.in(office.namespace(), () -> new DatagramSocket(DnsServer.PORT)),
                Map.of("A files." + OTHER, inside, "A " + OTHER, inside))) {
            separate("127.0.0.53", "true");
            startResolved();
            alpha.trust(beta, "--seed", OTHER + ":51821");
            up();
            alpha.meshd("invite").orThrow();

            alpha.meshd("name", "add", "wiki", "alpha").orThrow();
            alpha.meshd("name", "forward", OTHER, office.address()).orThrow();

            awaitFound("wiki.mesh", alpha.overlay(false));
            awaitFound("files." + OTHER, "192.0.2.5");
            assertThat(getent(OTHER)).as("a seed").isEqualTo(OTHER_ADDRESS);
            assertThat(alpha.json("status").get("warnings").toString()).doesNotContain("find names");
            alpha.meshd("name", "remove", OTHER).orThrow();
            awaitFound("files." + OTHER, "");
        }
    }

    @Test
    @Needs({"dbus-daemon", "systemd-resolved"})
    void peersOfAnExitNodeAskItsSystemdResolvedButNotItsHostsFile() throws Exception {
        separate("127.0.0.53", "true");
        startResolved();
        up();
        beta.trust(alpha, "--seed", alpha.seed());
        beta.up();
        alpha.meshd("claim", "0.0.0.0/0").orThrow();
        String dig = "dig +short +time=2 +tries=1 -p " + DnsServer.EXIT_PORT + " @" + alpha.overlay(false) + " "
                + OTHER;
        await(EFFECT, () -> assertThat(beta.host().run("sh", "-c", dig).out()).contains(OTHER_ADDRESS));

        run("resolvectl", "reset-statistics").orThrow();
        run("resolvectl", "flush-caches").orThrow();
        assertThat(beta.host().run("sh", "-c", dig + " +dnssec").out()).contains(OTHER_ADDRESS);
        assertThat(run("resolvectl", "statistics").out()).containsPattern("Total Transactions: [1-9]");

        // The server has no signatures, so validation fails.
        run("resolvectl", "dnssec", "eth0", "yes").orThrow();
        run("resolvectl", "flush-caches").orThrow();
        await(EFFECT, () -> assertThat(beta.host().run("sh", "-c", dig + " +dnssec +noshort +comments").out())
                .contains("SERVFAIL"));

        run("sh", "-c", "echo 127.0.1.1 " + OTHER + " >>/etc/hosts").orThrow();
        await(EFFECT, () -> assertThat(run("dig", "+short", OTHER).out()).contains("127.0.1.1"));
        assertThat(beta.host().run("sh", "-c", dig).out()).contains(OTHER_ADDRESS);
        assertThat(beta.host().run("sh", "-c", dig + " +dnssec").out()).contains(OTHER_ADDRESS);
    }

    /**
     * Runs the daemon with the limits of the package's unit: as its user, with its rights, and with the package's
     * polkit rule.
     */
    @Test
    @Needs({"dbus-daemon", "polkitd", "systemd-resolved"})
    void serviceMayRegisterWithoutBeingRoot() throws Exception {
        separate("127.0.0.53", """
                mkdir /run/etc /run/work
                mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work /etc
                mount -t overlay overlay -o lowerdir=%s/usr/share:%s/usr/share:/usr/share /usr/share
                mkdir -p /etc/polkit-1/rules.d
                id -u polkitd || echo polkitd:x:65500:65500::/:/bin/false >>/etc/passwd
                echo systemd-resolve:x:65501:65501::/:/bin/false >>/etc/passwd
                id -u meshd || echo meshd:x:65502:65502::/:/bin/false >>/etc/passwd
                """.formatted(TestPrograms.unpacked("systemd-resolved"), TestPrograms.unpacked("polkitd")));
        startResolved();
        run("sh", "-c", "polkitd --no-debug >/run/polkit.log 2>&1 &").orThrow();
        assertThatThrownBy(this::assertRegistersAsService, "without the rule").hasMessageContaining("exit status 0");

        run("install", "-m", "644", ROOT.resolve("packaging/polkit.rules").toString(),
                "/etc/polkit-1/rules.d/meshd.rules").orThrow();

        await(EFFECT, () -> assertRegistersAsService());
        assertThat(run("resolvectl", "domain", "eth0").out()).contains("~mesh");
    }

    private void assertRegistersAsService() {
        Stream.of("domain eth0 ~mesh", "default-route eth0 no", "dnssec eth0 no", "dnsovertls eth0 no",
                "dns eth0 " + world.address(), "revert eth0", "domain eth0 ~mesh").forEach(arguments -> {
                    List<String> words = new ArrayList<>(List.of("setpriv", "--reuid", "meshd", "--regid", "nogroup",
                            "--clear-groups", "--bounding-set", "-all,+net_admin", "--inh-caps", "-all,+net_admin",
                            "--ambient-caps", "-all,+net_admin", "--no-new-privs", "resolvectl"));
                    words.addAll(List.of(arguments.split(" ", -1)));
                    assertSucceeds(run(words.toArray(String[]::new)));
                });
    }

    /** How a host looks up names without systemd-resolved between programs and name servers. */
    enum Kind {
        /** A name server in /etc/resolv.conf, as dhclient writes it. */
        PLAIN(""),
        /** Systemd-resolved runs, but programs ask the name server themselves. */
        RESOLVED_WITHOUT_STUB("""
                mkdir -p /run/systemd/resolved.conf.d
                printf '[Resolve]\\nDNSStubListener=no\\n' >/run/systemd/resolved.conf.d/stub.conf
                '%4$s' %3$s %2$s
                """),
        RESOLVCONF(RECORDS + "ln -sf /run/resolvconf/resolv.conf /etc/resolv.conf\n" + LEASE),
        OPENRESOLV(RECORDS + "rm /etc/resolv.conf\n" + LEASE),
        DNSMASQ("dnsmasq --no-resolv --server=%2$s --pid-file=/run/dnsmasq.pid --user=root" + LOCAL),
        /** The dnsmasq that NetworkManager starts when told so, with its options. */
        NETWORK_MANAGER("dnsmasq --no-resolv --no-hosts --bind-interfaces --pid-file=/run/dnsmasq.pid --cache-size=400"
                + " --listen-address=127.0.0.1 --clear-on-reload --conf-file=/dev/null --server=%2$s" + LOCAL),
        UNBOUND("""
                cat >/run/unbound.conf <<'END'
                server:
                    username: ""
                    chroot: ""
                    directory: "/run"
                    pidfile: ""
                    use-syslog: no
                    module-config: "iterator"
                forward-zone:
                    name: "."
                    forward-addr: %2$s
                END
                unbound -c /run/unbound.conf""" + LOCAL);

        private final String preparation;

        Kind(String preparation) {
            this.preparation = preparation;
        }
    }

    private static final String LEASE = "echo nameserver %2$s | resolvconf -a eth0.dhclient\n";
    private static final String RECORDS = """
            mkdir -p /run/resolvconf/interface
            mount -t overlay overlay -o lowerdir=%1$s/usr/sbin:/usr/sbin /usr/sbin
            mount -t overlay overlay -o lowerdir=%1$s/usr/lib:/usr/lib /usr/lib
            touch /run/resolvconf/enable-updates
            """;
    private static final String LOCAL = "\necho nameserver 127.0.0.1 >/etc/resolv.conf\n";

    /**
     * All other names are found as before, and as fast, on the host and in its containers, which get a copy of
     * /etc/resolv.conf.
     */
    @ParameterizedTest
    @EnumSource(Kind.class)
    @Needs({"dbus-daemon", "debian-resolvconf", "dnsmasq", "openresolv", "systemd-resolved", "unbound"})
    @Tag("nightly")
    void namesAreFoundWithoutAnotherNameServer(Kind kind) throws Exception {
        Path files = TestPrograms
                .unpacked(kind.preparation.startsWith(RECORDS) ? kind.name().toLowerCase(Locale.ROOT) : "unbound");
        separate(world.address(), """
                mkdir -p /run/etc /run/work
                mount -t overlay overlay -o lowerdir=%s/etc:/etc,upperdir=/run/etc,workdir=/run/work /etc
                echo 127.0.0.1 localhost >/etc/hosts
                rm -f /etc/resolv.conf
                echo nameserver %s >/etc/resolv.conf
                """.formatted(files, world.address())
                + kind.preparation.formatted(files, world.address(), alpha.host().home(),
                        ROOT.resolve("build/fixtures/resolved.sh")));
        awaitFound(OTHER, OTHER_ADDRESS);
        String before = run("cat", "/etc/resolv.conf", "/etc/hosts").orThrow().out();
        String containers = run("cat", "/etc/resolv.conf").out();

        up();
        String address = betaAddress();
        awaitFound("beta.mesh", address);
        assertThat(run("getent", "hosts", address).out()).contains("beta.mesh");
        assertOthersAreFoundAtOnce();
        assertThat(run("cat", "/etc/resolv.conf").out()).isEqualTo(containers);
        assertThat(run(alpha.command("doctor").toArray(String[]::new)).out()).containsPattern("PASS +mesh-names");

        kill9();
        assertOthersAreFoundAtOnce();

        run("sh", "-c", "cat /etc/resolv.conf >/run/lease && cat /run/lease >/etc/resolv.conf").orThrow();
        up();
        awaitFound("beta.mesh", address);
        down();
        assertThat(run("cat", "/etc/resolv.conf", "/etc/hosts").out()).isEqualTo(before);
    }

    private void assertOthersAreFoundAtOnce() {
        long begun = System.nanoTime();
        assertThat(getent(OTHER)).isEqualTo(OTHER_ADDRESS);
        // Programs wait 5 s for a name server that does not answer.
        assertThat(Duration.ofNanos(System.nanoTime() - begun)).isLessThan(Duration.ofSeconds(4));
    }

    /** Older versions told people to enter their loopback address, and left a record of resolvconf when they were killed. */
    @Test
    void whatOlderVersionsLeftDoesNoHarm() throws Exception {
        separate("127.53.1.1\nnameserver " + world.address(), """
                mkdir -p /run/resolvconf/interface
                echo nameserver 10.99.1.1 >/run/resolvconf/interface/lo.mesh0
                mkdir /run/bin
                printf '#!/bin/sh\\nrm /run/resolvconf/interface/$2\\n' >/run/bin/resolvconf
                chmod +x /run/bin/resolvconf
                """);
        up();
        String loopback = "127.53." + alpha.overlay(false).replaceFirst("\\d+\\.\\d+\\.", "");
        down();
        run("sh", "-c", "printf 'nameserver " + loopback + "\\nnameserver " + world.address()
                + "\\n' >/etc/resolv.conf").orThrow();
        run(Stream.concat(Stream.of("env", "PATH=/run/bin:" + System.getenv("PATH")),
                alpha.command("up", "--detach").stream()).toArray(String[]::new)).orThrow();

        awaitFound("beta.mesh", betaAddress());
        assertOthersAreFoundAtOnce();
        await(EFFECT, () -> assertThat(run("ls", "/run/resolvconf/interface").out()).isEmpty());

        kill9();
        assertOthersAreFoundAtOnce();
    }

    /** As for Pi-hole in a container, whose port 53 is that of all addresses. */
    @Test
    @Needs("dnsmasq")
    void port53IsFreeForOtherNameServers() throws Exception {
        separate(world.address(), "true");
        up();
        String address = betaAddress();
        await(EFFECT, () -> assertThat(dig("+short", "beta.mesh").strip()).isEqualTo(address));

        run("dnsmasq", "--no-resolv", "--no-hosts", "--address=/house.example/192.0.2.7", "--pid-file=/run/house.pid",
                "--user=root").orThrow();

        assertThat(run("dig", "+short", "@127.0.0.1", "house.example").out()).isEqualToIgnoringNewLines("192.0.2.7");
        assertThat(dig("+short", "beta.mesh")).isEqualToIgnoringNewLines(address);
        assertThat(run("host", "beta.mesh", alpha.overlay(false)).out()).contains(address);
    }
}
