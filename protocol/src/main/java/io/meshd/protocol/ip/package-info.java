/** Reads, checks and builds the IP packets of hosts, and what they carry: ICMP, TCP and checksums. */
@NullMarked
package io.meshd.protocol.ip;

import org.jspecify.annotations.NullMarked;
