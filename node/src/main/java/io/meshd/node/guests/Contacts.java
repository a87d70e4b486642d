package io.meshd.node.guests;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.AddressScope;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Contact;
import io.meshd.protocol.ContactCodec;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets guests reach this node through other members: chooses these {@link Contact}s, tells them which guests to expect,
 * and takes the requests that they forward. Their side is {@link GuestForwarder}. Node thread.
 *
 * <p>The node does not remember which contacts an invitation names. It tells more members than that, in the same order
 * of preference, so those of earlier invitations are among them also after a restart.
 */
public final class Contacts {
    /** How often the members are chosen and told anew while there are guests. */
    static final long REFRESH_NANOS = 60_000_000_000L;
    /** How many members are told, so that the cost does not grow with the mesh. */
    private static final int MEMBERS_MAX = 8;
    private static final long REPEAT_NANOS = 1_000_000_000L;
    /** How often a member that does not confirm is told, until the next refresh or hello. */
    private static final int TIMES_MAX = 10;
    /** Many newcomers have no IPv6, and routers often filter it. A relay also serves the newcomer afterwards. */
    private static final Comparator<Contact> PREFERENCE = Comparator
            .comparing((Contact one) -> one.endpoints().stream().allMatch(at -> at.host().contains(":")))
            .thenComparing(one -> !one.relay()).thenComparing(Contact::key);

    private final Identity identity;
    private final Neighbours neighbours;
    private final Guests guests;
    private final NodeEnvironment environment;
    private final Counters counters;
    /** When each guest's invitation expires. */
    private final Map<PublicKey, Long> expected = new LinkedHashMap<>();
    private final Map<PublicKey, Told> members = new LinkedHashMap<>();
    private int serial;
    private long refreshNanos = Deadlines.NEVER;
    private long repeatNanos = Deadlines.NEVER;

    private static final class Told {
        /** The last request of each guest that came through this member and has no answer yet. */
        final Map<PublicKey, Waiting> waiting = new HashMap<>();
        int timesLeft;
    }

    private record Waiting(Frame.ForwardedJoin request, Frame.Join join) {}

    public Contacts(Identity identity, Neighbours neighbours, Guests guests, NodeEnvironment environment,
            Counters counters) {
        this.identity = identity;
        this.neighbours = neighbours;
        this.guests = guests;
        this.environment = environment;
        this.counters = counters;
    }

    /** The contacts for a new invitation; none if this node has a public IPv4 address itself. */
    public List<Contact> forInvitation(NodeRecord own) {
        return own.endpoints().stream().anyMatch(at -> isPublic(at) && at.getAddress() instanceof Inet4Address)
                ? List.of()
                : best().limit(Contact.CONTACTS_MAX).toList();
    }

    /**
     * The members for a reusable invitation: the administrators, also if they are off or have only local addresses, and
     * then contacts, unless this node is the only administrator and needs none.
     */
    public List<Contact> forReusable(NodeRecord own, Set<PublicKey> administrators) {
        return Stream.concat(
                administrators.stream().sorted().map(key -> contact(neighbours.of(key), _ -> true))
                        .filter(Objects::nonNull),
                (administrators.size() > 1 ? best() : forInvitation(own).stream())
                        .filter(one -> !administrators.contains(one.key())))
                .filter(one -> Objects.requireNonNull(neighbours.of(one.key())).hasCapability(Capability.POLICY))
                .toList();
    }

    private Stream<Contact> best() {
        return neighbours.all().stream().map(Contacts::contact).filter(Objects::nonNull).sorted(PREFERENCE);
    }

    private static boolean isPublic(InetSocketAddress at) {
        return AddressScope.of(at) == AddressScope.GLOBAL;
    }

    private static @Nullable Contact contact(@Nullable Neighbour peer) {
        return peer != null && peer.isPresent() && peer.hasCapability(Capability.FORWARDS_GUESTS)
                ? contact(peer, Contacts::isPublic)
                : null;
    }

    private static @Nullable Contact contact(@Nullable Neighbour peer, Predicate<InetSocketAddress> isUseful) {
        NodeRecord record = peer == null ? null : peer.record();
        if (peer == null || record == null || peer.grant().isEphemeral()) {
            return null;
        }
        boolean relay = peer.grant().relayCapable() && peer.hasCapability(Capability.RELAY);
        // The record of a relay lacks an address that its provider or operator forwards to it.
        InetSocketAddress used = relay && peer.chosen() instanceof Endpoint.Direct direct && !direct.isByStream()
                ? direct.address()
                : null;
        Stream<HostPort> byUdp = Stream.concat(Stream.ofNullable(used), record.endpoints().stream())
                .filter(isUseful).sorted(Comparator.comparing(at -> !isPublic(at)))
                .map(at -> new HostPort(IpAddress.of(at.getAddress()).toString(), at.getPort()));
        List<HostPort> endpoints = Stream.concat(Stream.ofNullable(RecordExtension.streamPlace(record)), byUdp)
                .distinct().limit(Contact.ENDPOINTS_MAX).toList();
        // A network that this host sees at other addresses overlaps no claim.
        List<Prefix> prefixes = peer.grant().prefixes().stream().filter(one -> !one.isDefaultRoute()
                && record.prefixes().stream().anyMatch(claim -> !claim.isDefaultRoute() && claim.overlaps(one)))
                .limit(Invitation.PREFIXES_MAX).toList();
        return endpoints.isEmpty() ? null : new Contact(record.node(), peer.name(), prefixes, relay, endpoints);
    }

