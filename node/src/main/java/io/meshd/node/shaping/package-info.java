/** Keeps the queue of a full line in this node, where it can be fair, and out of the modem. */
@NullMarked
package io.meshd.node.shaping;

import org.jspecify.annotations.NullMarked;
