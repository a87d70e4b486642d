/** Tests of the history, in virtual time. */
@NullMarked
package io.meshd.control.history;

import org.jspecify.annotations.NullMarked;