    /** Sets the guests that members shall expect, each for this long, the most important first. */
    public void expect(long nowNanos, Map<PublicKey, Duration> invited, Outbox outbox) {
        expected.clear();
        invited.entrySet().stream().limit(Frame.GuestsExpected.GUESTS_MAX)
                .forEach(one -> expected.put(one.getKey(), nowNanos + one.getValue().toNanos()));
        refresh(nowNanos, outbox);
    }

    private void refresh(long nowNanos, Outbox outbox) {
        expected.values().removeIf(endNanos -> Deadlines.isDue(endNanos, nowNanos));
        serial++;
        refreshNanos = expected.isEmpty() ? Deadlines.NEVER : nowNanos + REFRESH_NANOS;
        // A member that seems gone may return without a new hello.
        List<PublicKey> chosen = expected.isEmpty()
                ? List.of()
                : Stream.concat(best().map(Contact::key), members.keySet().stream()).distinct().limit(MEMBERS_MAX)
                        .toList();
        members.keySet().retainAll(chosen);
        members.values().forEach(told -> told.waiting.keySet().retainAll(expected.keySet()));
        chosen.forEach(member -> tell(nowNanos, member, TIMES_MAX, outbox));
    }

    private void tell(long nowNanos, PublicKey member, int times, Outbox outbox) {
        List<TunnelKey> keys = expected.keySet().stream().map(PublicKey::tunnelKey).toList();
        outbox.send(member, new Frame.GuestsExpected(serial, keys));
        members.computeIfAbsent(member, _ -> new Told()).timesLeft = times - 1;
        repeatNanos = Deadlines.earlier(repeatNanos, nowNanos + REPEAT_NANOS);
    }

    /** Handles a neighbour's hello. The neighbour may have restarted and lost the list. */
    public void handleHello(long nowNanos, PublicKey from, Outbox outbox) {
        guests.fleets().handleHello(from);
        if (members.containsKey(from)
                || (!expected.isEmpty() && members.size() < MEMBERS_MAX && contact(neighbours.of(from)) != null)) {
            tell(nowNanos, from, TIMES_MAX, outbox);
        }
    }

    /** Handles a peer's frame, in either role of this node. */
    public void handle(long nowNanos, Neighbour peer, PublicKey from, Frame.ForContacts frame, Outbox outbox) {
        if (guests.fleets().handle(nowNanos, from, frame, outbox)) {
            return;
        }
        if (!peer.contactLimit.take(nowNanos)) {
            counters.dropped(DropReason.RATE_LIMITED);
            return;
        }
        Told told = members.get(from);
        switch (frame) {
            case Frame.GuestsExpected list -> guests.forwarder().handle(nowNanos, from, list, outbox);
            case Frame.ForwardedAnswer answer -> guests.forwarder().handle(nowNanos, from, answer, outbox);
            case Frame.GuestsKnown(int known) -> {
                // The next refresh corrects a list that an earlier one has replaced by arriving late.
                if (told != null && known == serial) {
                    told.timesLeft = 0;
                }
            }
            case Frame.ForwardedJoin request -> {
                if (told != null && expected.containsKey(request.guest())
                        && request.inviter().equals(identity.publicKey())) {
                    handleJoin(from, told, request, outbox);
                } else {
                    counters.dropped(DropReason.UNAUTHORIZED_PEER);
                }
            }
        }
    }

    private void handleJoin(PublicKey from, Told told, Frame.ForwardedJoin request, Outbox outbox) {
        Frame.Join join = ContactCodec.open(request);
        if (join == null) {
            counters.claimsNotTrusted.increment();
        } else if (guests.isSound(request.guest(), join)) {
            told.waiting.put(request.guest(), new Waiting(request, join));
            environment.joining(request.guest(), join);
        } else {
            outbox.send(from, ContactCodec.answer(identity, request, new Frame.JoinRefused(JoinRefusal.ALTERED, "")));
        }
    }

    /** Sends the answer through each member that has forwarded this request. */
    public void answer(PublicKey guest, Frame.Join join, Frame answer, Outbox outbox) {
        members.forEach((member, told) -> {
            Waiting waiting = told.waiting.get(guest);
            if (waiting != null && waiting.join.equals(join)) {
                told.waiting.remove(guest);
                outbox.send(member, ContactCodec.answer(identity, waiting.request, answer));
            }
        });
    }

    public void handleTimeout(long nowNanos, Outbox outbox) {
        if (Deadlines.isDue(refreshNanos, nowNanos)) {
            refresh(nowNanos, outbox);
        } else if (Deadlines.isDue(repeatNanos, nowNanos)) {
            repeatNanos = Deadlines.NEVER;
            members.forEach((member, told) -> {
                if (told.timesLeft > 0) {
                    tell(nowNanos, member, told.timesLeft, outbox);
                }
            });
        }
    }

    public long nextDeadlineNanos() {
        return Deadlines.earlier(refreshNanos, repeatNanos);
    }
}
