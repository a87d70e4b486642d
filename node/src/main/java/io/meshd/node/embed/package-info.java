/**
 * Runs a node inside another Java program, with one thread and ordinary sockets. It needs no root rights, files or
 * network interface.
 *
 * <p>Start with {@link io.meshd.node.embed.EmbeddedNode}. The daemon uses the same {@link io.meshd.node.core.MeshNode} with
 * several threads and the kernel's faster calls.
 */
@NullMarked
package io.meshd.node.embed;

import org.jspecify.annotations.NullMarked;
