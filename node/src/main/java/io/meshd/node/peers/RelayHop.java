package io.meshd.node.peers;

import io.meshd.protocol.Endpoint;

/** A path to a neighbour through a relay: its endpoint, the relay, and the number of the channel. */
public record RelayHop(Endpoint.Relayed endpoint, Neighbour relay, int channel) {}
