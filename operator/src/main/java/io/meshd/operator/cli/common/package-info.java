/** What all commands use: their description, the parsed command line, and output for a terminal. */
@NullMarked
package io.meshd.operator.cli.common;

import org.jspecify.annotations.NullMarked;
