/** Reads and changes links, addresses, routes, rules, sets of nftables and the kernel's WireGuard by netlink(7). */
@NullMarked
package io.meshd.netio.netlink;

import org.jspecify.annotations.NullMarked;
