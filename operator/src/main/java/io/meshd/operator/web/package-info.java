/**
 * The server of {@code meshd web}. It runs in the command, not in the daemon, and has the rights of who typed it. The page
 * itself is among the resources of this package.
 */
@NullMarked
package io.meshd.operator.web;

import org.jspecify.annotations.NullMarked;
