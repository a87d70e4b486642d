package io.meshd.node.forwarding;

import io.meshd.nat.relay.ServedChannel;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.Endpoint;
import io.meshd.tunnel.Peer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds what to do with a relay data frame, by its sender and channel word. Immutable; the node thread publishes it. A
 * lookup allocates nothing.
 */
public final class RelayTable {
    static final RelayTable EMPTY = new RelayTable(List.of());

    /** The destination of a frame. */
    public sealed interface Destination {}

    /** The frame goes from one end to the other, because this node is the relay. */
    public record Onward(Neighbour from, Neighbour to, ServedChannel channel) implements Destination {}

    /** The frame is for this node: {@code far} sent it through {@code relay}. */
    public record Arrival(Neighbour relay, Neighbour far, Endpoint.Relayed via) implements Destination {}

    /** The entry for frames of this sender with this channel word. */
    public record Row(Peer sender, int word, Destination destination) {}

    // A hash table with open addressing. At most half of the entries are used.
    private final @Nullable Row[] slots;

    public RelayTable(List<Row> rows) {
        this.slots = new Row[Math.max(2, Integer.highestOneBit(rows.size()) * 4)];
        for (Row row : rows) {
            int slot = slot(row.sender(), row.word());
            for (Row taken = slots[slot]; taken != null && !isFor(taken, row.sender(), row.word());) {
                slot = next(slot);
                taken = slots[slot];
            }
            slots[slot] = row;
        }
    }

    @Nullable
    Destination find(Peer sender, int word) {
        int slot = slot(sender, word);
        for (Row row = slots[slot]; row != null; row = slots[slot]) {
            if (isFor(row, sender, word)) {
                return row.destination();
            }
            slot = next(slot);
        }
        return null;
    }

    private static boolean isFor(Row row, Peer sender, int word) {
        return row.word() == word && row.sender() == sender;
    }

    private int slot(Peer sender, int word) {
        // Channel numbers are already random. The sender only distinguishes equal numbers of two relays.
        int mixed = word * 0x9e37_79b9 ^ System.identityHashCode(sender);
        return (mixed ^ mixed >>> Short.SIZE) & (slots.length - 1);
    }

    private int next(int slot) {
        return (slot + 1) & (slots.length - 1);
    }
}
