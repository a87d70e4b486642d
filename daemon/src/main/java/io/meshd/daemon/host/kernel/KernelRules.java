package io.meshd.daemon.host.kernel;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.node.forwarding.OffloadPolicy;
import io.meshd.protocol.ip.InternetChecksum;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The nftables rules by which the kernel accepts from its own WireGuard only what the daemon would accept, and only
 * while the daemon lives: all other packets are dropped unless the daemon sends a certain packet every few seconds.
 *
 * @param device       name of the kernel's WireGuard interface when it was made, after which the table is named
 * @param received     number of that interface, because somebody may rename it
 * @param mesh         number of the mesh's interface, from which the kernel receives the daemon's packets
 * @param port         UDP port of the kernel's WireGuard, which follows that of the daemon
 * @param own          this host's addresses in the mesh
 * @param destinations all addresses to which peers may send, as prefixes that do not overlap
 * @param owners       the peers that may have the addresses of each prefix
 * @param policy       that of the mesh; null if it has no rules
 */
record KernelRules(String device, int received, int mesh, int port, List<IpAddress> own, List<Prefix> destinations,
        Map<Prefix, Set<TunnelKey>> owners, @Nullable OffloadPolicy policy) {
    /** How long the rules let packets pass after the daemon's last packet. */
    static final int OPEN_SECONDS = 5;
    /** For experiments (RFC 3692). The kernel has no use for it. */
    private static final int PROTOCOL = 253;
    private static final int HEADER_BYTES = 20;
    private static final int CHECKSUM_AT = 10;
    private static final int LOOPBACK = 0x7f00_0001;

    KernelRules {
        own = List.copyOf(own);
        destinations = List.copyOf(destinations);
        owners = Map.copyOf(owners);
    }

    /** The rules in a mesh without a policy. */
    KernelRules(String device, int received, int mesh, int port, List<IpAddress> own, List<Prefix> destinations,
            Map<Prefix, Set<TunnelKey>> owners) {
        this(device, received, mesh, port, own, destinations, owners, null);
    }

    /** The name of the table for this interface. */
    static String table(String device) {
        return "meshd_" + device;
    }

    /** The name of the set that has an element while packets may pass. */
    static String set(long token) {
        return "open_" + HexFormat.of().toHexDigits(token);
    }

    /** Returns the input for nft that removes the table of this interface, if there is one. */
    static String removal(String device) {
        return "table inet %1$s\ndelete table inet %1$s\n".formatted(table(device));
    }

    /**
     * Returns the packet that keeps the rules open. If they are gone, the kernel drops it because of its addresses.
     *
     * @param token that of the rules
     */
    static byte[] renewal(long token) {
        byte[] packet = ByteBuffer.allocate(HEADER_BYTES + Long.BYTES).put((byte) 0x45).put((byte) 0)
                .putShort((short) (HEADER_BYTES + Long.BYTES)).putInt(0).put((byte) 1).put((byte) PROTOCOL)
                .putShort((short) 0).putInt(LOOPBACK).putInt(LOOPBACK).putLong(token).array();
        InternetChecksum.store(packet, CHECKSUM_AT, InternetChecksum.add(0, packet, 0, HEADER_BYTES));
        return packet;
    }

    /**
     * Returns the input for nft, which replaces the former rules at once. A constant as key of the set {@code open} is
     * the way to ask whether it has an element.
     *
     * @param token a random number. It also tells these rules from an old copy that another program loads.
     */
    String text(long token) {
        Map<Prefix, Set<TunnelKey>> parts = DisjointPrefixes.of(owners);
        return removal(device) + """
                table inet %1$s {
                    set %2$s {
                        typeof meta mark; size 64; flags dynamic,timeout; timeout %3$ds; elements = { 0x0 }
                    }
                    chain received {
                        type filter hook prerouting priority -350; policy accept;
                        iif %4$d ip protocol %5$d @th,0,64 0x%6$016x update @%2$s { meta mark & 0x0 } drop
                        iif %7$d goto from_peers
                    }
                    chain from_peers {
                        meta mark & 0x0 != @%2$s drop
                        %8$s
                        %9$s
                        ip option lsrr exists drop
                        ip option ssrr exists drop
                        rt seg-left != 0 drop
                        icmp type { 4, 5, 9, 10 } drop
                        icmpv6 type 133-138 drop
                        icmp type { 3, 11, 12 } goto errors4
                        icmpv6 type 0-127 goto errors6
                    }
                %10$s%11$s    chain local {
                        type filter hook input priority -350; policy accept;
                        iif %7$d udp dport { %12$d, %13$d } drop
                    }
                    chain sent {
                        type filter hook postrouting priority -350; policy accept;
                        oif %7$d meta mark & 0x0 != @%2$s drop
                        meta mark 0x%14$x udp sport %13$d meta mark & 0x0 != @%2$s drop
                    }
                }
                """.formatted(table(device), set(token), OPEN_SECONDS, mesh, PROTOCOL, token, received,
                Family.V4.onlyTo(destinations), Family.V6.onlyTo(destinations),
                Family.V4.errors(own, destinations, parts), Family.V6.errors(own, destinations, parts),
                port - 1, port, RoutingRule.OWN_MARK)
                + (policy == null ? "" : KernelPolicy.text(table(device), received, policy));
    }

    /** The words of nft for a family, and where an ICMP error has the addresses of the packet that it quotes. */
    private enum Family {
        V4(4, "ip", "@th,160,32", "@th,192,32"),
        V6(6, "ip6", "@th,128,128", "@th,256,128");

        private final int version;
        private final String word;
        private final String quotedSource;
        private final String quotedDestination;

        Family(int version, String word, String quotedSource, String quotedDestination) {
            this.version = version;
            this.word = word;
            this.quotedSource = quotedSource;
            this.quotedDestination = quotedDestination;
        }

        private List<Prefix> of(Collection<Prefix> prefixes) {
            return prefixes.stream().filter(prefix -> prefix.address().isV6() == (version == 6)).toList();
        }

        String onlyTo(List<Prefix> destinations) {
            List<Prefix> mine = of(destinations);
            return mine.isEmpty()
                    ? "meta nfproto ipv" + version + " drop"
                    : word + " daddr != " + set(mine, Prefix::toString) + " drop";
        }

        /**
         * Accepts an ICMP error only if the packet that it quotes went from its receiver to the sending peer. nft can
         * compare two fields of a packet only by a set of pairs. So in networks behind this host, sender of the one and
         * receiver of the other must be in the same prefix.
         */
        String errors(List<IpAddress> addresses, List<Prefix> destinations, Map<Prefix, Set<TunnelKey>> parts) {
            List<Prefix> own = of(addresses.stream().map(Prefix::host).toList());
            List<Prefix> others = of(destinations).stream().filter(prefix -> !own.contains(prefix)).toList();
            List<String> receivers = new ArrayList<>();
            if (!own.isEmpty()) {
                receivers.add(fromReceiver(own));
                receivers.add(word + " daddr " + set(own, Prefix::toString) + " drop");
            }
            if (!others.isEmpty()) {
                receivers.add(fromReceiver(others));
            }
            receivers.add("drop");
            return chain("receivers" + version, receivers) + senders(parts);
        }

        /** Has a chain for the peers of each prefix, with the addresses to which packets for these peers go. */
        private String senders(Map<Prefix, Set<TunnelKey>> parts) {
            Map<TunnelKey, Set<Prefix>> owned = new HashMap<>();
            Map<Set<TunnelKey>, String> names = new LinkedHashMap<>();
            List<String> senders = new ArrayList<>();
            parts.forEach((prefix, owners) -> {
                if (prefix.address().isV6() == (version == 6)) {
                    owners.forEach(peer -> owned.computeIfAbsent(peer, _ -> new TreeSet<>()).add(prefix));
                    senders.add(prefix + " : goto " + names.computeIfAbsent(owners,
                            _ -> "peer" + version + "_" + (names.size() + 1)));
                }
            });
            StringBuilder chains = new StringBuilder();
            names.forEach((owners, name) -> {
                Set<Prefix> quotable = new TreeSet<>();
                owners.forEach(peer -> quotable.addAll(owned.getOrDefault(peer, Set.of())));
                // For all addresses, nft 1.1 would list a field without bits, and then refuse its own listing.
                String quotes = quotable.stream().anyMatch(prefix -> prefix.length() == 0)
                        ? ""
                        : quotedDestination + " " + set(quotable, Family::raw) + " ";
                chains.append(chain(name, List.of(quotes + "goto receivers" + version, "drop")));
            });
            if (senders.isEmpty()) {
                return chain("errors" + version, List.of("drop"));
            }
            // Named, because nft 1.0.6 crashes at an anonymous map that nft 1.1 has loaded.
            String map = "    map senders%d { typeof %s saddr : verdict; flags interval; elements = %s; }\n"
                    .formatted(version, word, set(senders, text -> text));
            return chains + map + chain("errors" + version, List.of(word + " saddr vmap @senders" + version, "drop"));
        }

        private String fromReceiver(List<Prefix> prefixes) {
            return word + " daddr . " + quotedSource + " " + set(prefixes, prefix -> prefix + " . " + raw(prefix))
                    + " accept";
        }

        /** A field without a type has numbers, no addresses. */
        private static String raw(Prefix prefix) {
            return "0x" + HexFormat.of().formatHex(prefix.address().bytes()) + "/" + prefix.length();
        }

        private static <T> String set(Collection<T> values, Function<T, String> text) {
            return values.stream().map(text).collect(Collectors.joining(", ", "{ ", " }"));
        }

        private static String chain(String name, List<String> rules) {
            return "    chain " + name + " {\n"
                    + rules.stream().map(rule -> "        " + rule + "\n").collect(Collectors.joining()) + "    }\n";
        }
    }

    /**
     * Divides prefixes that contain others. Each address is then in one prefix, which has the value of the longest original
     * one. The sets of nftables accept no others.
     *
     * @param <T> type of the values
     */
    static final class DisjointPrefixes<T> {
        private final NavigableMap<Prefix, T> table;
        private final Map<Prefix, T> found = new LinkedHashMap<>();

        private DisjointPrefixes(Map<Prefix, T> table) {
            this.table = new TreeMap<>(table);
        }

        static <T> Map<Prefix, T> of(Map<Prefix, T> table) {
            DisjointPrefixes<T> prefixes = new DisjointPrefixes<>(table);
            Prefix around = null;
            for (Map.Entry<Prefix, T> entry : prefixes.table.entrySet()) {
                if (around == null || !around.contains(entry.getKey().address())) {
                    around = entry.getKey();
                    prefixes.divide(around, entry.getValue());
                }
            }
            return prefixes.found;
        }

        private void divide(Prefix within, T outer) {
            T value = table.getOrDefault(within, outer);
            // Prefixes are ordered by address, then by length.
            Prefix next = table.higherKey(within);
            if (next == null || !within.contains(next.address())) {
                found.put(within, value);
                return;
            }
            int length = within.length() + 1;
            divide(new Prefix(within.address(), length), value);
            divide(new Prefix(withBit(within.address(), length), length), value);
        }

        /** Sets the last bit of a prefix of this length. */
        private static IpAddress withBit(IpAddress address, int length) {
            int behind = address.bits() - length;
            return behind >= Long.SIZE
                    ? new IpAddress(true, address.high() | 1L << (behind - Long.SIZE), address.low())
                    : new IpAddress(address.isV6(), address.high(), address.low() | 1L << behind);
        }
    }
}
