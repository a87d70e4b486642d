package io.meshd.daemon.proxy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;

/** What the names of a host in user space need to know from its node. A call may wait for the node's thread. */
public interface NodeQueries {

    /** Whether this host has all decisions that a peer has. */
    boolean hasDecisions();

    /** Whether this host is in the gateway's network right now, and not in another one with the same addresses. */
    boolean isInLanOf(PublicKey gateway, Prefix network);
}
