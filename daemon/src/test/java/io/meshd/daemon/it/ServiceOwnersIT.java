package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabHome.CURL;
import static io.meshd.daemon.it.LabHome.SOON;
import static io.meshd.daemon.it.LabHome.attempt;
import static io.meshd.daemon.it.LabHome.type;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Names, certificates and waking on hosts that are set up otherwise than in the guides. */
@NeedsLab
@Needs({"certutil", "curl", "dig", "openssl", "python3"})
class ServiceOwnersIT {
    @AutoClose
    private final LabMesh mesh = new LabMesh();

    private MeshdHost host(String name, String configuration) {
        return new MeshdHost(mesh.lab().host(name), configuration);
    }

    private static String get(MeshdHost server, String name) {
        return "meshd cert --root >mesh.crt; " + CURL + "--connect-to ::" + server.overlay(false) + ": https://" + name;
    }

    @Test
    void anAddressInAnOwnPrefixIsTheHostAndAClaimedOneIsNot() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost nas = host("nas", "[tun]\naddress = '10.42.1.7'\nprefix_len = 24\n");
        nas.meshd("join", LabMesh.invite(alpha, "nas", "--prefix", "10.42.1.0/24")).orThrow();
        type(alpha, "meshd allow nas alpha icmp --yes; ip route add 198.51.100.9 dev eth0; "
                + "meshd claim 198.51.100.9/32");
        type(nas, "meshd trust alpha --add --prefix 198.51.100.9/32");
        Function<MeshdHost, String> lookUp = host -> type(host,
                "dig +short @" + host.overlay(false) + " alpha.mesh nas.mesh");
        await(SOON, () -> {
            assertThat(type(nas, "meshd trust list")).contains("198.51.100.9");
            assertThat(List.of(alpha, nas)).map(lookUp).containsOnly(alpha.overlay(false) + "\n10.42.1.7");
            assertThat(nas.pings(alpha.overlay(false))).isTrue();
        });
        type(nas, "meshd down");
        type(alpha, "meshd down");
        alpha.up();
        assertThat(lookUp.apply(alpha)).as("from the stored record").endsWith("10.42.1.7");
    }

    @Test
    @Tag("nightly")
    void aLoneHostWithAPhoneServesAndABadFileCostsOnlyItsName() throws IOException {
        MeshdHost nas = mesh.found("nas");
        nas.host().start("service.log", "python3", "-c", LabHome.service(), "3000");
        type(nas, "meshd peer add phone");
        assertThat(type(nas, "meshd expose --https nas 3000 2>&1")).contains("serving");
        type(nas,
                """
                        make='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
                        $make -subj /CN=root -keyout root.key -out root
                        $make -subj /CN=middle -keyout middle.key -out middle -CA root -CAkey root.key
                        $make -subj /CN=leaf -keyout key -out leaf -CA middle -CAkey middle.key \
                            -addext subjectAltName=DNS:a.test
                        sed -i "/^.services/a tls_certificate = '$PWD/chain'\\ntls_key = '$PWD/key'" ../meshd.toml
                        """);
        assertThat(type(nas, "meshd reload 2>&1")).contains("chain does not exist");
        String own = "; " + get(nas, "a.test --cacert root");
        for (String file : List.of("cat leaf leaf middle", "cat key root leaf middle",
                "cat leaf root middle | tr -d '\\n'", "cat leaf middle key | iconv -t UTF-16")) {
            assertThat(type(nas, file + " >chain; meshd expose --https a.test 3000 2>&1" + own)).as(file)
                    .doesNotContain("warning").endsWith("hello nas []");
        }
        assertThat(type(nas, "meshd expose --https b.test 3000 2>&1")).contains("chain is only for a.test");
        assertThat(type(nas, "openssl req -x509 -key key -subj /CN=a -addext extendedKeyUsage=clientAuth "
                + "-addext subjectAltName=DNS:a.test >chain; meshd expose --https a.test 3000 2>&1"))
                .contains("not for servers").doesNotContain("serving");
        Map.of("cat leaf", "lacks the certificate of its issuer", "head -n 4 leaf", "has a damaged",
                "openssl pkcs12 -export -in leaf -inkey key -passout pass:", "has no certificate in PEM form: convert")
                .forEach((file,
                        cause) -> assertThat(type(nas, file + " >chain; meshd cert 2>&1; " + get(nas, "nas.mesh")))
                                .contains("chain " + cause).endsWith("hello nas []"));
        assertThat(type(nas, "cat leaf middle >chain; openssl ec -in root.key -aes256 -passout pass:secret -out key; "
                + "meshd cert 2>&1")).contains("key has a key with a passphrase");
    }

    @Test
    @Tag("nightly")
    void aLoneHostThatJoinsIsToldWhatBecomesOfItsOwnMesh() {
        MeshdHost nas = mesh.found("nas");
        MeshdHost alpha = mesh.found("alpha");
        type(nas, "meshd peer add phone; meshd name add wiki nas; meshd expose --https wiki 3000; "
                + "meshd allow phone wiki tcp/443 --yes");

        assertThat(nas.meshd("join", LabMesh.invite(alpha, "nas")).orThrow().err()).contains("Its rules apply",
                "names again: wiki", "root certificate");
        await(SOON, () -> assertThat(LabMesh.warnings(nas, "still uses its own rules")).hasSize(1));
        type(alpha, "meshd name add wiki nas; meshd allow alpha wiki tcp/443 --yes");
        assertThat(type(nas, "meshd expose --https wiki 3000 2>&1"))
                .contains("opens wiki to alpha").doesNotContain("phone");
        assertThat(LabMesh.warnings(nas, "phone")).singleElement().asString().contains("meshd peer add phone");
        assertThat(LabMesh.warnings(nas, "still uses its own rules")).isEmpty();
        assertThat(type(nas, "meshd service default deny; meshd expose 2>&1")).contains("service allow tcp/443");
    }

    @Test
    @Tag("nightly")
    void aRetiredAdministratorLeadsToANewRootAndNewKeys() {
        MeshdHost alpha = mesh.found("alpha");
        host("lost", "").meshd("join", LabMesh.invite(alpha, "lost")).orThrow();
        String readKey = "cat ../state/certs/alpha.key";
        String key = type(alpha, "meshd cert alpha >&2; " + readKey);
        String flatpak = ".var/app/com.google.Chrome/data/pki/nssdb";
        type(alpha, "mkdir -p " + flatpak + "; certutil -N --empty-password -d " + flatpak);
        type(alpha, "meshd cert --root | certutil -A -a -n 'by hand' -t ,, -d " + flatpak);
        assertThat(type(alpha, "meshd cert --trust; test ! -e .pki")).contains(flatpak);
        String recovery = alpha.json("admin", "add", "lost").path("recovery").asString();
        assertThat(LabMesh.warnings(alpha, "new-root")).isEmpty();

        assertThat(LabMesh.type(alpha, recovery, "admin", "remove", "lost", "--recovery").orThrow().err())
                .contains("(lost)", "cert --new-root");
        await(SOON, () -> assertThat(LabMesh.warnings(alpha, "new-root")).hasSize(1));
        String former = type(alpha, "meshd cert").split(" ", -1)[1];
        type(alpha, "meshd cert --new-root --yes");
        await(SOON, () -> assertThat(type(alpha, readKey)).isNotEqualTo(key));
        assertThat(type(alpha,
                "rm ../state/trusted_roots; meshd cert --trust --remove " + former + " >&2; certutil -L -d " + flatpak))
                .doesNotContain("meshd", "by hand");

        String second = type(alpha, readKey);
        type(alpha, "meshd identity renew --recovery <<<'" + recovery + "'");
        await(SOON, () -> assertThat(type(alpha, readKey)).isNotEqualTo(second));
        assertThat(LabMesh.warnings(alpha, "new-root")).isEmpty();
    }

    @Test
    void aHostBelowABridgeIsWokenAndRequestsWaitForItsService() throws IOException {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost nas = host("nas",
                """
                        [services]
                        wake = 'connection'
                        https = 'wiki = 3000'
                        [userspace]
                        expose = '81=3001'
                        """);
        type(nas, "ip link add br0 address 02:00:00:00:00:b0 up type bridge; ip address flush eth0; "
                + "ip link set eth0 master br0; ip address add " + nas.host().address() + "/24 dev br0");
        nas.host().start("card.log", "python3", "-uc", WakeIT.CARD);
        nas.meshd("join", LabMesh.invite(alpha, "nas")).orThrow();
        type(alpha, "meshd name add wiki nas");
        await(SOON, () -> assertThat(nas.host().home().resolve("state/certs/wiki.crt")).exists());
        assertThat(LabMesh.warnings(nas, "card eth0 is not set to wake")).hasSize(1);
        List<String> lines = List.of("meshd wake wiki", get(nas, "wiki.mesh"),
                "curl -sS " + nas.overlay(false) + ":81");
        type(nas, "meshd down");
        assertThat(type(alpha, "meshd why nas")).contains("wake nas`");

        for (String line : lines) {
            alpha.host().start(lines.indexOf(line) + ".log", LabHome.shell(alpha, line));
        }
        await(SOON, () -> assertThat(nas.host().log("card.log")).contains("woken"));
        nas.up();
        await(SOON, () -> assertThat(alpha.host().log("0.log")).contains("waiting for https://wiki.mesh"));
        await(SOON, () -> assertThat(type(nas, "ss -tn state established")).contains(":81 ", ":443 "));
        assertThat(alpha.host().log("0.log")).doesNotContain("wiki is online");
        for (String port : List.of("3000", "3001")) {
            nas.host().start(port + ".log", "python3", "-c", LabHome.service(), port);
        }
        await(SOON, () -> assertThat(Stream.of("0.log", "1.log", "2.log").map(alpha.host()::log).toList().toString())
                .contains("wiki is online", "hello alpha", "hello None"));
    }

    @Test
    @Tag("nightly")
    void testsAndPreviewsFollowWhoReallyServesAName() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost nas = host("nas", "[services]\nhttps = 'wiki=3000 vault=3000'\n");
        nas.meshd("join", LabMesh.invite(alpha, "nas")).orThrow();
        type(alpha, """
                cat >policy.toml <<END
                names = { wiki = "nas", vault = "nas" }
                allow = [{ from = "alpha", to = "wiki", ports = "all" }, { from = "nas", to = "alpha", ports = "all" }]
                test = [{ from = "alpha", to = "vault", deny = "tcp/443" }]
                END
                """);
        await(SOON, () -> assertSucceeds(attempt(alpha, "meshd policy apply policy.toml --yes")));
        assertThat(type(alpha, "meshd name add vault alpha --dry-run 2>&1"))
                .contains("nas gains tcp/443 on vault at alpha");

        type(nas, "meshd down");
        Process other = nas.host().start("other.log", LabHome.shell(nas, "exec python3 -m http.server 443"));
        await(SOON, () -> assertThat(type(nas, "ss -ltn")).contains(":443"));
        nas.up();
        await(SOON, () -> assertThat(LabMesh.warnings(alpha, "vault on tcp/443 fails")).hasSize(1));
        other.destroy();
        await(SOON.multipliedBy(2), () -> assertThat(LabMesh.warnings(alpha, "fails")).isEmpty());
    }

    @Test
    @Tag("nightly")
    void aTestForASiteLeavesItsPortAtTheLanAddressAlone() {
        MeshdHost nas = mesh.found("nas");
        type(nas,
                "ip link add lan up type bridge; ip address add 192.168.50.1/24 dev lan; meshd claim 192.168.50.0/24");
        type(nas, """
                meshd peer add phone; meshd name add vault nas; meshd expose --https vault 3000
                echo 'test = [{ from = "phone", to = "vault", deny = ["tcp/22", "tcp/443"] }]' >policy.toml
                meshd policy apply policy.toml --yes
                """);

        await(SOON, () -> assertThat(attempt(nas, "meshd allow phone 192.168.50.0/24 all --dry-run 2>&1").out())
                .contains("phone reaches nas at 192.168.50.1 on tcp/22"));
        assertSucceeds(attempt(nas, "meshd allow phone 192.168.50.0/24 tcp/443 --yes"));
        assertThat(type(nas, "meshd why vault tcp/443 --from phone")).contains("refused").doesNotContain("allowed");
    }

    @Test
    @Tag("nightly")
    void whyKnowsOwnDomainsPortRulesAndPeersOutsideThePolicy() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost nas = host("nas", "[services]\nhttps = 'wiki=3000 a.test=3000'\n");
        nas.meshd("join", LabMesh.invite(alpha, "nas")).orThrow();
        type(alpha, "meshd peer add phone; meshd name add wiki nas; meshd allow phone wiki all --yes");
        await(SOON, () -> assertThat(attempt(alpha, "meshd why a.test tcp/443 --from phone").out())
                .contains("https://nas: tcp/443 is refused").doesNotContain("allowed by"));

        type(nas, "meshd service deny --peer alpha tcp 443; meshd peer add tablet");
        await(SOON, () -> assertThat(type(nas, "meshd why wiki tcp/443 --from phone"))
                .contains("refused, because the port rules", "service show alpha").doesNotContain("allowed by"));
        assertThat(type(nas, "meshd why wiki tcp --from phone 2>&1")).contains("allowed by", "close tcp/443");
        assertThat(type(nas, "meshd why wiki tcp/443 --from alpha 2>&1")).contains("no rule allows", "close tcp/443");
        assertThat(type(nas, "meshd why wiki tcp/22 --from phone 2>&1")).doesNotContain("close");
        await(SOON, () -> assertThat(attempt(nas, "meshd why wiki tcp/443 --from tablet").err())
                .contains("outside the policy"));
    }
}
