package io.meshd.trust.policy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.identity.Digests;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Divides the addresses of a mesh into {@link Place}s, so that no rule of some policies divides one. Immutable. */
final class Places {

    /** Reserved ranges (RFC 1112, RFC 6666), from which members without addresses get some. */
    private static final long STAND_IN_V4 = 0xf000_0000L;
    private static final long STAND_IN_V6 = 0x0100_0000_0000_0000L;

    private final Parties parties;
    private final Map<PublicKey, List<Place>> ofMembers = new LinkedHashMap<>();
    private final Map<String, Place> ofGroups = new TreeMap<>();
    private final NavigableMap<Prefix, Place> ofAddresses = new TreeMap<>();
    private final NavigableMap<Prefix, PublicKey> gateways = new TreeMap<>();
    /** The prefixes at which one place ends and another begins, without the addresses of members. */
    private final NavigableSet<Prefix> borders = new TreeSet<>();

    Places(Parties given, List<Policy> policies) {
        List<Party> members = new ArrayList<>();
        for (Party member : given.members()) {
            Party placed = withAddresses(member, members.size());
            members.add(placed);
            add(placed);
        }
        for (String group : policies.stream().flatMap(one -> one.groups().stream()).distinct().sorted().toList()) {
            Party newcomer = withAddresses(Party.of(Party.Kind.INVITED, group,
                    PublicKey.of(Digests.sha256(group.getBytes(UTF_8))), null).in(List.of(group)), members.size());
            members.add(newcomer);
            ofGroups.put(group, new Place(group, newcomer, newcomer.addresses(), newcomer.key()));
        }
        this.parties = given.of(members);
        policies.stream().flatMap(one -> Stream.concat(one.statements().stream(), one.enforcedRules().stream()))
                .flatMap(Statement::subjects).forEach(subject -> {
                    if (subject instanceof Subject.Network(Prefix prefix) && !ofAddresses.containsKey(prefix)) {
                        borders.add(prefix);
                    }
                });
    }

    private static Party withAddresses(Party member, int number) {
        return member.addresses().isEmpty()
                ? member.at(List.of(Prefix.host(new IpAddress(false, 0, STAND_IN_V4 + number)),
                        Prefix.host(new IpAddress(true, STAND_IN_V6, number))), member.networks())
                : member;
    }

    private void add(Party member) {
        PublicKey key = Objects.requireNonNull(member.key());
        Place own = new Place(member.name(), member, member.addresses(), key);
        member.addresses().forEach(address -> ofAddresses.putIfAbsent(address, own));
        member.networks().forEach(network -> gateways.putIfAbsent(network, key));
        borders.addAll(member.networks());
        ofMembers.putIfAbsent(key, Stream
                .concat(Stream.of(own, own.named(Place.OWN_NAME)).distinct(), member.others().stream()
                        .map(address -> new Place(member.name() + " at " + Party.text(address), member,
                                List.of(address), key)))
                .toList());
    }

    /** The members, each with addresses, and one more for each group. */
    Parties parties() {
        return parties;
    }

    /** The own place of a member, then those of its other addresses. */
    List<Place> of(PublicKey key) {
        return ofMembers.getOrDefault(key, List.of());
    }

    /** Stands for a future member of a group, which has no other. */
    List<Place> newcomer(String group) {
        Place place = ofGroups.get(group);
        return place == null ? List.of() : List.of(place);
    }

    /** All members, their networks, the networks that the policies name, and the internet. */
    List<Place> all() {
        return Stream.of(ofMembers.values().stream().flatMap(List::stream), parts(borders), Stream.of(internet()))
                .flatMap(Function.identity()).toList();
    }

    /** The same with a future member of each group. */
    List<Place> allWithNewcomers() {
        return Stream.concat(all().stream(), ofGroups.values().stream()).toList();
    }

    private static Place internet() {
        return new Place(Party.INTERNET.name(), Party.INTERNET, Prefix.DEFAULT_ROUTES, null);
    }

    /** The internet, and those parts of it that the policies name. */
    List<Place> publicOnes() {
        return Stream.concat(Stream.of(internet()),
                parts(borders).filter(part -> parties.isInternet(part.prefixes().getFirst()))).toList();
    }

    /** The members and the parts of networks in a prefix. */
    List<Place> within(Prefix prefix) {
        Stream<Place> members = inside(ofAddresses.navigableKeySet(), prefix).stream()
                .filter(address -> !isStandIn(address)).map(address -> Objects.requireNonNull(ofAddresses.get(address)))
                .distinct().map(own -> own.only(own.prefixes().stream().filter(prefix::overlaps).toList()));
        Set<Prefix> networks = new TreeSet<>(inside(borders, prefix));
        networks.add(prefix);
        return Stream.concat(members, parts(networks)).toList();
    }

    private static boolean isStandIn(Prefix prefix) {
        IpAddress address = prefix.address();
        return address.isV6() ? address.high() == STAND_IN_V6 : address.low() >= STAND_IN_V4;
    }

    private static Set<Prefix> inside(NavigableSet<Prefix> all, Prefix prefix) {
        return all.subSet(prefix, true, Prefix.host(prefix.last()), true);
    }

    private Stream<Place> parts(Set<Prefix> networks) {
        return networks.stream().filter(network -> !ofAddresses.containsKey(network) && !isFilled(network))
                .map(network -> new Place(Party.text(network), Party.of(network), List.of(network), gateway(network)));
    }

    /** Whether smaller places have all addresses of a prefix. */
    private boolean isFilled(Prefix prefix) {
        if (Stream.of(borders, ofAddresses.navigableKeySet()).flatMap(all -> inside(all, prefix).stream().limit(2))
                .allMatch(prefix::equals)) {
            return false;
        }
        return Stream.of(prefix.address(), prefix.last()).map(end -> Prefix.around(end, prefix.length() + 1))
                .allMatch(half -> borders.contains(half) || ofAddresses.containsKey(half) || isFilled(half));
    }

    private @Nullable PublicKey gateway(Prefix network) {
        return IntStream.iterate(network.length(), length -> length >= 0, length -> length - 1)
                .mapToObj(length -> gateways.get(Prefix.around(network.address(), length))).filter(Objects::nonNull)
                .findFirst().orElse(null);
    }
}
