package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabHome.CURL;
import static io.meshd.daemon.it.LabHome.SOON;
import static io.meshd.daemon.it.LabHome.attempt;
import static io.meshd.daemon.it.LabHome.type;
import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.docs.Page;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Types the page about HTTPS, and then what its owners do over the years. */
@NeedsLab
@Needs({"certutil", "curl", "nginx", "openssl", "python3"})
@Tag("nightly")
class ServicesIT {

    private final LabHome home = new LabHome();
    private final MeshdHost alpha = home.alpha;
    private final MeshdHost nas = home.nas;
    private final MeshdHost laptop = home.laptop;

    @AfterEach
    void end() {
        home.close();
    }

    @Test
    void thePageWorksAndOutlastsAMoveAndATheft() throws IOException {
        nas.host().start("service.log", "python3", "-c", LabHome.service(), "3000");
        WebServer.run(nas.host(), "server { listen 127.0.0.1:8080; listen 8443; root %s; }"
                .formatted(laptop.host().home().resolve("user")));
        home.start();
        for (Page.Command command : Stream.of("https", "wake").flatMap(name -> Page.guide(name).commands().stream())
                .toList()) {
            ShownOutput.assertPrinted(command,
                    type(Map.of("alpha", alpha, "nas", nas, "laptop", laptop).get(command.host()),
                            "exec 2>&1; " + command.line()));
        }
        onlyTheMeshReachesExposedPorts();
        answersAreThoseOfTheService();
        rulesOpenSingleNames();
        ownFilesAreReadAgain();
        aNameMovesAndItsAdministratorIsStolen();
    }

    private void onlyTheMeshReachesExposedPorts() {
        type(laptop, CURL + "-f http://nas.mesh:8080/mesh.crt");
        LabHost neighbour = home.router.host("neighbour");
        neighbour.run("ip", "route", "add", nas.overlay(false), "via", nas.host().address()).orThrow();
        assertFails(neighbour.run("curl", "-m", "10", "--noproxy", "*", nas.overlay(false) + ":8080"));
        assertThat(LabMesh.warnings(nas, "did not come through the mesh")).hasSize(1);
        assertThat(attempt(nas, "meshd expose 81 127.0.0.1:3000").err()).contains("forge");
        assertThat(attempt(nas, "meshd expose --https nas:8443 3000").err()).contains("taken by nginx (pid",
                "cert nas");
        nas.host().nft(
                "table ip published { chain out { type nat hook output priority 0; tcp dport 82 redirect to 8443; }; }");
        assertThat(type(nas, "meshd expose --https nas:82 192.0.2.1:80 2>&1")).contains("rule redirects",
                "not at loopback");
        assertThat(attempt(nas, "meshd expose 81 0.0.0.0:3000").err()).contains("use localhost:3000");
        type(nas, "meshd expose 81 " + nas.overlay(false) + ":443");
        assertFails(attempt(laptop, CURL + "https://wiki.mesh:81"));
        assertThat(LabMesh.warnings(nas, "each caller for this host")).hasSize(1);
        type(nas, "meshd expose --remove 8080; meshd expose --https nas 8080");
    }

    private void answersAreThoseOfTheService() {
        String hash = type(laptop, "head -c 8M /dev/urandom | tee file | sha256sum").substring(0, 64);
        for (String curl : List.of(CURL + "--http1.1 -4 ", CURL + "--http2 -6 ")) {
            assertThat(type(laptop, curl + "-H 'Meshd-Host: alpha' https://wiki.mesh")).isEqualTo("hello laptop []");
            assertThat(type(laptop, curl + "--data-binary @file https://wiki.mesh")).isEqualTo(hash);
            assertThat(type(laptop, curl + "-H Expect: --data-binary @file https://wiki.mesh/refused"))
                    .isEqualTo("too large");
            assertThat(type(laptop, curl + "https://nas.mesh/file | (sleep 1; sha256sum)")).startsWith(hash);
            for (String request : List.of("-I %s/file", "-r 5-20 %s/mesh.crt", "%s/missing", "-X DELETE %s/file",
                    "-H 'If-None-Match: *' %s/file")) {
                String plain = " -i | tr A-Z a-z | sed -E '/^(date|connection):/d; s/^http[^ ]* (...).*/\\1/'";
                assertThat(type(laptop, curl + request.formatted("https://nas.mesh") + plain))
                        .isEqualTo(type(laptop, "curl -sS " + request.formatted("http://nas.mesh:8443") + plain));
            }
            assertThat(type(laptop, curl + "-o /dev/null -w '%{redirect_url}' https://nas.mesh/roots"))
                    .isEqualTo("https://nas.mesh/roots/");
        }
    }

