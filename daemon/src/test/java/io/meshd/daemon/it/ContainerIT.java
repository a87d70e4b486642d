package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.ContainerImages;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Types the guides for containers and for a NAS into the real Docker and Podman of Debian 13. */
@NeedsLab
@Tag("nightly")
@Order(4)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ContainerIT extends ContainerLab {
    private static final Duration RECOVERY = Duration.ofSeconds(30);
    private static final String COMPOSE = "Docker Compose";
    private static final String EXIT = "Send a service through an exit node";
    private static final String WIKI = "docker compose exec wiki-mesh meshd ";
    private static final Page NAS = Page.guide("nas");
    /** A service that sends from its first moment on: pings, also from the container's own address, and DNS queries. */
    private static final String SENDER = """
              sender:
                image: busybox
                restart: unless-stopped
                network_mode: service:wiki-mesh
                depends_on: {wiki-mesh: {condition: service_healthy, restart: true}}
                command:
                  - sh
                  - -c
                  - |
                    while :; do ping -q -i 0.01 %1$s; sleep 0.02; done &
                    while :; do ping -q -i 0.01 -I eth0 %1$s; sleep 0.02; done &
                    while :; do nslookup leak.example.org; sleep 0.2; done
            """.formatted(WEB);
    /** Everything that meshd may change on a host. */
    private static final String STATE = "ip -br link | cut -d ' ' -f 1; ip rule; ip -6 rule; ip route show table all "
            + "| grep -v docker0; nft list tables | grep meshd; cat /etc/hosts";

    @Test
    void servicesReturnByThemselvesAndNeverBypassTheirExitNode() throws IOException {
        restartAndCrash(1);
    }

    @Test
    void twentyRestartsAndTwentyCrashesLeakNothing() throws IOException {
        restartAndCrash(20);
    }

    private void restartAndCrash(int rounds) throws IOException {
        startDocker();
        shell("cp " + Page.ROOT.resolve("packaging/release/compose.yaml") + " .");
        type(GUIDE, COMPOSE);
        save(GUIDE, EXIT, "compose.override.yaml");
        Files.writeString(host.home().resolve("c/compose.override.yaml"), SENDER, StandardOpenOption.APPEND);
        type(GUIDE, EXIT);
        assertRecovers();
        assertThat(shell("docker compose exec wiki nslookup -type=a notes-mesh")).contains("172.");
        assertThat(run("docker compose exec wiki sh -c 'ping -c 1 -W 1 -t 64 -I $(hostname -i) " + WEB + "'").out())
                .contains("100% packet loss");

        for (int round = 0; round < rounds; round++) {
            crash("docker", "c-wiki-mesh-1");
            crash("docker", "c-notes-mesh-1");
            assertRecovers();
            restartDocker();
            assertRecovers();
        }
        shell("docker compose restart wiki-mesh");
        assertRecovers();

        assertThat(seen("direct")).isZero();
        assertThat(internet.log("dns.log").lines().filter(line -> line.contains("query") && line.contains("leak.")))
                .isNotEmpty().allMatch(line -> line.endsWith("from " + alpha.host().address()));
        assertThat(shell("ps -eo stat=,comm=").lines()).noneMatch(line -> line.matches("Z.*(java|meshd|nft|ip)"));
        assertThat(shell("docker compose logs wiki-mesh notes-mesh")).doesNotContain("ERROR");
    }

    private void assertRecovers() {
        assertWithin(RECOVERY, () -> {
            long before = seen("by_exit");
            assertAnswers("wiki");
            assertAnswers("notes");
            assertThat(run("docker compose exec wiki timeout 2 nslookup -type=a " + NAME).out()).contains(WEB);
            assertThat(seen("by_exit")).isGreaterThan(before);
        });
    }

    /** No timing protects the service here, because the image's script begins five seconds after it. */
    @Test
    void aSlowSidecarJoinsByNameAndLeaksNothing() throws IOException {
        startDocker();
        invite("--endpoint", "alpha.example.net:51821");
        shell(real("cp %s . && echo meshd://… >invitation && echo MESHD_IMAGE=meshd >.env"
                .formatted(Page.ROOT.resolve("packaging/release/compose.yaml"))));
        save(GUIDE, EXIT, "compose.override.yaml");
        Files.writeString(host.home().resolve("c/compose.override.yaml"),
                "    entrypoint: [sh, -c, 'sleep 5; exec meshd up']\n" + SENDER, StandardOpenOption.APPEND);

        shell("docker compose up -d sender");
        assertThat(run(WIKI + "doctor").out()).containsPattern("WARN +default-route +with net.ipv4.ip_default_ttl=1");
        await(SOON, this::logs, () -> assertSucceeds(run(WIKI + "exit alpha")));
        restartDocker();

        long before = seen("by_exit");
        await(SOON, this::logs, () -> assertThat(seen("by_exit")).isGreaterThan(before));
        assertThat(seen("direct")).isZero();
    }

    @Test
    void theVolumesAndTheComposeFileOfVersion030GoOnWorking() {
        ReleasedMeshd.Version old = ReleasedMeshd.Version.TAKEOVERS;
        assumeTrue(old.isThere(), ReleasedMeshd.MISSING);
        ContainerImages images = startDocker();
        images.release("old", old);
        images.withoutCaches("old");
        shell("sed 's/interval: 1m/interval: 3s/' %s/.build/released/%s/packaging/release/compose.yaml >compose.yaml"
                .formatted(Page.ROOT, old.commit()));
        words.put("MESHD_IMAGE=meshd", "MESHD_IMAGE=old");
        type(GUIDE, COMPOSE);
        await(SOON, this::logs, () -> assertSucceeds(run(WIKI + "exit alpha")));
        assertThat(shell(WIKI + "version")).contains("0.3.0");
        String key = shell(WIKI + "export");

        shell("echo MESHD_IMAGE=meshd >.env && docker compose up -d");

        assertThat(shell(WIKI + "version")).doesNotContain("0.3.0");
        assertThat(shell(WIKI + "export")).isEqualTo(key);
        // The host's name server is a home router, which the exit node does not reach.
        await(SOON, this::logs, () -> {
            assertAnswers("wiki");
            assertAnswers("notes");
            assertThat(run("docker compose exec wiki timeout 2 nslookup -type=a " + NAME).out()).contains(WEB);
        });
        assertThat(run(WIKI + "doctor").out()).containsPattern("WARN +default-route").contains("ip_default_ttl=1");
        shell("docker run -d --name first --cap-add NET_ADMIN --device /dev/net/tun meshd");
        await(SOON, () -> assertThat(run("docker exec first meshd invite").err())
                .contains("address of this container", "-p 51821:51821/udp"));

        SystemCommands.Result refused = run("docker compose exec notes-mesh meshd peer add phone --out phone.conf");
        assertFails(refused);
        assertThat(shell("docker compose exec notes-mesh meshd peers")).doesNotContain("phone");
        assertThat(run("docker compose exec notes-mesh meshd peer add phone").orThrow().err())
                .contains("-p 51831:51831/udp");

        // As with systemd-resolved on the host.
        shell("echo nameserver 127.0.0.53 >/etc/resolv.conf && docker compose up -d --force-recreate wiki-mesh");
        await(SOON, () -> assertThat(run(WIKI + "status").out()).contains("Docker sends them from the host"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"docker", "podman"})
    void aContainerConnectsItsHostAndLeavesItAsItWas(String engine) {
        if (engine.equals("docker")) {
            server.startDocker();
        }
        new ContainerImages(server, engine).debian();
        words.put("docker", engine);
        words.put("packaging/", Page.ROOT + "/packaging/");
        words.put("daemon/target", Page.ROOT + "/daemon/target");
        type(GUIDE, "Get the image");
        String before = run(STATE).out();
        invite();
        type(GUIDE, "Connect the host");
        await(SOON, this::logs, () -> assertSucceeds(run(engine + " exec meshd meshd exit alpha")));
        await(SOON, () -> assertSucceeds(host.ping(WEB)));

        long direct = seen("direct");
        Process pings = host.start("ping.log", "ping", "-q", "-i", "0.01", "-w", "20", WEB);
        crash(engine, "meshd");
        assertWithin(RECOVERY, () -> assertSucceeds(host.ping("alpha.mesh")));
        shell(engine + " restart meshd");
        assertWithin(RECOVERY, () -> assertSucceeds(host.ping("alpha.mesh")));
        pings.onExit().join();
        assertThat(seen("direct")).isEqualTo(direct);

        shell("cp /etc/hosts /etc/hosts.old && sed -i s/x/x/ /etc/hosts");
        assertThat(run(engine + " exec meshd meshd doctor").out()).contains("has replaced /etc/hosts");
        shell(engine + " restart meshd");
        await(SOON,
                () -> assertThat(run(engine + " exec meshd meshd doctor").out()).contains("of this container's host")
                        .doesNotContain("has replaced"));

        type(GUIDE, "Remove the container");

        assertThat(run(STATE).out()).isEqualTo(before);
        assertSucceeds(host.ping(WEB));
        assertThat(seen("direct")).isGreaterThan(direct);
    }

    @Test
    void signalsAndExitStatusAreThoseOfTheDaemon() {
        server.startDocker();
        new ContainerImages(server, "docker").release("meshd");
        assertThat(run("docker run --rm -e MESHD_NO_CACHE=1 meshd")).satisfies(result -> {
            assertThat(result.status()).isEqualTo(1);
            assertThat(result.err()).contains("NET_ADMIN");
        });
        assertThat(run("docker run --rm -e MESHD_NO_CACHE=1 meshd up --nonsense").status()).isEqualTo(2);

        for (String options : List.of("--init -e MESHD_NO_CACHE=1", "")) {
            shell("docker run -d --name meshd --network host --cap-add NET_ADMIN --device /dev/net/tun %s meshd"
                    .formatted(options));
            await(SOON, this::logs, () -> assertSucceeds(run("docker exec meshd meshd daemon status")));
            assertThat(run("docker exec meshd meshd doctor").out()).contains("-v /etc/hosts:/etc/hosts");
            assertThat(run("docker exec meshd meshd leave --yes").err()).contains("would end this container");
            shell("docker kill -s HUP meshd");
            await(SOON, this::logs, () -> assertThat(logs()).contains("reload"));
            if (options.isEmpty()) {
                // The image of a release makes its start-up cache in an orphaned process.
                await(Duration.ofMinutes(2), () -> assertFails(run("pgrep make-caches")));
            }
            assertThat(shell("docker stop meshd >/dev/null; docker wait meshd; docker rm meshd")).startsWith("0\n");
        }
    }

    @Test
    void aKeyInMemoryMovesToAVolumeAsTheWarningSays() {
        startDocker();
        String start = "docker run -d --name first --cap-add NET_ADMIN --device /dev/net/tun ";
        shell(start + "--tmpfs /var/lib/meshd:mode=700 meshd");
        await(SOON, this::logs, () -> assertThat(run("docker exec first meshd status").out())
                .contains("a reboot deletes", "meshd backup - >FILE", "restore - <FILE"));
        String key = shell("docker exec first meshd export");
        assertThat(run("docker exec first meshd backup /key").err()).contains("deleted with this container");
        assertThat(run("docker exec first meshd autostart").err()).contains("--restart always");

        String volumes = "-v state:/var/lib/meshd -v config:/etc/meshd";
        shell("docker exec first meshd backup - >key && docker rm -f first");
        shell("docker run --rm -i " + volumes + " meshd restore - <key");
        shell(start + volumes + " meshd");

        await(SOON, this::logs, () -> assertSucceeds(run("docker exec first meshd daemon status")));
        assertThat(shell("docker exec first meshd export").split(" ", 3)[1]).isEqualTo(key.split(" ", 3)[1]);
    }

    /** The host's name server is the router of that LAN. */
    @Test
    void aGatewayForTheLanOfItsHostDoesNotCutOffASidecar() {
        startDocker();
        alpha.meshd("claim", "192.168.1.0/24", "192.168.9.0/24").orThrow();
        shell("cp " + Page.ROOT.resolve("packaging/release/compose.yaml") + " .");
        type(GUIDE, COMPOSE);

        await(SOON, this::logs,
                () -> assertThat(shell("docker compose exec wiki ip route")).contains("192.168.9.0/24"));
        assertThat(shell("docker compose exec wiki ip route")).doesNotContain("192.168.1.0/24");
        assertThat(shell("docker compose exec wiki nslookup -type=a " + NAME + " || true")).contains(WEB);
    }

    @Test
    void theNasGuideWorksInAContainer() throws IOException {
        startDocker();
        invite("--name", "nas");
        save(NAS, "In a container", "compose.yaml");
        type(NAS, "In a container");
        words.put("meshd claim", "docker compose exec meshd meshd claim");
        words.put("meshd peer add phone --out phone.conf",
                "docker compose exec meshd meshd peer add phone >phone.conf");
        shareLanAndAddPhone();

        restartDocker();
        assertWithin(RECOVERY, () -> type(commands(NAS, "Share the LAN").getLast()));
    }

    @Test
    void theNasGuideWorksWithTheArchiveAndAKeyInMemoryIsSaved() {
        shell("hostname nas; mkdir /var/lib/meshd; mount -t tmpfs -o mode=700 none /var/lib/meshd");
        List<Page.Command> steps = commands(NAS, "From the archive");
        words.put("meshd-0.4.0-linux-x86_64.tar.gz", ContainerImages.archive().orElseThrow().toString());
        steps.subList(0, 2).forEach(this::type);
        String export = steps.get(2).line() + " MESHD_NO_CACHE=1; ";
        String meshd = "MESHD_NO_CACHE=1 /volume1/meshd/program/bin/meshd ";

        invite("--ephemeral", "--uses", "1");
        assertThat(run(real(meshd + "join TOKEN --userspace")).orThrow().err()).doesNotContain("a reboot");
        await(SOON, () -> assertThat(shell(meshd + "status")).doesNotContain("a reboot"));
        shell(meshd + "leave --yes --forget-key");
        invite("--name", "nas");
        assertThat(run(real(meshd + "join TOKEN --userspace --name nas")).orThrow().err())
                .contains("a reboot deletes this host's key", "MESHD_HOME");
        await(SOON, () -> assertThat(shell(meshd + "status")).contains("a reboot deletes"));
        String key = shell(meshd + "export");

        shell(meshd + "backup /volume1/nas.backup && " + meshd + "down && umount --lazy /var/lib/meshd");
        shell(export + "meshd restore /volume1/nas.backup");

        assertThat(shell(export + "meshd export")).isEqualTo(key);
        assertThat(shell(export + "meshd status")).doesNotContain("a reboot");
        words.put("meshd claim", export + "meshd claim");
        words.put("meshd peer add phone", export + "meshd peer add phone");
        shareLanAndAddPhone();
    }

    private void shareLanAndAddPhone() {
        LabHost printer = lab.host("printer");
        printer.run("ip", "link", "add", "lan0", "type", "veth", "peer", "name", "lan0", "netns", host.namespace())
                .orThrow();
        shell("ip address add 192.168.1.2/24 dev lan0; ip link set lan0 up");
        printer.run("sh", "-ec", "ip address add 192.168.1.30/24 dev lan0; ip link set lan0 up").orThrow();
        printer.start("web.log", "python3", "-m", "http.server", "--protocol", "HTTP/1.1", "80");
        type(NAS, "Share the LAN");

        List<Page.Command> phone = commands(NAS, "Connect a phone through the NAS");
        SystemCommands.Result added = type(phone.getFirst());
        assertThat(shell("cat phone.conf")).contains("PrivateKey", "Endpoint = " + host.address() + ":518");
        String admission = (added.out() + added.err()).lines().filter(line -> line.contains("--via")).findFirst()
                .orElseThrow();
        alpha.meshd(admission.replaceFirst(".*meshd ", "").split(" ", -1)).orThrow();
        await(SOON, () -> type(phone.getLast()));
    }
}
