/** Explains why a peer has its path, for {@code meshd why}. */
@NullMarked
package io.meshd.node.diagnosis;

import org.jspecify.annotations.NullMarked;
