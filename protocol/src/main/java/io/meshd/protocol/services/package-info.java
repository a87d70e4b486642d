/** What records say about sites and waking. */
@NullMarked
package io.meshd.protocol.services;

import org.jspecify.annotations.NullMarked;
