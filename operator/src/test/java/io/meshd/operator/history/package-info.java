/** Tests of the history, in virtual time. */
@NullMarked
package io.meshd.operator.history;

import org.jspecify.annotations.NullMarked;
