package io.meshd.node.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MeshRepeatsTest {
    @Test
    void sameSeedGivesSameTrace() {
        String first = traceOf(7);
        String second = traceOf(7);

        assertThat(first.length()).isGreaterThan(50_000);
        assertThat(firstDifference(first, second)).isEmpty();
    }

    /** Threads have other IDs, and each JVM has its own hash codes and its own order of {@code Set.of}. */
    @Test
    @Tag("long")
    void seedRepeatsInAnotherJvmAndBesideOtherSimulations() throws Exception {
        long seed = TestSeeds.varied(7);
        Process other = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1", "--add-opens=java.base/java.util=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "-cp", System.getProperty("java.class.path"), MeshRepeatsTest.class.getName(), String.valueOf(seed))
                .redirectError(ProcessBuilder.Redirect.DISCARD).start();
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            Callable<String> run = () -> tracesOf(seed);
            List<Future<String>> here = threads.invokeAll(List.of(run, run));
            String there = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

            for (Future<String> trace : here) {
                assertThat(firstDifference(trace.get(), there)).isEmpty();
            }
        } finally {
            other.destroyForcibly();
        }
    }

    public static void main(String[] arguments) {
        System.out.writeBytes(tracesOf(Long.parseLong(arguments[0])).getBytes(StandardCharsets.UTF_8));
        System.out.flush();
    }

    /** Of faults, NATs with relays, and the DHT. */
    private static String tracesOf(long seed) {
        SimulatedNetwork nats = new SimulatedNetwork(seed, true);
        new RandomTopology(nats).settle().forEach(SimulatedHost::start);
        nats.run(30 * SimulatedNetwork.SECOND);
        SimulatedNetwork homes = new SimulatedNetwork(seed, true);
        long tookNanos = DhtMeetings.BOTH_ADDRESSES.time(homes, DhtHomes.Gate.EASY, DhtHomes.Gate.HARD);
        return traceOf(seed) + nats.trace.text() + homes.trace.text() + tookNanos;
    }

    @Test
    void anotherSeedGivesAnotherTrace() {
        assertThat(firstDifference(traceOf(8), traceOf(7))).isNotEmpty();
    }

    /** Returns the first line that differs, since a trace can have a megabyte. */
    private static String firstDifference(String a, String b) {
        List<String> here = a.lines().toList();
        List<String> there = b.lines().toList();
        for (int i = 0; i < Math.min(here.size(), there.size()); i++) {
            if (!here.get(i).equals(there.get(i))) {
                return i + ": " + here.get(i) + " / " + there.get(i);
            }
        }
        return here.size() == there.size() ? "" : "one is longer";
    }

    private static String traceOf(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed, true);
        new RandomFaults(network).run();
        return network.trace.text();
    }
}
