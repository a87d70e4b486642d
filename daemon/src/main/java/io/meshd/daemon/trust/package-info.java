/** Runs the log of decisions, invitations and renewals of keys in the daemon. */
@NullMarked
package io.meshd.daemon.trust;

import org.jspecify.annotations.NullMarked;
