package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabHome.SOON;
import static io.meshd.daemon.it.LabHome.attempt;
import static io.meshd.daemon.it.LabHome.type;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.IdentityStore;
import io.meshd.config.files.Home;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.identity.Identity;
import io.meshd.testing.Needs;
import io.meshd.trust.certificates.CertificateKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.model.TrustText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Five real clients open a site, and get certificates that a thief has made with the keys on the hosts. */
@NeedsLab
@Tag("nightly")
@Needs({"certutil", "chromium", "curl", "firefox-esr", "go", "nginx", "openssl", "python3", "wg", "wg-quick",
        "wireguard-go"})
class HttpsClientsIT {

    private static final String PUBLIC = "203.0.113.200";
    /** The first shows that only the constraints make the others fail. */
    private static final List<Forgery> FORGERIES = List.of(new Forgery("thief.mesh", "thief", "DNS:thief.mesh"),
            new Forgery("www.example.com", "*.example.com", ""), new Forgery("www.example.com", "www.example.com", ""),
            new Forgery("example.com", "thief", "DNS:example.com"),
            new Forgery("www.example.com", "thief", "DNS:*.example.com"),
            new Forgery(PUBLIC, "thief", "IP:" + PUBLIC), new Forgery(PUBLIC, PUBLIC, ""));
    private static final String CLIENTS = """
            cat >get.go <<'END'
            package main
            import ("fmt"; "net/http"; "os")
            func main() { for _, url := range os.Args[1:] { if _, e := http.Get(url); e == nil { fmt.Println(url) } } }
            END
            cat >Get.java <<'END'
            void main(String[] urls) {
                for (String url : urls)
                    try { URI.create(url).toURL().openStream(); IO.println(url); } catch (IOException _) {}
            }
            END
            CGO_ENABLED=0 go build get.go
            """;

    private final LabHome home = new LabHome();
    private final MeshdHost laptop = home.laptop;
    private final List<String> urls = new ArrayList<>();

    private record Forgery(String host, String commonName, String alternative) {}

    @AfterEach
    void end() {
        home.close();
    }

    @Test
    void allOpenTheSiteAndBrowsersNothingOutsideTheMesh() throws Exception {
        home.start();
        type(home.alpha, "meshd name add wiki nas");
        type(home.nas, "meshd expose --https wiki 3000");
        forge();
        home.nas.host().start("service.log", Stream
                .concat(Stream.of("python3", "-c", LabHome.service(), "3000"), urls.stream()).toArray(String[]::new));
        type(laptop, CLIENTS + "mkdir -p .mozilla/firefox/own; certutil -N --empty-password -d .mozilla/firefox/own");
        assertThat(attempt(laptop, "meshd cert --trust --system").err()).contains("pose as any server",
                "nothing was changed");
        type(laptop, "meshd cert --trust; meshd cert --trust --system --yes; meshd cert --root >mesh.crt; "
                + System.getProperty("java.home")
                + "/bin/keytool -importcert -noprompt -file mesh.crt -keystore java.jks -storetype jks -storepass secret");

        MeshdHost phone = withStoresOfLaptop("phone");
        DeviceIT.startWireGuard(phone.host(),
                type(home.alpha, "meshd peer add phone --node-endpoint " + home.router.address() + ":51821"));
        phone.host().resolvConf("nameserver " + home.alpha.overlay(false));
        MeshdHost user = withStoresOfLaptop("user");
        user.meshd("join", home.invitation("user"), "--userspace").orThrow();
        type(user, "echo 'user_pref(\"network.proxy.type\", 5);' >.mozilla/firefox/own/user.js");

        String hosts = "echo " + PUBLIC
                + " thief.mesh example.com www.example.com >hosts; mount --bind hosts /etc/hosts; ";
        assertClients(laptop, hosts, urls.subList(0, 1), urls.subList(0, 2));
        assertClients(phone, "", List.of(), List.of());
        assertClients(user,
                "export https_proxy=http://127.0.0.1:1080 JDK_JAVA_OPTIONS='-Dhttps.proxyHost=127.0.0.1 "
                        + "-Dhttps.proxyPort=1080'; ",
                List.of(), List.of());

        assertThat(type(laptop, "meshd cert --trust --system --remove 2>&1")).contains("still trust the mesh");
        assertThat(attempt(laptop, "curl -sS https://wiki.mesh").err()).contains("certificate problem");
    }

