/** TCP, UDP and ICMP over IPv4 and IPv6, as state machines. Start with {@link io.meshd.stack.IpStack}. */
@NullMarked
package io.meshd.stack;

import org.jspecify.annotations.NullMarked;
