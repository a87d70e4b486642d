package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.AccessChange;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Place;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.preview.AccessDifference;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Who has access on this host: to the host itself, to its devices, and to the networks behind it. Immutable. */
public final class HostAccess {
    private static final Policy CLOSED = new Policy(List.of(new Statement.Closed()));
    /** As in {@code invite list}. */
    private static final int ID_LENGTH = 8;

    private final ThisHost host;
    private final Instant now;
    /** This host, and the hosts and devices whose packets it accepts. */
    private final Map<PublicKey, Party> parties = new LinkedHashMap<>();
    /** This host and its devices. */
    private final Set<PublicKey> here = new HashSet<>();
    private final Set<PublicKey> relays = new HashSet<>();
    private final Set<PublicKey> exempt = new HashSet<>();
    /** What the port rules allow each peer. A device of another host has the rules of that host. */
    private final Map<PublicKey, Ports> accepted = new HashMap<>();
    /** The parties that stand for the ephemeral hosts of an invitation. */
    private final Set<PublicKey> invitations = new HashSet<>();
    private final boolean isClosed;
    /** The policy, with rules that stand for the peers outside it. */
    private final Policy policy;

    /** {@code invited} are the invitations whose ephemeral hosts this host trusts as soon as it hears of them. */
    public HostAccess(TrustMap map, List<TrustFile> files, List<Change.InviteMany> invited, ThisHost host,
            Instant now) {
        MeshPolicy mesh = map.policy();
        BlockedPeers blocked = map.blocked();
        this.host = host;
        this.now = now;
        Map<PublicKey, Party> members = new HashMap<>();
        mesh.members().forEach(member -> members.put(Objects.requireNonNull(member.key()), member));
        this.isClosed = mesh.isAwaited() || mesh.policy().isClosed();
        List<Statement> outside = new ArrayList<>();
        add(host.facts(), null);
        here.add(host.key());
        Set<TunnelKey> trusted = files.stream().map(file -> file.entry().key().tunnelKey()).collect(Collectors.toSet());
        for (TrustFile file : files) {
            AuthorizedKey entry = file.entry().key();
            PublicKey key = file.key();
            boolean isExempt = mesh.exempt().contains(entry.tunnelKey());
            Party member = members.get(key);
            // The rules for all also apply to a host that is no member, such as the administrator of a further mesh.
            boolean isHost = entry instanceof AuthorizedKey.Member;
            if (file.entry().isExpired(now) || mesh.removedDevices().contains(key) || blocked.contains(key)
                    || (entry instanceof AuthorizedKey.Stock device
                            && mesh.replacedBy(device, device.prefixesHere(), trusted::contains) != null)
                    || (isClosed && !isExempt && member == null && !isHost)) {
                continue;
            }
            Instant kept = blocked.expiries().get(key);
            if (entry instanceof AuthorizedKey.Member peer) {
                add(Facts.of(kept == null ? peer : peer.until(Expiry.at(kept))), member);
            } else {
                addDevice(key, entry.name(), entry.prefixes(),
                        kept != null || member == null ? kept : member.expires());
                here.add(key);
            }
            accepted.put(key, Ports.of(Objects.requireNonNullElse(entry.traffic().accept(), host.accept())));
            if (isExempt) {
                exempt.add(key);
                outside.add(new Statement.Allow(new Subject.Host(key), new Subject.All(), Ports.ALL));
            }
        }
        addEphemeral(map.ephemeral(), invited, members);
        for (Statement.Device device : mesh.policy().all(Statement.Device.class)) {
            if (!device.home().equals(host.key()) && parties.containsKey(device.home()) && !device.isExpired(now)) {
                addDevice(device.key(), device.name(), device.prefixes(), device.expires());
                accepted.putIfAbsent(device.key(), accepted(device.home()));
            }
        }
        this.policy = (mesh.isAwaited() ? CLOSED : mesh.policy()).with(outside);
    }

    private void addEphemeral(List<TrustEntry> present, List<Change.InviteMany> invited,
            Map<PublicKey, Party> members) {
        for (TrustEntry entry : present) {
            if (entry.key() instanceof AuthorizedKey.Member peer && (!isClosed || members.containsKey(peer.key()))) {
                add(Facts.of(peer), members.get(peer.key()));
            }
        }
        // The tickets of a mesh arrive only once this host follows it, so the question cannot name their hosts.
        for (Change.InviteMany terms : invited) {
            String name = "the ephemeral hosts of invitation " + terms.guest().peerId().substring(0, ID_LENGTH);
            add(new Facts(terms.guest(), name, List.of(), false, null),
                    Party.of(Party.Kind.HOST, name, terms.guest(), null).in(terms.groups()));
            invitations.add(terms.guest());
        }
    }

    private Ports accepted(PublicKey peer) {
        return accepted.getOrDefault(peer, Ports.of(host.accept()));
    }

