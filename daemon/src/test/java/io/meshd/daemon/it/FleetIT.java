package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.Walkthrough;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.Page;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Hosts join by reusable invitations. {@code -Dmeshd.fleet.hosts=20} lets twenty of them come at once. */
@NeedsLab
@Tag("nightly")
class FleetIT {
    private static final int USES = Integer.getInteger("meshd.fleet.hosts", 3);

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    private static List<String> peers(MeshdHost host) {
        return host.json("peers").get("peers").valueStream().map(peer -> peer.get("name").asString()).toList();
    }

    @Test
    void theManualWorksAndAnEphemeralHostLeavesNoTrace() {
        Walkthrough typed = new Walkthrough(mesh.lab());
        MeshdHost web = typed.host("web");
        typed.type("alpha", "meshd up --detach");
        List<Page.Command> commands = Page.of("docs/guides/fleet.md").commands();
        commands.subList(0, commands.size() - 1).forEach(typed::type);
        MeshdHost alpha = typed.host("alpha");

        MeshdHost job = typed.host("job");
        Stream.of(alpha, web, job).forEach(mesh::add);
        JsonNode decisions = alpha.json("decisions");
        mesh.awaitReach("after both have joined", job, web);
        assertThat(typed.type("web", "meshd invite list").out()).containsPattern("1 of 20 +servers .* web")
                .containsPattern("1 of any, ephemeral +ci .* job");
        assertThat(alpha.meshd("allow", "job", "web", "all", "--yes").err()).contains("job is ephemeral");
        typed.assertNoWarnings();

        assertCommandsKnowTheEphemeralHost(alpha, job);
        typed.type("web", "meshd down && meshd up --detach --join servers.token && meshd down && rm servers.token");
        typed.type("web", "meshd up --detach --join servers.token");
        mesh.awaitReach("after repeated starts", job, web);

        typed.type("job", commands.getLast().line());
        for (MeshdHost member : List.of(alpha, web)) {
            await(LIMIT, () -> assertThat(peers(member)).hasSize(1));
            assertThat(member.json("status").toString()).doesNotContain("job");
            assertThat(member.host().home().resolve("state/tickets")).doesNotExist();
            assertThat(mesh.trustFiles(member)).hasSize(1);
        }
        assertThat(alpha.json("decisions")).isEqualTo(decisions);

        typed.type("job", "meshd leave --yes --forget-key && meshd join meshd://…");
        await(LIMIT, () -> assertThat(peers(web)).containsOnly("alpha", "job"));
        assertThat(typed.type("alpha", "meshd untrust job").err()).contains("job is removed from the mesh");
        await(LIMIT, () -> assertThat(peers(web)).containsOnly("alpha"));
    }

    private static void assertCommandsKnowTheEphemeralHost(MeshdHost alpha, MeshdHost job) {
        assertThat(alpha.meshd("peers").out()).contains("job (ephemeral)");
        for (String line : List.of("rename job other", "approve job", "admin add job", "service deny --peer job all")) {
            assertThat(alpha.meshd(line.split(" ")).err()).as(line).contains("job is ephemeral");
        }
        assertThat(alpha.meshd("group", "remove", "ci", "job").err()).contains("job is in ci by its invitation");
        assertThat(alpha.meshd("group", "remove", "servers").err()).contains("is in servers by its invitation");
        assertThat(job.meshd("invite").err()).contains("this host is ephemeral");
        assertThat(job.meshd("claim", "192.168.50.0/24").err()).contains("this host is ephemeral");
        assertThat(job.meshd("claim").orThrow().out()).doesNotContain("192.168.50.");
        assertThat(job.meshd("identity", "renew").err()).contains("this host is ephemeral");
        assertThat(job.meshd("status").out()).contains("job in network default, ephemeral");
    }

    @Test
    void anOperatorCanRefuseAnEphemeralHostButAFileDoesNotFreeItFromThePolicy() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost web = mesh.join(alpha, "web");
        String token = alpha.json("invite", "--uses", "any", "--ephemeral", "--group", "ci").get("token").asString();
        alpha.meshd("allow", "alpha", "web", "icmp", "--yes").orThrow();
        assertThat(alpha.meshd("allow", "ci", "web", "tcp/22").out())
                .containsPattern("a new host of ci gains tcp/22 on web");
        MeshdHost job = new MeshdHost(mesh.lab().host("job"), "");
        job.meshd("join", token).orThrow();
        await(LIMIT, () -> assertThat(peers(web)).contains("job"));

        assertThat(web.meshd("untrust", "job").orThrow().err()).contains("only on this host");
        await(LIMIT, () -> assertThat(peers(web)).containsOnly("alpha"));
        assertThat(peers(alpha)).contains("job");

