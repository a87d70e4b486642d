package io.meshd.daemon.proxy;

import java.net.InetAddress;

/** The client of an exposed port. The address of a container of this host says nothing about the mesh. */
public record Visitor(InetAddress address, boolean isContainer) {}
