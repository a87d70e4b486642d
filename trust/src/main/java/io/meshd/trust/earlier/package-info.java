/**
 * Adapters for hosts and files of the versions without a log: lists of introducers, decisions that are ordered by time,
 * and their comments in trust files.
 */
@NullMarked
package io.meshd.trust.earlier;

import org.jspecify.annotations.NullMarked;