    private void add(Facts facts, @Nullable Party member) {
        List<Prefix> granted = facts.ownPrefixes(host.ranges()).stream().filter(HostAccess::isAddress).toList();
        List<Prefix> own = Stream.concat(granted.stream(), host.ranges().of(facts.key()).stream().map(Prefix::host)
                .filter(derived -> granted.stream().noneMatch(one -> one.address().isV6() == derived.address().isV6())))
                .toList();
        parties.putIfAbsent(facts.key(), Party.of(Party.Kind.HOST, facts.name(), facts.key(), facts.expires()).at(own,
                facts.prefixes().stream().filter(prefix -> Parties.isNetwork(prefix) && !own.contains(prefix))
                        .toList())
                .in(member == null ? Set.of() : member.groups()));
        if (facts.relay()) {
            relays.add(facts.key());
        }
    }

    private void addDevice(PublicKey key, String name, List<Prefix> prefixes, @Nullable Instant expires) {
        parties.putIfAbsent(key, Party.of(Party.Kind.DEVICE, name, key, expires).at(
                prefixes.stream().filter(HostAccess::isAddress).toList(),
                prefixes.stream().filter(prefix -> Parties.isNetwork(prefix) && !isAddress(prefix)).toList()));
    }

    private static boolean isAddress(Prefix prefix) {
        return prefix.equals(Prefix.host(prefix.address()));
    }

    /** Whether this is a meshd host with access. */
    public boolean hasHost(PublicKey key) {
        Party party = parties.get(key);
        return party != null && party.kind() == Party.Kind.HOST;
    }

    /** What changes if another state follows this one. */
    public AccessDifference to(HostAccess after) {
        List<AccessDifference.Gain> gains = new ArrayList<>();
        after.parties.forEach((key, party) -> after.grants(key, party, this)
                .forEach(what -> gains.add(new AccessDifference.Gain(key, party.name(), what, Ports.NONE))));
        Map<PublicKey, Party> all = new LinkedHashMap<>(parties);
        all.putAll(after.parties);
        gains.addAll(opened(AccessChange.between(policy, among(all), after.policy, after.among(all), now), after,
                after::accepted));
        Function<PublicKey, Ports> widened = key -> parties.containsKey(key)
                ? after.accepted(key).minus(accepted(key))
                : Ports.NONE;
        if (after.parties.keySet().stream().anyMatch(key -> !widened.apply(key).isEmpty())) {
            gains.addAll(opened(AccessChange.between(CLOSED, after.policy, after.among(all), now), after, widened));
        }
        return new AccessDifference(gains, parties.entrySet().stream()
                .filter(one -> !after.parties.containsKey(one.getKey()) && !invitations.contains(one.getKey()))
                .map(one -> one.getValue().name()).toList(),
                after.parties.entrySet().stream()
                        .filter(one -> after.isClosed && exempt.contains(one.getKey())
                                && !after.exempt.contains(one.getKey()))
                        .map(one -> one.getValue().name()).toList());
    }

    /** The gains among some changes of the policy, as far as each peer has those ports in {@code accepted}. */
    private List<AccessDifference.Gain> opened(List<AccessChange> changes, HostAccess after,
            Function<PublicKey, Ports> accepted) {
        List<AccessDifference.Gain> gains = new ArrayList<>();
        for (AccessChange change : changes) {
            for (Place to : change.to().stream().filter(place -> change.isGain() && after.isHere(place)).toList()) {
                String what = "may reach " + (host.key().equals(to.party().key()) ? "this host" : to.name());
                for (Place from : change.from()) {
                    PublicKey peer = from.site();
                    // A member reaches a device that returns. That is the device's gain, and no member's.
                    if (peer != null && from.canSendTo(to) && after.parties.containsKey(peer)
                            && (to.site() == null || parties.containsKey(to.site()))) {
                        Ports ports = peer.equals(host.key())
                                ? change.ports()
                                : change.ports().and(accepted.apply(peer));
                        if (!ports.isEmpty()) {
                            gains.add(new AccessDifference.Gain(peer, from.name(), what, ports));
                        }
                    }
                }
            }
        }
        return gains;
    }

    /** What a peer has here and lacks in an earlier state, apart from ports. */
    private List<String> grants(PublicKey key, Party party, HostAccess before) {
        Party former = before.parties.get(key);
        Instant end = party.expires() == null ? null : party.expires().truncatedTo(ChronoUnit.SECONDS);
        List<String> grants = new ArrayList<>();
        if (former == null) {
            grants.add(end == null ? "trusted" : "trusted until " + end);
        } else if (former.expires() != null && (end == null || end.isAfter(former.expires()))) {
            grants.add(end == null ? "no expiry any more" : "a later expiry, " + end);
        }
        party.networks().stream().filter(network -> former == null || !former.networks().contains(network))
                .forEach(network -> grants.add("may use the addresses " + network));
        if (relays.contains(key) && !before.relays.contains(key)) {
            grants.add("may relay");
        }
        return grants;
    }

    /** Both sides of a comparison need the same parties. */
    private Parties among(Map<PublicKey, Party> all) {
        return new Parties(all.entrySet().stream()
                .map(one -> parties.containsKey(one.getKey()) ? one.getValue() : one.getValue().ended()).toList(),
                Stream.of(host.ranges().v4(), host.ranges().v6()).filter(Objects::nonNull).toList());
    }

    private boolean isHere(Place place) {
        return place.site() != null
                ? here.contains(place.site())
                : place.party().kind() == Party.Kind.INTERNET
                        && host.facts().prefixes().stream().anyMatch(Prefix::isDefaultRoute);
    }
}
