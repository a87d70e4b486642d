/** Tests of {@code io.meshd.trust}. */
@NullMarked
package io.meshd.trust;

import org.jspecify.annotations.NullMarked;
