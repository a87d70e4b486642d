package io.meshd.protocol.fragment;

import io.meshd.identity.Bytes;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.time.Deadlines;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Joins the {@link Frame.Fragment}s of one peer, which may arrive in any order.
 *
 * <p>Owned by the thread that owns the session. Only authenticated peers send fragments, and a peer can fill only its
 * own reassembler: at most {@link #HELD_BYTES_MAX} bytes and {@link #MESSAGES_MAX} messages, for
 * {@link #LIFETIME_NANOS}. When a new message needs room, the oldest is dropped, because it is the most likely to have
 * lost a piece.
 */
public final class Reassembler {
    /** Most bytes held: one message of the largest size. */
    public static final int HELD_BYTES_MAX = 64 * 1024;
    /** Most messages in progress: one path does not carry pieces of more messages at once. */
    public static final int MESSAGES_MAX = 8;
    /**
     * How long a message may take. Its pieces are sent together, so a piece that is still missing after this time is
     * lost.
     */
    public static final long LIFETIME_NANOS = 5_000_000_000L;

    private final Map<Integer, Partial> inProgress = new LinkedHashMap<>();
    private int heldBytes;
    private long incompleteDropped;

    /**
     * One message in progress. The map keeps the order of insertion, so the oldest message is first and expires first.
     */
    private static final class Partial {
        private final @Nullable Bytes[] pieces;
        private final long expiresAtNanos;
        private int missing;
        private int bytes;

        Partial(int count, long expiresAtNanos) {
            this.pieces = new @Nullable Bytes[count];
            this.missing = count;
            this.expiresAtNanos = expiresAtNanos;
        }

        void put(int index, Bytes piece) {
            pieces[index] = piece;
            missing--;
            bytes += piece.length();
        }

        Bytes message() {
            byte[] message = new byte[bytes];
            int at = 0;
            for (Bytes piece : pieces) {
                if (piece != null) {
                    piece.copyInto(message, at);
                    at += piece.length();
                }
            }
            return Bytes.copyOf(message);
        }
    }

    public ReassemblyResult accept(long nowNanos, Frame.Fragment fragment) {
        handleTimeout(nowNanos);
        Bytes piece = fragment.piece();
        int index = fragment.index();
        int count = fragment.count();
        if (index < 0 || index >= count || count > FrameCodec.FRAGMENTS_MAX || piece.length() == 0) {
            return new ReassemblyResult.Refused(DropReason.MALFORMED);
        }
        Partial partial = inProgress.get(fragment.messageId());
        if (partial == null) {
            partial = begin(nowNanos, fragment.messageId(), count);
        } else if (partial.pieces.length != count) {
            // The pieces contradict each other, so none of them can be trusted.
            drop(fragment.messageId());
            return new ReassemblyResult.Refused(DropReason.MALFORMED);
        } else if (partial.pieces[index] != null) {
            return new ReassemblyResult.Refused(DropReason.DUPLICATE);
        }
        if (partial.bytes + piece.length() > Fragmenter.MESSAGE_BYTES_MAX) {
            drop(fragment.messageId());
            return new ReassemblyResult.Refused(DropReason.MALFORMED);
        }
        partial.put(index, piece);
        heldBytes += piece.length();
        if (partial.missing == 0) {
            remove(fragment.messageId());
            return new ReassemblyResult.Complete(partial.message());
        }
        makeRoom(fragment.messageId());
        return ReassemblyResult.Incomplete.INSTANCE;
    }

    private Partial begin(long nowNanos, int messageId, int count) {
        if (inProgress.size() == MESSAGES_MAX) {
            drop(inProgress.keySet().iterator().next());
        }
        Partial partial = new Partial(count, nowNanos + LIFETIME_NANOS);
        inProgress.put(messageId, partial);
        return partial;
    }

    /** Drops the oldest messages, except {@code kept}, until the held bytes are within the limit. */
    private void makeRoom(int kept) {
        while (heldBytes > HELD_BYTES_MAX) {
            // One message alone is within the limit, so there is another.
            drop(inProgress.keySet().stream().filter(id -> id != kept).findFirst().orElseThrow());
        }
    }

    private void drop(int messageId) {
        remove(messageId);
        incompleteDropped++;
    }

    private void remove(int messageId) {
        Partial partial = inProgress.remove(messageId);
        if (partial != null) {
            heldBytes -= partial.bytes;
        }
    }

    /** Drops messages that took too long. */
    public void handleTimeout(long nowNanos) {
        Iterator<Partial> oldestFirst = inProgress.values().iterator();
        while (oldestFirst.hasNext()) {
            Partial partial = oldestFirst.next();
            if (partial.expiresAtNanos - nowNanos > 0) {
                return;
            }
            oldestFirst.remove();
            heldBytes -= partial.bytes;
            incompleteDropped++;
        }
    }

    /** When {@link #handleTimeout} must be called next, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return inProgress.isEmpty() ? Deadlines.NEVER : inProgress.values().iterator().next().expiresAtNanos;
    }

    /** Bytes of pieces held now. */
    public int heldBytes() {
        return heldBytes;
    }

    /** Messages in progress now. */
    public int messagesInProgress() {
        return inProgress.size();
    }

    /** Number of messages dropped so far: too old, without room, or contradictory. */
    public long incompleteDropped() {
        return incompleteDropped;
    }
}
