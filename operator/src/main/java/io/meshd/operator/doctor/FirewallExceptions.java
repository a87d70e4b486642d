package io.meshd.operator.doctor;

import io.meshd.config.Config;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.operator.doctor.Ruleset.Program;
import io.meshd.operator.doctor.Ruleset.Stop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
    /** Addresses of no network of the host (RFC 5737, RFC 3849). */
    private static final IpAddress STRANGER_V4 = IpAddress.parse("203.0.113.255").orThrow();
    private static final IpAddress STRANGER_V6 = IpAddress.parse("2001:db8:ffff::").orThrow();

    private final FirewallListing listing;
    private final Ruleset rules;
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

    /**
     * What drops packets that must pass.
     *
     * @param where  a rule or a policy
     * @param remedy the command against it, and how to make that permanent
     */
    public record Obstacle(String where, String remedy) {}

    /** Returns the commands that remove all rules of this owner. */
    public List<List<String>> removals() {
        return listing.ownedBy(owner);
    }

    /** Returns the commands that add the missing rules. */
    public List<List<String>> additions(List<Passage> wanted) {
        Set<List<String>> commands = new LinkedHashSet<>();
        for (Passage passage : wanted) {
            // A rule against the inspected address may leave the rest of its network to the next one.
            for (Stop stop : rules.stops(FORWARD, packet(passage), one -> isGeneral(one, passage))) {
                commands.add(stop.chain().program() == Program.NFT ? nft(stop, passage) : iptables(stop, passage));
            }
        }
        return List.copyOf(commands);
    }

    /**
     * Returns the commands that would add all rules of this owner anew. They change when the rule that an exception was for
     * moves or ends. That exception might then stand before a block.
     */
    public List<List<String>> needed(List<Passage> wanted) {
        return new FirewallExceptions(listing.without(owner), owner, peers).additions(wanted);
    }

    /** Whether no rule is known that drops these packets. */
    public boolean passes(Passage passage) {
        return stops(passage).isEmpty();
    }

    /** Returns what drops some of these packets; null if they all pass. */
    public @Nullable Obstacle obstacle(List<Passage> wanted) {
        Map<FirewallOpening, List<Stop>> stopped = new LinkedHashMap<>();
        wanted.forEach(passage -> {
            List<Stop> stops = stops(passage);
            if (!stops.isEmpty()) {
                // Each family has its own chains in iptables.
                stopped.merge(FirewallOpening.between(passage.in(), passage.out(), flows(wanted)), stops,
                        Stop::merged);
            }
        });
        return stopped.isEmpty()
                ? null
                : new Obstacle(stopped.values().iterator().next().getFirst().where(),
                        FirewallOpening.remedy(stopped, new HostView()::bootFile));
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
        IpAddress peer = passage.isReply()
                ? null
                : peers.stream().map(Prefix::address).filter(address -> address.isV6() == passage.isV6()).findFirst()
                        .orElse(null);
        Prefix from = passage.from();
        Prefix to = passage.to();
        return new InspectedPacket(passage.isV6(), passage.in(), passage.out(), "tcp", 0, 0, !passage.isReply(),
                from == null ? peer : from.address(), to != null ? to.address() : from == null ? null : peer);
    }

    /**
     * Whether packets with other interfaces and addresses are dropped at the same place, or Docker drops all to its
     * bridge. An unknown source meets no condition, and a stranger's meets those that exclude the host's networks. UDP
     * may have a rule of its own, for another kind of rejection.
     */
    private boolean isGeneral(Stop stop, Passage passage) {
        return FirewallOpening.isOfDocker(stop) || Stream.of(null, passage.isV6() ? STRANGER_V6 : STRANGER_V4)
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

    private List<String> nft(Stop stop, Passage passage) {
        List<String> words = new ArrayList<>(List.of("nft", stop.handle() < 0 ? "add" : "insert", "rule",
                stop.chain().family(), stop.chain().table(), stop.chain().name()));
        if (stop.handle() >= 0) {
            words.addAll(List.of("handle", Long.toString(stop.handle())));
        }
        words.addAll(List.of("iifname", quoted(passage.in()), "oifname", quoted(passage.out())));
        String ip = passage.isV6() ? "ip6" : "ip";
        if (passage.from() != null) {
            words.addAll(List.of(ip, "saddr", passage.from().toString()));
        }
        if (passage.to() != null) {
            words.addAll(List.of(ip, "daddr", passage.to().toString()));
        }
        if (passage.isReply()) {
            words.addAll(List.of("ct", "state", "established,related"));
        }
        words.addAll(List.of("accept", "comment", quoted(owner)));
        return List.copyOf(words);
    }

    private static String quoted(String text) {
        return '"' + text + '"';
    }

    private List<String> iptables(Stop stop, Passage passage) {
        List<String> words = new ArrayList<>(List.of(passage.isV6() ? "ip6tables" : "iptables", "-w", "2", "-t",
                stop.chain().table()));
        // Docker's manual suggests a rule against strangers there, which also drops replies from the internet.
        if (FirewallOpening.isOfDocker(stop) && passage.isReply()) {
            words.addAll(List.of("-I", FirewallOpening.OF_DOCKER));
        } else if (stop.handle() < 0) {
            words.addAll(List.of("-A", stop.chain().name()));
        } else {
            words.addAll(List.of("-I", stop.chain().name(), Long.toString(stop.handle())));
        }
        words.addAll(List.of("-i", passage.in(), "-o", passage.out()));
        if (passage.from() != null) {
            words.addAll(List.of("-s", passage.from().toString()));
        }
        if (passage.to() != null) {
            words.addAll(List.of("-d", passage.to().toString()));
        }
        if (passage.isReply()) {
            words.addAll(List.of("-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED"));
        }
        words.addAll(List.of("-m", "comment", "--comment", owner, "-j", "ACCEPT"));
        return List.copyOf(words);
    }
}
