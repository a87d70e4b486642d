/** A host without an interface of its own. {@code UserspaceHost} combines the TCP stack, the proxy and the WireGuard app. */
@NullMarked
package io.meshd.daemon.userspace;

import org.jspecify.annotations.NullMarked;
