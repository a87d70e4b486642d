/**
 * Watches and changes a Linux host. {@code LinuxHost} combines the packages below this one, each of which has one
 * subject. {@code HostSetup} is what the rest of the daemon sees of them, and {@code NetworkWatch} notices changes.
 */
@NullMarked
package io.meshd.daemon.host;

import org.jspecify.annotations.NullMarked;
