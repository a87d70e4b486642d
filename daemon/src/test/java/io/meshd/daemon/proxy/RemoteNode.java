package io.meshd.daemon.proxy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;

/** A node that is in no gateway's network, and gets its decisions when it is asked for them. */
record RemoteNode(Runnable getDecisions) implements NodeQueries {

    @Override
    public boolean hasDecisions() {
        getDecisions.run();
        return true;
    }

    @Override
    public boolean isInLanOf(PublicKey gateway, Prefix network) {
        return false;
    }
}
