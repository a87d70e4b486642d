package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The hosts and devices of a mesh with their addresses, as one host sees them. Immutable. */
public final class Parties {

    /** Prefixes that are shorter cover most of the internet, like the halves 0.0.0.0/1 and 128.0.0.0/1. */
    private static final int NETWORK_LENGTH_MIN = 8;
    /** The private and the local ranges of RFC 6890. */
    private static final List<Prefix> PRIVATE = Prefix.parseList("10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 "
            + "172.16.0.0/12 192.168.0.0/16 224.0.0.0/3 fc00::/7 fe80::/10 ff00::/8").orThrow();

    private final List<Party> members;
    private final List<Prefix> ranges;
    private final Map<PublicKey, Party> byKey = new HashMap<>();
    private final Map<String, Party> byName = new HashMap<>();
    /** All that is not the internet, as prefixes that do not overlap. */
    private final NavigableSet<Prefix> inside = new TreeSet<>();

    /**
     * Creates the list.
     *
     * @param members hosts, devices and invited hosts; of two with one name, the first one is meant by it
     * @param ranges  further prefixes that are not the internet: those of the mesh, and of peers outside it
     */
    public Parties(List<Party> members, List<Prefix> ranges) {
        this.members = List.copyOf(members);
        this.ranges = List.copyOf(ranges);
        for (Party member : members) {
            byKey.putIfAbsent(Objects.requireNonNull(member.key()), member);
            byName.putIfAbsent(member.name(), member);
        }
        Stream.of(PRIVATE.stream(), ranges.stream(), members.stream().flatMap(one -> one.addresses().stream()),
                members.stream().flatMap(one -> one.networks().stream())).flatMap(Function.identity())
                .filter(Parties::isNetwork).sorted().filter(this::isInternet).forEachOrdered(inside::add);
    }

    /** Whether a prefix is less than a default route or a large part of one. */
    public static boolean isNetwork(Prefix prefix) {
        return prefix.length() >= NETWORK_LENGTH_MIN || PRIVATE.contains(prefix);
    }

    /** Whether all addresses of the second prefix are in the first. */
    public static boolean contains(Prefix outer, Prefix inner) {
        return outer.length() <= inner.length() && outer.contains(inner.address());
    }

    public List<Party> members() {
        return members;
    }

    /** The same with further members. */
    public Parties with(List<Party> more) {
        return of(Stream.concat(members.stream(), more.stream()).toList());
    }

    public @Nullable Party member(PublicKey key) {
        return byKey.get(key);
    }

    public @Nullable Party member(String name) {
        return byName.get(name);
    }

    /** The same with other members. */
    public Parties of(List<Party> others) {
        return new Parties(others, ranges);
    }

    /** Whether a prefix is not within a private range or a network of the mesh. */
    public boolean isInternet(Prefix prefix) {
        Prefix before = inside.floor(prefix);
        return before == null || !contains(before, prefix);
    }

    Set<Prefix> inside() {
        return inside;
    }
}
