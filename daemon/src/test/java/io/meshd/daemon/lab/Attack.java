package io.meshd.daemon.lab;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.crypto.digests.Blake2sDigest;

/**
 * A stranger that sends harmful datagrams: a given count as fast as one thread can, or an endless flood. It prints every
 * second and at the end how many answers came back.
 *
 * <p>Run as a program in a namespace: {@code Attack HOST PORT TUNNEL_KEY COUNT KIND}, KIND one of {@code garbage},
 * {@code truncated}, {@code initiations}.
 */
public final class Attack {
    /** More than can be sent during any test: the attack continues until it is killed. */
    public static final int ENDLESS = Integer.MAX_VALUE;
    /**
     * Rate of an endless attack. A node handles about a thousand handshakes a second, so it stays under load, but its
     * reader thread can check all datagrams even on a busy machine.
     */
    private static final int ENDLESS_A_SECOND = 20_000;

    private static final int[] EXACT_LENGTHS = {148, 92, 64, 96};

    private static final Pattern PROGRESS = Pattern.compile("after (\\d+) ms: (\\d+) sent, (\\d+) came back");

    private final SplittableRandom random = new SplittableRandom(1);
    private final byte[] mac1Key = new byte[32];

    private Attack(byte[] tunnelKey) {
        Blake2sDigest hash = new Blake2sDigest(256);
        byte[] label = "mac1----".getBytes(StandardCharsets.US_ASCII);
        hash.update(label, 0, label.length);
        hash.update(tunnelKey, 0, tunnelKey.length);
        hash.doFinal(mac1Key, 0);
    }

    /** The command line of such an attack on a node. */
    public static String[] command(MeshdHost target, String kind, int count) {
        return command(target, target.host().address(), kind, count);
    }

    /** The command line of an attack on another address of the node. */
    public static String[] command(MeshdHost target, String address, String kind, int count) {
        String key = target.json("identity", "show").get("wireguard_public_key").asString();
        return new String[]{Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp",
                System.getProperty("java.class.path"), "-XX:+UseSerialGC", "-Xmx64m", Attack.class.getName(),
                address, "51821", key, Integer.toString(count), kind};
    }

    /** The progress of an attack. */
    public record Progress(long millis, long sent, long received) {
        /** The last progress that an attack wrote to a log, or zeros. */
        public static Progress last(String log) {
            Matcher line = PROGRESS.matcher(log);
            Progress last = new Progress(0, 0, 0);
            while (line.find()) {
                last = new Progress(Long.parseLong(line.group(1)), Long.parseLong(line.group(2)),
                        Long.parseLong(line.group(3)));
            }
            return last;
        }

        /** Datagrams a second since an earlier moment. */
        public double rateSince(Progress earlier) {
            return 1_000.0 * (sent - earlier.sent) / Math.max(1, millis - earlier.millis);
        }
    }

    /**
     * Sends COUNT datagrams, prints {@code after T ms: N sent, M came back} every second and {@code sent N received M}
     * at the end.
     */
    public static void main(String[] arguments) throws IOException {
        InetSocketAddress target = new InetSocketAddress(arguments[0], Integer.parseInt(arguments[1]));
        Attack attack = new Attack(Base64.getDecoder().decode(arguments[2]));
        int count = Integer.parseInt(arguments[3]);
        int received = 0;
        long begunNanos = System.nanoTime();
        long seconds = 0;
        try (DatagramChannel channel = DatagramChannel.open()) {
            channel.configureBlocking(false);
            ByteBuffer answer = ByteBuffer.allocate(2_048);
            for (int i = 0; i < count; i++) {
                if (count == ENDLESS) {
                    long aheadNanos = i * (1_000_000_000L / ENDLESS_A_SECOND) - (System.nanoTime() - begunNanos);
                    if (aheadNanos > 1_000_000) {
                        LockSupport.parkNanos(aheadNanos);
                    }
                }
                channel.send(ByteBuffer.wrap(attack.datagram(arguments[4])), target);
                while (channel.receive(answer.clear()) != null) {
                    received++;
                }
                long millis = (System.nanoTime() - begunNanos) / 1_000_000;
                if (millis / 1_000 > seconds) {
                    seconds = millis / 1_000;
                    System.out.println("after " + millis + " ms: " + (i + 1) + " sent, " + received + " came back");
                }
            }
        }
        System.out.println("sent " + count + " received " + received);
    }

    private byte[] datagram(String kind) {
        return switch (kind) {
            case "garbage" -> bytes(random.nextInt(1_473));
            case "truncated" -> truncated();
            case "initiations" -> initiation();
            default -> throw new IllegalArgumentException("no attack called " + kind);
        };
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    /** A message with a valid type and nearly, or exactly, the right length. */
    private byte[] truncated() {
        int type = 1 + random.nextInt(4);
        int length = Math.max(4, EXACT_LENGTHS[type - 1] + random.nextInt(-8, 9));
        byte[] message = bytes(random.nextInt(4) == 0 ? EXACT_LENGTHS[type - 1] : length);
        ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN).putInt(0, type);
        return message;
    }

    /** An initiation with a valid first MAC, so that only the rate limits protect the curve operations. */
    private byte[] initiation() {
        byte[] message = bytes(148);
        ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN).putInt(0, 1);
        Blake2sDigest mac = new Blake2sDigest(mac1Key, 16, null, null);
        mac.update(message, 0, 116);
        mac.doFinal(message, 116);
        return message;
    }
}
