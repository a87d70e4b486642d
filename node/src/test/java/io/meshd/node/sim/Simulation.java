package io.meshd.node.sim;

import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Runs a scenario with several seeds, and tells how to repeat those that failed. */
final class Simulation {
    private static final Path REPORTS = Path.of("target", "simulation");

    private Simulation() {}

    /** Runs a scenario with this many of the {@link TestSeeds}. */
    static void run(String name, int seeds, Consumer<SimulatedNetwork> scenario) {
        run(name, TestSeeds.of(seeds), scenario);
    }

    /** Reports all seeds that fail. {@code -Dmeshd.trace=true} keeps all their events, and not only the last ones. */
    static void run(String name, LongStream seeds, Consumer<SimulatedNetwork> scenario) {
        long[] all = seeds.toArray();
        List<String> failures = new ArrayList<>();
        @Nullable
        Throwable first = null;
        for (long seed : all) {
            SimulatedNetwork network = new SimulatedNetwork(seed, Boolean.getBoolean("meshd.trace"));
            Throwable failure = failure(network, scenario);
            if (failure != null) {
                first = first == null ? failure : first;
                Path report = report(name, seed, network, failure);
                failures.add(name + " with seed " + seed + ": " + failure.getMessage() + "\n  report: " + report
                        + "\n  " + TestSeeds.repeat(seed));
            }
        }
        if (all.length == 1 && first instanceof SuccessRate.Missed missed) {
            throw missed;
        } else if (first != null) {
            throw new AssertionError(
                    failures.size() + " of " + all.length + " seeds failed\n" + String.join("\n", failures),
                    first);
        }
    }

    private static @Nullable Throwable failure(SimulatedNetwork network, Consumer<SimulatedNetwork> scenario) {
        try {
            scenario.accept(network);
            return null;
        } catch (RuntimeException | AssertionError e) {
            return e;
        }
    }

    private static Path report(String name, long seed, SimulatedNetwork network, Throwable failure) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        out.println("scenario " + name + ", seed " + seed + ", " + network.happened() + " events");
        network.trace.lastLines().forEach(out::println);
        failure.printStackTrace(out);
        try {
            Files.createDirectories(REPORTS);
            Files.writeString(REPORTS.resolve(name + "-" + seed + "-trace.txt"), network.trace.text());
            return Files.writeString(REPORTS.resolve(name + "-" + seed + ".txt"), text.toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
