package io.meshd.daemon.https;

import io.meshd.config.ServicesConfig;
import io.meshd.config.ports.HttpsSite;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.stream.ServerCertificate;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.policy.Party;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the certificate of each name in the configuration: the operator's own, or one of the mesh. One thread at a time. */
final class NameCertificates {
    private static final Duration OWN_WARNED_BEFORE = Duration.ofDays(14);

    private final InstantSource clock;
    private final HostCertificates certificates;
    private @Nullable WatchedCertificate own;

    /** A name of the configuration, with the certificate that it has now. */
    record Named(String name, String host, @Nullable ServerCertificate certificate, @Nullable String problem) {}

    NameCertificates(InstantSource clock, HostCertificates certificates) {
        this.clock = clock;
        this.certificates = certificates;
    }

    /** Why the operator's files could not be read the last time; else null. */
    @Nullable
    String filesProblem() {
        return own == null || own.problem() == null
                ? null
                : "cannot use services.tls_certificate and tls_key: " + own.problem();
    }

    /** Whether clients accept the certificate of a name, if they trust the present root or the operator's issuer. */
    boolean isValid(Snapshot now, Named named) {
        ServerCertificate certificate = named.certificate;
        MeshRoot root = now.map().certificates().root();
        boolean isOwn = own != null && Objects.equals(certificate, own.present());
        return certificate != null
                && (isOwn || (root != null && root.domain().equals(now.config().names().domain())
                        && certificates.files.expires(named.name, root) != null))
                && WatchedCertificate.isForServers(certificate) && !isEarly(certificate)
                && clock.instant().isBefore(WatchedCertificate.expires(certificate));
    }

    private boolean isEarly(ServerCertificate certificate) {
        return clock.instant().isBefore(WatchedCertificate.begins(certificate));
    }

    /** Also renews what is due. */
    Map<String, Named> names(Snapshot now) {
        ServicesConfig config = now.config().services();
        ServerCertificate operators = ownCertificate(config);
        Map<String, Named> names = new TreeMap<>();
        Set<String> wanted = new HashSet<>(config.certificates());
        for (HttpsSite site : config.https()) {
            Named covered = operators == null ? null : covered(site.name(), now.config().names().domain(), operators);
            if (covered == null) {
                wanted.add(site.name());
            } else {
                names.put(site.name(), covered);
            }
        }
        if (!wanted.isEmpty()) {
            Set<String> granted = now.policy().namesOf(now.identity().publicKey());
            granted.retainAll(wanted);
            certificates.beginMeshIfAlone();
            certificates.renew(now, granted);
            wanted.forEach(name -> names.putIfAbsent(name, ofMesh(now, name, granted.contains(name))));
        }
        return names;
    }

    private @Nullable ServerCertificate ownCertificate(ServicesConfig config) {
        if (config.certificate() == null || config.key() == null) {
            own = null;
        } else if (own == null || !own.isOf(config.certificate(), config.key())) {
            own = new WatchedCertificate(config.certificate(), config.key());
        }
        return own == null ? null : own.present();
    }

    private @Nullable Named covered(String name, String domain, ServerCertificate certificate) {
        return Stream.of(name + "." + domain, name).filter(host -> WatchedCertificate.covers(certificate, host))
                .map(host -> new Named(name, host, certificate, flaw(certificate))).findFirst().orElse(null);
    }

    /** A certificate of a former root serves until the next one has come. */
    private Named ofMesh(Snapshot now, String name, boolean isGranted) {
        MeshRoot root = now.map().certificates().root();
        String host = name + "." + (root == null ? now.config().names().domain() : root.domain());
        if (isGranted) {
            ServerCertificate present = certificates.files.read(name);
            return new Named(name, host, present,
                    present != null && isEarly(present)
                            ? "the certificate of " + name + " is not valid yet: check the clock of this host. "
                                    + "If that is right, start an administrator, which replaces the certificate"
                            : certificates.problem(now, name));
        }
        if (own != null && name.contains(".")) {
            ServerCertificate other = own.present();
            List<String> covered = other == null ? List.of() : WatchedCertificate.names(other);
            return new Named(name, name, null, Objects.requireNonNullElse(filesProblem(),
                    name + " gets no certificate, because that in " + own.chainFile()
                            + (covered.isEmpty()
                                    ? " has no DNS name as subjectAltName"
                                    : " is only for " + String.join(", ", covered))
                            + ": get one for this name"));
        }
        if (name.contains(".")) {
            return new Named(name, name, null,
                    name + " gets no certificate: for a domain of your own, set "
                            + "services.tls_certificate and tls_key. For " + host
                            + ", run `meshd name add` on an administrator");
        }
        Party self = now.parties().member(now.identity().publicKey());
        return new Named(name, host, null, name + " gets no certificate, because " + (self == null
                ? "no administrator has this host as a member: run `meshd invite`, `meshd join` or "
                        + "`meshd peer add` first"
                : "it is no name of this host: use " + self.name() + " in its place, or run `meshd name add " + name
                        + " " + self.name()
                        + "` on an administrator. If it has moved, use --remove of `meshd expose --https` or `meshd cert`"));
    }

    private @Nullable String flaw(ServerCertificate certificate) {
        Path file = Objects.requireNonNull(own).chainFile();
        Instant expires = WatchedCertificate.expires(certificate);
        X509Certificate leaf = certificate.chain().getFirst();
        // Some certificates last only six days.
        Duration quarter = Duration.between(WatchedCertificate.begins(certificate), expires).dividedBy(4);
        if (!clock.instant().plus(Collections.min(List.of(OWN_WARNED_BEFORE, quarter))).isBefore(expires)) {
            return "the certificate in " + file
                    + (clock.instant().isAfter(expires) ? " expired on " : " is valid only until ")
                    + RootWarnings.day(expires) + ": renew it";
        }
        if (!WatchedCertificate.isForServers(certificate)) {
            return "the certificate in " + file + " is not for servers: get one with the key usage serverAuth";
        }
        if (isEarly(certificate)) {
            return "the certificate in " + file + " is not valid yet: check the clock of this host";
        }
        return certificate.chain().size() > 1 || leaf.getIssuerX500Principal().equals(leaf.getSubjectX500Principal())
                ? null
                : file + " lacks the certificate of its issuer, which most clients need: use the full chain, such as "
                        + "fullchain.pem, or append that certificate";
    }
}
