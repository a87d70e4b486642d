package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabHome.CURL;
import static io.meshd.daemon.it.LabHome.SOON;
import static io.meshd.daemon.it.LabHome.attempt;
import static io.meshd.daemon.it.LabHome.type;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.Page;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Types the guide about common services, with the real ones, and looks at them in the web UI. */
@NeedsLab
@Needs({"apache2", "chromium", "cupsd", "curl", "nginx", "openssl", "python3", "python3-grpcio", "syncthing"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("nightly")
class RealServicesIT {
    @AutoClose
    private final LabHome home = new LabHome();
    private final MeshdHost alpha = home.alpha;
    private final MeshdHost nas = home.nas;
    private final MeshdHost laptop = home.laptop;

    @BeforeAll
    void start() throws IOException {
        home.start();
        LabServices.start(nas);
        for (String name : List.of("sync", "cups", "pve", "dav", "api", "git", "login")) {
            alpha.meshd("name", "add", name, "nas").orThrow();
        }
        for (Page.Command command : Page.guide("self-hosted").commands()) {
            ShownOutput.assertPrinted(command, type(nas, command.line().replace("/run/git", "$PWD") + " 2>&1"));
        }
        type(laptop, "meshd cert --root >mesh.crt");
        Files.writeString(laptop.host().home().resolve("user/rpc.py"), LabHome.program("rpc.py"));
    }

    private String expose(String words) {
        SystemCommands.Result result = nas.host().run(Duration.ofMinutes(1),
                nas.command(("expose --https " + words).split(" ", -1)).toArray(String[]::new));
        return result.out() + result.err();
    }

    @Test
    @Order(1)
    void eachServiceWorksBehindItsName() throws IOException {
        assertThat(LabMesh.warnings(nas, "service")).isEmpty();
        Map.of("https://sync.mesh", "Syncthing", "https://cups.mesh", "CUPS", "https://pve.mesh", "tls",
                "https://git.mesh", "socket laptop", "-L http://login.mesh", "hello laptop")
                .forEach((url, text) -> assertThat(type(laptop, CURL + "-f " + url)).contains(text));
        assertThat(type(laptop, CURL + "http://sync.mesh")).contains("has no redirect");
        String hash = type(nas, "head -c 8M /dev/urandom | tee file | sha256sum");
        assertThat(type(laptop, CURL + "https://pve.mesh/file | (sleep 1; tee file) | sha256sum")).isEqualTo(hash);
        type(laptop, CURL + "-fT file https://dav.mesh/a");
        type(laptop, CURL + "-fX MOVE -H 'Destination: https://dav.mesh/b' https://dav.mesh/a");
        assertThat(type(laptop, CURL + "https://dav.mesh/b | sha256sum")).isEqualTo(hash);

        assertThat(type(laptop, "python3-grpcio rpc.py api.mesh:443 mesh.crt").lines())
                .containsExactly("laptop 3000006 3000000", "A", "B", "[] OK", "NOT_FOUND", "UNIMPLEMENTED");
    }

    @ParameterizedTest
    @Order(2)
    @CsvSource(delimiter = '|', textBlock = """
            8384                   | status 403.*Set a password.*localhost:8384 --rewrite-host`
            631                    | status 400.*--rewrite-host`
            8006                   | in a loop.*https://localhost:8006`
            50051                  | grpc://localhost:50051`
            grpc://localhost:8081  | speaks HTTP:
            8082                   | to http://localhost. Set its base URL
            8083                   | to http://nas.mesh:8080. Set its base URL
            8084                   | status 421. Allow the name nas.mesh
            9080                   | empty page.*Set a password.*--rewrite-host`
            https://127.0.0.1:9443 | handshake fails.*no certificate for that name
            9443                   | https://localhost:9443`
            https://localhost:9443 | handshake fails.*--rewrite-host`
            8123                   | trusted proxies
            3999                   | Connection refused
            https://LAN:8007       | not trusted.*--insecure`
            https://MESH           | each caller for this host
            unix:HOME/user/control | control socket
            """)
    void aSiteThatDoesNotWorkGetsItsFix(String target, String advice) {
        type(nas, "ln -sf " + Home.at(nas.host().home()).socket() + " control");
        assertThat(expose("nas " + target.replace("LAN", nas.host().address()).replace("MESH", nas.overlay(false))
                .replace("HOME", nas.host().home().toString()))).containsPattern(advice).doesNotContain("serving");
        assertThat(LabMesh.warnings(nas, "https://nas.mesh does not work")).hasSize(1);
    }

    @Test
    @Order(3)
    void statusFollowsAServiceThatStartsLaterAtAllAddresses() {
        assertThat(expose("nas https://" + nas.host().address() + ":8007 --insecure --allow-bypass"))
                .contains("serving").doesNotContain("warning");
        assertThat(expose("nas:8443 3999")).contains("takes tcp/8443", "does not work yet", "cert --trust");
        Process late = nas.host().start("late.log", LabHome.shell(nas, "exec python3 -m http.server 3999"));
        await(SOON.multipliedBy(2), () -> assertThat(LabMesh.warnings(nas, "service")).singleElement().asString()
                .contains("more than loopback"));
        late.destroyForcibly().onExit().join();
        assertThat(attempt(nas, "meshd doctor").out()).contains("does not work").doesNotContain("more than loopback");
    }

    @Test
    @Order(4)
    void onlyContainersAreAdmittedAndOnlyToTheirName() {
        LabHost box = home.lab.host("box");
        type(nas, "ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0; "
                + "ip link add veth0 up master docker0 type veth peer name inner netns " + box.namespace());
        box.run("sh", "-ec", "ip address add 172.17.0.2/16 dev inner; ip link set inner up; ip route add "
                + nas.overlay(false) + " via 172.17.0.1").orThrow();
        UnaryOperator<String> get = url -> box
                .run("curl", "-ksm", "9", "--noproxy", "*", "--connect-to", "::" + nas.overlay(false) + ":", url).out();
        await(SOON, () -> assertThat(get.apply("https://login.mesh")).contains("hello None"));
        assertThat(get.apply("https://sync.mesh")).contains("--containers");
        type(nas, "ip link set docker0 down; ip link set docker0 name vmbr0; ip link set vmbr0 up");
        await(SOON, () -> {
            assertThat(get.apply("https://login.mesh")).isEmpty();
            assertThat(LabMesh.warnings(nas, "did not come through the mesh")).hasSize(1);
        });
    }

    @Test
    @Order(5)
    void commandsSayWhatTheProxyDoes() {
        type(alpha, "meshd group add owners alpha; meshd allow laptop login tcp/443 --yes; "
                + "meshd allow owners git tcp/443 --yes");
        await(SOON, () -> assertThat(type(laptop, CURL + "https://git.mesh")).contains("No rule"));
        assertThat(attempt(laptop, "python3-grpcio rpc.py api.mesh:443 mesh.crt").err()).contains("PERMISSION_DENIED",
                "No rule");
        assertThat(type(laptop, "meshd why git tcp/443")).contains("is refused").doesNotContain("allowed by");
        assertThat(type(alpha, "meshd group add owners laptop --yes 2>&1"))
                .contains("laptop gains tcp/443 on git at nas");
        await(SOON, () -> assertThat(type(laptop, CURL + "https://git.mesh")).isEqualTo("socket laptop"));
    }

    @Test
    @Order(6)
    void theWebUiShowsTheServicesAndWakesTheirHost() throws IOException {
        LabHost desk = laptop.host();
        desk.start("web.log", laptop.command("web").toArray(String[]::new));
        await(SOON, () -> assertThat(desk.log("web.log")).contains("#key="));
        try (Chromium browser = new Chromium(desk, home.lab.folder())) {
            Chromium.Tab page = browser
                    .open(desk.log("web.log").lines().filter(line -> line.contains("#key=")).findFirst().orElseThrow())
                    .awaitText("h1", "laptop");
            page.click("nav a", "Services").awaitText("#sites li", "Open to owners").awaitText("#sites", "not working")
                    .awaitText("#root", "Android").look("services");
            assertThat(page.text("#sites a").lines()).containsExactly("git.mesh", "login.mesh");
            page.send("Page.setDownloadBehavior", Map.of("behavior", "allow", "downloadPath", desk.home().toString()));
            page.click("#root button", "Download");
            await(SOON, () -> assertThat(desk.home().resolve("mesh.crt"))
                    .hasSameTextualContentAs(desk.home().resolve("user/mesh.crt")));

            page.click("#filter", "").type("login").awaitTrue("document.querySelectorAll('#sites li').length === 1");
            page.click("nav a", "Table").click("#table tbody a", "nas").awaitText("#details", "login.mesh");
            assertThat(page.text("#table tbody")).doesNotContain("alpha");

            nas.host().start("card.log", "python3", "-uc", WakeIT.CARD);
            type(nas, "meshd down");
            page.click("nav a", "Services").awaitText("#sites", "host offline").click("#sites button", "Wake")
                    .awaitText("dialog", "sent by alpha");
            await(SOON, () -> assertThat(nas.host().log("card.log")).contains("woken"));
            assertThat(page.errors()).isEmpty();
        }
    }
}
