package io.meshd.operator.demo;

import io.meshd.protocol.PathClass;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Two hosts that the demo monitors, with the expected class of their path and a steady flow of packets between them.
 */
final class WatchedPair {
    private final DemoHost from;
    private final DemoHost to;
    private final PathClass usual;
    private @Nullable Flow flow;

    /** {@code usual} is the class of path that the network between the hosts allows. */
    WatchedPair(DemoHost from, DemoHost to, PathClass usual) {
        this.from = from;
        this.to = to;
        this.usual = usual;
    }

    DemoHost from() {
        return from;
    }

    DemoHost to() {
        return to;
    }

    PathClass usual() {
        return usual;
    }

    String name() {
        return from.name() + " > " + to.name();
    }

    void startFlow() {
        flow = Flow.start(from.namespace(), from.meshAddress(), to.namespace(), to.meshAddress());
    }

    boolean flows() {
        return flow != null;
    }

    Flow flow() {
        return Objects.requireNonNull(flow, "not started");
    }
}
