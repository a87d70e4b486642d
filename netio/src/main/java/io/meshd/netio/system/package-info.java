/** The network settings of a Linux host behind one interface, and commands that change them permanently. */
@NullMarked
package io.meshd.netio.system;

import org.jspecify.annotations.NullMarked;
