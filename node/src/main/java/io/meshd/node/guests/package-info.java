/** Sessions with hosts that are not trusted yet: those that join by invitation, and newcomers of an open node. */
@NullMarked
package io.meshd.node.guests;

import org.jspecify.annotations.NullMarked;
