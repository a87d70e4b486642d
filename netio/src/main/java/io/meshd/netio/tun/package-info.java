/** The TUN device, which passes packets between the host and meshd, many at a time. */
@NullMarked
package io.meshd.netio.tun;

import org.jspecify.annotations.NullMarked;
