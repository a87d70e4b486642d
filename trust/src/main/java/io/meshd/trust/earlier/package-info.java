/** Stores what the versions without a log have signed: lists of administrators, and decisions that are ordered by time. */
@NullMarked
package io.meshd.trust.earlier;

import org.jspecify.annotations.NullMarked;
