/** Passes decisions about trust and new keys to peers, also to those of earlier versions. */
@NullMarked
package io.meshd.node.decisions;

import org.jspecify.annotations.NullMarked;
