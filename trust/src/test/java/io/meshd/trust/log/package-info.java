/** Tests of the signed log and its replay. */
@NullMarked
package io.meshd.trust.log;

import org.jspecify.annotations.NullMarked;
