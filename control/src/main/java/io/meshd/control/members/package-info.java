/** The list of all members and devices, with their health. */
@NullMarked
package io.meshd.control.members;

import org.jspecify.annotations.NullMarked;
