/**
 * The signed log. Administrators sign each {@link io.meshd.trust.log.Change} into a {@link io.meshd.trust.log.SignedLog},
 * which members pass on by {@link io.meshd.trust.log.LogExchange}. {@link io.meshd.trust.log.Authority} finds the
 * administrators in it, and so which decisions count.
 */
@NullMarked
package io.meshd.trust.log;

import org.jspecify.annotations.NullMarked;
