package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.IpAddress;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MeshAnswersTest {
    /** For tests that wait until a query times out. Longer than the wait before the next server is asked. */
    static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    private static final IpAddress OWN = address("10.99.1.1");
    private static final IpAddress NAS = address("10.99.1.2");
    private static final IpAddress PHONE = address("10.99.0.17");

    @AutoClose
    private final NameServer internet = server("192.0.2.1", "bank.example", "vpn.corp.example", "notcorp.example");
    @AutoClose
    private final NameServer office = server("192.0.2.2", "files.corp.example", "vpn.corp.example",
            "a.lab.corp.example");
    @AutoClose
    private final NameServer lab = server("192.0.2.3", "a.lab.corp.example");
    private volatile MeshZone zone = zone(
            Map.of("corp.example", List.of(office.at()), "lab.corp.example", List.of(lab.at())));
    /** No name server runs on the host itself. */
    private final QueryForwarder forwarder = new QueryForwarder(closed(), _ -> List.of(internet.at()));
    private final MeshAnswers answers = new MeshAnswers(() -> zone, PHONE::equals, forwarder);

    MeshAnswersTest() throws IOException {}

    /** Below the ports that the kernel hands out. */
    static InetSocketAddress closed() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 9);
    }

    private static IpAddress address(String text) {
        return IpAddress.parse(text).orThrow();
    }

    private static NameServer server(String address, String... names) throws IOException {
        return new NameServer(
                Stream.of(names).collect(Collectors.toMap(name -> "A " + name, _ -> address(address).bytes())));
    }

    private static MeshZone zone(Map<String, List<InetSocketAddress>> domains) {
        return new MeshZone("mesh", new MeshZone.Host("hq", List.of(OWN)), List.of(), List.of(),
                List.of(new MeshZone.Host("wiki", List.of(NAS))), new ForwardedDomains(domains, Set.of()));
    }

    private MeshAnswers withShortTimeout(InetSocketAddress local) {
        return new MeshAnswers(() -> zone, PHONE::equals,
                new QueryForwarder(local, _ -> List.of(internet.at()), SHORT_TIMEOUT));
    }

    /** Returns the address, or else the response code. */
    private static String ask(DnsServer.Answers server, IpAddress asker, String name) throws Exception {
        RawQuery query = NameServerCheck.question(name, RawQuery.A);
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        assertThat(server.serves(asker) && server.answer(asker, query.message().toArray(), false, reply::complete))
                .isTrue();
        byte[] answer = reply.get(20, TimeUnit.SECONDS);
        return query.codeOf(answer) == 0
                ? IpAddress.of(Arrays.copyOfRange(answer, answer.length - 4, answer.length)).toString()
                : "code " + query.codeOf(answer);
    }

    @ParameterizedTest
    @CsvSource({"Wiki.mesh, 10.99.1.2, 10.99.1.2", "nobody.mesh, code 3, code 3",
            "files.corp.example, 192.0.2.2, 192.0.2.2",
            "a.lab.corp.example, 192.0.2.3, 192.0.2.3", "nothing.corp.example, code 3, code 3",
            "notcorp.example, code 5, 192.0.2.1", "bank.example, code 5, 192.0.2.1"})
    void onlyDevicesGetOtherNames(String name, String program, String device) throws Exception {
        assertThat(ask(answers, OWN, name)).isEqualTo(program);
        assertThat(ask(answers, PHONE, name)).isEqualTo(device);
        assertThat(answers.serves(NAS)).isFalse();
        assertThat(internet.questions).isSubsetOf("A notcorp.example", "A bank.example");
    }

    @Test
    void devicesKeepTheInternetWhenNamesAreDisabled() throws Exception {
        zone = null;

        assertThat(ask(answers, PHONE, "bank.example")).isEqualTo("192.0.2.1");
        assertThat(ask(answers, PHONE, "wiki.mesh")).isEqualTo("code 3");
    }

    @Test
    void anExitNodeForwardsDomainsOnlyForMembers() throws Exception {
        ExitAnswers exit = new ExitAnswers(_ -> true, NAS::equals, () -> zone, forwarder);

        assertThat(ask(exit, NAS, "vpn.corp.example")).isEqualTo("192.0.2.2");
        assertThat(ask(exit, PHONE, "vpn.corp.example")).isEqualTo("192.0.2.1");
    }

    @Test
    @Tag("slow")
    void aDomainThatLeadsBackFailsAlone() throws Exception {
        MeshAnswers host = withShortTimeout(closed());
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try (DnsServer server = LoopbackServer.start(loop,
                host)) {
            zone = zone(Map.of("loop.example", List.of(server.address()), "corp.example", List.of(office.at())));

            assertThat(ask(host, PHONE, "a.loop.example")).isEqualTo("code 2");
            assertThat(ask(host, PHONE, "files.corp.example")).isEqualTo("192.0.2.2");
            assertThat(NameServerCheck.forwards(server.address(), "corp.example")).isTrue();
            assertThat(NameServerCheck.forwards(internet.at(), "corp.example")).isFalse();
        } finally {
            var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2000);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {RawAnswer.REFUSED, RawAnswer.SERVFAIL, RawAnswer.NXDOMAIN})
    void aRefusalOfTheHostsOwnServerOrOfTheFirstOneIsFinal(int code) throws Exception {
        try (NameServer filter = new NameServer(Map.of(), code)) {
            for (QueryForwarder filtered : List.of(new QueryForwarder(filter.at(), _ -> List.of(internet.at())),
                    new QueryForwarder(closed(), _ -> List.of(filter.at(), internet.at())))) {
                assertThat(ask(new MeshAnswers(() -> zone, PHONE::equals, filtered), PHONE, "bank.example"))
                        .isEqualTo("code " + code);
            }
        }
        assertThat(internet.questions).isEmpty();
    }

    @Test
    void theHostsResolverFiltersForOthersAndTellsStrangersNoForwardedDomain() throws Exception {
        try (NameServer resolver = new NameServer(Map.of("A files.corp.example", NAS.bytes()), RawAnswer.NXDOMAIN)) {
            QueryForwarder home = new QueryForwarder(closed(), _ -> List.of(resolver.at()),
                    _ -> List.of(internet.at()), Upstreams.PATIENCE);
            ExitAnswers exit = new ExitAnswers(_ -> true, _ -> false, () -> zone, home);

            assertThat(ask(new MeshAnswers(() -> zone, PHONE::equals, home), PHONE, "bank.example"))
                    .isEqualTo("code 3");
            assertThat(ask(exit, NAS, "bank.example")).isEqualTo("code 3");
            assertThat(internet.questions).isEmpty();

            String _ = ask(exit, NAS, "files.corp.example");
            assertThat(resolver.questions).hasSize(2);
            assertThat(internet.questions).hasSize(1);
        }
    }

    @Test
    void noticesThatTheHostsOwnServerRefusesAllNames() throws Exception {
        try (NameServer own = new NameServer(Map.of("A nas.example", NAS.bytes()), RawAnswer.REFUSED)) {
            QueryForwarder home = new QueryForwarder(own.at(), _ -> List.of(internet.at()));
            MeshAnswers host = new MeshAnswers(() -> zone, PHONE::equals, home);
            for (int i = 0; i < QueryForwarder.FAILURES_MAX; i++) {
                assertThat(home.failsDevices()).isFalse();
                String _ = ask(host, PHONE, "bank.example");
            }
            assertThat(home.failsDevices()).isTrue();

            String _ = ask(host, PHONE, "nas.example");
            assertThat(home.failsDevices()).isFalse();
        }
        for (int i = 0; i < QueryForwarder.FAILURES_MAX; i++) {
            String _ = ask(answers, PHONE, "bank.example");
        }
        assertThat(forwarder.failsDevices()).as("on a host without a name server").isFalse();
    }

    @Test
    @Tag("slow")
    void aSilentServerIsAskedLastAndTheHostsOwnIsNeverPassedOver() throws Exception {
        try (DatagramSocket off = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            InetSocketAddress at = (InetSocketAddress) off.getLocalSocketAddress();
            zone = zone(Map.of("corp.example", List.of(at, office.at())));
            assertThat(ask(answers, OWN, "files.corp.example")).isEqualTo("192.0.2.2");
            assertThat(ask(answers, OWN, "vpn.corp.example")).isEqualTo("192.0.2.2");

            assertThat(forwarder.isSilent(at)).isTrue();
            assertThat(forwarder.isSilent(office.at())).isFalse();
            off.setSoTimeout(100);
            DatagramPacket packet = new DatagramPacket(new byte[512], 512);
            assertThatThrownBy(() -> {
                while (true) {
                    off.receive(packet);
                    assertThat(packet.getData()).asString(StandardCharsets.ISO_8859_1).contains("files");
                }
            }).isInstanceOf(SocketTimeoutException.class);
            assertThat(ask(withShortTimeout(at), PHONE, "bank.example")).isEqualTo("code 2");
            assertThat(internet.questions).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"_dns.resolver.arpa, false, false", "a.onion, false, false", "a.other.mesh, false, false",
            "wpad, true, true", "nas.home.arpa, true, true", "printer.local, true, true",
            "7.1.168.192.in-addr.arpa, true, false"})
    void specialZonesReachAtMostServersOfTheSite(String name, boolean ofDevice, boolean ofPeer) throws Exception {
        try (NameServer router = new NameServer(Map.of("A " + name, NAS.bytes()))) {
            QueryForwarder home = new QueryForwarder(closed(), _ -> List.of(router.at()));

            String _ = ask(new MeshAnswers(() -> zone, PHONE::equals, home), PHONE, name);
            assertThat(router.questions).hasSize(ofDevice ? 1 : 0);
            router.questions.clear();
            String _ = ask(new ExitAnswers(_ -> true, _ -> true, () -> zone, home), NAS, name);
            assertThat(router.questions).hasSize(ofPeer ? 1 : 0);
        }
        assertThat(LocalNames.isOfSite(new InetSocketAddress("192.0.2.53", 53))).isFalse();
    }
}
