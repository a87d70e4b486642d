package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Postgres;
import io.meshd.daemon.lab.PublicLauncher;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.demo.NamespaceCall;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.Page;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.net.DatagramSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * The user nobody, behind a NAT and without /dev/net/tun, types the manual and runs real programs. db is an ordinary
 * host, the gateway to a LAN, and an exit node.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs({"chromium", "curl", "dig", "dnsmasq", "dropbear", "initdb", "nginx", "pg_isready", "postgres", "psql",
        "python3", "rsync",
        "ssh", "ssh-keygen"})
class UserspaceIT {

    private static final Duration SOON = Duration.ofSeconds(15);
    private static final int NOBODY = 65_534;
    private static final int OTHER = 65_533;
    private static final String CURL = "curl -fsS -m 60 -x socks5h://127.0.0.1:1081 ";

    private final Lab lab = Lab.open();
    private final LabHost world = lab.host("world");
    private final Router office = lab.router("office", NatKind.PORT_RESTRICTED);
    private final MeshdHost db = new MeshdHost(office.host("db"), "");
    private final LabHost printer = office.host("printer");
    private final Router cafe = lab.router("cafe", NatKind.PORT_RESTRICTED);
    private final LabHost laptop = cafe.host("laptop");
    private final LabHost neighbour = cafe.host("neighbour");
    private final Path home = lab.folder().resolve("nobody");
    private String hash = "";

    @BeforeAll
    void build() throws IOException {
        Files.createDirectories(home.resolve("bin"));
        Files.createSymbolicLink(home.resolve("bin/meshd"), launcher(lab.folder()));
        laptop.run("chmod", "go+x", lab.folder().toString()).orThrow();
        laptop.run("chown", "-hR", NOBODY + ":" + NOBODY, home.toString()).orThrow();
        hash = type("head -c 5000000 /dev/urandom | tee file | sha256sum");
        for (LabHost host : List.of(world, db.host(), printer)) {
            site(host, "listen 80; listen [::]:80;");
            host.start("dns.log", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
                    "--no-hosts", "--user=root", "--pid-file=", "--local=/example/",
                    "--host-record=www." + host.name() + ".example," + host.address());
        }
        // Another user has the usual port of the proxy.
        site(laptop, "listen 127.0.0.1:8080; listen 127.0.0.1:1080;");
        db.host().resolvConf("nameserver " + world.address());
        laptop.resolvConf("nameserver 127.0.0.1");
        Postgres.start(db.host());
        office.forward(51821, db.host(), 51821);
        db.up();
        String token = db.meshd("invite", "--name", "laptop", "--endpoint", office.address() + ":51821").orThrow().out()
                .strip();
        assertThat(as(NOBODY, "meshd join " + token).err()).contains("add --userspace");
        for (Page.Command command : Page.of("docs/guides/without-root.md").commands()) {
            if (command.host().equals("laptop")) {
                SystemCommands.Result typed = as(NOBODY, command.line().replace("TOKEN", token)).orThrow();
                ShownOutput.assertPrinted(command, typed.out() + typed.err());
            }
        }
    }

    Path launcher(Path folder) throws IOException {
        return PublicLauncher.PATH;
    }

    @AfterAll
    void end() {
        lab.close();
    }

    private void site(LabHost host, String listen) throws IOException {
        WebServer.run(host, "server { %s root %s; location = / { return 200 \"%s sees $remote_addr\"; } }"
                .formatted(listen, home, host.name()));
    }

    private SystemCommands.Result as(int user, String line) {
        return asWith("true", user, line);
    }

    private SystemCommands.Result asWith(String mounts, int user, String line) {
        return laptop.run(Duration.ofMinutes(2), "unshare", "--mount", "sh", "-ec", mounts + "\n" + """
                mount -t tmpfs none /dev/net
                cd "$1"
                exec setpriv --reuid $0 --regid $0 --clear-groups --bounding-set -all --no-new-privs env -i HOME="$1" \
                    PATH="$1/bin:/usr/bin:/bin" JAVA_HOME="$2" MESHD_NO_BUILD=1 bash -o pipefail -ec "$3"
                """, Integer.toString(user), home.toString(), System.getProperty("java.home"), line);
    }

    private String type(String line) {
        return as(NOBODY, line).orThrow().out().strip();
    }

