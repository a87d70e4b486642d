package io.meshd.control.services;

import java.util.List;

/** What the daemon has found when it tried the sites of its host. */
public record SiteTrialsReport(List<Site> sites) {
    /** {@code warnings} are about the service; those about the certificate are in {@link CertificatesReport}. */
    public record Site(String name, boolean serving, List<String> warnings) {}
}
