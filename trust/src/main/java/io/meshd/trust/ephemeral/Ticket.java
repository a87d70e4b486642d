package io.meshd.trust.ephemeral;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.identity.Identity;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.trust.model.Facts;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An administrator's signed admission of an ephemeral host. The host ends it by adding its own signature.
 *
 * @param id         names it in frames; it changes when the host leaves
 * @param invitation the guest key of the invitation, which has the host's groups
 * @param serial     of two tickets with one key or name, the one with the greater serial is the successor
 * @param bytes      the wire form: invitation, signer, serial, key, name, prefixes, expiry, one or two signatures
 */
public record Ticket(long id, PublicKey invitation, PublicKey signer, long serial, Facts facts, boolean hasLeft,
        Bytes bytes) {
    /** Enough for the longest name and an address of each family. */
    public static final int BYTES_MAX = 400;

    private static final String DOMAIN = "meshd ticket v1";
    private static final String LEFT_DOMAIN = "meshd ticket ended v1";

    public static Ticket sign(Identity signer, PublicKey invitation, long serial, Facts facts) {
        WireWriter writer = new WireWriter(BYTES_MAX).key(invitation).key(signer.publicKey()).i64(serial)
                .key(facts.key()).shortText(facts.name()).prefixes(facts.prefixes())
                .i64(facts.expires() == null ? 0 : facts.expires().getEpochSecond());
        return signed(signer, DOMAIN, writer.toArray());
    }

    /** The ticket with which its host tells all members that it has left. */
    public Ticket left(Identity host) {
        return signed(host, LEFT_DOMAIN, bytes.toArray());
    }

    private static Ticket signed(Identity signer, String domain, byte[] content) {
        return Objects.requireNonNull(decode(Bytes.copyOf(
                new WireWriter(BYTES_MAX).array(content).bytes(signer.sign(message(domain, content))).toArray())));
    }

    private static byte[] message(String domain, byte[] content) {
        return new WireWriter(BYTES_MAX).array(domain.getBytes(US_ASCII)).array(content).toArray();
    }

    /** Null if the bytes are invalid. The signatures are not checked. */
    public static @Nullable Ticket decode(Bytes bytes) {
        byte[] all = bytes.toArray();
        WireReader reader = new WireReader(all, 0, all.length);
        PublicKey invitation = reader.key();
        PublicKey signer = reader.key();
        long serial = reader.i64();
        Facts facts = new Facts(reader.key(), reader.shortText(), reader.prefixes(), false, expiry(reader.i64()));
        boolean hasLeft = reader.remaining() == 2 * Identity.SIGNATURE_BYTES;
        if (reader.isFaulty() || all.length > BYTES_MAX || !NodeName.isValid(facts.name())
                || (!hasLeft && reader.remaining() != Identity.SIGNATURE_BYTES)) {
            return null;
        }
        long hash = new WireReader(Digests.sha256(Arrays.copyOf(all, all.length - reader.remaining())), 0, Long.BYTES)
                .i64();
        return new Ticket(hasLeft ? ~hash : hash, invitation, signer, serial, facts, hasLeft, bytes);
    }

    private static @Nullable Instant expiry(long seconds) {
        return seconds == 0 ? null : Instant.ofEpochSecond(Math.clamp(seconds, 0, Invitation.EXPIRES_MAX));
    }

    public PublicKey host() {
        return facts.key();
    }

    boolean verify() {
        int last = bytes.length() - Identity.SIGNATURE_BYTES;
        return isSigned(signer, DOMAIN, hasLeft ? last - Identity.SIGNATURE_BYTES : last)
                && KeyCheck.weakness(host()) == null && (!hasLeft || isSigned(host(), LEFT_DOMAIN, last));
    }

    private boolean isSigned(PublicKey key, String domain, int end) {
        byte[] all = bytes.toArray();
        return key.verifies(message(domain, Arrays.copyOf(all, end)), Bytes.copyOf(all, end, Identity.SIGNATURE_BYTES));
    }

    /** Whether this ticket replaces another one of the same host. */
    boolean replaces(Ticket other) {
        return serial > other.serial || (serial == other.serial && hasLeft && !other.hasLeft);
    }
}
