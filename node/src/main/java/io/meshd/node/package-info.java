/**
 * What a node is given and what it reports: its settings, the peers that it trusts, its environment and its views.
 *
 * <p>Start with {@code core}, where {@code MeshNode} combines the other packages. {@code peers} has the state of each
 * peer, {@code forwarding} the path of a packet, and {@code sessions} the sessions. The others have one feature each.
 */
@NullMarked
package io.meshd.node;

import org.jspecify.annotations.NullMarked;
