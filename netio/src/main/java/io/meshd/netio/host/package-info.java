/** Changes to the host: its packet filter, its settings for forwarding, and the programs that make them. */
@NullMarked
package io.meshd.netio.host;

import org.jspecify.annotations.NullMarked;
