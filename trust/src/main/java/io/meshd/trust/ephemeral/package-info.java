/** Hosts that are in the mesh only while they are heard. They have a ticket in place of a decision in the log. */
@NullMarked
package io.meshd.trust.ephemeral;

import org.jspecify.annotations.NullMarked;
