package io.meshd.daemon.core;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;

/**
 * An address of this host in the mesh.
 *
 * @param length prefix length of the range that is on link
 */
public record Overlay(IpAddress address, int length) {
    public Prefix range() {
        return Prefix.around(address, length);
    }

    @Override
    public String toString() {
        return address + "/" + length;
    }
}
