package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PortSearchMessage;

/** Sends messages of the search to the peer. */
public interface SignalSender {
    void send(PublicKey to, PortSearchMessage message, int portStep, Outbox out);
}
