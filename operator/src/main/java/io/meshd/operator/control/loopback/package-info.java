/** The control socket as a TCP port on loopback, for daemons on the JDK alone. */
@NullMarked
package io.meshd.operator.control.loopback;

import org.jspecify.annotations.NullMarked;
