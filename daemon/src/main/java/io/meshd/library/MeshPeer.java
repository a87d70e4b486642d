package io.meshd.library;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * A host or device of the mesh.
 *
 * @param name   its name on this host
 * @param groups its groups in the policy of the mesh
 */
public record MeshPeer(String name, Set<String> groups) {

    public MeshPeer {
        groups = Collections.unmodifiableSet(new TreeSet<>(groups));
    }
}
