package io.meshd.operator.doctor;

import io.meshd.config.Config;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.operator.doctor.Ruleset.Place;
import io.meshd.operator.doctor.Ruleset.Stop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which other firewalls let forwarded packets of the mesh pass: one in each chain that drops whatever no
 * rule accepts. Each has a comment that names its owner, so that it can be found and removed.
 *
 * <p>A rule that drops just these packets, or some of them, is the operator's will, and stays in force. So each exception
 * stands right before the rule or policy that it is for.
 */
public final class FirewallExceptions {
    private static final String FORWARD = "forward";
    /** Interfaces that no rule names. */
    private static final String ANY_IN = "?in";
    private static final String ANY_OUT = "?out";
    /** A port of no service (RFC 6335). */
    private static final int ANY_PORT = 49_152;
    /** Addresses of no network of the host (RFC 5737, RFC 3849). */
    private static final IpAddress STRANGER_V4 = IpAddress.parse("203.0.113.255").orThrow();
    private static final IpAddress STRANGER_V6 = IpAddress.parse("2001:db8:ffff::").orThrow();

    private final FirewallListing listing;
    private final Ruleset rules;
    private final LaterBlocks later;
    private final String owner;
    private final List<Prefix> peers;

    /**
     * Creates them from the present rules.
     *
     * @param owner the comment; letters, digits and . _ - only
     * @param peers see {@link #ranges}
     */
    FirewallExceptions(FirewallListing listing, String owner, List<Prefix> peers) {
        this.peers = List.copyOf(peers);
        this.listing = listing;
        this.rules = listing.rules();
        this.later = new LaterBlocks(rules);
        this.owner = owner;
    }

    /** Reads the rules of this host. */
    public static FirewallExceptions read(String owner, List<Prefix> peers) throws IOException {
        return new FirewallExceptions(new HostView().listing(), owner, peers);
    }

    /** Returns the ranges of the mesh, and the prefixes of peers outside them. */
    public static List<Prefix> ranges(Config config, List<TrustedPeer> trusted) {
        OverlayAddresses derived = config.tun().deriveFrom();
        List<Prefix> ranges = Stream.of(derived.v4(), derived.v6()).filter(Objects::nonNull).toList();
        return Stream.concat(ranges.stream(), trusted.stream().flatMap(peer -> peer.prefixes().stream())
                .filter(prefix -> !prefix.isDefaultRoute() && ranges.stream().noneMatch(prefix::overlaps))).distinct()
                .toList();
    }

    /** Whether iptables-legacy is in use, and this process may not read its rules. */
    public static boolean areSomeHidden() {
        return new HostView().hidesLegacyTables();
    }

    /**
     * Forwarded packets that must pass.
     *
     * @param in      the interface on which they arrive
     * @param out     the interface on which they leave
     * @param from    where they come from; null if they may come from anywhere
     * @param to      where they go; null if they may go anywhere
     * @param isReply whether they belong to connections that began in the other direction
     */
    public record Passage(boolean isV6, String in, String out, @Nullable Prefix from, @Nullable Prefix to,
            boolean isReply) {
        /** Packets from anywhere. */
        public Passage(boolean isV6, String in, String out, @Nullable Prefix to, boolean isReply) {
            this(isV6, in, out, null, to, isReply);
        }

        private boolean isToInternet() {
            return from == null && to == null && !isReply;
        }
    }

    /** Returns the commands that remove all rules of this owner. */
    public List<List<String>> removals() {
        return listing.ownedBy(owner);
    }

    /** Returns the commands that add the missing rules. They begin at the end, because each moves the rules behind it. */
    public List<List<String>> additions(List<Passage> wanted) {
        return missing(wanted).stream()
                .sorted(Comparator.comparingLong(ExceptionRule::before).reversed())
                .map(rule -> rule.command(owner)).toList();
    }

    /**
     * Whether a rule of this owner stands elsewhere than it would be added now, and so perhaps before a block. The
     * operator may have added that later, or removed the rule that the exception was for.
     */
    public boolean hasMisplaced(List<Passage> wanted) {
        List<Place> present = new ArrayList<>(rules.placesOf(owner));
        if (!present.isEmpty()) {
            new FirewallExceptions(listing.without(owner), owner, peers).missing(wanted)
                    .forEach(rule -> present.remove(rule.place()));
        }
        return !present.isEmpty();
    }

    private Collection<ExceptionRule> missing(List<Passage> wanted) {
        // In a table for both families, one rule accepts the replies of both.
        Map<List<String>, ExceptionRule> byCommand = new LinkedHashMap<>();
        for (Passage passage : wanted) {
            // A rule against the inspected address may leave the rest of its network to the next one.
            for (Stop stop : rules.stops(FORWARD, packet(passage), one -> isGeneral(one, passage))) {
                ExceptionRule rule = inDockerUser(stop, passage)
                        .orElse(new ExceptionRule(stop.chain(), stop.handle(), passage));
                byCommand.put(rule.command(owner), rule);
            }
        }
        return byCommand.values();
    }

    /**
     * Docker's manual suggests rules against strangers for this chain, which also drop replies from the internet. So
     * replies pass before the first rule that may do that, unless this would undo a later block.
     */
    private Optional<ExceptionRule> inDockerUser(Stop stop, Passage passage) {
        if (!passage.isReply() || !FirewallOpening.isOfDocker(stop) || blocksSourcesLater(stop, passage)) {
            return Optional.empty();
        }
        List<InspectedPacket> replies = Stream.of("tcp", "udp")
                .map(protocol -> reply(passage, protocol, stranger(passage))).toList();
        return rules.tableOf(stop.chain()).filter(chain -> chain.name().equals(FirewallOpening.OF_DOCKER))
                .flatMap(chain -> chain.rules().stream()
                        .filter(rule -> replies.stream()
                                .anyMatch(reply -> !rules.possibleStops(chain, List.of(rule), reply).isEmpty()))
                        .map(rule -> new ExceptionRule(chain, rule.handle(), passage)))
                .findFirst();
    }

