package io.meshd.node.sim;

import io.meshd.identity.IpAddress;
import io.meshd.nat.dht.NodeId;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** The IDs and addresses of the 100,000 nodes of a {@link SimulatedDht}, and their routing tables. Immutable. */
final class DhtLayout {

    static final int NODES = 100_000;
    static final DhtLayout V4 = new DhtLayout(false);
    static final DhtLayout V6 = new DhtLayout(true);

    private static final int BUCKET = 8;
    private static final int FIRST_V4 = 11 << 24;

    final boolean isV6;

    /** The leading bits of all IDs in ascending order, as signed numbers, and the node of each. */
    private final long[] sorted = new long[NODES];
    private final int[] owners;
    private final long[] leading = new long[NODES];

    private DhtLayout(boolean isV6) {
        this.isV6 = isV6;
        for (int node = 0; node < NODES; node++) {
            leading[node] = (long) NodeId.prefix(addressBytes(node), node) << (Long.SIZE - NodeId.FIXED_BITS)
                    | mix(node) >>> NodeId.FIXED_BITS;
        }
        this.owners = IntStream.range(0, NODES).boxed().sorted(Comparator.comparingLong(node -> leading[node]))
                .mapToInt(Integer::intValue).toArray();
        Arrays.setAll(sorted, i -> leading[owners[i]]);
    }

    /** A hash of some numbers. */
    static long mix(long... parts) {
        long hash = 0;
        for (long part : parts) {
            hash = new SplittableRandom(hash ^ part).nextLong();
        }
        return hash;
    }

    /** Each node has a subnet of its own. */
    private byte[] addressBytes(int node) {
        return isV6
                ? ByteBuffer.allocate(16).putShort((short) 0x2a00).putInt(node).putShort((short) mix(node, 1))
                        .putLong(1).array()
                : ByteBuffer.allocate(4).putInt(FIRST_V4 + (node << 8) + (int) (mix(node, 1) & 0xff)).array();
    }

    InetAddress address(int node) {
        return IpAddress.of(addressBytes(node)).toInetAddress();
    }

    /** The node with this address, or -1. */
    int node(InetAddress address) {
        ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
        int node = bytes.capacity() == 4 ? (bytes.getInt() - FIRST_V4) >> 8 : bytes.getInt(2);
        return node >= 0 && node < NODES && address(node).equals(address) ? node : -1;
    }

    byte[] id(int node) {
        return id(leading[node], node);
    }

    static byte[] id(long leading, int lastByte) {
        return ByteBuffer.allocate(NodeId.BYTES).putLong(leading).put(NodeId.BYTES - 1, (byte) lastByte).array();
    }

    /** What a node answers: any nodes of the bucket of the target, or the nearest if that has too few. */
    List<Integer> known(int node, long target, long version) {
        int shared = Math.min(Long.numberOfLeadingZeros(leading[node] ^ target) + 1, NodeId.FIXED_BITS);
        int from = first(target, shared);
        int count = end(target, shared) - from;
        return count <= BUCKET
                ? nearest(target, other -> other != node)
                : new SplittableRandom(mix(node, shared, version)).ints(from, from + count).distinct().limit(BUCKET)
                        .mapToObj(i -> owners[i]).toList();
    }

    /** The eight nearest of some nodes. */
    List<Integer> nearest(long target, IntPredicate which) {
        for (int shared = NodeId.FIXED_BITS; shared > 0; shared--) {
            List<Integer> found = IntStream.range(first(target, shared), end(target, shared)).map(i -> owners[i])
                    .filter(which)
                    .boxed().toList();
            if (found.size() >= BUCKET) {
                return found.stream().sorted(Comparator.comparingLong(node -> leading[node] ^ target)).limit(BUCKET)
                        .toList();
            }
        }
        return List.of();
    }

    private int first(long target, int shared) {
        return position(target & ~(-1L >>> shared));
    }

    private int end(long target, int shared) {
        return position(target | (-1L >>> shared));
    }

    private int position(long id) {
        int at = Arrays.binarySearch(sorted, id);
        return at < 0 ? -at - 1 : at;
    }
}
