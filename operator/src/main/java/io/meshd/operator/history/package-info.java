/**
 * The past of a host's paths: what {@link io.meshd.operator.history.Recording} sums up, how
 * {@link io.meshd.operator.history.HistoryFile} stores it, and how {@link io.meshd.operator.history.Timeline} makes a
 * report of it. Nothing here has a thread or a clock.
 */
@NullMarked
package io.meshd.operator.history;

import org.jspecify.annotations.NullMarked;
