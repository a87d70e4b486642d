/** Lets two hosts behind NATs exchange their addresses through a third peer, for hole punching and port searches. */
@NullMarked
package io.meshd.nat.signalling;

import org.jspecify.annotations.NullMarked;
