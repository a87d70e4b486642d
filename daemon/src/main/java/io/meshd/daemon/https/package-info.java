/** HTTPS for the names of this host: its certificates, and the server that passes requests on to local services. */
@NullMarked
package io.meshd.daemon.https;

import org.jspecify.annotations.NullMarked;
