/** What others see of this node: its endpoints, and how its NAT behaves. */
@NullMarked
package io.meshd.nat.observed;

import org.jspecify.annotations.NullMarked;
