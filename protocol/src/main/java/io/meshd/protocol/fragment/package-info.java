/** Divides packets that are too large for a path, and joins them again. */
@NullMarked
package io.meshd.protocol.fragment;

import org.jspecify.annotations.NullMarked;
