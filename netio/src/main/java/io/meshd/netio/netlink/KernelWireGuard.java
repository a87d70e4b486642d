package io.meshd.netio.netlink;

import io.meshd.identity.Prefix;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.TunnelKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.netio.Errno;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates and configures an interface of the kernel's WireGuard by generic netlink (linux/wireguard.h,
 * linux/genetlink.h). The interface remains after the process ends, until it is removed.
 */
public final class KernelWireGuard implements WireGuardLink {
    private static final String KIND = "wireguard";
    /** NETLINK_GENERIC. */
    private static final int PROTOCOL = 16;
    private static final int NESTED = 0x8000;
    private static final int GENERIC_HEADER = 4;
    private static final int VERSION = 1;

    private static final int CONTROLLER = 0x10;
    private static final int GET_FAMILY = 3;
    private static final int FAMILY_ID = 1;
    private static final int FAMILY_NAME = 2;

    private static final int GET_DEVICE = 0;
    /** The longest name of an interface has 15 characters. */
    private static final int NAME_BESIDE_MAX = 14;
    private static final int SET_DEVICE = 1;
    private static final int DEVICE_INDEX = 1;
    private static final int DEVICE_PRIVATE_KEY = 3;
    private static final int DEVICE_LISTEN_PORT = 6;
    private static final int DEVICE_MARK = 7;
    private static final int DEVICE_PEERS = 8;

    private static final int PEER_KEY = 1;
    private static final int PEER_PRESHARED_KEY = 2;
    private static final int PEER_FLAGS = 3;
    private static final int PEER_ENDPOINT = 4;
    private static final int PEER_KEEPALIVE = 5;
    private static final int PEER_RX_BYTES = 7;
    private static final int PEER_TX_BYTES = 8;
    private static final int PEER_ALLOWED = 9;
    private static final int REMOVE = 1;
    private static final int REPLACE_ALLOWED = 2;
    /** Changes the peer only if the kernel has it. */
    private static final int UPDATE = 4;

    private static final int ALLOWED_FAMILY = 1;
    private static final int ALLOWED_ADDRESS = 2;
    private static final int ALLOWED_LENGTH = 3;

    private final Netlink links;
    private final Netlink generic;
    private final int family;
    private final String name;
    private final int index;

    private KernelWireGuard(Netlink links, Netlink generic, int family, String name, int index) {
        this.links = links;
        this.generic = generic;
        this.family = family;
        this.name = name;
        this.index = index;
    }

    /** The name of the kernel's WireGuard interface that belongs to the mesh interface {@code mesh}. */
    public static String nameBeside(String mesh) {
        return mesh.substring(0, Math.min(mesh.length(), NAME_BESIDE_MAX)) + "k";
    }

    /**
     * Creates the interface. If a killed process has left one, it is removed first.
     *
     * @param alias text that tells whose interface it is, for {@link #removeOwned}
     * @throws NetlinkException if this kernel has no WireGuard ({@link #isMissing}), or this process lacks the right
     */
    public static KernelWireGuard open(String name, int mtu, String alias) throws IOException {
        Netlink links = Netlink.open();
        Netlink generic = null;
        try {
            remove(links, name);
            links.addLink(name, KIND, mtu);
            generic = Netlink.open(PROTOCOL);
            Link made = links.link(name);
            if (made == null) {
                throw new IOException("the interface " + name + " is gone already");
            }
            links.setAlias(made.index(), alias);
            return new KernelWireGuard(links, generic, familyOf(generic), name, made.index());
        } catch (IOException | RuntimeException e) {
            links.close();
            if (generic != null) {
                generic.close();
            }
            throw e;
        }
    }

    /** Removes the interface if a killed process has left it. */
    public static void removeLeft(String name) throws IOException {
        try (Netlink links = Netlink.open()) {
            remove(links, name);
        }
    }

    /** Removes all interfaces that were created with this alias, and returns their names. */
    public static List<String> removeOwned(String alias) throws IOException {
        List<String> removed = new ArrayList<>();
        try (Netlink links = Netlink.open()) {
            for (Link old : links.linksWithAlias(alias)) {
                if (old.kind().equals(KIND)) {
                    links.deleteLink(old.index());
                    removed.add(old.name());
                }
            }
        }
        return removed;
    }

