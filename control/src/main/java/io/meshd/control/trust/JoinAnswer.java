package io.meshd.control.trust;

import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Frame;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of contacting an inviter. */
public sealed interface JoinAnswer {
    /**
     * The inviter admitted the newcomer.
     *
     * @param at      the endpoint from which the answer came; null if it came through the DHT
     * @param contact the member at that endpoint; null if it is the author of the invitation
     * @param by      the administrator that has admitted the newcomer; null for that author
     * @param nodes   those of the DHT that the newcomer has found
     */
    record Welcome(Frame.Welcome welcome, @Nullable HostPort at, @Nullable Contact contact, @Nullable PublicKey by,
            List<InetSocketAddress> nodes) implements JoinAnswer {
        /** Creates an answer from the inviter itself. */
        public Welcome(Frame.Welcome welcome, HostPort at) {
            this(welcome, at, null, null, List.of());
        }

        /** The inviter's endpoint; null if it is not known. */
        public @Nullable HostPort inviterAt() {
            return contact == null ? at : null;
        }
    }

    /** The inviter refused the newcomer. */
    record Refused(Frame.JoinRefused refusal) implements JoinAnswer {}

    /**
     * No answer came in time.
     *
     * @param shookHands whether the inviter completed the handshake, so it runs and knows the invitation
     * @param tcpProblem why an endpoint of the invitation could not be reached over TCP either; null if that was not
     *                   tried
     */
    record Silence(boolean shookHands, @Nullable String tcpProblem) implements JoinAnswer {
        /** Creates the result of an attempt without TCP. */
        public Silence(boolean shookHands) {
            this(shookHands, null);
        }
    }

    /**
     * No answer came in time, also not through the DHT.
     *
     * @param isReached   whether nodes of the DHT have answered
     * @param isWrittenTo whether an administrator has written there within the last hours
     */
    record DhtSilence(boolean isReached, boolean isWrittenTo) implements JoinAnswer {}
}
