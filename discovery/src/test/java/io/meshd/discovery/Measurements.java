package io.meshd.discovery;

import static io.meshd.discovery.MembershipSimulation.MILLI;
import static io.meshd.discovery.MembershipSimulation.SECOND;

import io.meshd.discovery.MembershipSimulation.Node;
import io.meshd.protocol.MemberState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Measures whether large meshes meet the goals. It is no test, since it takes minutes.
 *
 * <p>{@code java io.meshd.discovery.Measurements NAME [size [loss]]}; {@link #main} has the names
 */
public final class Measurements {
    /** Of IPv4, UDP and a WireGuard data message, for each frame. */
    private static final int HEADER_BYTES = 60;
    /** A handshake with its headers, the hybrid keys and the records of both ends. */
    private static final int HANDSHAKE_BYTES = 3_400;

    private Measurements() {}

    /** Runs one measurement. */
    public static void main(String[] arguments) {
        int size = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 100;
        long began = System.nanoTime();
        switch (arguments[0]) {
            case "crash" -> crash(size, arguments.length > 2 ? Double.parseDouble(arguments[2]) : 0);
            case "few" -> few(size, arguments.length > 2 ? Double.parseDouble(arguments[2]) : 0);
            case "loss" -> loss(size, arguments.length > 2 ? Double.parseDouble(arguments[2]) : 0.1);
            case "steady" -> steady(size);
            case "join" -> join(size);
            case "heal" -> heal(size);
            case "restart" -> restart(size);
            case "small" -> small();
            case "kinds" -> kinds(size);
            case "big" -> big(size);
            case "starved" -> starved(size);
            case "overloaded" -> overloaded(size);
            default -> throw new IllegalArgumentException(arguments[0]);
        }
        System.out.printf(Locale.ROOT, "wall time %.1f s%n", (System.nanoTime() - began) / 1e9);
    }

    private static MembershipSimulation whole(long seed, int size) {
        MembershipSimulation mesh = new MembershipSimulation(seed, size, false);
        mesh.startAll(10 * MILLI);
        long took = mesh.await(60 * SECOND, mesh::isWhole);
        System.out.printf(Locale.ROOT, "N=%d whole %.2f s after the last start; %.1f frames, %.0f bytes a node%n", size,
                took / 1e9, (double) mesh.frames / size, (double) mesh.bytes / size);
        mesh.run(20 * SECOND);
        return mesh;
    }

    private static void crash(int size, double loss) {
        MembershipSimulation mesh = whole(1, size);
        mesh.loss = loss;
        mesh.run(30 * SECOND);
        List<Double> last = new ArrayList<>();
        List<Double> back = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            Node victim = mesh.nodes.get(mesh.random.nextInt(1, size));
            long from = mesh.nowNanos();
            victim.crash();
            long took = mesh.await(90 * SECOND, () -> mesh.isForgotten(victim));
            last.add(took / 1e9);
            printRemovals(mesh, from);
            back.add(comeBack(mesh, victim));
            mesh.run(5 * SECOND + mesh.random.nextLong(SECOND));
        }
        print("a crash", size, last);
        print("a return", size, back);
    }

    private static void printRemovals(MembershipSimulation mesh, long sinceNanos) {
        if (!mesh.removals(sinceNanos).isEmpty()) {
            System.out.printf(Locale.ROOT, "others removed: %s%n", mesh.removals(sinceNanos));
        }
    }

    /**
     * Measures one crash in each of many small meshes. In a small mesh the result depends much on the moment of the
     * crash.
     */
    private static void few(int size, double loss) {
        List<Double> last = new ArrayList<>();
        for (int seed = 0; seed < 500; seed++) {
            MembershipSimulation mesh = new MembershipSimulation(seed, size, false);
            mesh.checksTables = false;
            mesh.startAll(10 * MILLI);
            mesh.await(10 * SECOND, mesh::isWhole);
            mesh.loss = loss;
            mesh.run(20 * SECOND + 37 * MILLI * (seed % 100));
            Node victim = mesh.nodes.get(seed % size);
            victim.crash();
            last.add(mesh.await(60 * SECOND, () -> mesh.isForgotten(victim)) / 1e9);
        }
        print("a crash", size, last);
    }

    private static double comeBack(MembershipSimulation mesh, Node victim) {
        victim.start();
        victim.connect(mesh.nodes.get(victim.place == 1 ? 2 : 1));
        return mesh.await(30 * SECOND, mesh::isWhole) / 1e9;
    }

    private static void print(String what, int size, List<Double> seconds) {
        List<Double> sorted = seconds.stream().sorted().toList();
        System.out.printf(Locale.ROOT, "| %s | %d | %.2f | %.2f | %.2f | %.2f | %d |%n", what, size,
                sorted.get(sorted.size() / 2), sorted.get(sorted.size() * 9 / 10), sorted.get(sorted.size() * 99 / 100),
                sorted.getLast(), sorted.size());
    }

    private static void loss(int size, double loss) {
        MembershipSimulation mesh = whole(2, size);
        mesh.loss = loss;
        long from = mesh.nowNanos();
        long frames = mesh.frames;
        long bytes = mesh.bytes;
        int seconds = 3600;
        mesh.run(seconds * SECOND);
        long suspicions = mesh.nodes.stream().flatMap(node -> node.told.stream())
                .filter(told -> told.atNanos() > from && told.event().toString().contains("to=SUSPECT")).count();
        System.out.printf(Locale.ROOT,
                "loss %.2f: in %d s removed %s, suspicions %d, %.2f frames and %.1f bytes a node and second%n", loss,
                seconds, mesh.removals(from), suspicions, (double) (mesh.frames - frames) / size / seconds,
                (double) (mesh.bytes - bytes) / size / seconds);
    }

    private static void steady(int size) {
        steady(whole(3, size), 120);
    }

    private static void steady(MembershipSimulation mesh, int seconds) {
        int size = mesh.nodes.size();
        long frames = mesh.frames;
        long bytes = mesh.bytes;
        long handshakes = mesh.handshakes;
        mesh.run(seconds * SECOND);
        double all = mesh.bytes - bytes + (mesh.frames - frames) * (double) HEADER_BYTES
                + (mesh.handshakes - handshakes) * (double) HANDSHAKE_BYTES;
        System.out.printf(Locale.ROOT,
                "| %d idle members | %.3f | %.1f | %.3f | %.0f |%n", size,
                (double) (mesh.frames - frames) / size / seconds, (double) (mesh.bytes - bytes) / size / seconds,
                (double) (mesh.handshakes - handshakes) / size / seconds, all / size / seconds);
    }

    /** Takes all measurements in one mesh, since it takes minutes to create a large one. */
    private static void big(int size) {
        MembershipSimulation mesh = whole(7, size);
        steady(mesh, 30);
        List<Double> last = new ArrayList<>();
        List<Double> back = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            Node victim = mesh.nodes.get(mesh.random.nextInt(1, size));
            long from = mesh.nowNanos();
            victim.crash();
            last.add(mesh.await(90 * SECOND, () -> mesh.isForgotten(victim)) / 1e9);
            printRemovals(mesh, from);
            long frames = mesh.frames;
            back.add(comeBack(mesh, victim));
            mesh.run(5 * SECOND);
            System.out.printf(Locale.ROOT, "removed %.2f s, back %.2f s, %.1f frames a node beyond the steady ones%n",
                    last.getLast(), back.getLast(),
                    (double) (mesh.frames - frames) / size - (back.getLast() + 5) * 2.1);
        }
        print("a crash", size, last);
        print("a return", size, back);
        List<Node> dying = new ArrayList<>();
        for (int i = 0; i < size / 10; i++) {
            dying.add(mesh.nodes.get(1 + 9 * i));
        }
        long from = mesh.nowNanos();
        dying.forEach(Node::crash);
        long took = mesh.await(120 * SECOND, () -> dying.stream().allMatch(mesh::isForgotten));
        System.out.printf(Locale.ROOT, "a tenth dies at once: removed at all %.2f s (others removed: %s)%n", took / 1e9,
                mesh.removals(from));
        dying.forEach(Node::start);
        took = mesh.await(120 * SECOND, mesh::isWhole);
        System.out.printf(Locale.ROOT, "and comes back by itself: %.2f s%n", took / 1e9);
        mesh.split(size / 2);
        mesh.run(60 * SECOND);
        long frames = mesh.frames;
        long bytes = mesh.bytes;
        mesh.heal();
        took = mesh.await(120 * SECOND, mesh::isWhole);
        System.out.printf(Locale.ROOT, "split of 60 s healed after %.2f s; %.1f frames, %.0f bytes a node%n",
                took / 1e9, (double) (mesh.frames - frames) / size, (double) (mesh.bytes - bytes) / size);
    }

    /**
     * A tenth of the members lacks processor time for a minute: first they get none, then a twentieth of a second every
     * few seconds. Counts removals of the others.
     */
    private static void starved(int size) {
        MembershipSimulation mesh = whole(8, size);
        steady(mesh, 30);
        List<Node> starved = mesh.nodes.stream().filter(node -> node.place % 10 == 5).toList();
        long from = mesh.nowNanos();
        starved.forEach(node -> node.block(60 * SECOND));
        reportStarved(mesh, starved, from, "without any");
        from = mesh.nowNanos();
        for (Node node : starved) {
            for (long at = 0; at < 60 * SECOND; at += mesh.random.nextLong(2 * SECOND, 6 * SECOND)) {
                mesh.in(at, () -> node.block(mesh.random.nextLong(2 * SECOND, 5 * SECOND)));
            }
        }
        reportStarved(mesh, starved, from, "with little");
    }

    /** All members share a machine that is too small: each waits up to two seconds for its turn, all the time. */
    private static void overloaded(int size) {
        MembershipSimulation mesh = whole(9, size);
        long from = mesh.nowNanos();
        int seconds = 600;
        for (Node node : mesh.nodes) {
            for (long at = 0; at < seconds * SECOND; at += mesh.random.nextLong(SECOND / 5, 3 * SECOND)) {
                mesh.in(at, () -> node.block(mesh.random.nextLong(2 * SECOND)));
            }
        }
        long frames = mesh.frames;
        mesh.run(seconds * SECOND);
        System.out.printf(Locale.ROOT, "overloaded: %d removals in %d s, %.1f frames a node and second%n",
                mesh.removals(from).values().stream().mapToInt(Integer::intValue).sum(), seconds,
                (double) (mesh.frames - frames) / size / seconds);
    }

    private static void reportStarved(MembershipSimulation mesh, List<Node> starved, long fromNanos,
            String processorTime) {
        long frames = mesh.frames;
        mesh.run(60 * SECOND);
        double each = (double) (mesh.frames - frames) / mesh.nodes.size() / 60;
        long took = mesh.await(120 * SECOND, mesh::isWhole);
        Map<String, Integer> removed = mesh.removals(fromNanos);
        int own = starved.stream().mapToInt(node -> removed.getOrDefault(node.name, 0)).sum();
        starved.forEach(node -> removed.remove(node.name));
        System.out.printf(Locale.ROOT,
                "%s processor time: removals %d, of healthy members %s; %.1f frames a node and second; whole after %.1f s%n",
                processorTime, own, removed, each, took / 1e9);
    }

    /** Counts the messages of each kind in the steady state. */
    private static void kinds(int size) {
        MembershipSimulation mesh = whole(3, size);
        Map<String, Integer> kinds = new TreeMap<>();
        mesh.nodes.forEach(node -> node.tap = (_, frame) -> {
            List<SwimMessage> messages = MembershipSimulation.messages(frame);
            messages.forEach(message -> kinds.merge(message.getClass().getSimpleName(), 1, Integer::sum));
            kinds.merge("frame of " + messages.size(), 1, Integer::sum);
        });
        mesh.run(100 * SECOND);
        kinds.forEach((kind, count) -> System.out.printf(Locale.ROOT, "%s %.3f a node and second%n", kind,
                (double) count / size / 100));
    }

    private static void join(int size) {
        MembershipSimulation mesh = new MembershipSimulation(4, size, false);
        Node joiner = mesh.nodes.getLast();
        for (Node node : mesh.nodes) {
            if (node != joiner) {
                node.start();
                if (node.place > 0) {
                    node.connect(mesh.nodes.getFirst());
                }
                mesh.run(10 * MILLI);
            }
        }
        mesh.await(60 * SECOND, mesh::isWhole);
        mesh.run(60 * SECOND);
        for (int i = 0; i < 5; i++) {
            long frames = mesh.frames;
            long bytes = mesh.bytes;
            joiner.start();
            joiner.connect(mesh.nodes.get(i));
            long took = mesh.await(30 * SECOND, mesh::isWhole);
            mesh.run(Math.max(0, 5 * SECOND - took));
            double steady = 5 * 2.1;
            System.out.printf(Locale.ROOT,
                    "join known by all: %.2f s; %.1f frames a node in 5 s, %.1f without the steady ones; %.0f bytes%n",
                    took / 1e9, (double) (mesh.frames - frames) / size,
                    (double) (mesh.frames - frames) / size - steady, (double) (mesh.bytes - bytes) / size);
            joiner.leave();
            long gone = mesh.await(30 * SECOND, () -> mesh.nodes.stream()
                    .allMatch(node -> node == joiner || node.stateOf(joiner) == MemberState.LEFT));
            System.out.printf(Locale.ROOT, "left at all: %.2f s%n", gone / 1e9);
            mesh.run(60 * SECOND);
        }
    }

    private static void heal(int size) {
        for (long outageSeconds : new long[]{30, 120, 600}) {
            MembershipSimulation mesh = whole(5, size);
            int half = size / 2;
            mesh.split(half);
            mesh.run(outageSeconds * SECOND);
            boolean apart = mesh.nodes.getFirst().stateOf(mesh.nodes.getLast()) == MemberState.DEAD;
            long frames = mesh.frames;
            long bytes = mesh.bytes;
            mesh.heal();
            long took = mesh.await(120 * SECOND, mesh::isWhole);
            System.out.printf(Locale.ROOT,
                    "split for %d s (apart: %s), healed after %.2f s; %.1f frames, %.0f bytes a node%n", outageSeconds,
                    apart, took / 1e9, (double) (mesh.frames - frames) / size, (double) (mesh.bytes - bytes) / size);
        }
    }

    private static void restart(int size) {
        MembershipSimulation mesh = whole(6, size);
        for (long pauseMillis : new long[]{300, 1000, 20_000}) {
            Node victim = mesh.nodes.get(mesh.random.nextInt(1, size));
            victim.crash();
            mesh.run(pauseMillis * MILLI);
            victim.start();
            victim.connect(mesh.nodes.getFirst());
            long epoch = victim.daemon().record.epoch();
            long took = mesh.await(60 * SECOND, () -> mesh.nodes.stream().allMatch(
                    node -> node == victim || (node.epochOf(victim) == epoch && node.considersAlive(victim))));
            System.out.printf(Locale.ROOT, "restart after %d ms: new epoch at all after %.2f s%n", pauseMillis,
                    took / 1e9);
            mesh.run(10 * SECOND);
        }
    }

    private static void small() {
        for (int size : new int[]{2, 3, 4, 5, 8}) {
            List<Double> crashed = new ArrayList<>();
            List<Double> back = new ArrayList<>();
            List<Double> left = new ArrayList<>();
            for (int seed = 0; seed < 30; seed++) {
                MembershipSimulation mesh = new MembershipSimulation(seed, size, false);
                mesh.startAll(10 * MILLI);
                mesh.await(10 * SECOND, mesh::isWhole);
                mesh.run(20 * SECOND + 37 * MILLI * seed);
                Node victim = mesh.nodes.get(seed % size);
                victim.crash();
                crashed.add(mesh.await(60 * SECOND, () -> mesh.isForgotten(victim)) / 1e9);
                mesh.run(5 * SECOND);
                victim.start();
                victim.connect(mesh.nodes.get((seed + 1) % size));
                back.add(mesh.await(60 * SECOND, mesh::isWhole) / 1e9);
                mesh.run(20 * SECOND);
                victim.leave();
                left.add(mesh.await(60 * SECOND, () -> mesh.nodes.stream()
                        .allMatch(node -> node == victim || node.stateOf(victim) == MemberState.LEFT)) / 1e9);
            }
            System.out.printf(Locale.ROOT, "N=%d crash p50 %.2f max %.2f; back p50 %.2f max %.2f; left max %.2f%n",
                    size, median(crashed), Collections.max(crashed), median(back), Collections.max(back),
                    Collections.max(left));
        }
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}
