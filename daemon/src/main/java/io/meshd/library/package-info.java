/** Lets a Java program be a host of a mesh. Start with {@link io.meshd.library.MeshHost}. */
@NullMarked
package io.meshd.library;

import org.jspecify.annotations.NullMarked;
