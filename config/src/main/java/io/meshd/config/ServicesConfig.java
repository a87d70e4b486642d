package io.meshd.config;

import io.meshd.config.ports.HttpsSite;
import io.meshd.config.ports.PortForward;
import io.meshd.protocol.services.AdvertisedSites;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What this host offers by name, and how it is woken.
 *
 * @param certificates the names for which other programs want certificate files
 * @param certificate  the operator's own, or null
 * @param tellsHealth  whether administrators may ask for the codes of its warnings
 */
public record ServicesConfig(List<HttpsSite> https, List<String> certificates, @Nullable Path certificate,
        @Nullable Path key, Wake wake, boolean tellsHealth) {

    /** What wakes this host. */
    public enum Wake {
        NEVER, COMMAND, CONNECTION
    }

    public ServicesConfig {
        https = List.copyOf(https);
        certificates = List.copyOf(certificates);
    }

    static ServicesConfig read(Section section, List<PortForward> exposed) {
        ServicesConfig config = new ServicesConfig(section.readList(KeySpecs.HTTPS),
                section.readList(KeySpecs.CERTIFICATES),
                section.read(KeySpecs.OWN_CERTIFICATE, List.of()).stream().findFirst().orElse(null),
                section.read(KeySpecs.OWN_KEY, List.of()).stream().findFirst().orElse(null),
                Wake.valueOf(section.read(KeySpecs.WAKE).toUpperCase(Locale.ROOT)), section.read(KeySpecs.HEALTH));
        if ((config.certificate == null) != (config.key == null)) {
            section.problem(config.key == null ? "tls_certificate" : "tls_key",
                    "services.tls_certificate and services.tls_key need each other: set both");
        }
        String problem = problem(config.https, config.certificates, exposed);
        if (problem != null) {
            section.problem(config.https.isEmpty() ? "certificates" : "https", problem);
        }
        section.close();
        return config;
    }

    /** Says why a host cannot have all of these; else null. */
    public static @Nullable String problem(List<HttpsSite> https, List<String> certificates,
            List<PortForward> exposed) {
        if (Stream.concat(https.stream().map(HttpsSite::name), certificates.stream()).distinct()
                .count() > AdvertisedSites.MAX) {
            return "a host has certificates for at most " + AdvertisedSites.MAX + " names";
        }
        if (https.stream().map(HttpsSite::name).distinct().count() < https.size()) {
            return "the same name is given twice: remove one entry";
        }
        if (https.stream().anyMatch(site -> site.has(HttpsSite.Option.REDIRECT))
                && https.stream().anyMatch(site -> site.port() == HttpsSite.HTTP_PORT)) {
            return "port 80 cannot both serve HTTPS and redirect to it: choose another port";
        }
        return https.stream().flatMap(site -> exposed.stream().map(site::conflict)).filter(Objects::nonNull).findFirst()
                .map(conflict -> conflict + ": remove one of the two").orElse(null);
    }

    public AdvertisedSites advertised(IntPredicate isOpen, Predicate<HttpsSite> isFailing) {
        return new AdvertisedSites(https.stream().filter(site -> isOpen.test(site.port())).map(
                site -> new AdvertisedSites.Site(AdvertisedSites.hash(site.name()), site.port(), isFailing.test(site)))
                .toList());
    }
}
