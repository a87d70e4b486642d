package io.meshd.node.forwarding;

import io.meshd.node.Neighbour;
import io.meshd.protocol.Endpoint;

/** A path to a neighbour through a relay: its endpoint, the relay, and the number of the channel. */
public record RelayHop(Endpoint.Relayed endpoint, Neighbour relay, int channel) {}
