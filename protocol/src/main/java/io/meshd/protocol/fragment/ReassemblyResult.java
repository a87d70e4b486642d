package io.meshd.protocol.fragment;

import io.meshd.identity.Bytes;
import io.meshd.protocol.DropReason;

/** The result of adding a {@code Frame.Fragment} to a {@link Reassembler}. */
public sealed interface ReassemblyResult {
    /** More pieces are missing. */
    record Incomplete() implements ReassemblyResult {
        static final Incomplete INSTANCE = new Incomplete();
    }

    /**
     * All pieces have arrived.
     *
     * @param message an IP packet or a frame sequence, as its first byte tells; no more trusted than any inner packet.
     *                The receiver must drop a {@code Frame.Fragment} inside it, so that fragments cannot nest
     */
    record Complete(Bytes message) implements ReassemblyResult {}

    /** The piece was refused. If it shows that the message can never be completed, the message was dropped too. */
    record Refused(DropReason reason) implements ReassemblyResult {}
}
