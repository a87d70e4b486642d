package io.meshd.daemon.explore;

import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;

/**
 * A JVM that runs one test at a time, because the seed is a system property. It reads a seed and a method from each
 * line of its input, and answers with a {@link TestRun} in JSON.
 */
final class TestProcess implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** The JVM and native code may print other lines. */
    private static final String RESULT = "result ";
    /** It logs each event of each simulated node. A logger keeps its level only while a field holds it. */
    private static final Logger SCALECUBE = Logger.getLogger("io.scalecube");

    private final Process process;

    private TestProcess(Path folder, Path log, Map<String, String> environment) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), TestProcess.class.getName()));
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile())
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        this.process = builder.start();
    }

    /** For any number of tests with seeds. */
    static TestProcess start(Path module, Path log) throws IOException {
        return new TestProcess(module, log, Map.of());
    }

    /** For one fuzzer, which is all that Jazzer allows. It saves an input that fails among the module's tests. */
    static TestProcess startFuzzer(Path module, Path log, Duration time) throws IOException {
        return new TestProcess(module, log, Map.of("JAZZER_FUZZ", "1", "JAZZER_MAX_DURATION", time.toSeconds() + "s",
                "JAZZER_INSTRUMENTATION_INCLUDES", "io.meshd.**"));
    }

    /** Empty if the process has ended, or was ended after {@code limit}. */
    Optional<TestRun> run(RandomTest test, long seed, Duration limit) {
        CompletableFuture<Void> killer = CompletableFuture.runAsync(this::close,
                CompletableFuture.delayedExecutor(limit.toNanos(), TimeUnit.NANOSECONDS));
        try {
            process.outputWriter(StandardCharsets.UTF_8).append(seed + " " + test.selector() + "\n").flush();
            Optional<String> line = process.inputReader(StandardCharsets.UTF_8).lines()
                    .filter(one -> one.startsWith(RESULT)).findFirst();
            return line.isEmpty()
                    ? Optional.empty()
                    : Optional.of(JSON.readValue(line.get().substring(RESULT.length()), TestRun.class));
        } catch (IOException | UncheckedIOException | JacksonException _) {
            return Optional.empty();
        } finally {
            killer.cancel(false);
        }
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }

    public static void main(String[] arguments) throws IOException {
        PrintStream results = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        System.setOut(System.err);
        SCALECUBE.setLevel(Level.OFF);
        Launcher launcher = LauncherFactory.create();
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = requests.readLine(); line != null; line = requests.readLine()) {
            String[] words = line.split(" ", 2);
            System.setProperty(TestSeeds.SEED, words[0]);
            results.println(RESULT + JSON.writeValueAsString(execute(launcher, words[1])));
        }
        // Tests may have left threads.
        System.exit(0);
    }

    private static TestRun execute(Launcher launcher, String method) {
        long before = TestSeeds.requests();
        List<TestRun.Case> cases = new ArrayList<>();
        launcher.execute(
                LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectMethod(method)).build(),
                new TestExecutionListener() {
                    @Override
                    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                        String name = test.getDisplayName().endsWith("()") ? "" : test.getDisplayName();
                        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
                            Throwable failure = result.getThrowable().orElseThrow();
                            System.err.println(method + " with seed " + System.getProperty(TestSeeds.SEED));
                            failure.printStackTrace();
                            cases.add(new TestRun.Case(test.getUniqueId(), name,
                                    failure instanceof AssertionError ? " " + failure.getMessage() : failure.toString(),
                                    failure instanceof SuccessRate.Missed missed ? missed.promisedPercent : 100));
                        } else if (result.getStatus() == TestExecutionResult.Status.SUCCESSFUL && test.isTest()) {
                            cases.add(new TestRun.Case(test.getUniqueId(), name, "", 100));
                        }
                    }
                });
        return new TestRun(TestSeeds.requests() > before, cases);
    }
}
