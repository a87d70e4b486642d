package io.meshd.node.forwarding;

/** Gives tests of other packages the value that a node has before its start. */
public final class NoDestinations {
    public static final Destinations VALUE = Destinations.NONE;

    private NoDestinations() {}
}
