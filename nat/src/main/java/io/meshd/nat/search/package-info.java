/**
 * Opens paths through NATs that hole punching from the main UDP port does not pass.
 *
 * <p>{@code PortSearch} predicts or tries the ports of a NAT that uses another one for each destination, within
 * {@code SearchBudget}. {@code SourcePorts} and {@code AgreedPorts} send from other local ports, for routers that keep
 * a wrong entry. {@code SearchSocketPool} keeps the sockets through which a path was found.
 */
@NullMarked
package io.meshd.nat.search;

import org.jspecify.annotations.NullMarked;
