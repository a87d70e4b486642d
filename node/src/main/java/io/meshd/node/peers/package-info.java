/** What a node knows about one peer. {@code Neighbour} has all of it, and reader threads use a part. */
@NullMarked
package io.meshd.node.peers;

import org.jspecify.annotations.NullMarked;
