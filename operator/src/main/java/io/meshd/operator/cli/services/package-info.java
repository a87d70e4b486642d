/** The commands for HTTPS, certificates, trust stores and waking. */
@NullMarked
package io.meshd.operator.cli.services;

import org.jspecify.annotations.NullMarked;