    private static void remove(Netlink links, String name) throws IOException {
        Link old = links.link(name);
        if (old != null && old.kind().equals(KIND)) {
            links.deleteLink(old.index());
        }
    }

    /** Whether this exception means that the kernel has no WireGuard. */
    public static boolean isMissing(IOException e) {
        return e instanceof NetlinkException refusal && (refusal.errno() == Errno.EOPNOTSUPP || refusal.isMissing());
    }

    private static int familyOf(Netlink generic) throws IOException {
        List<Integer> found = generic.dump("find the kernel's WireGuard", CONTROLLER,
                request -> request.u8(GET_FAMILY).u8(VERSION).u16(0), CONTROLLER, KernelWireGuard::family);
        if (found.isEmpty()) {
            throw new NetlinkException("find the kernel's WireGuard", Errno.EOPNOTSUPP, "");
        }
        return found.getFirst();
    }

    private static @Nullable Integer family(NetlinkMessage message) {
        int id = 0;
        String called = "";
        if (message.bodyLength() < GENERIC_HEADER) {
            return null;
        }
        NetlinkMessage.Attributes attributes = message.attributes(GENERIC_HEADER);
        while (attributes.next()) {
            switch (attributes.type()) {
                case FAMILY_ID -> id = u16(attributes.bytes());
                case FAMILY_NAME -> called = attributes.text();
                default -> {
                    // Operations and groups.
                }
            }
        }
        return called.equals(KIND) ? id : null;
    }