    private MeshdHost withStoresOfLaptop(String name) throws IOException {
        MeshdHost host = new MeshdHost(home.lab.host(name), "");
        host.host().run("cp", "-a", laptop.host().home().resolve("user").toString(), host.host().home().toString())
                .orThrow();
        host.host().run("ip", "route", "add", "unreachable", PUBLIC).orThrow();
        host.host().resolvConf("nameserver 127.0.0.1");
        return host;
    }

    /** {@code lenient} is what OpenSSL and Java may accept, as docs/concepts/security.md says. */
    private void assertClients(MeshdHost host, String setup, List<String> strict, List<String> lenient) {
        await(SOON, () -> assertThat(attempt(host, setup + "curl -m 5 https://wiki.mesh").out())
                .contains("hello " + host.name()));
        for (String browser : List.of(
                "chromium --no-sandbox --disable-gpu --disable-background-networking --remote-debugging-port=0",
                "firefox-esr --profile .mozilla/firefox/own")) {
            String mark = "#" + host.name() + "-" + browser.split(" ", 2)[0];
            Process process = host.host().start("browser.log",
                    LabHome.shell(host, setup + "exec " + browser + " --headless https://wiki.mesh/page" + mark));
            await(Duration.ofMinutes(1), () -> assertThat(home.nas.host().log("service.log")).contains(mark));
            process.destroy();
            assertThat(home.nas.host().log("service.log").lines().filter(line -> line.contains(mark)))
                    .containsExactly("%s secure=true streams=20 caller=%2$s,%2$s opened=%3$s".formatted(mark,
                            host.name(), strict));
        }
        String all = " https://wiki.mesh/ " + String.join(" ", strict.isEmpty() ? List.of() : urls);
        Map.of("./get" + all, strict, "for url in" + all + "; do ! curl -fs -m 9 -o /dev/null $url || echo $url; done",
                lenient,
                System.getProperty("java.home") + "/bin/java -Djavax.net.ssl.trustStore=java.jks Get.java" + all,
                lenient)
                .forEach((line, accepted) -> {
                    List<String> opened = type(host, setup + line).lines().toList();
                    assertThat(opened).as(line).startsWith("https://wiki.mesh/").containsAll(strict);
                    assertThat(opened.subList(1, opened.size())).as(line).isSubsetOf(accepted);
                });
    }

    /** Serves each forgery on the laptop, once by the issuer and once by the key of wiki. */
    private void forge() throws Exception {
        type(laptop, "cp " + home.nas.host().home()
                + "/state/certs/wiki.* .; sed '1,/END/d' wiki.crt >issuer.crt; ip address add " + PUBLIC + " dev lo");
        Path folder = laptop.host().home().resolve("user");
        Files.writeString(folder.resolve("issuer.key"), issuerKey().pem());
        StringBuilder servers = new StringBuilder();
        for (String signer : List.of("issuer", "wiki")) {
            for (Forgery forgery : FORGERIES) {
                int port = 9000 + urls.size();
                type(laptop,
                        ("openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
                                + "-nodes -keyout %1$d.key "
                                + "-CA %2$s.crt -CAkey %2$s.key -subj '/CN=%3$s' -addext "
                                + "extendedKeyUsage=serverAuth %4$s | cat - %2$s.crt >%1$d.crt")
                                .formatted(port, signer, forgery.commonName,
                                        forgery.alternative.isEmpty()
                                                ? ""
                                                : "-addext subjectAltName=" + forgery.alternative));
                servers.append(("server { listen %1$d ssl; ssl_certificate %2$s/%1$d.crt; "
                        + "ssl_certificate_key %2$s/%1$d.key; return 204; }").formatted(port, folder));
                urls.add("https://" + forgery.host + ":" + port + "/");
            }
        }
        WebServer.run(laptop.host(), servers.toString());
    }

    private CertificateKey issuerKey() throws Exception {
        Home files = Home.at(home.alpha.host().home());
        Identity stolen = IdentityStore.load(files.identity());
        List<Change> changes = Files.readAllLines(files.decisions()).stream()
                .filter(line -> line.matches(".*[0-9]{13} \\S{100,}"))
                .map(line -> SignedDecision.decode(TrustText.decode(line.substring(line.lastIndexOf(' ') + 1)))
                        .change())
                .toList();
        return CertificateKey.unwrap(((Change.IssuerKey) changes.getLast()).wrapped(), stolen.publicKey(), stolen,
                ((Change.NewRoot) changes.get(changes.size() - 2)).root().issuerKey());
    }
}
