package io.meshd.daemon.host.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.runtime.FreePort;
import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.HostsFile;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.netio.host.Firewall;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MeshNamesTest {
    private static final IpAddress OWN = IpAddress.parse("127.0.0.1").orThrow();
    private static final MeshZone ZONE = new MeshZone("mesh", new MeshZone.Host("alpha", List.of(OWN)), List.of(),
            List.of());

    private final EventLog log = new EventLog();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final List<String> commands = new CopyOnWriteArrayList<>();
    private final Path hosts;
    private final ResolverRegistration resolver;
    private final CountDownLatch asked = new CountDownLatch(1);
    private ResolverProgram program = ResolverProgram.RESOLVED;
    private boolean canRedirect;
    private String rules = "";

    MeshNamesTest(@TempDir Path folder) throws IOException {
        this.hosts = Files.writeString(folder.resolve("hosts"), "");
        this.resolver = new ResolverRegistration(() -> {
            asked.countDown();
            return program;
        }, (command, _) -> {
            commands.add(String.join(" ", command));
            return "";
        }, new HostsEntries(new HostsFile(hosts), null, false));
    }

    private MeshNames names(int port) {
        return new MeshNames(log, new Faults(log), loop, resolver, own -> own, "mesh0", () -> 7,
                new Firewall(text -> {
                    rules += text;
                    return canRedirect ? "" : "nft cannot be run";
                }, _ -> false), port);
    }

    @AfterEach
    void end() {
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2000);
    }

    private static boolean isOpen(String host, int port) {
        try (Socket _ = new Socket(host, port)) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /** Many name servers do not try again if their port is taken. */
    @Test
    void otherNameServersHaveTheirPort() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
                MeshNames names = names(other.getLocalPort())) {
            names.answer(ZONE);
            names.turn();

            assertThat(log.warnings()).isEmpty();
            assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isTrue();
            assertThat(commands).contains("resolvectl dns 7 127.0.0.1:" + DnsServer.OWN_PORT);
        }
        assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isFalse();
    }

    @Test
    void hostsFileFollowsAChangeAtOnce() throws Exception {
        program = ResolverProgram.FILES;
        canRedirect = true;
        IpAddress other = IpAddress.parse("10.99.0.2").orThrow();
        try (MeshNames names = names(1)) {
            names.answer(new MeshZone("mesh", new MeshZone.Host("alpha", List.of(OWN)),
                    List.of(new MeshZone.Host("beta", List.of(other))), List.of()));
            names.lookAgain(Set.of());

            assertThat(asked.await(10, TimeUnit.SECONDS)).isTrue();
            // Waits until the present turn is over.
            names.turn();
            assertThat(hosts).content().contains("10.99.0.2 beta.mesh");
        }
    }

    @Test
    void portIsFreeWhileQueriesAreRedirected() throws IOException {
        canRedirect = true;
        int port = FreePort.find();
        try (MeshNames names = names(port)) {
            names.answer(ZONE);
            names.turn();

            assertThat(isOpen("127.0.0.1", port)).isFalse();
            assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isTrue();
            assertThat(rules).contains("ip daddr 127.0.0.1 udp dport 53 udp dport set " + DnsServer.REDIRECTED_PORT);

            names.answer(null);
            names.turn();

            assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isFalse();
            assertThat(commands).last().isEqualTo("resolvectl revert 7");
        }
    }
}
