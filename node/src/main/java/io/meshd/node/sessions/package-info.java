/** Keeps the sessions with all peers: whom to connect to and when, through which relay, and how frames are sent. */
@NullMarked
package io.meshd.node.sessions;

import org.jspecify.annotations.NullMarked;
