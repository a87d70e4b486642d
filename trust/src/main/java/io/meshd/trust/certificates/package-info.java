/** The certificates for the mesh's names: root, issuer and leaves, and when a host asks for its own. */
@NullMarked
package io.meshd.trust.certificates;

import org.jspecify.annotations.NullMarked;
