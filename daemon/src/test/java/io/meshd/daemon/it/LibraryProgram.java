package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.library.MeshHost;
import io.meshd.library.MeshPeer;
import io.meshd.library.MeshPort;
import io.meshd.library.MeshProxy;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.spi.InetAddressResolverProvider;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.Security;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.logging.Logger;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** A program with three hosts, which {@link LibraryIT} runs in a JVM of its own. Its argument is a directory. */
final class LibraryProgram {

    private static final byte[] BYTES = {1, 2, 3};
    private static final int PATIENCE_MILLIS = 20_000;

    private LibraryProgram() {}

    static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[0]);
        Scheduler own = Schedulers.fromExecutor(Runnable::run);
        Schedulers.setFactory(new Schedulers.Factory() {
            @Override
            public Scheduler newSingle(ThreadFactory threads) {
                return own;
            }
        });
        List<Object> before = globals();
        assertThatThrownBy(() -> MeshHost.join(folder.resolve("beta"), "meshd://broken"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("damaged");
        try (MeshHost alpha = MeshHost.open(folder.resolve("alpha"))) {
            assertThatThrownBy(() -> MeshHost.open(folder.resolve("alpha"))).hasMessageContaining("is in use");
            String token = invite(folder, "beta");
            ServerSocket forgotten;
            try (MeshHost beta = MeshHost.join(folder.resolve("beta"), token);
                    MeshHost gamma = MeshHost.join(folder.resolve("gamma"), invite(folder, "gamma"))) {
                exchange(gamma, beta);
                exchangeOnNio(gamma, beta);
                forgotten = beta.listen(1);
                assertThat(beta.peer(InetAddress.getLoopbackAddress())).isEmpty();
                assertThat(SystemCommands.run(List.of("ss", "-Hltn")).orThrow().out().lines())
                        .as("the control port of each host, and no proxy").hasSize(3)
                        .allMatch(line -> line.contains("127.0.0.1"));
            }
            assertThatThrownBy(forgotten::accept).isInstanceOf(SocketException.class);
            try (MeshHost again = MeshHost.join(Path.of("").toAbsolutePath().relativize(folder.resolve("beta")),
                    null)) {
                exchange(again, alpha);
            }
            assertThat(globals()).isEqualTo(before);
        }
        assertThat(Schedulers.newSingle("own")).isSameAs(own);
        assertThat(ServiceLoader.load(InetAddressResolverProvider.class)).isEmpty();
        assertThat(Thread.getAllStackTraces().keySet()).filteredOn(thread -> thread.getThreadGroup() != null
                && Thread.currentThread().getThreadGroup().parentOf(thread.getThreadGroup()))
                .containsExactly(Thread.currentThread());
    }

    private static List<Object> globals() {
        Map<Object, Object> properties = new HashMap<>(System.getProperties());
        // The JDK sets it at the first use.
        properties.remove("user.timezone");
        Logger root = Logger.getLogger("");
        return List.of(properties, List.of(root.getHandlers()), root.getLevel(), List.of(Security.getProviders()),
                Optional.ofNullable(Thread.getDefaultUncaughtExceptionHandler()));
    }

    private static String invite(Path folder, String name) {
        return SystemCommands.run(List.of(System.getProperty("meshd.launcher"), "--home",
                folder.resolve("alpha").toString(), "invite", "--name", name, "--group", "apps")).orThrow().out();
    }

    private static void exchange(MeshHost from, MeshHost to) throws IOException {
        MeshPeer sender = new MeshPeer(from.name(), Set.of("apps"));
        try (ServerSocket server = to.listen(0);
                Socket client = from.socketFactory().createSocket(to.name(), server.getLocalPort());
                Socket accepted = server.accept()) {
            client.getOutputStream().write(BYTES);
            client.shutdownOutput();
            assertThat(accepted.getInputStream().readAllBytes()).isEqualTo(BYTES);
            assertThat(to.peer(accepted)).contains(sender);
            assertThat(to.peer(new Socket() {
                @Override
                public SocketAddress getRemoteSocketAddress() {
                    return new InetSocketAddress(getInetAddress(), 1);
                }

                @Override
                public InetAddress getInetAddress() {
                    return accepted.getInetAddress();
                }
            })).as("a machine of the LAN that has a member's address").isEmpty();
        }
        try (DatagramSocket server = to.datagrams(7); DatagramSocket client = from.datagrams(0)) {
            client.send(new DatagramPacket(BYTES, BYTES.length, from.resolve(to.name()).getFirst(), 7));
            DatagramPacket packet = new DatagramPacket(new byte[BYTES.length], BYTES.length);
            server.setSoTimeout(PATIENCE_MILLIS);
            server.receive(packet);
            assertThat(packet.getData()).isEqualTo(BYTES);
            assertThat(to.peer(packet.getAddress())).contains(sender);
        }
    }

    private static void exchangeOnNio(MeshHost from, MeshHost to) throws IOException {
        try (ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
                MeshPort exposed = to.expose(0, (InetSocketAddress) server.getLocalAddress());
                MeshPort forwarded = from.forward(to.name(), exposed.number());
                MeshProxy proxy = from.proxy();
                Socket proxied = new Socket(new Proxy(Proxy.Type.SOCKS, proxy.address()));
                Socket _ = new Socket("127.0.0.1", forwarded.number())) {
            proxied.connect(InetSocketAddress.createUnresolved(to.name(), exposed.number()));
            for (int i = 0; i < 2; i++) {
                try (SocketChannel accepted = server.accept()) {
                    assertThat(to.peer(accepted.socket())).map(MeshPeer::name).contains(from.name());
                }
            }
            try (SocketChannel local = SocketChannel.open(server.getLocalAddress())) {
                assertThat(to.peer((InetSocketAddress) local.getLocalAddress())).isEmpty();
            }
        }
        assertThatThrownBy(() -> from.connect(to.name(), 9)).isInstanceOf(ConnectException.class)
                .hasMessageContaining("nothing listens at port 9");
    }
}
