/** A model of a Linux host, and generated stories in which a daemon changes it. */
@NullMarked
package io.meshd.daemon.model;

import org.jspecify.annotations.NullMarked;
