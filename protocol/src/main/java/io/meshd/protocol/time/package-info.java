/** Deadlines and rate limits for state machines, to which the caller passes the time. */
@NullMarked
package io.meshd.protocol.time;

import org.jspecify.annotations.NullMarked;