    private SystemCommands.Result fetchOnDb(int port) {
        String address = db.json("peers").at("/peers/0/addresses/0").asString();
        return db.host().run("sh", "-c",
                "curl -fsS -m 60 --noproxy '*' http://" + address + ":" + port + "/file | sha256sum");
    }

    @Test
    @Order(1)
    void programsGetTheSameBytesInBothDirections() {
        for (String line : List.of(CURL + "db/file", CURL + "-g http://[" + db.overlay(true) + "]/file",
                "curl -fsS -x 127.0.0.1:1081 db.mesh/file", "curl -fsS -p -x 127.0.0.1:1081 db.mesh/file")) {
            assertThat(type(line + " | sha256sum")).as(line).isEqualTo(hash);
        }
        assertThat(type("psql -h 127.0.0.1 -U postgres -Atc 'select generate_series(1, 99999)' | sha256sum"))
                .isEqualTo(type("seq 99999 | sha256sum"));
        assertThat(type("chromium --headless --no-sandbox --disable-gpu --disable-background-networking "
                + "--proxy-server=$(meshd proxy) --dump-dom http://db.mesh/")).contains("db sees");
        assertThat(fetchOnDb(8080).out()).startsWith(hash);
        assertThat(fetchOnDb(1080).err()).contains("(7)");
    }

    @Test
    @Order(2)
    void rsyncRunsOverSsh() {
        type("ssh-keygen -q -t ed25519 -N '' -f key");
        db.host().start("sshd.log", "unshare", "--mount", "sh", "-ec", """
                mount -t tmpfs -o mode=700 none /root
                install -Dm 600 $0.pub /root/.ssh/authorized_keys
                dropbearkey -t ed25519 -f /root/key
                exec dropbear -FEs -r /root/key -P /root/pid
                """, home.resolve("key").toString());
        await(SOON, () -> assertThat(db.host().log("sshd.log")).contains("Not backgrounding"));
        String ssh = "ssh -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=known "
                + "-o 'ProxyCommand meshd connect %h %p'";
        assertThat(type(ssh + " root@db.mesh sha256sum <file")).isEqualTo(hash);
        assertThat(type("rsync -e \"" + ssh + "\" root@db.mesh:$HOME/file copy; sha256sum <copy")).isEqualTo(hash);
        assertThat(as(NOBODY, "meshd connect db 23").err()).contains("cannot reach db:23: Connection refused");
    }

    @Test
    @Order(2)
    void connectSendsAllToAReceiverThatHasNothingToSay() {
        db.host().start("printer.log", "python3", "-uc", """
                import hashlib, socket
                server = socket.create_server(("", 9100))
                print("listening")
                client = server.accept()[0]
                client.shutdown(socket.SHUT_WR)
                print(hashlib.sha256(client.makefile("rb").read()).hexdigest())
                """);
        await(SOON, () -> assertThat(db.host().log("printer.log")).contains("listening"));
        type("meshd connect db 9100 <file");
        await(SOON, () -> assertThat(db.host().log("printer.log")).contains(hash.substring(0, 64)));
    }

    @Test
    @Order(3)
    void reportsFindNothingWrong() {
        assertThat(type("meshd status; meshd why db; meshd routes"))
                .contains("in user space", "127.0.0.1:1081", "tcp/5432=db:5432", home + "/.local/state/meshd")
                .doesNotContain("warning", "no interface");
        assertSucceeds(as(NOBODY, "meshd doctor"));
        assertThat(as(NOBODY, "meshd forward 8080 db:80").err()).contains("cannot listen at tcp/8080");
        assertThat(as(NOBODY, "meshd expose 1081").err()).contains("proxy");
    }

    @Test
    @Order(4)
    void otherUsersNeedThePasswordOrAnOption() {
        assertThat(as(OTHER, CURL + "db").err()).contains("authentication");
        assertThat(as(OTHER, "curl -fsS -x a:b@127.0.0.1:1081 db").err()).contains("407");
        assertThat(as(OTHER, CURL + "-U a:b db").err()).contains("rejected");
        String url = type("meshd proxy --password");
        for (String proxy : List.of(url, url.replace("http", "socks5h"))) {
            assertThat(as(OTHER, "curl -fsS -x " + proxy + " db").out()).contains("db sees");
        }
        assertThat(as(OTHER, "pg_isready -h 127.0.0.1 -U postgres").out()).contains("no response");
        String dig = "dig +short +time=3 +tries=1 -p 5300 @127.0.0.1 www.db.example";
        assertThat(type("meshd forward udp/5300 db:53; " + dig)).endsWith(db.host().address());
        assertThat(as(OTHER, dig).out()).contains("timed out");
        type("meshd forward udp/5300 db:53 --all-users");
        assertThat(as(OTHER, dig).out()).contains(db.host().address());
    }

