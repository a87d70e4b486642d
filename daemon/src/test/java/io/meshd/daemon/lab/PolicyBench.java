package io.meshd.daemon.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.Json;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.operator.demo.NamespaceCall;
import io.meshd.testing.RealTime;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Measures two real daemons in a mesh of 1,000 hosts, by turns with 500 rules and without any. The other hosts are off.
 * Only {@code build/bench.sh policy} runs it.
 */
class PolicyBench {

    private static final int HOSTS = 1_000;
    private static final int GROUPS = 50;
    private static final int RULES = 500;
    private static final int ROUNDS = Integer.getInteger("meshd.rounds", 5);
    private static final int CONNECTIONS = 500;

    @AutoClose
    private final Lab lab = Lab.open();
    @AutoClose
    private final PortScan servers = new PortScan();
    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void measure() throws IOException {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        Path trust = Files.createDirectories(alpha.host().home().resolve("authorized_keys"));
        for (int i = 2; i < HOSTS; i++) {
            Prefix address = Prefix.parse("10.99." + (1 + i / 250) + "." + (1 + i % 250) + "/32").orThrow();
            Files.writeString(trust.resolve("h" + i + ".pub"),
                    new Facts(Identity.generate(random).publicKey(), "h" + i, List.of(address), false, null).entry()
                            .text());
        }
        alpha.up();
        beta.meshd("join", alpha.meshd("invite", "--name", "beta").orThrow().out().strip()).orThrow();
        Waits.await(Duration.ofSeconds(60), () -> assertThat(beta.json("peers").get("peers")).hasSize(HOSTS - 1));
        servers.serve(alpha.host());
        alpha.host().start("iperf3.log", "iperf3", "-s");
        Path closed = Files.writeString(lab.folder().resolve("closed.toml"), policy());
        Path open = Files.writeString(lab.folder().resolve("open.toml"), "default = \"allow\"\n");
        String address = alpha.overlay(false);

        List<Path> files = List.of(open, closed);
        double[][] gigabits = new double[files.size()][ROUNDS + 1];
        double[][] micros = new double[files.size()][ROUNDS + 1];
        for (int round = 0; round <= ROUNDS; round++) {
            for (int i = 0; i < files.size(); i++) {
                Path file = files.get(i);
                alpha.meshd("policy", "apply", file.toString(), "--yes", "--overwrite").orThrow();
                Waits.await(Duration.ofSeconds(10), () -> assertThat(PortScan.probe(beta.host(), address, "tcp/22"))
                        .isEqualTo(file.equals(open) ? PortScan.Seen.OPEN : PortScan.Seen.REFUSED));
                RealTime.pass(Duration.ofSeconds(1));
                gigabits[i][round] = Json
                        .parse(beta.host().run("iperf3", "-c", address, "-t", "3", "-J").orThrow().out()
                                .getBytes(StandardCharsets.UTF_8))
                        .at("/end/sum_received/bits_per_second").asDouble() / 1e9;
                micros[i][round] = NamespaceCall.in(beta.host().namespace(), () -> connectMicros(address));
            }
        }
        for (int i = 0; i < files.size(); i++) {
            System.out.printf("| %d rules | %.2f | %.0f |%n", i * RULES, median(gigabits[i]), median(micros[i]));
        }
    }

    /** The first round only warms up. */
    private static double median(double[] rounds) {
        return Arrays.stream(rounds).skip(1).sorted().toArray()[ROUNDS / 2];
    }

    /** The rule that lets beta in is the last one. A tenth of the others concern the same two hosts. */
    private String policy() {
        StringBuilder text = new StringBuilder("[groups]\n");
        for (int group = 0; group < GROUPS; group++) {
            int number = group;
            Stream<String> others = IntStream.range(2, HOSTS).filter(i -> i % GROUPS == number).mapToObj(i -> "h" + i);
            text.append(Stream.concat(others, group < GROUPS / 3 ? Stream.of("alpha", "beta") : Stream.empty())
                    .collect(Collectors.joining("\", \"", "g" + group + " = [\"", "\"]\n")));
        }
        String rule = "[[allow]]\nfrom = \"%s\"\nto = \"%s\"\nports = \"%s\"\n";
        for (int i = 1; i < RULES; i++) {
            text.append(
                    rule.formatted("g" + random.nextInt(GROUPS), "g" + random.nextInt(GROUPS), "tcp/" + (1_000 + i)));
        }
        return text + rule.formatted("beta", "alpha", "tcp/443,tcp/5201");
    }

    /** The median time until a connection is open. */
    private static double connectMicros(String address) throws IOException {
        long[] nanos = new long[CONNECTIONS];
        for (int i = 0; i < CONNECTIONS; i++) {
            long begun = System.nanoTime();
            try (Socket _ = new Socket(InetAddress.ofLiteral(address), 443)) {
                nanos[i] = System.nanoTime() - begun;
            }
        }
        Arrays.sort(nanos);
        return nanos[CONNECTIONS / 2] / 1e3;
    }
}
