/** Answers queries for the names of the mesh, and makes the host's resolver ask for them. See {@code MeshNames}. */
@NullMarked
package io.meshd.daemon.host.dns;

import org.jspecify.annotations.NullMarked;
