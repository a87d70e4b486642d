package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.services.AdvertisedSites;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Something that can send or receive packets in a mesh.
 *
 * @param key       null for a network and the internet
 * @param addresses its own, as this host sees them
 * @param networks  those behind a gateway, without default routes
 * @param others    its addresses outside the mesh to which packets of the mesh can go: in a LAN behind a gateway, or
 *                  the public ones of an exit node. Rules for the party do not cover them
 * @param groups    those that it has without a statement of the policy
 * @param expires   null if never
 */
public record Party(Kind kind, String name, @Nullable PublicKey key, List<Prefix> addresses, List<Prefix> networks,
        List<Prefix> others, Set<String> groups, @Nullable Instant expires, Https https) {

    public static final Party INTERNET = new Party(Kind.INTERNET, "internet", null, List.of(), List.of(), List.of(),
            Set.of(), null, Https.NONE);

    /**
     * The ports on which the reverse proxy of a host checks the name of each request.
     *
     * @param own those of sites that have no service name, but the name of the host or of another domain
     */
    public record Https(Ports all, Ports own, AdvertisedSites sites) {
        static final Https NONE = new Https(Ports.NONE, Ports.NONE, AdvertisedSites.NONE);

        Ports of(String name) {
            AdvertisedSites.Site site = sites.named(name);
            return site == null ? Ports.NONE : Ports.ofTcp(site.port());
        }
    }

    /** What a party is. */
    public enum Kind {
        HOST,
        DEVICE,
        /** The host that will use an open invitation. It has the guest's key. */
        INVITED,
        NETWORK,
        INTERNET
    }

    public Party {
        addresses = List.copyOf(addresses);
        networks = List.copyOf(networks);
        others = List.copyOf(others);
        groups = Set.copyOf(groups);
    }

    /** A host, a device or an invited host, without addresses. */
    public static Party of(Kind kind, String name, PublicKey key, @Nullable Instant expires) {
        return new Party(kind, name, key, List.of(), List.of(), List.of(), Set.of(), expires, Https.NONE);
    }

    public static Party of(Prefix network) {
        return new Party(Kind.NETWORK, text(network), null, List.of(network), List.of(), List.of(), Set.of(), null,
                Https.NONE);
    }

    /** A prefix as people write it: a single address has no length. */
    public static String text(Prefix prefix) {
        return prefix.length() == prefix.address().bits() ? prefix.address().toString() : prefix.toString();
    }

    public boolean isExpired(Instant now) {
        return expires != null && !now.isBefore(expires);
    }

    public Party at(List<Prefix> own, List<Prefix> behind) {
        return new Party(kind, name, key, own, behind, others, groups, expires, https);
    }

    Party withKey(PublicKey other) {
        return new Party(kind, name, other, addresses, networks, others, groups, expires, https);
    }

    public Party named(String other) {
        return new Party(kind, other, key, addresses, networks, others, groups, expires, https);
    }

    public Party alsoAt(List<Prefix> outside) {
        return new Party(kind, name, key, addresses, networks, outside, groups, expires, https);
    }

    public Party serving(Https ports) {
        return new Party(kind, name, key, addresses, networks, others, groups, expires, ports);
    }

    public Party in(Collection<String> given) {
        return new Party(kind, name, key, addresses, networks, others, Set.copyOf(given), expires, https);
    }

    /** The same without any access, whatever the clock says. */
    public Party ended() {
        return new Party(kind, name, key, addresses, networks, others, groups, Instant.EPOCH, https);
    }
}
