package io.meshd.config;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TrustEntry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads {@code [[allowed_peers]]}, which has the same effect as files in {@code authorized_keys/}. */
final class AllowedPeers {
    private static final int NAME_DEFAULT_LENGTH = 8;

    private AllowedPeers() {}

    /** The entries, and the keys of those that say {@code relay_capable = false}. */
    record Listed(List<TrustEntry> entries, Set<PublicKey> refusedRelays) {}

    static Listed read(List<Section> sections, @Nullable Path file) {
        List<TrustEntry> entries = new ArrayList<>();
        Set<PublicKey> refusedRelays = new HashSet<>();
        for (Section section : sections) {
            AuthorizedKey.Member key = read(section);
            if (key != null) {
                entries.add(new TrustEntry(key, file + ":" + section.line("")));
                if (!key.relay() && section.has(KeySpecs.ALLOWED_RELAY.name())) {
                    refusedRelays.add(key.key());
                }
            }
        }
        return new Listed(entries, Set.copyOf(refusedRelays));
    }

    private static AuthorizedKey.@Nullable Member read(Section section) {
        PublicKey key = section.readRequired(KeySpecs.ALLOWED_PEER_ID);
        String name = section.read(KeySpecs.ALLOWED_NAME,
                key == null ? "" : key.peerId().substring(0, NAME_DEFAULT_LENGTH));
        Prefix single = section.readOrNull(KeySpecs.ALLOWED_PREFIX);
        List<Prefix> several = section.readList(KeySpecs.ALLOWED_PREFIXES);
        String as = section.read(KeySpecs.ALLOWED_AS, "");
        int metric = section.read(KeySpecs.ALLOWED_METRIC);
        List<ServiceRules> accept = section.read(KeySpecs.ALLOWED_ACCEPT, List.of());
        boolean relay = section.read(KeySpecs.ALLOWED_RELAY);
        List<Expiry> expires = section.read(KeySpecs.ALLOWED_EXPIRES, List.of());
        List<HostPort> seed = section.read(KeySpecs.ALLOWED_SEED, List.of());
        section.close();
        if (section.has("prefix") && section.has("prefixes")) {
            section.problem("prefixes", "cannot be used together with prefix: remove one or the other");
        }
        List<Prefix> prefixes = single == null ? several : List.of(single);
        if (prefixes.stream().distinct().count() != prefixes.size()) {
            section.problem("prefixes", "the same prefix is given twice");
            return null;
        }
        Parsed<List<PrefixMapping>> mappings = as.isEmpty()
                ? Parsed.valid(List.of())
                : PrefixMapping.parseList(as, prefixes);
        if (mappings instanceof Parsed.Invalid<List<PrefixMapping>> invalid) {
            section.problem("as", invalid.message());
            return null;
        }
        return key == null
                ? null
                : new AuthorizedKey.Member(name, key, prefixes, new TrafficOptions(mappings.orThrow(), metric,
                        accept.isEmpty() ? null : accept.getFirst()), relay, false,
                        expires.isEmpty() ? null : expires.getFirst(), seed.isEmpty() ? null : seed.getFirst(), null,
                        "");
    }
}
