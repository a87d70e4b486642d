/**
 * Answers DNS queries for the names of the mesh, and makes the host's resolver ask for them. The machines are
 * {@code MeshNames}, {@code PeerQueries} and {@code ForwardCheck}, and {@code DnsService} runs them.
 */
@NullMarked
package io.meshd.daemon.host.dns;

import org.jspecify.annotations.NullMarked;
