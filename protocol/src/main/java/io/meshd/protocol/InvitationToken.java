package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.FileText;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.NodeName;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An invitation with its secret, as one line of text: {@code meshd://} and base64url of the bytes below.
 * {@link #toString} does not print the secret, and {@link #destroy} wipes it.
 *
 * <p>version u8, secret 32, inviter 32, expires u64, flags u8 (1: the newcomer is a relay, 2: the inviter is), network,
 * inviter's name, newcomer's name (length u8 and characters each), ranges, the inviter's prefixes, the newcomer's
 * prefixes (count u8; family u8, address, length u8), endpoints as in {@link HostPortCodec}, in versions 2
 * and 3 a {@link Meeting}, and the inviter's signature over {@value #SIGNATURE_DOMAIN} and all before it. The secret is
 * the seed of the guest's identity. A token has exactly one valid text, so every change to it is detected.
 *
 * <p>A slash and base64url of the signed {@link Contact}s may follow. Earlier versions stop reading at the slash.
 */
public final class InvitationToken {
    /** The beginning of every token. */
    public static final String SCHEME = "meshd://";
    /** Longest token in characters: all lists full of IPv6 addresses, and four DNS names among the endpoints. */
    public static final int LENGTH_MAX = 4_096;

    private static final String SIGNATURE_DOMAIN = "meshd invitation v1";
    private static final byte[] DOMAIN = SIGNATURE_DOMAIN.getBytes(StandardCharsets.US_ASCII);
    private static final int VERSION = 1;
    /** The version of tokens with a meeting. Earlier versions of meshd cannot give the answer that it needs. */
    private static final int MEETING_VERSION = 3;
    /** The version of tokens with a meeting whose inviter understands only answers without a proof. */
    private static final int UNPROVEN_MEETING_VERSION = 2;
    private static final int RELAY = 1;
    private static final int INVITER_RELAYS = 2;
    private static final int TYPICAL_BYTES = 512;

    private final Invitation invitation;
    private final Identity guest;
    private final String text;
    private final int version;
    private final List<Contact> contacts;

    private InvitationToken(Invitation invitation, Identity guest, String text, int version, List<Contact> contacts) {
        this.contacts = List.copyOf(contacts);
        this.invitation = invitation;
        this.guest = guest;
        this.text = text;
        this.version = version;
    }

    /** The result of reading a token. */
    public sealed interface Reading {}

    /** A token with a valid signature of its inviter. */
    public record Genuine(InvitationToken token) implements Reading {}

    /** The text contains no token. */
    public record NoToken() implements Reading {}

    /** The token was cut off, mistyped or changed. */
    public record Altered() implements Reading {}

    /** A later version of meshd made the token. */
    public record OfLaterVersion() implements Reading {}

    /**
     * Signs an invitation.
     *
     * @param inviter the identity with the key {@link Invitation#inviter}
     * @param guest   the identity with the key {@link Invitation#guest}; the token owns it from now on
     * @throws IllegalArgumentException when the identities have other keys, or the token would be longer than
     *         {@link #LENGTH_MAX}
     */
    public static InvitationToken issue(Identity inviter, Identity guest, Invitation invitation) {
        if (!inviter.publicKey().equals(invitation.inviter()) || !guest.publicKey().equals(invitation.guest())) {
            throw new IllegalArgumentException("an invitation of other keys");
        }
        byte[] secret = guest.copyOfSeed();
        int version = invitation.meeting() == null ? VERSION : MEETING_VERSION;
        WireWriter writer = new WireWriter(TYPICAL_BYTES);
        writer.u8(version).array(secret);
        Arrays.fill(secret, (byte) 0);
        write(invitation, writer);
        byte[] body = writer.toArray();
        byte[] message = signedMessage(body, body.length);
        writer.bytes(inviter.sign(message));
        byte[] whole = writer.toArray();
        String text = SCHEME + Base64.getUrlEncoder().withoutPadding().encodeToString(whole);
        Arrays.fill(body, (byte) 0);
        Arrays.fill(message, (byte) 0);
        Arrays.fill(whole, (byte) 0);
        if (text.length() > LENGTH_MAX) {
            throw new IllegalArgumentException("an invitation of " + text.length() + " characters: give it less");
        }
        return new InvitationToken(invitation, guest, text, version, List.of());
    }

    /** This new token with as many of these contacts as fit. One with a meeting needs none. Both share the secret. */
    public InvitationToken through(Identity inviter, List<Contact> all) {
        if (all.isEmpty() || invitation.meeting() != null) {
            return this;
        }
        String longer = text + '/' + Base64.getUrlEncoder().withoutPadding()
                .encodeToString(ContactCodec.signed(inviter, invitation.guest(), all));
        return longer.length() > LENGTH_MAX || all.size() > Contact.CONTACTS_MAX
                ? through(inviter, all.subList(0, all.size() - 1))
                : new InvitationToken(invitation, guest, longer, version, all);
    }

    private static void write(Invitation invitation, WireWriter writer) {
        writer.array(invitation.inviter().bytes()).i64(invitation.expiresSeconds());
        writer.u8((invitation.relay() ? RELAY : 0) | (invitation.inviterRelays() ? INVITER_RELAYS : 0));
        writer.shortText(invitation.networkId()).shortText(invitation.inviterName()).shortText(invitation.name());
        NodeRecordCodec.writePrefixes(invitation.ranges(), writer);
        NodeRecordCodec.writePrefixes(invitation.inviterPrefixes(), writer);
        NodeRecordCodec.writePrefixes(invitation.prefixes(), writer);
        HostPortCodec.write(invitation.endpoints(), writer);
        Meeting meeting = invitation.meeting();
        if (meeting != null) {
            meeting.write(writer);
        }
    }

    private static byte[] signedMessage(byte[] whole, int length) {
        byte[] message = Arrays.copyOf(DOMAIN, DOMAIN.length + length);
        System.arraycopy(whole, 0, message, DOMAIN.length, length);
        return message;
    }

    /**
     * Reads a token and checks its signature. Ignores blanks and line ends in it, and text that was copied with it: the
     * command before it, quotation marks, the line below.
     */
    public static Reading read(String typed) {
        int start = typed.indexOf(SCHEME);
        if (start < 0) {
            return new NoToken();
        }
        String from = typed.substring(start + SCHEME.length());
        Reading joined = readOne(SCHEME + beginning(FileText.withoutBlanks(from)));
        if (!(joined instanceof Altered)) {
            return joined;
        }
        // The text behind the token may be no part of it, such as a sentence that was printed below.
        return readOne(SCHEME + beginning(FileText.strip(from)));
    }

    /** The characters of base64url at the beginning of the text. Quotation marks, a full stop or a blank may follow. */
    private static String beginning(String text) {
        int end = 0;
        while (end < text.length() && isOfBase64(text.charAt(end))) {
            end++;
        }
        return text.substring(0, end);
    }

    private static boolean isOfBase64(char c) {
        return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_'
                || c == '=' || c == '/';
    }

    private static Reading readOne(String text) {
        int slash = text.indexOf('/', SCHEME.length());
        Reading first = readInvitation(slash < 0 ? text : text.substring(0, slash));
        if (slash < 0 || slash == text.length() - 1 || !(first instanceof Genuine(InvitationToken token))) {
            return first;
        }
        byte[] signed = text.length() > LENGTH_MAX ? null : decoded(text.substring(slash + 1));
        List<Contact> contacts = signed == null ? null : ContactCodec.verified(signed, token.invitation);
        if (contacts == null) {
            token.destroy();
            return new Altered();
        }
        return new Genuine(new InvitationToken(token.invitation, token.guest, text, token.version, contacts));
    }

    private static Reading readInvitation(String text) {
        byte[] whole = text.length() > LENGTH_MAX ? null : decoded(text.substring(SCHEME.length()));
        if (whole == null || whole.length == 0) {
            return new Altered();
        }
        try {
            if ((whole[0] & 0xff) > MEETING_VERSION) {
                return new OfLaterVersion();
            }
            InvitationToken token = read(whole, text);
            return token == null ? new Altered() : new Genuine(token);
        } finally {
            Arrays.fill(whole, (byte) 0);
        }
    }

    /** The decoded bytes, or null when this is not their canonical text. */
    private static byte @Nullable [] decoded(String base64) {
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(base64);
            return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes).equals(base64) ? bytes : null;
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    private static @Nullable InvitationToken read(byte[] whole, String text) {
        WireReader reader = new WireReader(whole, 0, whole.length);
        int version = reader.u8();
        byte[] secret = reader.array(Identity.SEED_BYTES);
        if (version == 0 || reader.isFaulty()) {
            return null;
        }
        Identity guest = Identity.ofSeed(secret);
        Arrays.fill(secret, (byte) 0);
        Invitation invitation = readInvitation(reader, guest.publicKey(), version != VERSION);
        int signed = whole.length - reader.remaining();
        Bytes signature = reader.bytes(Identity.SIGNATURE_BYTES);
        byte[] message = signedMessage(whole, signed);
        boolean genuine = invitation != null && !reader.isFaulty() && reader.remaining() == 0
                && invitation.inviter().verifies(message, signature);
        Arrays.fill(message, (byte) 0);
        if (invitation == null || !genuine) {
            guest.destroy();
            return null;
        }
        return new InvitationToken(invitation, guest, text, version, List.of());
    }

    private static @Nullable Invitation readInvitation(WireReader reader, PublicKey guest, boolean meets) {
        byte[] inviter = reader.array(PublicKey.BYTES);
        long expires = reader.i64();
        int flags = reader.u8();
        String network = reader.shortText();
        String inviterName = reader.shortText();
        String name = reader.shortText();
        List<Prefix> ranges = NodeRecordCodec.readPrefixes(reader, Invitation.RANGES_MAX);
        List<Prefix> inviterPrefixes = NodeRecordCodec.readPrefixes(reader, Invitation.PREFIXES_MAX);
        List<Prefix> prefixes = NodeRecordCodec.readPrefixes(reader, Invitation.PREFIXES_MAX);
        List<HostPort> endpoints = HostPortCodec.read(reader, Invitation.ENDPOINTS_MAX);
        Meeting meeting = meets ? Meeting.read(reader) : null;
        if (reader.isFaulty() || (meets && meeting == null) || flags > (RELAY | INVITER_RELAYS)
                || expires < 0 || expires > Invitation.EXPIRES_MAX
                || OverlayAddresses.of(ranges).orNull() == null
                || !NetworkId.isValid(network) || !NodeName.isValid(inviterName)
                || (!name.isEmpty() && !NodeName.isValid(name))) {
            return null;
        }
        return new Invitation(PublicKey.of(inviter), guest, network, inviterName, inviterPrefixes,
                (flags & INVITER_RELAYS) != 0, ranges, name, prefixes, (flags & RELAY) != 0, expires, endpoints,
                meeting);
    }

    /** The invitation without the secret. */
    public Invitation invitation() {
        return invitation;
    }

    /** The members through which the newcomer can reach the inviter too, best first. */
    public List<Contact> contacts() {
        return contacts;
    }

    /** The temporary identity with which the newcomer connects. The token owns it. */
    public Identity guest() {
        return guest;
    }

    /**
     * The request of a newcomer with this invitation.
     *
     * @param isChosen whether the newcomer's operator chose the name, so that the inviter must not change it
     */
    public Frame.Join join(Identity newcomer, String name, boolean isChosen) {
        Frame.Join join = JoinStatement.sign(newcomer, guest.publicKey(), invitation.inviter(), invitation.networkId(),
                name);
        return isChosen ? join.chosen() : join;
    }

    /**
     * The line that answers an invitation with a {@link Meeting}, in the form that its inviter understands.
     *
     * @param join    the request of the newcomer
     * @param meeting the newcomer's endpoints
     */
    public MeetingAnswer answer(Frame.Join join, Meeting meeting) {
        return version == UNPROVEN_MEETING_VERSION
                ? new MeetingAnswer(guest.publicKey(), join, meeting)
                : MeetingAnswer.sign(guest, invitation.inviter(), join, meeting);
    }

    /** The text for the newcomer. Whoever reads it can join. */
    public String text() {
        return text;
    }

    /** Wipes the secret. */
    public void destroy() {
        guest.destroy();
    }

    /** Names the inviter, but not the secret. */
    @Override
    public String toString() {
        return "InvitationToken of " + invitation.inviter().peerId();
    }
}
