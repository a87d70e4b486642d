package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;

/**
 * Computes the answer to a DNS query from the query and the zone.
 *
 * <p>Queries for other names are refused. Programs then ask the next name server (RFC 1035 section 7.2; glibc and musl
 * do).
 */
final class ZoneAnswers {
    /** No program tries more addresses of one host. */
    private static final int ADDRESSES_MAX = 16;

    private ZoneAnswers() {}

    static byte[] answer(MeshZone zone, RawQuery query, boolean overTcp) {
        MeshZone.Entry entry = zone.find(query.name());
        if (entry == null || query.dnsClass() != RawQuery.INTERNET) {
            return query.failure(RawAnswer.REFUSED);
        }
        RawAnswer answer = new RawAnswer(query, entry.exists() ? RawAnswer.NO_ERROR : RawAnswer.NXDOMAIN);
        entry.addresses().stream().filter(address -> query.asks(type(address))).limit(ADDRESSES_MAX)
                .forEach(address -> answer.add(type(address), RawAnswer.TTL_SECONDS, address.bytes()));
        if (entry.host() != null && query.asks(RawQuery.PTR)) {
            answer.add(RawQuery.PTR, RawAnswer.TTL_SECONDS, RawAnswer.name(entry.host()));
        }
        if (query.name().equalsIgnoreCase(entry.zone()) && query.asks(RawQuery.SOA)) {
            answer.add(RawQuery.SOA, RawAnswer.TTL_SECONDS, RawAnswer.startOfAuthority(entry.zone()));
        }
        return answer.of(entry.zone()).bytes(overTcp);
    }

    private static int type(IpAddress address) {
        return address.isV6() ? RawQuery.AAAA : RawQuery.A;
    }
}
