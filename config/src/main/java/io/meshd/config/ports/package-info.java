/** Forwarded and exposed ports, sites, and the password of the proxy. */
@NullMarked
package io.meshd.config.ports;

import org.jspecify.annotations.NullMarked;
