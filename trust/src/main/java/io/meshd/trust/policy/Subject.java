package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.function.UnaryOperator;

/** The source or the destination of a rule. */
public sealed interface Subject {

    /** Every address: hosts, devices, the networks behind them, and the internet. */
    record All() implements Subject {}

    /** The public addresses that belong to no network of the mesh. */
    record Internet() implements Subject {}

    record Group(String name) implements Subject {}

    /** A host, a device or an invited host. It has a key and no name here, so that no other can take its place. */
    record Host(PublicKey key) implements Subject {}

    /** Whatever a {@link Statement.Name} stands for now. */
    record Name(String name) implements Subject {}

    record Network(Prefix prefix) implements Subject {}

    /** The same subject with the key that a function gives for its key. */
    default Subject withKeys(UnaryOperator<PublicKey> present) {
        return this instanceof Host(PublicKey key) ? new Host(present.apply(key)) : this;
    }
}
