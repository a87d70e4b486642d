package io.meshd.protocol.invitation;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.JoinCodec;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A newcomer's answer to an invitation with a {@link Meeting}, which the operators pass on as text:
 * {@code meshd-answer:} and base64url of version u8, the guest's key 32, the body of {@link Frame.Join}, in version 2
 * flags u8 (1: the name was chosen), the meeting, in version 2 the guest's signature, and a CRC-32C of all before it.
 *
 * <p>The guest signs {@value #PROOF_DOMAIN}, the inviter's key and all fields before the signature. Only the holder of
 * the invitation has the guest's secret, so others cannot change the line on its way, or answer in place of the
 * newcomer. Inviters of earlier versions understand only version 1, which has no such signature.
 *
 * @param guest   the key of the invitation that this answers
 * @param join    the request of the newcomer
 * @param meeting the newcomer's endpoints
 * @param proof   the guest's signature; null in version 1
 */
public record MeetingAnswer(PublicKey guest, Frame.Join join, Meeting meeting, @Nullable Bytes proof) {
    /** The beginning of every answer. */
    public static final String SCHEME = "meshd-answer:";
    /** Longest answer in characters. */
    public static final int LENGTH_MAX = 2_048;

    private static final String PROOF_DOMAIN = "meshd meeting answer v2";
    private static final byte[] DOMAIN = PROOF_DOMAIN.getBytes(StandardCharsets.US_ASCII);
    private static final int UNPROVEN_VERSION = 1;
    private static final int VERSION = 2;
    private static final int CHOSEN = 1;
    private static final int TYPICAL_BYTES = 512;

    /** An answer for an inviter of an earlier version. */
    public MeetingAnswer(PublicKey guest, Frame.Join join, Meeting meeting) {
        this(guest, join, meeting, null);
    }

    /**
     * An answer that proves that its sender has the invitation.
     *
     * @param guest the temporary identity in the invitation
     */
    public static MeetingAnswer sign(Identity guest, PublicKey inviter, Frame.Join join, Meeting meeting) {
        PublicKey key = guest.publicKey();
        return new MeetingAnswer(key, join, meeting, guest.sign(message(key, join, meeting, inviter)));
    }

    /** Whether the holder of the guest's secret made exactly this answer, for this inviter. */
    public boolean isProven(PublicKey inviter) {
        return proof != null && guest.verifies(message(guest, join, meeting, inviter), proof);
    }

    private static byte[] message(PublicKey guest, Frame.Join join, Meeting meeting, PublicKey inviter) {
        WireWriter writer = new WireWriter(TYPICAL_BYTES).array(DOMAIN).array(inviter.bytes());
        writeSigned(guest, join, meeting, writer);
        return writer.toArray();
    }

    private static void writeSigned(PublicKey guest, Frame.Join join, Meeting meeting, WireWriter writer) {
        writer.u8(VERSION).array(guest.bytes());
        JoinCodec.writeSigned(join, writer);
        writer.u8(join.isChosen() ? CHOSEN : 0);
        meeting.write(writer);
    }

    /** The text for the inviter. */
    public String text() {
        WireWriter writer = new WireWriter(TYPICAL_BYTES);
        if (proof == null) {
            writer.u8(UNPROVEN_VERSION).array(guest.bytes());
            JoinCodec.writeSigned(join, writer);
            meeting.write(writer);
        } else {
            writeSigned(guest, join, meeting, writer);
            writer.bytes(proof);
        }
        byte[] body = writer.toArray();
        return SCHEME + Base64.getUrlEncoder().withoutPadding()
                .encodeToString(writer.i32(checksum(body, body.length)).toArray());
    }

    /** Whether an answer begins in the text, whole or not. */
    public static boolean isIn(String typed) {
        return lines(typed).stream().anyMatch(MailedLine::isBegun);
    }

    /** Whether the text contains different answers. */
    public static boolean areSeveralIn(String typed) {
        List<MailedLine> lines = lines(typed);
        return MailedLine.differ(lines) || whole(lines).count() > 1;
    }

    /**
     * Finds the answer in a text, such as a mail, as {@link InvitationToken#read} finds a token. Null when there is
     * none, there are several, or it was cut off or mistyped. Checks no signature.
     */
    public static @Nullable MeetingAnswer read(String typed) {
        return areSeveralIn(typed) ? null : whole(lines(typed)).findFirst().orElse(null);
    }

    private static List<MailedLine> lines(String typed) {
        return MailedLine.in(typed, SCHEME, LENGTH_MAX);
    }

    private static Stream<MeetingAnswer> whole(List<MailedLine> lines) {
        return lines.stream().flatMap(line -> Stream.ofNullable(read(line))).distinct();
    }

    private static @Nullable MeetingAnswer read(MailedLine line) {
        byte[] whole = line.bytes();
        WireReader reader = new WireReader(whole, 0, whole.length);
        int version = reader.u8();
        MeetingAnswer answer = version == VERSION || version == UNPROVEN_VERSION
                ? readFields(reader, version == VERSION)
                : null;
        int length = whole.length - reader.remaining();
        boolean isWhole = reader.i32() == checksum(whole, length) && !reader.isFaulty();
        return isWhole ? answer : null;
    }

    private static @Nullable MeetingAnswer readFields(WireReader reader, boolean isProven) {
        byte[] guest = reader.array(PublicKey.BYTES);
        Frame.Join join = JoinCodec.readSigned(reader);
        int flags = isProven ? reader.u8() : 0;
        Meeting meeting = join == null || flags > CHOSEN ? null : Meeting.read(reader);
        if (join == null || meeting == null) {
            return null;
        }
        return new MeetingAnswer(PublicKey.of(guest), flags == CHOSEN ? join.chosen() : join, meeting,
                isProven ? reader.bytes(Identity.SIGNATURE_BYTES) : null);
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C sum = new CRC32C();
        sum.update(bytes, 0, length);
        return (int) sum.getValue();
    }
}
