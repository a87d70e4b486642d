package io.meshd.node.core;

import io.meshd.node.decisions.DecisionExchange;
import io.meshd.node.decisions.Introductions;

/** Lets tests drive the exchanges of versions without a log step by step, as the hosts of those versions did. */
public final class EarlierExchanges {
    private EarlierExchanges() {}

    public static DecisionExchange decisions(MeshNode node) {
        return node.exchanges().decisions;
    }

    public static Introductions introductions(MeshNode node) {
        return node.exchanges().introductions;
    }
}
