package io.meshd.library;

import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.runtime.EmbeddedDaemon;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.trust.policy.Party;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.SocketFactory;

/**
 * This program as a host of a mesh, without root or an interface. Thread-safe. Its sockets block, and suit virtual
 * threads. Peers reach only the ports that the program opens, as far as the policy allows.
 */
public final class MeshHost implements AutoCloseable {

    private final EmbeddedDaemon daemon;

    private MeshHost(EmbeddedDaemon daemon) {
        this.daemon = daemon;
    }

    /**
     * Starts the host, and first joins a mesh unless it is in one. So the same call serves each start.
     *
     * @param directory  keeps key, trust and configuration; created if missing
     * @param invitation the line of {@code meshd invite}, or the name of a file with it
     * @throws IOException if the host cannot join or start; the message says what to do
     */
    public static MeshHost join(Path directory, String invitation) throws IOException {
        if (invitation.isBlank()) {
            throw new IOException("the invitation is empty: `meshd invite` on an administrator prints one");
        }
        return new MeshHost(EmbeddedDaemon.start(directory, invitation));
    }

    /** Starts the host of a directory. In a new directory, this is a host without peers. */
    public static MeshHost open(Path directory) throws IOException {
        return new MeshHost(EmbeddedDaemon.start(directory, ""));
    }

    /** The name of this host. */
    public String name() {
        return daemon.snapshot().config().node().name();
    }

    /** The addresses of a name in the mesh; at least one. */
    public List<InetAddress> resolve(String host) throws IOException {
        return sockets().resolve(host);
    }

    /** Connects by TCP to a name or an address. */
    public Socket connect(String host, int port) throws IOException {
        return sockets().connect(host, port, Duration.ZERO);
    }

    /** For clients that make their own connections. */
    public SocketFactory socketFactory() {
        return new MeshSocketFactory(this);
    }

    /** Opens a TCP port in the mesh; any port for 0. */
    public ServerSocket listen(int port) throws IOException {
        return sockets().listen(port);
    }

    /** Opens a UDP port in the mesh; any port for 0. */
    public DatagramSocket datagrams(int port) throws IOException {
        return sockets().datagrams(port);
    }

    /** Who is at the other end of a socket of this mesh; see {@link #peer(InetAddress)}. */
    public Optional<MeshPeer> peer(Socket socket) {
        return Optional.ofNullable(socket.getInetAddress()).flatMap(this::peer);
    }

    /**
     * Who has this address now. Empty for a removed host, and for a machine behind a gateway, which must not get the
     * gateway's groups. The address proves something only if it comes from a socket of this mesh.
     */
    public Optional<MeshPeer> peer(InetAddress address) {
        Snapshot now = daemon.snapshot();
        IpAddress wanted = IpAddress.of(address);
        Party party = now.parties().members().stream()
                .filter(member -> member.addresses().stream().anyMatch(own -> own.contains(wanted))).findFirst()
                .orElse(null);
        PublicKey key = party == null ? null : party.key();
        if (party == null || key == null) {
            return now.trust().peers().stream().filter(peer -> now.config().addressesOf(peer).contains(wanted))
                    .findFirst().map(peer -> new MeshPeer(peer.name(), Set.of()));
        }
        TrustedPeer trusted = now.trust().peer(key);
        return Optional.of(
                new MeshPeer(trusted == null ? party.name() : trusted.name(), now.policy().policy().groupsOf(party)));
    }

    MeshSockets sockets() {
        return daemon.sockets();
    }

    /** Tells the peers, and ends all sockets and threads. The host stays a member. */
    @Override
    public void close() {
        daemon.close();
    }
}