    @Test
    @Order(4)
    void theProxyServesOtherMachinesOnlyWhenAskedAndWithThePassword() {
        String byAddress = "curl -fsS -m 20 db -x ";
        String url = type("meshd proxy --password").replace("127.0.0.1", laptop.address());
        assertThat(neighbour.run("sh", "-c", byAddress + url).err()).contains("(7)");
        String config = ".local/state/meshd/meshd.toml";
        type("cp " + config + " before; sed -i '/^.userspace.$/a proxy_address = \"0.0.0.0\"' " + config
                + "; meshd reload");
        assertThat(neighbour.run("sh", "-c", byAddress + url).toString()).contains("db sees");
        assertThat(neighbour.run("sh", "-c", byAddress + laptop.address() + ":1081").err()).contains("407");
        type("cp before " + config + "; meshd reload");
    }

    @Test
    @Order(6)
    void aNameOfTheMeshNeverLeadsToTheMachineThatTheSystemKnowsByIt() throws IOException {
        MeshdHost web = new MeshdHost(lab.host("web"), "");
        site(web.host(), "listen 80; listen [::]:80;");
        String[] invite = {"invite", "--endpoint", office.address() + ":51821", "--name", "web"};
        web.meshd("join", db.meshd(invite).orThrow().out().strip()).orThrow();
        invite[invite.length - 1] = "job";
        Process system = laptop.start("dns.log", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null",
                "--no-resolv", "--no-hosts", "--user=root", "--pid-file=", "--host-record=web,shop," + world.address());
        await(SOON, () -> assertThat(as(NOBODY, "curl -sS web").out()).startsWith("world sees"));
        String job = "export MESHD_HOME=$HOME/job; ";
        String fetch = "curl -sS -m 60 -x $(meshd proxy) web";
        try {
            assertThat(type(job + "MESHD_JOIN=" + db.meshd(invite).orThrow().out().strip()
                    + " meshd up --userspace --detach >&2; " + fetch)).startsWith("web sees");
            type(job + "meshd down");
            db.meshd("name", "add", "shop", "web").orThrow();
            assertThat(type(job + "meshd up --detach >&2; " + fetch.replaceFirst("web$", "shop")))
                    .startsWith("web sees");
            db.meshd("name", "add", "printer", "192.168.77.30").orThrow();
            await(SOON, () -> assertThat(type(job + fetch.replaceFirst("web$", "printer.mesh")))
                    .contains("no gateway of the mesh leads to its address 192.168.77.30"));
            // The office and the laptop's home have the same range.
            web.host().run("ip", "address", "add", "192.168.77.1/24", "dev", "eth0").orThrow();
            laptop.run("ip", "address", "add", "192.168.77.2/24", "dev", "eth0").orThrow();
            web.meshd("claim", "192.168.77.0/24").orThrow();
            await(SOON, () -> assertSucceeds(db.meshd("approve", "web")));
            db.meshd("name", "forward", "corp.example", "192.168.77.1").orThrow();
            await(SOON, () -> assertThat(type(job + fetch.replaceFirst("web$", "x.corp.example")))
                    .contains("no gateway of the mesh leads to its name server 192.168.77.1"));
            laptop.run("ip", "address", "del", "192.168.77.2/24", "dev", "eth0").orThrow();
            db.meshd("rename", "web", "www").orThrow();
            await(SOON, () -> assertThat(type(job + fetch)).contains("has another name"));
            db.meshd("rename", "www", "web").orThrow();
            await(SOON, () -> assertThat(type(job + fetch)).startsWith("web sees"));
            db.meshd("untrust", "web").orThrow();
            await(SOON, () -> assertThat(type(job + fetch)).contains("web has left the mesh"));
            assertThat(type(job + fetch.replaceFirst("web$", "shop"))).contains("shop has left the mesh");
            assertThat(type(job + fetch.replaceFirst("web$", "x.corp.example"))).contains("no gateway of the mesh");
            db.meshd("name", "remove", "corp.example").orThrow();
        } finally {
            as(NOBODY, job + "meshd leave --yes");
            system.destroy();
        }
    }

