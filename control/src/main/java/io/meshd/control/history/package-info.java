/**
 * The past of a host's paths: what {@link io.meshd.control.history.Recording} sums up, how
 * {@link io.meshd.control.history.HistoryFile} stores it, and how {@link io.meshd.control.history.Timeline} makes a
 * report of it. Nothing here has a thread or a clock.
 */
@NullMarked
package io.meshd.control.history;

import org.jspecify.annotations.NullMarked;
