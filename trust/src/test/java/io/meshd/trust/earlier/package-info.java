/** Tests of {@code io.meshd.trust.earlier}. */
@NullMarked
package io.meshd.trust.earlier;

import org.jspecify.annotations.NullMarked;
