/** The ports of a host in user space, and the password of its proxy. */
@NullMarked
package io.meshd.config.ports;

import org.jspecify.annotations.NullMarked;