    private static int u16(byte[] bytes) {
        return bytes.length < Short.BYTES
                ? 0
                : ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).getShort() & 0xffff;
    }

    private static long i64(byte[] bytes) {
        return bytes.length < Long.BYTES ? 0 : ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).getLong();
    }

    /** The name that it was created with. */
    @Override
    public String name() {
        return name;
    }

    @Override
    public int index() {
        return index;
    }

    /** Names the interface by its number, because somebody may rename it. */
    private NetlinkRequest begin(NetlinkRequest request, int command) {
        return request.u8(command).u8(VERSION).u16(0).attributeU32(DEVICE_INDEX, index);
    }

    /** Sets the private key, the port, and the firewall mark of everything that the interface sends. */
    @Override
    public void configure(TunnelPrivateKey key, int port, int mark) throws IOException {
        byte[] secret = key.copyOfSecret();
        try {
            generic.change("configure " + name, family, 0, request -> begin(request, SET_DEVICE)
                    .attribute(DEVICE_PRIVATE_KEY, secret).attributeU16(DEVICE_LISTEN_PORT, port)
                    .attributeU32(DEVICE_MARK, mark));
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
    }

    /** Adds or changes a peer. If the peer has a keepalive interval, the kernel also sends it a keepalive at once. */
    @Override
    public void set(KernelPeer peer) throws IOException {
        change(peers -> {
            describe(peers, peer);
            keepalive(peers, peer);
        });
    }

    /** Sends a keepalive to a peer that the kernel already has. */
    @Override
    public void sendKeepalive(KernelPeer peer) throws IOException {
        change(peers -> keepalive(peers, peer));
    }

    /** Removes a peer and its keys. */
    @Override
    public void remove(TunnelKey peer) throws IOException {
        change(peers -> entry(peers, peer, request -> request.attributeU32(PEER_FLAGS, REMOVE)));
    }

    private static void describe(NetlinkRequest peers, KernelPeer peer) {
        entry(peers, peer.key(), request -> {
            request.attributeU32(PEER_FLAGS, REPLACE_ALLOWED);
            PresharedKey shared = peer.presharedKey();
            byte[] secret = shared == null ? new byte[PresharedKey.BYTES] : shared.copyOfSecret();
            request.attribute(PEER_PRESHARED_KEY, secret);
            Arrays.fill(secret, (byte) 0);
            InetSocketAddress endpoint = peer.endpoint();
            if (endpoint != null) {
                request.attribute(PEER_ENDPOINT, socketAddress(endpoint));
            }
            int all = request.begin(PEER_ALLOWED | NESTED);
            for (Prefix prefix : peer.allowed()) {
                int one = request.begin(NESTED);
                request.attributeU16(ALLOWED_FAMILY, prefix.address().isV6() ? Rtnetlink.AF_INET6 : Rtnetlink.AF_INET)
                        .attribute(ALLOWED_ADDRESS, prefix.address().toInetAddress())
                        .attributeU8(ALLOWED_LENGTH, prefix.length());
                request.end(one);
            }
            request.end(all);
        });
    }

    /**
     * Sets the keepalive interval to 0 first. The kernel sends a keepalive at once only if the interval was 0,
     * otherwise after the old interval.
     */
    private static void keepalive(NetlinkRequest peers, KernelPeer peer) {
        entry(peers, peer.key(), request -> request.attributeU32(PEER_FLAGS, UPDATE).attributeU16(PEER_KEEPALIVE, 0));
        if (peer.keepaliveSeconds() != 0) {
            entry(peers, peer.key(), request -> request.attributeU32(PEER_FLAGS, UPDATE).attributeU16(PEER_KEEPALIVE,
                    peer.keepaliveSeconds()));
        }
    }

    private static void entry(NetlinkRequest peers, TunnelKey key, Consumer<NetlinkRequest> body) {
        int peer = peers.begin(NESTED);
        peers.attribute(PEER_KEY, key.bytes());
        body.accept(peers);
        peers.end(peer);
    }

    private void change(Consumer<NetlinkRequest> entries) throws IOException {
        generic.change("change a peer of " + name, family, 0, request -> {
            begin(request, SET_DEVICE);
            int peers = request.begin(DEVICE_PEERS | NESTED);
            entries.accept(request);
            request.end(peers);
            return request;
        });
    }

    /** Converts to {@code struct sockaddr_in} or {@code sockaddr_in6}. */
    static byte[] socketAddress(InetSocketAddress endpoint) {
        InetAddress address = endpoint.getAddress();
        boolean isV6 = address instanceof Inet6Address;
        ByteBuffer out = ByteBuffer.allocate(isV6 ? 28 : 16).order(ByteOrder.nativeOrder());
        out.putShort((short) (isV6 ? Rtnetlink.AF_INET6 : Rtnetlink.AF_INET));
        out.put((byte) (endpoint.getPort() >>> Byte.SIZE)).put((byte) endpoint.getPort());
        if (isV6) {
            out.putInt(0).put(address.getAddress()).putInt(((Inet6Address) address).getScopeId());
        } else {
            out.put(address.getAddress());
        }
        return out.array();
    }

    /** The counters of each peer. */
    @Override
    public List<KernelPeer.Traffic> traffic() throws IOException {
        return generic.dump("read " + name, family, request -> begin(request, GET_DEVICE), family,
                KernelWireGuard::traffic).stream().flatMap(List::stream).toList();
    }

    static @Nullable List<KernelPeer.Traffic> traffic(NetlinkMessage message) {
        if (message.bodyLength() < GENERIC_HEADER) {
            return null;
        }
        List<KernelPeer.Traffic> all = new ArrayList<>();
        NetlinkMessage.Attributes device = message.attributes(GENERIC_HEADER);
        while (device.next()) {
            if (device.type() == DEVICE_PEERS) {
                NetlinkMessage.Attributes peers = device.nested(0);
                while (peers.next()) {
                    KernelPeer.Traffic traffic = traffic(peers.nested(0));
                    if (traffic != null) {
                        all.add(traffic);
                    }
                }
            }
        }
        return all;
    }

    private static KernelPeer.@Nullable Traffic traffic(NetlinkMessage.Attributes peer) {
        byte[] key = new byte[0];
        long received = -1;
        long sent = 0;
        while (peer.next()) {
            switch (peer.type()) {
                case PEER_KEY -> key = peer.bytes();
                case PEER_RX_BYTES -> received = i64(peer.bytes());
                case PEER_TX_BYTES -> sent = i64(peer.bytes());
                default -> {
                    // The last handshake, and the peer's configuration.
                }
            }
        }
        // When a datagram of the kernel is full, the next one continues the last peer: with its key, without counters.
        return key.length == TunnelKey.BYTES && received >= 0
                ? new KernelPeer.Traffic(TunnelKey.of(key), received, sent)
                : null;
    }

    /** Removes the interface with its keys and peers. */
    @Override
    public void close() throws IOException {
        try {
            links.deleteLink(index);
        } finally {
            links.close();
            generic.close();
        }
    }
}
