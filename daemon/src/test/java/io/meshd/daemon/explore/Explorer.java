package io.meshd.daemon.explore;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/** {@code ./test explore}: runs the random tests with new seeds, one on each core, until the time is over. */
public final class Explorer {
    /** No test takes a tenth of this on an idle machine. */
    private static final Duration TEST_MAX = Duration.ofMinutes(15);
    private static final Duration PROGRESS = Duration.ofMinutes(1);
    /** The fuzzers together get one part in so many of the time, if there are other tests. */
    private static final int FUZZING_PARTS = 10;
    /** Less is not worth the start of Jazzer. */
    private static final Duration FUZZING_MIN = Duration.ofSeconds(5);

    private final int cores = Runtime.getRuntime().availableProcessors();
    private final Path reports = Path.of("target", "explore");
    private final Path log = reports.resolve("output.txt");
    private final List<TestTally> tallies;
    /** A test is missing here while it runs, and after it has shown a fault. */
    private final List<TestTally> waiting;
    private final Duration fuzzingTime;
    private final long endNanos;
    private long progressNanos = System.nanoTime();

    private Explorer(List<RandomTest> tests, Duration time) {
        this.tallies = new ArrayList<>(tests.stream().map(TestTally::new).toList());
        this.waiting = new ArrayList<>(tallies);
        // A short time does not reach all tests, and should not always reach the same.
        Collections.shuffle(waiting);
        long fuzzers = tests.stream().filter(RandomTest::isFuzzer).count();
        Duration share = time.multipliedBy(Math.min(cores, tests.size()))
                .dividedBy(Math.max(1, fuzzers) * (fuzzers < tests.size() ? FUZZING_PARTS : 2));
        this.fuzzingTime = Collections.max(List.of(FUZZING_MIN, share));
        this.endNanos = System.nanoTime() + time.toNanos();
    }

    /** The arguments are the minutes, and any modules, classes or methods. It runs in the root of the checkout. */
    public static void main(String[] arguments) throws Exception {
        RandomTestFinder finder = new RandomTestFinder();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (entry.endsWith("test-classes")) {
                finder.read(Path.of("").toAbsolutePath().relativize(Path.of(entry)).getName(0).toString(),
                        Path.of(entry));
            }
        }
        List<RandomTest> all = finder.tests();
        List<String> names = List.of(arguments).subList(1, arguments.length);
        for (String name : names) {
            if (all.stream().noneMatch(test -> test.isNamed(name))) {
                System.err.println("error: " + name + " is no module, class or method with random tests");
                System.exit(2);
            }
        }
        Explorer explorer = new Explorer(
                all.stream().filter(test -> names.isEmpty() || names.stream().anyMatch(test::isNamed)).toList(),
                Duration.ofMinutes(Long.parseLong(arguments[0])));
        System.exit(explorer.explore() ? 0 : 1);
    }

    /** Returns whether tests have run, and found nothing. */
    private boolean explore() throws Exception {
        Files.createDirectories(reports);
        Files.deleteIfExists(log);
        // A run that ends by Ctrl-C has results too.
        Runtime.getRuntime().addShutdownHook(new Thread(this::summarize));
        try (ExecutorService threads = Executors.newFixedThreadPool(cores)) {
            Callable<Void> core = () -> {
                while (runTests()) {
                    IO.println("explore: a test has ended its JVM, so another one starts");
                }
                return null;
            };
            for (Future<Void> done : threads.invokeAll(Collections.nCopies(cores, core))) {
                done.get();
            }
        }
        return findings() == 0 && tallies.stream().anyMatch(tally -> tally.runs() > 0);
    }

    private synchronized void summarize() {
        IO.println(progress());
        try {
            Path table = Files.write(reports.resolve("runs.txt"), tallies.stream().map(TestTally::summary).toList());
            IO.println("explore: the runs of each test are in " + table + ", and their output is in " + log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs tests in one JVM. Returns whether that has ended before the time. */
    private boolean runTests() throws IOException {
        try (TestProcess process = TestProcess.start(Path.of("daemon"), log)) {
            for (Optional<TestTally> next = take(); next.isPresent(); next = take()) {
                TestTally tally = next.get();
                if (tally.test.isFuzzer()) {
                    try (TestProcess fuzzer = TestProcess.startFuzzer(Path.of(tally.test.module()), log, fuzzingTime)) {
                        boolean _ = run(fuzzer, tally, TEST_MAX.plus(fuzzingTime));
                    }
                } else if (!run(process, tally, TEST_MAX)) {
                    return timeLeft().isPositive();
                }
            }
        }
        return false;
    }

    /** Returns whether the process has answered. */
    private boolean run(TestProcess process, TestTally tally, Duration limit) {
        long seed = ThreadLocalRandom.current().nextLong(1_000_000, 1_000_000_000);
        long begunNanos = System.nanoTime();
        Optional<TestRun> run = process.run(tally.test, seed, Collections.min(List.of(limit, timeLeft())));
        Duration took = Duration.ofNanos(System.nanoTime() - begunNanos);
        if (run.isPresent() || timeLeft().isPositive()) {
            count(tally, seed,
                    run.orElse(TestRun.broken("no result after " + took.toSeconds() + " s: it hung, or its JVM ended")),
                    took);
        }
        return run.isPresent();
    }

    private Duration timeLeft() {
        return Duration.ofNanos(endNanos - System.nanoTime());
    }

    private synchronized Optional<TestTally> take() {
        // Starting Jazzer takes so long that fuzzers would fill a short time. With that, they get twice their part at most.
        double fuzzed = tallies.stream().filter(one -> one.test.isFuzzer()).mapToDouble(TestTally::seconds).sum();
        boolean fuzzersWait = FUZZING_PARTS * fuzzed >= 2 * tallies.stream().mapToDouble(TestTally::seconds).sum();
        Optional<TestTally> next = waiting.stream()
                .min(Comparator.comparing((TestTally one) -> fuzzersWait && one.test.isFuzzer())
                        .thenComparingDouble(TestTally::shareUsed))
                .filter(_ -> timeLeft().isPositive());
        next.ifPresent(waiting::remove);
        return next;
    }

    private synchronized void count(TestTally tally, long seed, TestRun run, Duration took) {
        tally.add(seed, run, took);
        if (!tally.findings().isEmpty()) {
            tally.findings().forEach(IO::println);
        } else if (!tally.test.isFuzzer() && !run.isSeeded()) {
            tallies.remove(tally);
        } else if (!tally.test.isFuzzer() || tallies.stream().allMatch(one -> one.test.isFuzzer())) {
            waiting.add(tally);
        }
        if (System.nanoTime() - progressNanos >= PROGRESS.toNanos()) {
            progressNanos = System.nanoTime();
            IO.println(progress() + ", " + Math.ceilDiv(timeLeft().toSeconds(), 60) + " min left");
        }
    }

    private int findings() {
        return tallies.stream().mapToInt(tally -> tally.findings().size()).sum();
    }

    private String progress() {
        long reached = tallies.stream().filter(tally -> tally.runs() > 0).count();
        return "explore: %d runs of %d tests, %d tests not reached, %d findings".formatted(
                tallies.stream().mapToInt(TestTally::runs).sum(), reached, tallies.size() - reached, findings());
    }
}
