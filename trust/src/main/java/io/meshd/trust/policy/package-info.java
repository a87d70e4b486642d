/** The policy of a mesh: groups, names, devices, and the rules of who reaches what. */
@NullMarked
package io.meshd.trust.policy;

import org.jspecify.annotations.NullMarked;
