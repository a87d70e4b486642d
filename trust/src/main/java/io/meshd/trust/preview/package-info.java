/** What an operator is shown before a takeover or a move: decisions, and changes of access, in words. */
@NullMarked
package io.meshd.trust.preview;

import org.jspecify.annotations.NullMarked;
