package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.model.Facts;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Which keys have taken the place of others.
 *
 * @param renewals    the statements that count, by the former key, in the order in which they came
 * @param introducers the former keys whose place as introducer the new ones have, too
 * @param refused     keys whose statements up to this time, in milliseconds since 1970, do not count
 */
public record KeySuccession(Map<PublicKey, KeyRenewal> renewals, Set<PublicKey> introducers,
        Map<PublicKey, Long> refused) {
    public static final KeySuccession NONE = new KeySuccession(Map.of(), Set.of(), Map.of());
    /** How often one host can renew its key. A hostile one could otherwise fill the list. */
    public static final int RENEWALS_MAX = 16;
    private static final int ALL_MAX = 8_192;
    private static final int REFUSED_MAX = 8_192;

    public KeySuccession {
        renewals = Collections.unmodifiableMap(new LinkedHashMap<>(renewals));
        introducers = Set.copyOf(introducers);
        refused = Collections.unmodifiableMap(new LinkedHashMap<>(refused));
    }

    /** Whether another key has taken the place of this one. */
    public boolean isFormer(PublicKey key) {
        return renewals.containsKey(key);
    }

    /** Whether a new statement may count, if the host trusts its former key. */
    public boolean accepts(KeyRenewal renewal) {
        Long refusedMillis = refused.get(renewal.former());
        return !isFormer(renewal.former()) && !isFormer(renewal.next()) && renewals.size() < ALL_MAX
                && (refusedMillis == null || renewal.millis() > refusedMillis)
                && renewals.keySet().stream().filter(key -> present(key).equals(renewal.former()))
                        .count() < RENEWALS_MAX;
    }

    /** The key that a host has now. */
    public PublicKey present(PublicKey key) {
        PublicKey present = key;
        // A damaged file may contain a circle.
        for (int left = renewals.size(); left > 0; left--) {
            KeyRenewal renewal = renewals.get(present);
            if (renewal == null) {
                return present;
            }
            present = renewal.next();
        }
        return present;
    }

    /** A trust entry with the key that the host has now. The host keeps the addresses of its former key. */
    public AuthorizedKey present(AuthorizedKey entry, OverlayAddresses ranges) {
        if (!(entry instanceof AuthorizedKey.Member member) || !isFormer(member.key())) {
            return entry;
        }
        boolean introduces = member.introducer();
        PublicKey present = member.key();
        for (int left = renewals.size(); left > 0 && isFormer(present); left--) {
            introduces &= introducers.contains(present);
            present = Objects.requireNonNull(renewals.get(present)).next();
        }
        return new AuthorizedKey.Member(member.name(), present, Facts.of(member).renewed(present, ranges).prefixes(),
                member.traffic(), member.relay(), introduces,
                member.expires(), member.seed(), member.pskFile(), member.comment());
    }

    /** Without the statements of these former keys, which do not count any more. */
    public KeySuccession refusing(Collection<PublicKey> former) {
        Map<PublicKey, KeyRenewal> left = new LinkedHashMap<>(renewals);
        Map<PublicKey, Long> more = new LinkedHashMap<>(refused);
        for (PublicKey key : former) {
            long millis = Objects.requireNonNull(left.remove(key)).millis();
            more.remove(key);
            more.put(key, millis);
        }
        List<PublicKey> oldest = new ArrayList<>(more.keySet());
        oldest.subList(0, Math.max(0, more.size() - REFUSED_MAX)).forEach(more::remove);
        Set<PublicKey> introducing = new LinkedHashSet<>(introducers);
        introducing.retainAll(left.keySet());
        return new KeySuccession(left, introducing, more);
    }

    /**
     * With a verified statement that this {@link #accepts}.
     *
     * @param introduces whether the new key has the former one's place as administrator, too
     */
    public KeySuccession with(KeyRenewal renewal, boolean introduces) {
        Map<PublicKey, KeyRenewal> more = new LinkedHashMap<>(renewals);
        more.put(renewal.former(), renewal);
        Set<PublicKey> introducing = new LinkedHashSet<>(introducers);
        if (introduces) {
            introducing.add(renewal.former());
        }
        return new KeySuccession(more, introducing, refused);
    }
}
