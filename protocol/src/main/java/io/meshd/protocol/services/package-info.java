/** What frames and records say about certificates, sites and waking. */
@NullMarked
package io.meshd.protocol.services;

import org.jspecify.annotations.NullMarked;
