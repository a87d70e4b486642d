package io.meshd.daemon.host.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.core.HostMachine;
import io.meshd.daemon.model.LinuxModel;
import io.meshd.daemon.runtime.FreePort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.HostsFile;
import io.meshd.netio.dns.MeshAnswers;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.QueryForwarder;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.netio.host.ModelNftables;
import io.meshd.netio.host.Nftables;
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
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With real sockets; {@link DnsStoriesTest} has a model of them. */
final class MeshNamesTest {
    private static final IpAddress OWN = IpAddress.parse("127.0.0.1").orThrow();
    private static final MeshZone ZONE = new MeshZone("mesh", new MeshZone.Host("alpha", List.of(OWN)), List.of(),
            List.of());

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final List<String> commands = new CopyOnWriteArrayList<>();
    private final Path hosts;
    private final ResolverRegistration resolver;
    private ResolverProgram program = ResolverProgram.RESOLVED;
    private boolean canRedirect;
    private String rules = "";

    MeshNamesTest(@TempDir Path folder) throws IOException {
        this.hosts = Files.writeString(folder.resolve("hosts"), "");
        this.resolver = new ResolverRegistration(() -> program, (command, _) -> {
            commands.add(String.join(" ", command));
            return "";
        }, new HostsEntries(new HostsFile(hosts), null, false));
    }

    private Names names(int port) {
        Nftables nftables = new ModelNftables() {
            @Override
            public String load(String text) {
                rules += text;
                return canRedirect ? super.load(text) : "nft cannot be run";
            }
        };
        QueryForwarder forwarder = new QueryForwarder();
        LinuxModel host = new LinuxModel(1);
        return new Names(new MeshNames(host, nftables, host.new Tun() {
            @Override
            public int index() {
                return 7;
            }
        }, resolver,
                new DnsListeners(DnsListeners.Sockets.on(loop), new MeshAnswers(() -> ZONE, _ -> false, forwarder)),
                forwarder, port));
    }

    private record Names(MeshNames machine) implements AutoCloseable {
        void announce(@Nullable MeshZone zone) {
            machine.want(zone, NameService.NONE);
            assertThat(machine.step(0)).isEqualTo(HostMachine.Result.DONE);
        }

        @Override
        public void close() {
            machine.stop();
        }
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
                Names names = names(other.getLocalPort())) {
            names.announce(ZONE);

            assertThat(names.machine.warnings()).isEmpty();
            assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isTrue();
            assertThat(commands).contains("resolvectl dns 7 127.0.0.1:" + DnsServer.OWN_PORT);
        }
        assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isFalse();
    }

    @Test
    void hostsFileFollowsAChangeAtOnce() throws IOException {
        program = ResolverProgram.FILES;
        canRedirect = true;
        IpAddress other = IpAddress.parse("10.99.0.2").orThrow();
        try (Names names = names(1)) {
            names.announce(new MeshZone("mesh", new MeshZone.Host("alpha", List.of(OWN)),
                    List.of(new MeshZone.Host("beta", List.of(other))), List.of()));

            assertThat(hosts).content().contains("10.99.0.2 beta.mesh");
        }
    }

    @Test
    void portIsFreeWhileQueriesAreRedirected() throws IOException {
        canRedirect = true;
        int port = FreePort.find();
        try (Names names = names(port)) {
            names.announce(ZONE);

            assertThat(isOpen("127.0.0.1", port)).isFalse();
            assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isTrue();
            assertThat(rules).contains("ip daddr 127.0.0.1 udp dport 53 udp dport set " + DnsServer.REDIRECTED_PORT);

            names.announce(null);

            assertThat(isOpen("127.0.0.1", DnsServer.OWN_PORT)).isFalse();
            assertThat(commands).last().isEqualTo("resolvectl revert 7");
        }
    }
}
