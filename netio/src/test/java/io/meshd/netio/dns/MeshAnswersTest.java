package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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

final class MeshAnswersTest {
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
    private final MeshAnswers answers = new MeshAnswers(() -> zone, PHONE::equals, () -> List.of(internet.at()));

    MeshAnswersTest() throws IOException {}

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
        ExitAnswers exit = new ExitAnswers(_ -> true, NAS::equals, () -> zone, () -> List.of(internet.at()));

        assertThat(ask(exit, NAS, "vpn.corp.example")).isEqualTo("192.0.2.2");
        assertThat(ask(exit, PHONE, "vpn.corp.example")).isEqualTo("192.0.2.1");
    }

    @Test
    @Tag("slow")
    void aDomainThatLeadsBackFailsAlone() throws Exception {
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try (DnsServer server = DnsServer.start(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), loop,
                answers)) {
            zone = zone(Map.of("loop.example", List.of(server.address()), "corp.example", List.of(office.at())));

            assertThat(ask(answers, PHONE, "a.loop.example")).isEqualTo("code 2");
            assertThat(ask(answers, PHONE, "files.corp.example")).isEqualTo("192.0.2.2");
            assertThat(NameServerCheck.forwards(server.address(), "corp.example")).isTrue();
            assertThat(NameServerCheck.forwards(internet.at(), "corp.example")).isFalse();
        } finally {
            var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2000);
        }
    }
}
