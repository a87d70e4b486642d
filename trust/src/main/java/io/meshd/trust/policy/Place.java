package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Addresses for which commands give one answer: those of a member, one of its other addresses, or a part of a network.
 *
 * @param prefixes each without the longer prefixes of other places in it
 * @param site     the member that has the addresses or leads to them; null if there is none
 */
public record Place(String name, Party party, List<Prefix> prefixes, @Nullable PublicKey site) {

    public Place {
        prefixes = List.copyOf(prefixes);
    }

    /** Whether this is one of the {@link Party#others} of its party. */
    public boolean isOtherAddress() {
        return party.others().contains(prefixes.getFirst());
    }

    /** Whether packets of the mesh can come from here. */
    public boolean isSource() {
        return party.kind() != Party.Kind.INTERNET && !isOtherAddress();
    }

    /** Whether a packet to another place passes a tunnel. Those within a host and the networks behind it do not. */
    public boolean canSendTo(Place other) {
        return isSource() && (site == null ? !equals(other) : !site.equals(other.site))
                && prefixes.stream().anyMatch(own -> other.prefixes.stream()
                        .anyMatch(theirs -> own.address().isV6() == theirs.address().isV6()));
    }

    /** A place for each of its addresses. */
    public Stream<Place> addresses() {
        return prefixes.size() == 1 || party.key() == null
                ? prefixes.stream().map(prefix -> only(List.of(prefix)))
                : prefixes.stream()
                        .map(prefix -> new Place(name + " at " + Party.text(prefix), party, List.of(prefix), site));
    }

    /** The same with some of its addresses. */
    public Place only(List<Prefix> some) {
        return new Place(name, party, some, site);
    }
}
