/**
 * Watches and changes a Linux host. Each package below this one has one subject, with machines that take the time as an
 * argument (see {@code HostMachine}). {@code LinuxHost} connects them, and {@code HostSetup} is what the rest of the
 * daemon sees. {@code NetworkCheck} reads the host's network in every mode.
 */
@NullMarked
package io.meshd.daemon.host;

import org.jspecify.annotations.NullMarked;
