/** Commands by which a host enters a mesh, changes its key there, and leaves. */
@NullMarked
package io.meshd.operator.cli.join;

import org.jspecify.annotations.NullMarked;
