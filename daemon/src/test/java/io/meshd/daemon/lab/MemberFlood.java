package io.meshd.daemon.lab;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IdentityFile;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.netio.DatagramBatch;
import io.meshd.netio.UdpPort;
import io.meshd.netio.UdpSender;
import io.meshd.netio.UdpSettings;
import io.meshd.netio.UdpSocket;
import io.meshd.netio.UdpTarget;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.NodeRecord;
import io.meshd.testing.TunnelOutbox;
import io.meshd.tunnel.DataPath;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.PeerSettings;
import io.meshd.tunnel.Tai64n;
import io.meshd.tunnel.Tunnel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A member with a valid key and a session that sends echo requests without pause, at a given maximum of datagrams a
 * second. It prints its progress ten times a second.
 *
 * <p>Run as a program in a namespace:
 * {@code MemberFlood IDENTITY_FILE ADDRESS PEER_ID DATAGRAMS_A_SECOND REQUESTS_IN_EACH}. It ends by itself after
 * {@link #SECONDS_MAX} seconds, even if the test was killed.
 */
public final class MemberFlood extends TunnelOutbox {
    /** As many requests as one packet may contain. */
    public static final int REQUESTS_MAX = FrameCodec.FRAMES_MAX;

    private static final int SECONDS_MAX = 180;
    private static final int PORT = 51_821;
    private static final int MTU = 1_420;
    /** As many datagrams as one system call sends. */
    private static final int DATAGRAMS_AT_ONCE = 64;
    private static final long REPORT_NANOS = 100_000_000L;
    private static final Pattern REPORT = Pattern.compile("sent (\\d+) answers (\\d+) last (\\d+)\n");

    private final Identity identity;
    private final Endpoint.Direct target;
    private final Tunnel tunnel;
    private final Peer peer;
    private final DataPath path;
    private final UdpSocket socket;
    private final UdpSender sender;
    private final DatagramBatch batch;
    private final byte[] requests;
    private final byte[] room = new byte[DATAGRAMS_AT_ONCE * (MTU + DataPath.OVERHEAD_BYTES + DataPath.PADDING_BYTES)];
    private final byte[] inner = new byte[1 << 16];
    private boolean greeted;
    private long sent;
    private long answers;
    private long lastAnswerMillis;

    private MemberFlood(Identity identity, InetSocketAddress target, PublicKey key, int requestsInEach, UdpPort port) {
        this.identity = identity;
        this.target = new Endpoint.Direct(target);
        long now = System.nanoTime();
        this.tunnel = new Tunnel(identity.tunnelPrivateKey(), new SecureRandom(), Tai64n.NONE,
                System.currentTimeMillis() * 1_000_000 - now);
        this.peer = tunnel.add(now, new PeerSettings(key.tunnelKey(), null, false, 0, List.of(this.target)));
        this.path = tunnel.newDataPath();
        this.socket = Objects.requireNonNull(port.ipv4());
        this.sender = port.newSender(0);
        this.batch = socket.newBatch();
        this.requests = FrameCodec.encode(
                Collections.nCopies(requestsInEach, (Frame) new Frame.EchoRequest(1, 1, Bytes.EMPTY)));
    }

    /**
     * The command line of a flood with a host's identity. The target must trust the host, and no daemon may run on it.
     */
    public static String[] command(MeshdHost member, MeshdHost target, int datagramsPerSecond, int requestsInEach) {
        return new String[]{Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp",
                System.getProperty("java.class.path"), "-XX:+UseSerialGC", "-Xmx64m",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow", MemberFlood.class.getName(),
                member.host().home().resolve("identity").toString(), target.host().address(),
                target.json("identity", "show").get("peer_id").asString(), Integer.toString(datagramsPerSecond),
                Integer.toString(requestsInEach)};
    }

    /**
     * The progress of the flood.
     *
     * @param sent             number of datagrams
     * @param answers          number of echo replies that came back
     * @param lastAnswerMillis when the last of them came, since 1970
     */
    public record Progress(long sent, long answers, long lastAnswerMillis) {
        /** The last progress that the flood wrote to a log, or zeros. */
        public static Progress last(String log) {
            Progress last = new Progress(0, 0, 0);
            for (Matcher line = REPORT.matcher(log); line.find();) {
                last = new Progress(Long.parseLong(line.group(1)), Long.parseLong(line.group(2)),
                        Long.parseLong(line.group(3)));
            }
            return last;
        }
    }

    /** Sends until it is killed. */
    public static void main(String[] arguments) throws IOException {
        Identity identity = IdentityFile.parse(Files.readAllBytes(Path.of(arguments[0]))).orThrow();
        InetSocketAddress target = new InetSocketAddress(InetAddress.getByName(arguments[1]), PORT);
        PublicKey key = Objects.requireNonNull(PublicKey.ofPeerId(arguments[2]));
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try (UdpPort port = UdpPort.open(UdpSettings.onPort(PORT).withFamilies(UdpSettings.Families.IPV4), group)) {
            new MemberFlood(identity, target, key, Integer.parseInt(arguments[4]), port)
                    .run(Integer.parseInt(arguments[3]));
        } finally {
            var _ = group.shutdownGracefully();
        }
    }

    private void run(int datagramsPerSecond) throws IOException {
        long begunNanos = System.nanoTime();
        tunnel.connect(begunNanos, peer, this);
        long reported = begunNanos;
        long dueFromNanos = begunNanos;
        long pauseNanos = DATAGRAMS_AT_ONCE * 1_000_000_000L / datagramsPerSecond;
        for (long now = begunNanos; now - begunNanos < SECONDS_MAX * 1_000_000_000L; now = System.nanoTime()) {
            tunnel.handleTimeout(now, this);
            boolean isDue = greeted && now - dueFromNanos >= 0;
            receive(now, isDue ? 0 : 1);
            if (isDue) {
                flood(now);
                // Datagrams that were not sent in time, or while the process was stopped, are not sent later.
                dueFromNanos = Math.max(dueFromNanos + pauseNanos, now - pauseNanos);
            }
            if (now - reported > REPORT_NANOS) {
                reported = now;
                System.out.println("sent " + sent + " answers " + answers + " last " + lastAnswerMillis);
            }
        }
    }

    private void flood(long now) {
        int length = 0;
        int each = 0;
        for (int i = 0; i < DATAGRAMS_AT_ONCE; i++) {
            each = path.seal(now, peer, requests, 0, requests.length, room, length, MTU);
            if (each < 0) {
                return;
            }
            length += each;
        }
        sender.send(UdpTarget.of(target.address()), room, 0, length, each, 0, false);
        sent += DATAGRAMS_AT_ONCE;
    }

    private void receive(long now, int patienceMillis) throws IOException {
        int count = socket.receive(batch, patienceMillis);
        for (int i = 0; i < count; i++) {
            byte[] arena = batch.arena();
            int offset = batch.offset(i);
            int length = batch.length(i);
            if (DatagramKind.of(arena, offset, length) != DatagramKind.DATA) {
                byte[] datagram = new byte[length];
                System.arraycopy(arena, offset, datagram, 0, length);
                tunnel.handle(now, datagram, target, false, this);
                continue;
            }
            int opened = path.open(now, arena, offset, length, target, inner, 0);
            if (opened > 0 && FrameCodec.isFrames(inner[0])
                    && FrameCodec.decode(inner, 0, opened) instanceof Decoded.Message(List<Frame> frames)) {
                frames.forEach(frame -> hear(now, frame));
            }
        }
        tunnel.collect(now, this);
    }

    private void hear(long now, Frame frame) {
        if (frame instanceof Frame.EchoReply) {
            answers++;
            lastAnswerMillis = System.currentTimeMillis();
        } else if (frame instanceof Frame.PathProbe(long token)) {
            say(now, new Frame.PathProbeReply(token, null));
        }
    }

    private void say(long now, Frame frame) {
        byte[] packet = FrameCodec.encode(frame);
        byte[] datagram = new byte[packet.length + DataPath.OVERHEAD_BYTES + DataPath.PADDING_BYTES];
        int length = path.seal(now, peer, packet, 0, packet.length, datagram, 0, MTU);
        if (length > 0) {
            sender.send(UdpTarget.of(target.address()), datagram, 0, length, length, 0, false);
        }
    }

    @Override
    public void transmit(Endpoint to, byte[] datagram, int trafficClass) {
        sender.send(UdpTarget.of(target.address()), datagram, trafficClass);
    }

    @Override
    public void emit(Event event) {
        if (event instanceof Event.SessionEstablished) {
            peer.setPaths(target, List.of());
            long now = System.nanoTime();
            say(now, new Frame.Hello(NodeRecord.sign(identity, System.currentTimeMillis(), 1, "mallory", "default", 0,
                    MTU,
                    OverlayAddresses.DEFAULT.of(identity.publicKey()).stream().map(Prefix::host).toList(), List.of()),
                    0));
            greeted = true;
        }
    }
}
