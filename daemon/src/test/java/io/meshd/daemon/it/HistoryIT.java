package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatObject;

import io.meshd.config.files.Home;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.HistoryRequest;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.NetworkImpairment;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.Schemas;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** The history of real daemons stays readable, and names what happened to them. HistoryTest has the longer times. */
@NeedsLab
@Needs("faketime")
@Tag("nightly")
class HistoryIT {
    /** Some samples, and the end of a minute. */
    private static final Duration SOON = Duration.ofSeconds(90);

    @AutoClose
    private final Lab lab = Lab.open();

    private static JsonNode history(MeshdHost host, String... peer) {
        JsonNode report = host
                .json(Stream.concat(Stream.of("history", "--since", "1h"), Stream.of(peer)).toArray(String[]::new));
        Schemas.requireValid("history", report.toString());
        return report;
    }

    /** Asks without starting the program, and not more often than there is news. */
    private static void awaitHistory(MeshdHost host, String peer, Predicate<JsonNode> condition) {
        ControlClient client = new ControlClient(Home.at(host.host().home()).socket());
        await(SOON, () -> host.meshd("history", peer, "--since", "10m").toString(), () -> {
            RealTime.pass(Duration.ofSeconds(1));
            try {
                assertThatObject(client.report(new HistoryRequest(peer, 600, 0, 10))).matches(condition);
            } catch (IOException | ControlException e) {
                throw new AssertionError("no history: " + e, e);
            }
        });
    }

    private static boolean has(JsonNode report, String field) {
        return report.get("points").findValues(field).stream().anyMatch(value -> value.asDouble() > 0);
    }

    @Test
    void failuresOfLineAndRouterAreToldApartAndOutliveTheDaemon() {
        Router router = lab.router("home", NatKind.MASQUERADE);
        MeshdHost alpha = new MeshdHost(router.host("alpha"), "");
        for (String name : List.of("beta", "gamma")) {
            MeshdHost peer = new MeshdHost(lab.host(name), "");
            peer.trust(alpha);
            alpha.trust(peer, "--seed", peer.seed());
            peer.up();
        }
        alpha.up();
        awaitHistory(alpha, "beta", report -> has(report, "direct_seconds") && has(report, "rtt_ms"));

        router.impairment().cut(NetworkImpairment.Way.BOTH);
        awaitHistory(alpha, "beta", report -> report.at("/outages/0/cause").asString().equals("line"));
        alpha.host().run("sh", "-c", "nft 'add table arp off;"
                + " add chain arp off input { type filter hook input priority 0; policy drop; }' && ip neigh flush dev eth0")
                .orThrow();
        awaitHistory(alpha, "beta", report -> has(report, "no_router_seconds"));
        alpha.host().run("ip", "link", "set", "eth0", "down").orThrow();
        awaitHistory(alpha, "beta", report -> has(report, "no_network_seconds"));
        alpha.meshd("down").orThrow();
        RealTime.pass(Duration.ofSeconds(3));

        JsonNode stored = history(alpha, "beta");
        assertThat(has(stored, "silent_seconds") && has(stored, "no_network_seconds")).isTrue();
        assertThat(stored.findValuesAsString("reason")).containsExactly("not_recorded", "stopped");
    }

    @Test
    void aCrashAClockSetBackAndAFullDiskAreNamed() throws IOException {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        alpha.trust(new MeshdHost(lab.host("beta"), ""));
        Path state = Files.createDirectories(alpha.host().home().resolve("state"));
        Path clock = lab.folder().resolve("clock");
        // The first minute, which is saved at once, then ends soon.
        long ahead = Math.floorMod(50 - Instant.now().getEpochSecond(), 60);
        Files.writeString(clock, "+" + ahead + "\n");
        SystemCommands.run(List.of("mount", "-t", "tmpfs", "-o", "size=20m,mode=700", "none", state.toString()))
                .orThrow();
        try {
            Path filler = Files.write(state.resolve("filler"), new byte[19 << 20]);
            alpha.startWithClock(clock);
            await(SOON, () -> assertThat(alpha.json("status").get("warnings").toString())
                    .contains("cannot save the history"));
            awaitHistory(alpha, "beta", report -> has(report, "idle_seconds"));

            Files.writeString(clock, ahead - 7_200 + "\n");
            awaitHistory(alpha, "beta", report -> Math.abs(report.at("/clock_changes/0/seconds").asInt() + 7_200) < 3);
            Files.delete(filler);
            alpha.meshd("down").orThrow();
            assertThat(state.resolve("history")).hasSize(8 << 20);

            // Now the file has its space.
            SystemCommands.run(List.of("sh", "-c", "cat /dev/zero > \"$0\"", filler.toString()));
            FileTime saved = Files.getLastModifiedTime(state.resolve("history"));
            RealTime.pass(Duration.ofSeconds(3));
            alpha.startWithClock(clock);
            await(SOON,
                    () -> assertThat(state.resolve("history").toFile().lastModified()).isGreaterThan(saved.toMillis()));
            alpha.kill9();
            RealTime.pass(Duration.ofSeconds(3));
            alpha.startWithClock(clock);

            awaitHistory(alpha, "beta",
                    report -> report.findValuesAsString("reason")
                            .equals(List.of("not_recorded", "stopped", "crashed")));
            assertThat(history(alpha, "beta").get("clock_changes")).hasSize(1);
            alpha.kill9();
        } finally {
            SystemCommands.run(List.of("umount", "--lazy", state.toString()));
        }
    }
}
