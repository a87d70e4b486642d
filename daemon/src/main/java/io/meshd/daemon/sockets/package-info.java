/** The sockets of {@code java.net} on the network stack in this process. */
@NullMarked
package io.meshd.daemon.sockets;

import org.jspecify.annotations.NullMarked;
