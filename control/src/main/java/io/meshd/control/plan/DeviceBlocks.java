package io.meshd.control.plan;

import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Blocks of 16 addresses for WireGuard devices, at the beginning of the mesh's ranges. A node can claim only few
 * prefixes, so it claims a block for all devices in it.
 *
 * <p>{@link OverlayAddresses} derives no address there: in an IPv4 /16, the third octet is never zero, and in other
 * ranges of this size it hardly ever is.
 */
final class DeviceBlocks {
    private static final int HOST_BITS = 4;
    private static final int SIZE = 1 << HOST_BITS;
    private static final int COUNT = 16;
    /** Operators like to give hosts the first addresses of a range. */
    private static final int FIRST = 1;
    /** In smaller ranges, hosts would have derived addresses in the blocks. */
    private static final int RANGE_BITS_MIN = 16;

    private DeviceBlocks() {}

    private static @Nullable Prefix range(OverlayAddresses ranges, boolean isV6) {
        Prefix range = isV6 ? ranges.v6() : ranges.v4();
        return range == null || range.address().bits() - range.length() < RANGE_BITS_MIN ? null : range;
    }

    private static List<Prefix> blocks(Prefix range) {
        IpAddress first = range.address();
        return IntStream.range(FIRST, COUNT)
                .mapToObj(n -> new Prefix(new IpAddress(first.isV6(), first.high(), first.low() + (long) n * SIZE),
                        first.bits() - HOST_BITS))
                .toList();
    }

    /** What a node claims for a prefix of a device: the block of an address, or the prefix itself if it is in none. */
    static Prefix claimed(OverlayAddresses ranges, Prefix device) {
        Prefix range = range(ranges, device.address().isV6());
        return range == null || device.length() != device.address().bits()
                ? device
                : blocks(range).stream().filter(block -> block.contains(device.address())).findFirst().orElse(device);
    }

    /**
     * Returns a free address for a new device; null if there is none. It is in a block that this node claims already,
     * if possible.
     *
     * @param taken prefixes of other hosts that the trust files do not contain
     */
    static @Nullable IpAddress free(ComparedSetup node, Collection<Prefix> taken, List<Prefix> members, boolean isV6) {
        Prefix range = range(node.config().tun().deriveFrom(), isV6);
        if (range == null) {
            return null;
        }
        List<Prefix> own = Devices.announced(node.trust(), node.config().tun().deriveFrom());
        List<Prefix> others = Stream.of(node.trust().ownPrefixes(), taken,
                node.trust().peers().stream().flatMap(peer -> peer.prefixes().stream()).toList())
                .flatMap(Collection::stream).filter(prefix -> !prefix.isDefaultRoute()).toList();
        List<Prefix> blocks = blocks(range);
        List<Prefix> candidates = new ArrayList<>(blocks.stream().filter(own::contains).toList());
        // Hosts that do not know each other's devices should not begin with the same block.
        int start = first(node.key(), blocks.size());
        Stream.concat(blocks.subList(start, blocks.size()).stream(), blocks.subList(0, start).stream())
                .filter(block -> !own.contains(block) && others.stream().noneMatch(block::overlaps))
                .forEach(candidates::add);
        for (Prefix block : candidates) {
            for (int i = 0; i < SIZE; i++) {
                IpAddress address = new IpAddress(isV6, block.address().high(), block.address().low() + i);
                if (Devices.isFree(node, address) && !members.contains(Prefix.host(address))) {
                    return address;
                }
            }
        }
        return null;
    }

    private static int first(PublicKey key, int count) {
        return Math.floorMod(key.hashCode(), count);
    }
}