    /** Whether a rule against replies from some addresses follows one against those of strangers. */
    private boolean blocksSourcesLater(Stop stop, Passage passage) {
        return Stream.of("tcp", "udp").anyMatch(protocol -> {
            Set<Place> general = Set.copyOf(later.possibleStops(stop, reply(passage, protocol, stranger(passage))));
            return later.possibleStops(stop, reply(passage, protocol, null)).stream()
                    .dropWhile(place -> !general.contains(place)).anyMatch(place -> !general.contains(place));
        });
    }

    private InspectedPacket reply(Passage passage, String protocol, @Nullable IpAddress from) {
        return new InspectedPacket(passage.isV6(), passage.in(), passage.out(), protocol, ANY_PORT, ANY_PORT, false,
                from, peer(passage));
    }

    /** Whether no rule is known that drops these packets. */
    public boolean passes(Passage passage) {
        return stops(passage).isEmpty();
    }

    /** Names the first rule or policy that drops some of these packets; empty if they all pass. */
    public String whereDropped(List<Passage> wanted) {
        return wanted.stream().flatMap(passage -> stops(passage).stream()).map(Stop::where).findFirst().orElse("");
    }

    /** Returns what the operator can do to let all these packets pass; null if they do. */
    public @Nullable String remedy(List<Passage> wanted) {
        Map<FirewallOpening, List<Stop>> stopped = new LinkedHashMap<>();
        wanted.forEach(passage -> {
            List<Stop> stops = stops(passage);
            if (!stops.isEmpty()) {
                // Each family has its own chains in iptables.
                stopped.merge(FirewallOpening.between(passage.in(), passage.out(), flows(wanted)), stops,
                        Stop::merged);
            }
        });
        if (later.followKillSwitch(stopped)) {
            return LaterBlocks.REMEDY;
        }
        return stopped.isEmpty() ? null : "run as root: " + FirewallOpening.remedy(stopped, new HostView()::bootFile);
    }

    private List<FirewallOpening.Flow> flows(List<Passage> wanted) {
        return wanted.stream().filter(passage -> !passage.isReply() && passage.from() == null)
                .map(passage -> Objects.requireNonNullElse(passage.to(),
                        Prefix.around(new IpAddress(passage.isV6(), 0, 0), 0)))
                .distinct().flatMap(network -> FirewallOpening.Flow.of(network, peers).stream()).toList();
    }

    private List<Stop> stops(Passage passage) {
        return rules.stops(FORWARD, packet(passage));
    }

    /** The end that a passage leaves open is a peer. */
    private InspectedPacket packet(Passage passage) {
        IpAddress peer = passage.isReply() ? null : peer(passage);
        Prefix from = passage.from();
        Prefix to = passage.to();
        return new InspectedPacket(passage.isV6(), passage.in(), passage.out(), "tcp", 0, 0, !passage.isReply(),
                from == null ? peer : from.address(), to != null ? to.address() : from == null ? null : peer);
    }

    private @Nullable IpAddress peer(Passage passage) {
        return peers.stream().map(Prefix::address).filter(address -> address.isV6() == passage.isV6()).findFirst()
                .orElse(null);
    }

    private static IpAddress stranger(Passage passage) {
        return passage.isV6() ? STRANGER_V6 : STRANGER_V4;
    }

    /** Whether a rule or policy gets an exception. Docker drops all packets to its bridge. */
    private boolean isGeneral(Stop stop, Passage passage) {
        return FirewallOpening.isOfDocker(stop) || (dropsOthers(stop, passage)
                && (passage.isReply() || !later.follow(stop, passage.in(), passage.out())));
    }

    /**
     * Whether packets with other interfaces and addresses are dropped at the same place. An unknown source meets no
     * condition, and a stranger's meets those that exclude the host's networks. UDP may have a rule of its own, for another
     * kind of rejection.
     */
    private boolean dropsOthers(Stop stop, Passage passage) {
        return Stream.of(null, stranger(passage))
                .anyMatch(address -> inChain(stop, passage, "udp", address).findAny().isPresent()
                        && inChain(stop, passage, "tcp", address).anyMatch(other -> other.isPolicy() == stop.isPolicy()
                                && (stop.isPolicy() || other.handle() == stop.handle())));
    }

    /** Where the chain of {@code stop} drops an unrelated packet from this address. */
    private Stream<Stop> inChain(Stop stop, Passage passage, String protocol, @Nullable IpAddress from) {
        // Each zone of firewalld has its own last rule, and a LAN may be in any zone.
        String in = FirewallOpening.isOfFirewalld(stop) && passage.from() != null ? passage.in() : ANY_IN;
        // The kill switch of another VPN drops what leaves by any other interface than its own.
        String out = passage.isToInternet() ? InspectedPacket.UNKNOWN : ANY_OUT;
        return rules.stops(FORWARD,
                new InspectedPacket(passage.isV6(), in, out, protocol, 0, 0, !passage.isReply(), from, null)).stream()
                .filter(other -> other.chain().path().equals(stop.chain().path()));
    }
}