    private void rulesOpenSingleNames() {
        type(alpha,
                "meshd group add staff laptop; meshd allow staff wiki tcp/443 --yes; meshd allow staff alpha tcp/8821");
        await(SOON, () -> assertThat(type(laptop, CURL + "https://wiki.mesh https://nas.mesh"))
                .contains("hello laptop [staff]", "No rule"));
        alpha.host().start("web.log", alpha.command("web", "--listen", "8821").toArray(String[]::new));
        await(SOON, () -> assertThat(attempt(laptop, CURL + "alpha.mesh:8821/api/sites").out())
                .contains("[\"https://wiki.mesh\"]"));
    }

    private void ownFilesAreReadAgain() {
        String make = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -keyout own.key "
                + "-addext 'subjectAltName=DNS:*.example.com' -out mesh.crt";
        String fetch = CURL + "--connect-to ::nas.mesh: https://wiki.example.com";
        type(nas, make
                + "; sed -i \"/^.services/a tls_certificate = '$PWD/mesh.crt'\\ntls_key = '$PWD/own.key'\" ../meshd.toml");
        assertThat(type(nas, "meshd expose --https wiki.example.com 3000; " + fetch)).endsWith("hello nas []");
        type(nas, make);
        await(SOON, () -> assertSucceeds(attempt(nas, fetch)));
    }

    private void aNameMovesAndItsAdministratorIsStolen() throws IOException {
        laptop.host().start("service.log", "python3", "-c", LabHome.service(), "3000");
        assertThat(type(laptop, "meshd expose --https wiki 3000 2>&1")).contains("name add wiki laptop");
        type(alpha, "meshd name add wiki laptop --yes");
        await(SOON, () -> assertThat(attempt(laptop, CURL + "-4 -fw ' %{remote_ip}' https://wiki.mesh").out())
                .isEqualTo("hello laptop [staff] " + laptop.overlay(false)));
        await(SOON, () -> assertThat(LabMesh.warnings(nas, "wiki gets no certificate")).hasSize(1));

        String recovery = alpha.json("admin", "add", "nas").path("recovery").asString();
        await(SOON, () -> assertThat(nas.json("admin", "list").get("administrators")).hasSize(2));
        assertThat(LabMesh.type(nas, recovery, "untrust", "alpha", "--since", "now", "--recovery").orThrow().err())
                .contains("replaces the root");
        await(SOON, () -> type(laptop, "meshd cert 2>&1; meshd status"),
                () -> assertThat(attempt(laptop, CURL + "https://wiki.mesh").err()).contains("certificate problem"));
        assertThat(LabMesh.warnings(laptop, "still trust a former root")).hasSize(1);
        assertThat(type(laptop, "meshd cert --trust; meshd cert --root >mesh.crt; " + CURL + "https://wiki.mesh"))
                .contains("removed the root", "hello laptop");
        assertThat(LabMesh.warnings(laptop, "former root")).isEmpty();
        assertThat(type(laptop, "meshd down >&2; meshd cert --trust --remove >&2; certutil -L -d .pki/nssdb"))
                .doesNotContain("meshd");
        assertThat(type(laptop, "meshd leave --yes >&2; meshd expose")).as("for the next mesh").doesNotContain("3000");
    }
}
