/** Connects the programs of a host in user space with the mesh: names, proxy, forwarded and exposed ports. */
@NullMarked
package io.meshd.daemon.proxy;

import org.jspecify.annotations.NullMarked;
