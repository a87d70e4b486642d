package io.meshd.control.services;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The sites of the mesh.
 *
 * @param urls  of those that the policy lets the visitor open
 * @param sites for a peer only those; for this host all
 * @param root  the mesh's root certificate as PEM; null if there is none for this host's domain
 */
public record SitesReport(List<String> urls, List<Site> sites, @Nullable String root) {
    public SitesReport {
        // An earlier daemon reports only the URLs.
        sites = Objects.requireNonNullElse(sites, List.of());
    }

    /** What the host of a site last said about it. Earlier versions never say that one is failing. */
    public enum State {
        SERVING, FAILING, OFFLINE
    }

    /**
     * One name of one host.
     *
     * @param allowed the hosts, groups and networks that rules let open it; empty for a peer, which must not know the rules
     */
    public record Site(String name, String url, String host, State state, List<String> allowed, boolean wakeable) {}
}
