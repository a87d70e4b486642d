/** The lines that people copy: invitations, their answers, and the line for recovery. */
@NullMarked
package io.meshd.protocol.invitation;

import org.jspecify.annotations.NullMarked;
