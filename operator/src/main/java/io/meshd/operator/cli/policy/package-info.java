/** The commands for groups, rules and names, which apply to the whole mesh. */
@NullMarked
package io.meshd.operator.cli.policy;

import org.jspecify.annotations.NullMarked;
