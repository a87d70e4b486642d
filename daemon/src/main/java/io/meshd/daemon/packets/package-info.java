/** The threads that carry packets, with their sockets and the TUN device. */
@NullMarked
package io.meshd.daemon.packets;

import org.jspecify.annotations.NullMarked;
