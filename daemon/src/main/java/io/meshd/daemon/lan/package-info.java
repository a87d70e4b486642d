/** Sockets for the local network: discovery of peers, and port mappings at routers. */
@NullMarked
package io.meshd.daemon.lan;

import org.jspecify.annotations.NullMarked;
