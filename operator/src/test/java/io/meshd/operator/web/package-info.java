/** Tests of the server of the page. */
@NullMarked
package io.meshd.operator.web;

import org.jspecify.annotations.NullMarked;
