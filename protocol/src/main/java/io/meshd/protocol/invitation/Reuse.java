package io.meshd.protocol.invitation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.identity.Digests;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.protocol.Contact;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * What the token of a reusable invitation has in addition.
 *
 * @param isEphemeral whether its hosts vanish when they are no longer heard
 * @param others      the administrators that admit hosts while the inviter is not reached
 */
public record Reuse(boolean isEphemeral, List<Contact> others) {
    /** A mesh has at most eight administrators. */
    public static final int OTHERS_MAX = 7;
    /** WireGuard has one session for each key, so newcomers that come at once need different keys. */
    public static final int SESSION_KEYS = 64;

    private static final String DOMAIN = "meshd guest session v1";

    public Reuse {
        others = List.copyOf(others);
    }

    /**
     * One of the keys with which newcomers connect. All members can compute it, so it only keeps strangers out. It is
     * the guest's signature in the request that proves the invitation.
     */
    public static TunnelPrivateKey sessionKey(PublicKey guest, int number) {
        return TunnelPrivateKey.of(Digests.sha256(
                new WireWriter(2 * PublicKey.BYTES).array(DOMAIN.getBytes(US_ASCII)).key(guest).u8(number).toArray()));
    }

    void write(WireWriter writer) {
        writer.u8(isEphemeral ? 1 : 0).u8(others.size());
        others.forEach(other -> other.write(writer));
    }

    /** The reader is faulty afterwards if the fields are invalid. */
    static Reuse read(WireReader reader) {
        boolean isEphemeral = (reader.u8() & 1) != 0;
        int count = reader.u8();
        List<Contact> others = new ArrayList<>();
        while (others.size() < count && !reader.isFaulty()) {
            Contact other = Contact.read(reader);
            if (other == null || count > OTHERS_MAX) {
                reader.fail();
            } else {
                others.add(other);
            }
        }
        return new Reuse(isEphemeral, others);
    }
}
