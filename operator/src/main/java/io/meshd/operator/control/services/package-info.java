/** The reports about certificates, sites and waking. */
@NullMarked
package io.meshd.operator.control.services;

import org.jspecify.annotations.NullMarked;
