/** What all parts of a daemon share: the operator's decisions, the node thread, the log and the state files. */
@NullMarked
package io.meshd.daemon.core;

import org.jspecify.annotations.NullMarked;
