package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.dns.DefaultDnsQuery;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsOpCode;
import io.netty.handler.codec.dns.DnsQuery;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponse;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.handler.codec.dns.TcpDnsQueryEncoder;
import io.netty.handler.codec.dns.TcpDnsResponseDecoder;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ZoneAnswersTest {
    private static final MeshZone ZONE = MeshZoneTest.zone("mesh");

    private static DnsQuery query(String name, DnsRecordType type) {
        return new DefaultDnsQuery(1).addRecord(DnsSection.QUESTION, new DefaultDnsQuestion(name, type));
    }

    private static DnsResponse answer(DnsQuery query) {
        return answer(ZONE, query, false);
    }

    /** Netty's codecs write the query and read the answer. */
    private static DnsResponse answer(MeshZone zone, DnsQuery query, boolean overTcp) {
        EmbeddedChannel codec = new EmbeddedChannel(new TcpDnsQueryEncoder(), new TcpDnsResponseDecoder());
        codec.writeOutbound(query);
        ByteBuf message = codec.readOutbound();
        boolean _ = new MeshAnswers(() -> zone, _ -> false, new QueryForwarder()).answer(
                IpAddress.of(InetAddress.getLoopbackAddress()), ByteBufUtil.getBytes(message.skipBytes(Short.BYTES)),
                overTcp,
                answer -> codec.writeInbound(Unpooled.buffer().writeShort(answer.length).writeBytes(answer)));
        message.release();
        return codec.readInbound();
    }

    private static List<String> addresses(DnsResponse response) {
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < response.count(DnsSection.ANSWER); i++) {
            DnsRawRecord record = response.recordAt(DnsSection.ANSWER, i);
            byte[] address = new byte[record.content().readableBytes()];
            record.content().getBytes(record.content().readerIndex(), address);
            addresses.add(IpAddress.of(address).toString());
        }
        return addresses;
    }

    @ParameterizedTest
    @CsvSource({"beta.mesh., A, NoError, 1, 0", "beta.mesh., AAAA, NoError, 1, 0", "beta.mesh., ANY, NoError, 2, 0",
            "db.eu.mesh., AAAA, NoError, 0, 1", "beta.mesh., SRV, NoError, 0, 1", "beta.mesh., SOA, NoError, 0, 1",
            "mesh., SOA, NoError, 1, 0", "mesh., A, NoError, 0, 1", "gamma.mesh., A, NXDomain, 0, 1",
            "2.0.99.10.in-addr.arpa., PTR, NoError, 1, 0", "9.0.99.10.in-addr.arpa., PTR, NXDomain, 0, 1",
            "2.0.99.10.in-addr.arpa., A, NoError, 0, 1", "mesh., AXFR, Refused, 0, 0", "example.org., A, Refused, 0, 0",
            "1.0.0.127.in-addr.arpa., PTR, Refused, 0, 0", "., NS, Refused, 0, 0"})
    void answersByNameAndType(String name, String type, String code, int answers, int authority) {
        DnsResponse response = answer(query(name, DnsRecordType.valueOf(type)));

        assertThat(response.code().toString()).startsWith(code + "(");
        assertThat(response.count(DnsSection.ANSWER)).isEqualTo(answers);
        assertThat(response.count(DnsSection.AUTHORITY)).isEqualTo(authority);
        assertThat(response.isAuthoritativeAnswer()).isEqualTo(!code.equals("Refused"));
        assertThat(response.count(DnsSection.QUESTION)).isEqualTo(1);
        assertThat(response.count(DnsSection.ADDITIONAL)).isZero();
    }

    @Test
    void givesAddressesOfTheAskedFamily() {
        assertThat(addresses(answer(query("Beta.Mesh.", DnsRecordType.A)))).containsExactly("10.99.0.2");
        assertThat(addresses(answer(query("beta.mesh.", DnsRecordType.AAAA)))).containsExactly("fd99:6d67::2");
        assertThat(addresses(answer(query("beta.mesh.", DnsRecordType.ANY))))
                .containsExactly("10.99.0.2", "fd99:6d67::2");
    }

    @Test
    void refusesOtherClassesAndWhatIsNoQuestion() {
        DnsQuery chaos = new DefaultDnsQuery(1).addRecord(DnsSection.QUESTION,
                new DefaultDnsQuestion("beta.mesh.", DnsRecordType.A, DnsRecord.CLASS_CHAOS));
        DnsQuery two = query("beta.mesh.", DnsRecordType.A).addRecord(DnsSection.QUESTION,
                new DefaultDnsQuestion("beta.mesh.", DnsRecordType.A));

        assertThat(answer(chaos).code()).isEqualTo(DnsResponseCode.REFUSED);
        assertThat(answer(two).code()).isEqualTo(DnsResponseCode.FORMERR);
        assertThat(answer(new DefaultDnsQuery(1)).code()).isEqualTo(DnsResponseCode.FORMERR);
        assertThat(answer(new DefaultDnsQuery(1, DnsOpCode.UPDATE)).code()).isEqualTo(DnsResponseCode.NOTIMP);
    }

    @Test
    void whatDoesNotFitADatagramIsToBeFetchedByTcp() {
        List<IpAddress> many = IntStream.rangeClosed(1, 100)
                .mapToObj(i -> IpAddress.parse("fd99:6d67::" + i).orThrow()).toList();
        MeshZone zone = new MeshZone("mesh", new MeshZone.Host("alpha", many), List.of(), List.of());
        String name = "a".repeat(63) + ".alpha.mesh.";
        DnsQuery extended = query(name, DnsRecordType.AAAA).addRecord(DnsSection.ADDITIONAL,
                new DefaultDnsRawRecord("", DnsRecordType.OPT, 4096, 0, Unpooled.EMPTY_BUFFER));

        DnsResponse cut = answer(zone, query(name, DnsRecordType.AAAA), false);
        DnsResponse whole = answer(zone, extended, false);

        assertThat(cut.isTruncated()).isTrue();
        assertThat(cut.count(DnsSection.ANSWER)).isZero();
        assertThat(whole.isTruncated()).isFalse();
        assertThat(whole.count(DnsSection.ANSWER)).isEqualTo(16);
        assertThat(whole.count(DnsSection.ADDITIONAL)).isEqualTo(1);
        assertThat(answer(zone, query(name, DnsRecordType.AAAA), true).count(DnsSection.ANSWER)).isEqualTo(16);
    }
}