        web.meshd("trust", job.json("status").get("peer_id").asString(), "--name", "job").orThrow();
        String address = web.json("status").get("addresses").get(0).asString().replaceFirst("/.*", "");
        IntSupplier ping = () -> job.host().run("ping", "-c1", "-W1", address).status();
        assertThat(alpha.meshd("allow", "ci", "web", "icmp").err()).contains("job");
        await(LIMIT, () -> assertThat(ping.getAsInt()).isZero());
        alpha.meshd("disallow", "ci", "web", "icmp", "--yes").orThrow();
        await(LIMIT, () -> assertThat(ping.getAsInt()).isNotZero());
    }

    @Test
    void aStartRepeatsAJoinAfterWhichNoDaemonHasRun() {
        MeshdHost alpha = mesh.found("alpha");
        String token = alpha.json("invite", "--uses", "2").get("token").asString();
        MeshdHost web = new MeshdHost(mesh.lab().host("web"), "");
        web.meshd("up", "--detach", "--join", token).orThrow();
        web.meshd("down").orThrow();
        web.host().run("rm", web.host().home().resolve("state/decisions").toString()).orThrow();

        assertThat(web.meshd("up", "--detach", "--join", token).orThrow().err()).contains("admitted this host as web");
        assertThat(alpha.meshd("invite", "list").out()).contains("1 of 2");

        String earlier = alpha.json("invite", "--uses", "any", "--ephemeral").get("token").asString();
        alpha.meshd("untrust", "web").orThrow();
        String later = alpha.json("invite", "--uses", "any", "--ephemeral").get("token").asString();
        assertThat(web.meshd("join", earlier).err()).contains("was untrusted there", "leave --forget-key`");
        assertThat(web.meshd("join", later).err()).contains("a key that is new", "leave --forget-key`");

        web.meshd("leave", "--forget-key", "--yes").orThrow();
        web.meshd("join", later).orThrow();
    }

    /** In a container, the command cannot restart the daemon, so the next start is the first with the new key. */
    @Test
    void theSameLineStartsAHostThatHasRenewedItsKey() {
        MeshdHost alpha = mesh.found("alpha");
        String token = alpha.json("invite", "--uses", "2").get("token").asString();
        MeshdHost web = new MeshdHost(mesh.lab().host("web"), "");
        web.meshd("up", "--detach", "--join", token).orThrow();
        String decisions = web.host().home().resolve("state/decisions").toString();
        web.host().run("cp", "-p", decisions, decisions + ".before").orThrow();
        web.meshd("identity", "renew").orThrow();
        web.meshd("down").orThrow();
        web.host().run("mv", decisions + ".before", decisions).orThrow();

        for (int start = 0; start < 2; start++) {
            web.meshd("up", "--detach", "--join", token).orThrow();
            await(LIMIT, () -> assertThat(web.meshd("ping", "-c", "1", "alpha").status()).isZero());
            web.meshd("down").orThrow();
        }
        assertThat(alpha.meshd("invite", "list").out()).contains("1 of 2");
        assertThat(peers(alpha)).containsOnly("web");
    }

    @Test
    void hostsJoinAtOnceAtTwoAdministratorsAndOneTooManyIsRefused() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        mesh.addSecondAdministrator(alpha, beta);
        JsonNode invitation = alpha.json("invite", "--uses", String.valueOf(USES), "--group", "servers");
        String later = alpha.json("invite", "--uses", "any").get("token").asString();
        Map<MeshdHost, List<String>> lines = new LinkedHashMap<>();
        for (int i = 0; i <= USES; i++) {
            MeshdHost host = new MeshdHost(mesh.lab().host("h" + i), "");
            LabHost hidden = (i % 2 == 0 ? alpha : beta).host();
            host.host().run("ip", "route", "add", "blackhole", hidden.address()).orThrow();
            host.host().run("ip", "route", "add", "blackhole", hidden.address6()).orThrow();
            lines.put(host, host.command("up", "--detach", "--join", invitation.get("token").asString()));
        }
        Map<MeshdHost, CompletableFuture<SystemCommands.Result>> starts = new LinkedHashMap<>();
        lines.forEach((host, line) -> starts.put(host, CompletableFuture.supplyAsync(
                () -> host.host().run(Duration.ofMinutes(5), line.toArray(String[]::new)),
                Thread::startVirtualThread)));
        assertThat(starts.values().stream().map(CompletableFuture::join)).filteredOn(result -> result.status() != 0)
                .singleElement().extracting(SystemCommands.Result::err).asString().contains("all uses");
        await(LIMIT, () -> assertThat(peers(beta)).hasSize(USES + 1));

        starts.keySet().stream().filter(MeshdHost::isRunning).forEach(MeshdHost::kill9);
        alpha.kill9();
        MeshdHost last = new MeshdHost(mesh.lab().host("last"), "");
        assertThat(last.host().run(Duration.ofMinutes(2), last.command("join", later).toArray(String[]::new)).orThrow()
                .out()).contains("beta has answered");
        beta.meshd("invite", "cancel", invitation.get("id").asString(), "--remove-hosts").orThrow();
        alpha.up();
        mesh.awaitMembers("after the invitation was cancelled with its hosts", alpha, beta, mesh.add(last));
    }
}
