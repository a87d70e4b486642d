package io.meshd.nat.rendezvous;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import org.jspecify.annotations.Nullable;

/** An entry in the slot of an invitation. The holders of the invitation and one administrator can read it. */
sealed interface InvitationEntry {

    int CHALLENGE = 3;
    int REQUEST = 4;
    int ANSWER = 5;

    /** The administrator's nonce. A request must echo it, so that a replayed request admits nobody. */
    record Challenge(long nonce) implements InvitationEntry {}

    /**
     * A join request, with the two fields of {@link Frame.ForwardedJoin} that do not follow from the slot.
     *
     * @param attempt random for each run of {@code meshd join}
     * @param round   grows while the newcomer waits, so that the administrator sees a new entry and answers again
     */
    record Request(long echo, long attempt, int round, Bytes signature, Bytes content) implements InvitationEntry {}

    /** The answer to an attempt, with the signature and content of a {@link Frame.ForwardedAnswer}. */
    record Response(long attempt, Bytes signature, Bytes content) implements InvitationEntry {}

    default Bytes encode() {
        WireWriter writer = new WireWriter(Identity.SIGNATURE_BYTES);
        return Bytes.copyOf((switch (this) {
            case Challenge(long nonce) -> writer.u8(CHALLENGE).i64(nonce);
            case Request request -> writer.u8(REQUEST).i64(request.echo).i64(request.attempt).u8(request.round)
                    .bytes(request.signature).bytes(request.content);
            case Response response ->
                writer.u8(ANSWER).i64(response.attempt).bytes(response.signature).bytes(response.content);
        }).toArray());
    }

    /** Returns null if the bytes are not an entry of a known kind. */
    static @Nullable InvitationEntry decode(Bytes bytes) {
        WireReader reader = new WireReader(bytes.toArray(), 0, bytes.length());
        InvitationEntry entry = switch (reader.u8()) {
            case CHALLENGE -> new Challenge(reader.i64());
            case REQUEST -> new Request(reader.i64(), reader.i64(), reader.u8(), reader.bytes(Identity.SIGNATURE_BYTES),
                    reader.bytes(reader.remaining()));
            case ANSWER ->
                new Response(reader.i64(), reader.bytes(Identity.SIGNATURE_BYTES), reader.bytes(reader.remaining()));
            default -> null;
        };
        return reader.isFaulty() ? null : entry;
    }
}
