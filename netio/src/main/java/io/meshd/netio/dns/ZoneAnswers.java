package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CodecException;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DefaultDnsResponse;
import io.netty.handler.codec.dns.DnsOpCode;
import io.netty.handler.codec.dns.DnsQuery;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponse;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.handler.codec.dns.TcpDnsQueryDecoder;
import io.netty.handler.codec.dns.TcpDnsResponseEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes the answer to a DNS query from the query and the zone.
 *
 * <p>Queries for other names are refused. Programs then ask the next name server (RFC 1035 section 7.2; glibc and musl
 * do).
 */
final class ZoneAnswers {
    /** Fits on every path: 1280 bytes (RFC 8200 section 5) without the headers of IPv6 and UDP. */
    static final int DATAGRAM_BYTES = 1232;
    /** The limit for clients that do not state one (RFC 1035 section 4.2.1). */
    private static final int PLAIN_BYTES = 512;
    /** Short, so that changes of trust are visible soon. A new query on the same host costs nothing. */
    private static final int TTL_SECONDS = 5;
    /** No program tries more addresses of one host. */
    private static final int ADDRESSES_MAX = 16;
    private static final int HEADER_BYTES = 12;
    /** A question has type and class. A record also has a time to live and a length. */
    private static final int QUESTION_BYTES = 4;
    private static final int RECORD_BYTES = 10;
    /** Transfers of whole zones (RFC 5936, RFC 1995). */
    private static final int IXFR = 251;
    private static final int AXFR = 252;

    private ZoneAnswers() {}

    /** Returns the answer to a message; null if that is no query. */
    static byte @Nullable [] answer(MeshZone zone, byte[] message, boolean overTcp) {
        // Netty offers its codecs only as handlers. Those for TCP have the length before each message.
        EmbeddedChannel codec = new EmbeddedChannel(new TcpDnsQueryDecoder(), new TcpDnsResponseEncoder());
        try {
            codec.writeInbound(Unpooled.buffer().writeShort(message.length).writeBytes(message));
            DnsQuery query = (DnsQuery) codec.inboundMessages().element();
            DnsResponse response = new DefaultDnsResponse(query.id(), query.opCode());
            codec.writeOutbound(overTcp ? fill(zone, query, response) : toDatagram(zone, query, response));
            return ByteBufUtil.getBytes(((ByteBuf) codec.outboundMessages().element()).skipBytes(Short.BYTES));
        } catch (CodecException _) {
            return null;
        } finally {
            codec.finishAndReleaseAll();
        }
    }

    /**
     * Fills in the answer to a query in a datagram. If it is too long, it is marked as truncated, and the client asks
     * again by TCP.
     */
    static <R extends DnsResponse> R toDatagram(MeshZone zone, DnsQuery query, R response) {
        DnsRecord options = options(query);
        // The class field contains the size that the sender can receive (RFC 6891 section 6.1.2).
        int size = options == null
                ? PLAIN_BYTES
                : Math.clamp(options.dnsClass(), PLAIN_BYTES, DATAGRAM_BYTES);
        fill(zone, query, response);
        if (size(response) > size) {
            response.clear(DnsSection.ANSWER);
            response.clear(DnsSection.AUTHORITY);
            response.setTruncated(true);
        }
        return response;
    }

    /** Fills in the answer to a query. */
    static <R extends DnsResponse> R fill(MeshZone zone, DnsQuery query, R response) {
        response.setRecursionDesired(query.isRecursionDesired());
        // Otherwise `host` and `nslookup` do not believe an answer, and ask the next server.
        response.setRecursionAvailable(true);
        response.setCode(code(zone, query, response));
        if (options(query) != null) {
            response.addRecord(DnsSection.ADDITIONAL,
                    new DefaultDnsRawRecord("", DnsRecordType.OPT, DATAGRAM_BYTES, 0, Unpooled.EMPTY_BUFFER));
        }
        return response;
    }