    @Test
    @Order(5)
    void withoutSetsidTheDaemonOutlivesAnInterruptOfItsCaller() {
        type("meshd down");
        asWith("mount --bind /dev/null /usr/bin/setsid", NOBODY, "meshd up --detach").orThrow();
        String pid = "$(cat .local/state/meshd/run/meshd.pid)";
        assertThat(type("kill -INT " + pid + "; kill -TSTP " + pid + "; " + CURL + "db; meshd status"))
                .contains("db sees", "in user space");
    }

    @Test
    @Order(5)
    void portsStayAfterARestartAtWhichTheUdpPortIsTaken() throws IOException {
        type("meshd down");
        try (var _ = NamespaceCall.in(laptop.namespace(), () -> new DatagramSocket(51831))) {
            assertThat(type("meshd up --detach; pg_isready -t 30 -h 127.0.0.1")).contains("in user space")
                    .doesNotContain("51831");
            assertThat(fetchOnDb(8080).out()).startsWith(hash);
            type("meshd expose --remove 8080");
            assertThat(fetchOnDb(8080).err()).contains("(7)");
        }
    }

    @Test
    @Order(7)
    void insideTheLanOfAGatewayItsNamesLeadStraightThere() {
        MeshdHost desk = new MeshdHost(office.host("desk"), "");
        db.meshd("claim", printer.address().replaceFirst("[0-9]+$", "0/24")).orThrow();
        db.meshd("name", "add", "scanner", printer.address()).orThrow();
        db.meshd("name", "forward", "printer.example", printer.address()).orThrow();
        desk.meshd("join", "--userspace", db.meshd("invite", "--name", "desk").orThrow().out().strip()).orThrow();
        String proxy = desk.meshd("proxy").orThrow().out().strip();

        for (String name : List.of("scanner", "scanner.mesh", "www.printer.example")) {
            assertThat(desk.host().run("curl", "-sS", "-m", "30", "--noproxy", "", "-x", proxy, name).out())
                    .isEqualTo("printer sees " + desk.host().address());
        }
        desk.meshd("forward", "8081", "scanner:80").orThrow();
        assertThat(desk.host().run("curl", "-sS", "-m", "30", "127.0.0.1:8081").out()).startsWith("printer sees");

        // As in another network with the same addresses, while the session lasts.
        desk.host().run("ip", "neighbour", "replace", db.host().address(), "lladdr", "02:00:00:00:00:99", "dev", "eth0")
                .orThrow();
        assertThat(desk.host().run("sh", "-c", "sleep 0.3; curl -sS -m 60 --noproxy '' -x " + proxy + " scanner").out())
                .contains("no gateway of the mesh");
        desk.meshd("down").orThrow();
        db.meshd("name", "remove", "printer.example").orThrow();
    }

    @Test
    @Order(8)
    void theProxyKnowsNamesGatewaysAndTheExit() {
        assertThat(type(CURL + world.address())).startsWith("world sees").doesNotEndWith(office.address());
        db.meshd("claim", printer.address().replaceFirst("[0-9]+$", "0/24"), "0.0.0.0/0").orThrow();
        db.meshd("name", "add", "wiki", "db").orThrow();
        db.meshd("name", "forward", "printer.example", printer.address()).orThrow();
        await(SOON, () -> type("meshd status; meshd routes"),
                () -> assertThat(as(NOBODY, CURL + "wiki www.printer.example").toString()).contains("db sees",
                        "printer sees"));
        type("meshd exit db");
        await(SOON, () -> assertThat(as(NOBODY, CURL + "www.world.example").out())
                .isEqualTo("world sees " + office.address()));
        assertSucceeds(as(NOBODY, "meshd doctor"));
        db.meshd("down").orThrow();
        assertThat(as(NOBODY, CURL + "-m 2 " + world.address()).out()).isEmpty();
        assertThat(type("meshd exit off; " + CURL + world.address())).contains("world sees");
        assertThat(type("meshd leave --yes; meshd forward")).endsWith("no ports");
    }
}
