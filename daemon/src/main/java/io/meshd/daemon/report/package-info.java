/** Builds the reports, the metrics and the history from what the node knows. */
@NullMarked
package io.meshd.daemon.report;

import org.jspecify.annotations.NullMarked;
