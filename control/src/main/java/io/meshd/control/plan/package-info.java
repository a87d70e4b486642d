/** What a change of configuration or trust does: to peers, prefixes and routes, and to the operator's connection. */
@NullMarked
package io.meshd.control.plan;

import org.jspecify.annotations.NullMarked;
