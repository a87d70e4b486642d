package io.meshd.node.core;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Measures what an event costs the node thread in small and large meshes, for {@code docs/developers/benchmarks.md}.
 * Alternates between the meshes and prints medians in microseconds. The cost of an event includes the search for the
 * next deadline that follows it.
 */
final class EventCost {
    private static final int ROUNDS = 15;
    private static final long ROUND_NANOS = 200_000_000L;
    private static final double MICRO = 1_000;

    private EventCost() {}

    /**
     * Arguments: numbers of peers, such as {@code 10 4000}. With {@code met} as the first argument, all of them have a
     * session.
     */
    public static void main(String[] arguments) {
        boolean met = arguments[0].equals("met");
        int[] sizes = Arrays.stream(arguments).skip(met ? 1 : 0).mapToInt(Integer::parseInt).toArray();
        Map<Integer, ConnectedNode> meshes = new LinkedHashMap<>();
        for (int size : sizes) {
            ConnectedNode mesh = new ConnectedNode(size, met ? size : Math.min(size, 5));
            mesh.pass(20 * ConnectedNode.SECOND);
            meshes.put(size, mesh);
        }
        compare("ignored datagram", meshes, ConnectedNode::garbage);
        compare("echo request", meshes, mesh -> mesh.friends.getFirst().send(ConnectedNode.echo()));
        compare("nothing due", meshes, mesh -> mesh.node.handleTimeout(mesh.now()));
    }

    private static void compare(String what, Map<Integer, ConnectedNode> meshes, Consumer<ConnectedNode> event) {
        Map<Integer, double[]> costs = new LinkedHashMap<>();
        for (int round = -2; round < ROUNDS; round++) {
            for (Map.Entry<Integer, ConnectedNode> mesh : meshes.entrySet()) {
                double cost = cost(mesh.getValue(), event);
                if (round >= 0) {
                    costs.computeIfAbsent(mesh.getKey(), _ -> new double[ROUNDS])[round] = cost;
                }
            }
        }
        costs.forEach((size, all) -> {
            Arrays.sort(all);
            System.out.printf("| %s | %d | %.2f | %.2f to %.2f |%n", what, size, all[ROUNDS / 2], all[0],
                    all[ROUNDS - 1]);
        });
    }

    private static double cost(ConnectedNode mesh, Consumer<ConnectedNode> event) {
        mesh.pass(ConnectedNode.MILLI);
        long begun = System.nanoTime();
        int events = 0;
        long took = 0;
        for (; took < ROUND_NANOS; took = System.nanoTime() - begun) {
            event.accept(mesh);
            events += mesh.node.nextDeadlineNanos() == Long.MIN_VALUE ? 0 : 1;
        }
        return took / MICRO / events;
    }
}