    private static @Nullable DnsRecord options(DnsQuery query) {
        for (int i = 0; i < query.count(DnsSection.ADDITIONAL); i++) {
            DnsRecord record = query.recordAt(DnsSection.ADDITIONAL, i);
            if (record.type().equals(DnsRecordType.OPT)) {
                return record;
            }
        }
        return null;
    }

    private static DnsResponseCode code(MeshZone zone, DnsQuery query, DnsResponse response) {
        if (!query.opCode().equals(DnsOpCode.QUERY)) {
            return DnsResponseCode.NOTIMP;
        }
        if (query.count(DnsSection.QUESTION) != 1) {
            return DnsResponseCode.FORMERR;
        }
        DnsQuestion question = query.recordAt(DnsSection.QUESTION);
        response.addRecord(DnsSection.QUESTION, question);
        int type = question.type().intValue();
        MeshZone.Entry entry = zone.find(withoutPoint(question.name()));
        if (entry == null || question.dnsClass() != DnsRecord.CLASS_IN || type == AXFR || type == IXFR) {
            return DnsResponseCode.REFUSED;
        }
        response.setAuthoritativeAnswer(true);
        List<DnsRecord> records = records(question, entry);
        records.forEach(record -> response.addRecord(DnsSection.ANSWER, record));
        if (records.isEmpty()) {
            // Tells the client how long to cache that there is no record (RFC 2308 section 3).
            response.addRecord(DnsSection.AUTHORITY, startOfAuthority(entry.zone()));
        }
        return entry.exists() ? DnsResponseCode.NOERROR : DnsResponseCode.NXDOMAIN;
    }

    private static String withoutPoint(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    private static List<DnsRecord> records(DnsQuestion question, MeshZone.Entry entry) {
        List<DnsRecord> records = new ArrayList<>();
        for (IpAddress address : entry.addresses()) {
            DnsRecordType type = address.isV6() ? DnsRecordType.AAAA : DnsRecordType.A;
            if (asks(question, type) && records.size() < ADDRESSES_MAX) {
                records.add(record(question.name(), type, Unpooled.wrappedBuffer(address.bytes())));
            }
        }
        if (entry.host() != null && asks(question, DnsRecordType.PTR)) {
            records.add(record(question.name(), DnsRecordType.PTR, name(Unpooled.buffer(), entry.host())));
        }
        if (withoutPoint(question.name()).equalsIgnoreCase(entry.zone()) && asks(question, DnsRecordType.SOA)) {
            records.add(startOfAuthority(entry.zone()));
        }
        return records;
    }

    private static boolean asks(DnsQuestion question, DnsRecordType type) {
        return question.type().equals(type) || question.type().equals(DnsRecordType.ANY);
    }

    /** RFC 1035 section 3.3.13. There are no other servers, so only the last number has a meaning. */
    private static DnsRecord startOfAuthority(String zone) {
        ByteBuf data = name(name(Unpooled.buffer(), zone), "hostmaster." + zone);
        for (int number : new int[]{1, TTL_SECONDS, TTL_SECONDS, TTL_SECONDS, TTL_SECONDS}) {
            data.writeInt(number);
        }
        return record(zone, DnsRecordType.SOA, data);
    }

    private static DnsRecord record(String name, DnsRecordType type, ByteBuf data) {
        return new DefaultDnsRawRecord(name, type, TTL_SECONDS, data);
    }

    /** RFC 1035 section 3.1. */
    private static ByteBuf name(ByteBuf data, String name) {
        for (String label : name.split("\\.", -1)) {
            data.writeByte(label.length()).writeCharSequence(label, StandardCharsets.US_ASCII);
        }
        return data.writeByte(0);
    }

    /** Returns an upper limit of the size in bytes. A name takes one byte more than it has characters. */
    private static int size(DnsResponse response) {
        int size = HEADER_BYTES;
        for (DnsSection section : DnsSection.values()) {
            for (int i = 0; i < response.count(section); i++) {
                DnsRecord record = response.recordAt(section, i);
                size += record.name().length() + 1
                        + (record instanceof DefaultDnsRawRecord raw
                                ? RECORD_BYTES + raw.content().readableBytes()
                                : QUESTION_BYTES);
            }
        }
        return size;
    }
}
