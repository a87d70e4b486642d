package io.meshd.trust.model;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.NodeRecord;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What administrators decide about a host. All other options of a trust file are local.
 *
 * @param prefixes empty for its derived addresses
 * @param expires  when every member ends the trust; null if never
 */
public record Facts(PublicKey key, String name, List<Prefix> prefixes, boolean relay, @Nullable Instant expires) {
    public Facts {
        prefixes = List.copyOf(prefixes);
        expires = expires == null ? null : expires.truncatedTo(ChronoUnit.MILLIS);
    }

    public static Facts of(AuthorizedKey.Member entry) {
        return new Facts(entry.key(), entry.name(), entry.prefixes(), entry.relay(),
                entry.expires() == null ? null : entry.expires().moment());
    }

    /** Stands for a host of which only the key is known. */
    public static Facts unknown(PublicKey key) {
        return new Facts(key, TrustText.shortName(key), List.of(), false, null);
    }

    /** The trust entry with these facts and no local options. */
    public AuthorizedKey.Member entry() {
        return new AuthorizedKey.Member(name, key, prefixes, relay, false, expires == null ? null : Expiry.at(expires),
                null, null, name);
    }

    public Facts named(String other) {
        return new Facts(key, other, prefixes, relay, expires);
    }

    /** The same host with another key. It keeps the addresses that are derived from this one. */
    public Facts renewed(PublicKey next, OverlayAddresses ranges) {
        if (next.equals(key)) {
            return this;
        }
        Stream<Prefix> derived = ranges.of(key).stream()
                .filter(address -> prefixes.stream().noneMatch(prefix -> prefix.address().isV6() == address.isV6()))
                .map(Prefix::host);
        return new Facts(next, name, Stream.concat(prefixes.stream(), derived).toList(), relay, expires);
    }

    public boolean isExpired(Instant now) {
        return expires != null && !now.isBefore(expires);
    }

    /** Whether a decision has room for these facts. */
    public boolean fitsDecision() {
        return prefixes.size() <= NodeRecord.PREFIXES_MAX;
    }

    /**
     * Returns the prefixes with the host's own addresses, without the networks and devices behind the host. This is the
     * first prefix of each address family, apart from default routes. A family is left out if the prefixes include the
     * host's derived address in it.
     */
    public List<Prefix> ownPrefixes(OverlayAddresses ranges) {
        List<Prefix> derived = ranges.of(key).stream().map(Prefix::host).filter(prefixes::contains).toList();
        return Stream.of(false, true).filter(isV6 -> derived.stream().noneMatch(own -> own.address().isV6() == isV6))
                .flatMap(isV6 -> prefixes.stream()
                        .filter(prefix -> prefix.address().isV6() == isV6 && !prefix.isDefaultRoute()).limit(1))
                .toList();
    }
}
