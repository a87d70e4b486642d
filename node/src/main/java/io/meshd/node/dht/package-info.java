/** Connects the DHT with the other parts of a node: its peers, paths and invitations. */
@NullMarked
package io.meshd.node.dht;

import org.jspecify.annotations.NullMarked;
