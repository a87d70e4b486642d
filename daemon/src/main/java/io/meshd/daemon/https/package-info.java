/**
 * HTTPS for the names of this host: its certificates, and the server that passes requests on to local services.
 *
 * <p>{@code HttpsServer} listens on loopback, behind an exposed port; {@code ExposedClients} tells it the peer.
 * {@code RequestQueue} takes the requests of a connection or stream, {@code ProxyHeads} checks and rewrites them, and
 * a {@code ProxyExchange} passes each on. {@code HttpsService} gives the server its sites. {@code CertificateRequests}
 * decides when a host asks for a certificate, {@code CertificateCommands} answers on an administrator, and
 * {@code RootChoice} finds the root in the log.
 *
 * <p>{@code ServiceConnector} opens the connections to services, also for each {@code SiteTrial} that
 * {@code SiteHealth} begins. {@code SiteDirectory} lists the sites of the whole mesh.
 */
@NullMarked
package io.meshd.daemon.https;

import org.jspecify.annotations.NullMarked;
