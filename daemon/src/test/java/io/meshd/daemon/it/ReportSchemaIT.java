package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertEchoes;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.operator.Schemas;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the JSON output of all commands on a running mesh against their schemas, with peers that are reached by relay,
 * directly, after hole punching, and not at all.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReportSchemaIT {
    private static final Duration FORMATION = Duration.ofSeconds(20);
    private static final String DEVICE = "/O/zvkUBNzRZYnZjrT9OVpYwpVFLZNVHWCXWLQAmlz4=";

    @AutoClose
    private final Lab lab = Lab.open();
    @TempDir
    private Path folder;
    private MeshdHost relay;
    private MeshdHost alpha;
    private MeshdHost beta;
    private MeshdHost newcomer;

    @BeforeAll
    void start() {
        relay = new MeshdHost(lab.host("relay"), "");
        alpha = new MeshdHost(lab.router("ra", NatKind.SYMMETRIC_RANDOM).host("alpha"), """
                [nat]
                stun_servers = ["198.18.255.254:3478"]
                """);
        beta = new MeshdHost(lab.router("rb", NatKind.MASQUERADE).host("beta"), "");
        newcomer = new MeshdHost(lab.host("newcomer"), "");
        MeshdHost.trustEachOther(List.of(relay, alpha, beta));
        for (MeshdHost end : List.of(alpha, beta)) {
            end.trust(relay, "--relay", "--seed", relay.seed());
        }
        alpha.meshd("trust", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1 gone",
                "--prefix", "10.77.1.0/24", "--expires", "2099-01-01").orThrow();
        relay.meshd("claim", "0.0.0.0/0").orThrow();
        relay.up();
        alpha.up();
        beta.up();
        await(FORMATION, () -> {
            assertEchoes(alpha, beta);
            assertEchoes(alpha, relay);
        });
    }

    /** One command line for every schema, in an order in which they can run. */
    private Map<String, String> lines() throws IOException {
        Map<String, String> lines = new LinkedHashMap<>();
        for (String plain : List.of("status", "peers", "routes", "exit", "sessions", "counters", "snapshot", "netcheck",
                "doctor", "reload", "trust list", "identity show", "identity fingerprint",
                "identity export", "config validate",
                "config show", "daemon status", "version", "service list", "service show")) {
            lines.put(plain, plain);
        }
        lines.put("admin list", "admin list");
        lines.put("rename", "rename gone gone");
        lines.put("approve", "approve gone");
        lines.put("ping", "ping -c 2 -i 0.2 beta");
        lines.put("why", "why beta");
        lines.put("history", "history beta");
        lines.put("log", "log --level debug");
        lines.put("invite", "invite --name tablet --prefix 10.79.1.0/24");
        lines.put("invite list", "invite list");
        lines.put("invite cancel", "invite cancel tablet");
        // The invitation has made this host an administrator.
        lines.put("decisions", "decisions");
        lines.put("members", "members");
        lines.put("admin confirm", "admin confirm --all");
        lines.put("admin withdraw", "admin withdraw");
        lines.put("allow", "allow all all all --yes");
        lines.put("disallow", "disallow all all udp/9");
        lines.put("group add", "group add staff beta");
        lines.put("name add", "name add wiki beta");
        lines.put("name forward", "name forward corp.example 10.77.1.1");
        for (String plain : List.of("policy show", "group list", "name list")) {
            lines.put(plain, plain);
        }
        lines.put("group remove", "group remove staff");
        lines.put("name remove", "name remove corp.example");
        Path policy = Files.writeString(folder.resolve("policy.toml"), "default = \"allow\"\n");
        lines.put("policy apply", "policy apply " + policy);
        lines.put("peer add", "peer add phone --wireguard " + DEVICE + " --prefix 10.78.1.0/24");
        lines.put("peer config", "peer config phone");
        lines.put("plan", "plan");
        lines.put("untrust", "untrust phone");
        lines.put("trust",
                "trust " + relay.json("identity", "show").get("peer_id").asString() + " --name relay --relay");
        lines.put("identity init", "identity init --force");
        return lines;
    }

    @Test
    void everyReportOfARunningMeshIsAsItsSchemaSays() throws IOException {
        Map<String, String> lines = lines();
        try (Stream<Path> schemas = Files.list(Schemas.FOLDER)) {
            assertThat(schemas.map(file -> file.getFileName().toString()).filter(name -> name.endsWith(".json")))
                    .as("commands that this test runs").containsExactlyInAnyOrderElementsOf(
                            Stream.concat(Stream.of("common.json", "join.json", "leave.json", "admin-add.json",
                                    "admin-remove.json", "admin-recovery.json", "admin-takeover.json",
                                    "identity-renew.json"),
                                    lines.keySet().stream()
                                            .map(command -> Schemas.of(command).getFileName().toString()))
                                    .collect(Collectors.toSet()));
        }
        lines.forEach((command, line) -> Schemas.requireValid(command, printed(alpha, line)));
        Schemas.requireValid("why", printed(relay, "why alpha tcp/22"));
        for (String report : List.of("status", "peers", "snapshot", "netcheck", "sessions")) {
            Schemas.requireValid(report, printed(relay, report));
            Schemas.requireValid(report, printed(beta, report));
        }
        Schemas.requireValid("why", printed(alpha, "why gone"));
        String token = relay.meshd("invite", "--name", "newcomer").orThrow().out().strip();
        Schemas.requireValid("join", printed(newcomer, "join " + token));
        Schemas.requireValid("identity renew", printed(newcomer, "identity renew --force"));
        Schemas.requireValid("rename", printed(relay, "rename beta beta"));
        Schemas.requireValid("admin add", printed(relay, "admin add newcomer"));
        Schemas.requireValid("admin remove", printed(relay, "admin remove newcomer"));
        Schemas.requireValid("admin recovery", printed(relay, "admin recovery"));
        Schemas.requireValid("decisions", printed(relay, "decisions"));
        Schemas.requireValid("leave", printed(newcomer, "leave --yes"));
        beta.meshd("down").orThrow();
        await(FORMATION, () -> assertThat(alpha.stateOf(beta)).isEqualTo("left"));
        Schemas.requireValid("snapshot", printed(alpha, "snapshot"));
        Schemas.requireValid("daemon status", printed(beta, "daemon status"));
    }

    /** The output of the command with {@code --json}. A failed check is a valid report too. */
    private static String printed(MeshdHost host, String line) {
        List<String> words = new ArrayList<>(Arrays.asList(line.split(" ", -1)));
        words.add("--json");
        SystemCommands.Result result = host.meshd(words.toArray(String[]::new));
        assertThat(result.status()).as("%s: %s", line, result).isLessThan(2);
        assertThat(result.out()).as("%s: %s", line, result).startsWith("{");
        return result.out();
    }
}
