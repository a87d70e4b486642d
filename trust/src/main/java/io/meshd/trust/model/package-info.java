/** The values that all packages of trust share, such as the facts about a host, and their text. */
@NullMarked
package io.meshd.trust.model;

import org.jspecify.annotations.NullMarked;
