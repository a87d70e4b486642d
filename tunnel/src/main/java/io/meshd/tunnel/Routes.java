package io.meshd.tunnel;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.ip.IpPacket;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the owner of an address: the owner of the longest prefix that contains it, among all peers.
 *
 * <p>Immutable, so any thread may use it. Two prefixes are nested or disjoint, so they divide the address space into
 * ranges with one owner each. A lookup is a binary search for the range, and allocates nothing.
 *
 * @param <T> type of the owners
 */
public final class Routes<T> {
    private static final int V4_SOURCE_OFFSET = 12;
    private static final int V4_DESTINATION_OFFSET = 16;
    private static final int V6_SOURCE_OFFSET = 8;
    private static final int V6_DESTINATION_OFFSET = 24;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final AddressRanges<T> v4;
    private final AddressRanges<T> v6;
    private final int size;

    /**
     * A prefix and its owner.
     *
     * @param <T>   type of the owners
     * @param owner null for addresses that no peer owns, although a shorter prefix contains them
     */
    public record Route<T>(Prefix prefix, @Nullable T owner) {}

    private Routes(Map<Prefix, T> owners) {
        this.v4 = AddressRanges.of(ordered(owners, false));
        this.v6 = AddressRanges.of(ordered(owners, true));
        this.size = owners.size();
    }

    private static <T> List<Route<T>> ordered(Map<Prefix, T> owners, boolean isV6) {
        return owners.entrySet().stream().filter(entry -> entry.getKey().address().isV6() == isV6)
                .map(entry -> new Route<>(entry.getKey(), entry.getValue())).toList();
    }

    /** Creates the table of these routes. If two have the same prefix, the later one counts. */
    public static <T> Routes<T> of(List<Route<T>> routes) {
        Map<Prefix, T> owners = new TreeMap<>();
        for (Route<T> route : routes) {
            owners.put(route.prefix(), route.owner());
        }
        return new Routes<>(owners);
    }

    /** Number of prefixes. */
    public int size() {
        return size;
    }

    /** The owner of an address, or null. */
    public @Nullable T owner(IpAddress address) {
        return owner(address.isV6(), address.high(), address.low());
    }

    /** The owner of an address, given as the parts of an {@link IpAddress}, or null. */
    public @Nullable T owner(boolean isV6, long high, long low) {
        return (isV6 ? v6 : v4).owner(high, low);
    }

    /** The owner of the source address of an IP packet that {@link IpPacket#check} accepts, or null. */
    public @Nullable T sourceOwner(byte[] packet, int offset) {
        return at(packet, offset, V4_SOURCE_OFFSET, V6_SOURCE_OFFSET);
    }

    /** The owner of the destination address of an IP packet that {@link IpPacket#check} accepts, or null. */
    public @Nullable T destinationOwner(byte[] packet, int offset) {
        return at(packet, offset, V4_DESTINATION_OFFSET, V6_DESTINATION_OFFSET);
    }

    private @Nullable T at(byte[] packet, int offset, int v4Offset, int v6Offset) {
        return switch (IpPacket.version(packet, offset)) {
            case 4 -> v4.owner(0, Integer.toUnsignedLong((int) INT.get(packet, offset + v4Offset)));
            case 6 -> v6.owner((long) LONG.get(packet, offset + v6Offset),
                    (long) LONG.get(packet, offset + v6Offset + Long.BYTES));
            default -> null;
        };
    }

    /** Divides the address space of one family into ranges with one owner each. Immutable. */
    private static final class AddressRanges<T> {
        private final long[] high;
        private final long[] low;
        private final List<@Nullable T> owners;

        private AddressRanges(Builder<T> builder) {
            this.high = Arrays.copyOf(builder.high, builder.size);
            this.low = Arrays.copyOf(builder.low, builder.size);
            this.owners = builder.owners;
        }

        /** Creates the ranges from prefixes of one family, which must be ordered by address, then by length. */
        static <T> AddressRanges<T> of(List<Routes.Route<T>> ordered) {
            Builder<T> builder = new Builder<>();
            for (Routes.Route<T> route : ordered) {
                builder.open(route);
            }
            builder.closeAll();
            return new AddressRanges<>(builder);
        }

        /** The owner of the range that contains this address, or null. */
        @Nullable
        T owner(long addressHigh, long addressLow) {
            int from = 0;
            int to = high.length - 1;
            while (from < to) {
                int middle = (from + to + 1) >>> 1;
                int order = Long.compareUnsigned(high[middle], addressHigh);
                if (order < 0 || (order == 0 && Long.compareUnsigned(low[middle], addressLow) <= 0)) {
                    from = middle;
                } else {
                    to = middle - 1;
                }
            }
            return owners.get(from);
        }

        /** Goes through the prefixes in order. A stack holds those that contain the current position. */
        private static final class Builder<T> {
            private static final int CAPACITY_MIN = 16;

            private final Deque<Routes.Route<T>> enclosing = new ArrayDeque<>();
            private final List<@Nullable T> owners = new ArrayList<>();
            private long[] high = new long[CAPACITY_MIN];
            private long[] low = new long[CAPACITY_MIN];
            private int size;

            Builder() {
                begin(0, 0, null);
            }

            void open(Routes.Route<T> route) {
                Prefix prefix = route.prefix();
                while (!enclosing.isEmpty() && !enclosing.getFirst().prefix().contains(prefix.address())) {
                    close();
                }
                begin(prefix.address().high(), prefix.address().low(), route.owner());
                enclosing.addFirst(route);
            }

            void closeAll() {
                while (!enclosing.isEmpty()) {
                    close();
                }
            }

            // After the end of a prefix, the enclosing one continues, unless the address space ends there.
            private void close() {
                IpAddress last = enclosing.removeFirst().prefix().last();
                T outer = enclosing.isEmpty() ? null : enclosing.getFirst().owner();
                long nextLow = last.low() + 1;
                if (!last.isV6()) {
                    if (nextLow >>> Integer.SIZE == 0) {
                        begin(0, nextLow, outer);
                    }
                } else if (nextLow != 0 || last.high() != -1L) {
                    begin(nextLow == 0 ? last.high() + 1 : last.high(), nextLow, outer);
                }
            }

            // A longer prefix that begins at the same address replaces the range.
            private void begin(long startHigh, long startLow, @Nullable T owner) {
                if (size > 0 && high[size - 1] == startHigh && low[size - 1] == startLow) {
                    owners.set(size - 1, owner);
                    return;
                }
                if (size == high.length) {
                    high = Arrays.copyOf(high, 2 * size);
                    low = Arrays.copyOf(low, 2 * size);
                }
                high[size] = startHigh;
                low[size] = startLow;
                owners.add(owner);
                size++;
            }
        }
    }
}
