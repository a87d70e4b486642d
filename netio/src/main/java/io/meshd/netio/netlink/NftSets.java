package io.meshd.netio.netlink;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads sets, counters and the number of rules of nftables, and whether any rule has changed, by netlink
 * (linux/netfilter/nfnetlink.h, nf_tables.h). This costs much less than to run the program nft. One thread at a time.
 */
public final class NftSets implements AutoCloseable {
    /** NETLINK_NETFILTER. */
    private static final int PROTOCOL = 12;
    private static final int SUBSYSTEM = 10 << Byte.SIZE;
    private static final int NEW_TABLE = SUBSYSTEM;
    private static final int GET_TABLE = SUBSYSTEM | 1;
    private static final int NEW_RULE = SUBSYSTEM | 6;
    private static final int GET_RULE = SUBSYSTEM | 7;
    private static final int NEW_ELEMENTS = SUBSYSTEM | 12;
    private static final int GET_ELEMENTS = SUBSYSTEM | 13;
    private static final int GET_GENERATION = SUBSYSTEM | 16;
    private static final int GENERATION = 1;
    private static final int NEW_OBJECT = SUBSYSTEM | 18;
    private static final int GET_OBJECT = SUBSYSTEM | 19;
    private static final int OBJECT_NAME = 2;
    private static final int OBJECT_DATA = 4;
    private static final int COUNTER_PACKETS = 2;
    /** The numbers NFPROTO_*. */
    private static final Map<String, Integer> FAMILIES = Map.of("inet", 1, "ip", 2, "netdev", 5, "ip6", 10);
    private static final int HEADER = 4;
    private static final int TABLE = 1;
    private static final int SET = 2;
    private static final int ELEMENTS = 3;

    private final Netlink netlink;

    private NftSets(Netlink netlink) {
        this.netlink = netlink;
    }

    public static NftSets open() throws IOException {
        return new NftSets(Netlink.open(PROTOCOL));
    }

    /** Whether a set exists and has an element that has not timed out. */
    public boolean hasElements(String family, String table, String set) throws IOException {
        try {
            return netlink.dump("read the set " + set + " of the nftables table " + table, GET_ELEMENTS,
                    request -> about(request, family, table).attribute(SET, set),
                    NEW_ELEMENTS, NftSets::elements).contains(true);
        } catch (NetlinkException e) {
            if (e.isMissing()) {
                return false;
            }
            throw e;
        }
    }

    /** The number of rules in all chains of a table. */
    public int rules(String family, String table) throws IOException {
        return netlink.dump("read the rules of the nftables table " + table, GET_RULE,
                request -> about(request, family, table), NEW_RULE, NftSets::tableName).size();
    }

    /** The names of the tables of all families. */
    public Set<String> tables() throws IOException {
        return Set.copyOf(netlink.dump("read the nftables tables", GET_TABLE, request -> request.u8(0).u8(0).u16(0),
                NEW_TABLE, NftSets::tableName));
    }

    private static @Nullable String tableName(NetlinkMessage message) {
        if (message.bodyLength() >= HEADER) {
            NetlinkMessage.Attributes attributes = message.attributes(HEADER);
            while (attributes.next()) {
                if (attributes.type() == TABLE) {
                    return attributes.text();
                }
            }
        }
        return null;
    }

    /** Returns the packets that each named counter of a table of the family inet has seen. */
    public Map<String, Long> counters(String table) throws IOException {
        Map<String, Long> counters = new HashMap<>();
        netlink.dump("read the counters of the nftables table " + table, GET_OBJECT,
                request -> about(request, "inet", table), NEW_OBJECT, NftSets::counter)
                .forEach(counter -> counters.put(counter.getKey(), counter.getValue()));
        return counters;
    }

    private static NetlinkRequest about(NetlinkRequest request, String family, String table) {
        return request.u8(Objects.requireNonNull(FAMILIES.get(family))).u8(0).u16(0).attribute(TABLE, table);
    }

    /** The name and the packets of a counter; null if the message has none. */
    private static Map.@Nullable Entry<String, Long> counter(NetlinkMessage message) {
        if (message.bodyLength() < HEADER) {
            return null;
        }
        String name = "";
        NetlinkMessage.Attributes attributes = message.attributes(HEADER);
        while (attributes.next()) {
            name = attributes.type() == OBJECT_NAME ? attributes.text() : name;
            NetlinkMessage.Attributes values = attributes.nested(0);
            while (attributes.type() == OBJECT_DATA && values.next()) {
                if (values.type() == COUNTER_PACKETS && values.length() == Long.BYTES) {
                    return Map.entry(name, ByteBuffer.wrap(values.bytes()).getLong());
                }
            }
        }
        return null;
    }

    /** A number that is another one after each change of any rule; 0 if the kernel does not tell it. */
    public int generation() throws IOException {
        NetlinkMessage answer = netlink.get("read the generation of the nftables rules", GET_GENERATION,
                request -> request.u8(0).u8(0).u16(0));
        if (answer.bodyLength() >= HEADER) {
            NetlinkMessage.Attributes attributes = answer.attributes(HEADER);
            while (attributes.next()) {
                if (attributes.type() == GENERATION) {
                    return attributes.number(0);
                }
            }
        }
        return 0;
    }

    /** Whether the message has an element; null if it is malformed. */
    static @Nullable Boolean elements(NetlinkMessage message) {
        if (message.bodyLength() < HEADER) {
            return null;
        }
        NetlinkMessage.Attributes attributes = message.attributes(HEADER);
        while (attributes.next()) {
            if (attributes.type() == ELEMENTS && attributes.nested(0).next()) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        netlink.close();
    }
}
