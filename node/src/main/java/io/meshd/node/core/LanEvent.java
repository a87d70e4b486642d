package io.meshd.node.core;

import io.meshd.identity.Bytes;
import io.meshd.nat.lan.LanLink;
import java.net.InetAddress;

/** A datagram has arrived at the multicast group of the beacons. */
public record LanEvent(LanLink at, InetAddress from, Bytes datagram) {}
