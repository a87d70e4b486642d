/**
 * What the daemon and the commands share: the control socket with its server and client, the reports of a running daemon
 * in their JSON form, and the texts and checks that both use.
 */
@NullMarked
package io.meshd.control;

import org.jspecify.annotations.NullMarked;
