/** The way of a packet on the reader threads, and the tables that the node thread publishes for it. */
@NullMarked
package io.meshd.node.forwarding;

import org.jspecify.annotations.NullMarked;
