package io.meshd.protocol.invitation;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.NodeName;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Contact;
import io.meshd.protocol.ContactCodec;
import io.meshd.protocol.Frame;
import io.meshd.protocol.HostPortCodec;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.NetworkId;
import io.meshd.protocol.NodeRecordCodec;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An invitation with its secret, as one line of text: {@code meshd://} and base64url of the bytes below.
 * {@link #toString} does not print the secret, and {@link #destroy} wipes it.
 *
 * <p>version u8, secret 32, inviter 32, expires u64, flags u8 (1: the newcomer is a relay, 2: the inviter is), network,
 * inviter's name, newcomer's name (length u8 and characters each), ranges, the inviter's prefixes, the newcomer's
 * prefixes (count u8; family u8, address, length u8), endpoints as in {@link HostPortCodec}, in versions 2
 * and 3 a {@link Meeting}, in versions 4 and 6 a {@link Reuse}, in versions 5 and 6 a {@link DhtHint},
 * in version 7 the founders of a log (length u8), and the inviter's
 * signature over {@value #SIGNATURE_DOMAIN} and all before it.
 * The secret is the seed of the guest's identity. A token has exactly one valid text, so every change to
 * it is detected.
 *
 * <p>A slash and base64url of the signed {@link Contact}s may follow. Earlier versions stop reading at the slash.
 */
public final class InvitationToken {
    /** The beginning of every token. */
    public static final String SCHEME = "meshd://";
    /** Longest token in characters: all lists full of IPv6 addresses, and four DNS names among the endpoints. */
    public static final int LENGTH_MAX = 4_096;
    /** Longest text around a token or an answer that is searched, such as a mail with its headers. */
    public static final int TEXT_MAX = MailedLine.TEXT_MAX;

    private static final String SIGNATURE_DOMAIN = "meshd invitation v1";
    private static final byte[] DOMAIN = SIGNATURE_DOMAIN.getBytes(StandardCharsets.US_ASCII);
    private static final int VERSION = 1;
    /** The version of tokens with a meeting. Earlier versions of meshd cannot give the answer that it needs. */
    private static final int MEETING_VERSION = 3;
    /** The version of tokens with a meeting whose inviter understands only answers without a proof. */
    private static final int UNPROVEN_MEETING_VERSION = 2;
    private static final int REUSABLE_VERSION = 4;
    private static final int DHT_VERSION = 5;
    private static final int REUSABLE_DHT_VERSION = 6;
    private static final int TAKEOVER_VERSION = 7;
    /** A higher first byte is damage, not a later version. */
    private static final int VERSION_MAX = 15;
    /** A token of any version has a secret, a key and a signature. */
    private static final int BYTES_MIN = Identity.SEED_BYTES + PublicKey.BYTES + Identity.SIGNATURE_BYTES;
    /** Bounds the signatures that one text makes this host check. */
    private static final int COPIES_MAX = 8;
    /** A shorter word beside the slash is taken for text, such as the signature "/Anna" of a mail. */
    private static final int CONTACTS_WORD_MIN = 16;
    private static final int RELAY = 1;
    private static final int INVITER_RELAYS = 2;
    private static final int TYPICAL_BYTES = 512;

    private final Invitation invitation;
    private final Identity guest;
    private final String text;
    private final int version;
    private final List<Contact> contacts;
    private final @Nullable Reuse reuse;
    private final @Nullable DhtHint dht;
    private final @Nullable Bytes successorLog;

    private InvitationToken(Invitation invitation, Identity guest, String text, int version, @Nullable Reuse reuse,
            @Nullable DhtHint dht, @Nullable Bytes successorLog, List<Contact> contacts) {
        this.successorLog = successorLog;
        this.reuse = reuse;
        this.dht = dht;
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

    /** The text contains different tokens, whole or damaged. */
    public record Several() implements Reading {}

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
        return issue(inviter, guest, invitation, null);
    }

    /** The same; {@code reuse} is null for an invitation that admits one host. No other can have a meeting. */
    public static InvitationToken issue(Identity inviter, Identity guest, Invitation invitation,
            @Nullable Reuse reuse) {
        return issue(inviter, guest, invitation, reuse, null);
    }

    /** The same; {@code dht} is null unless the newcomer may ask through the DHT. Then it needs no meeting. */
    public static InvitationToken issue(Identity inviter, Identity guest, Invitation invitation, @Nullable Reuse reuse,
            @Nullable DhtHint dht) {
        return issue(inviter, guest, invitation, reuse, dht, null);
    }

    /** Signs an invitation that moves members to the log with these founders. It admits nobody, and has no meeting. */
    public static InvitationToken ofTakeover(Identity inviter, Identity guest, Invitation invitation, Bytes founders) {
        return issue(inviter, guest, invitation, null, null, founders);
    }

    private static InvitationToken issue(Identity inviter, Identity guest, Invitation invitation, @Nullable Reuse reuse,
            @Nullable DhtHint dht, @Nullable Bytes successorLog) {
        if (!inviter.publicKey().equals(invitation.inviter()) || !guest.publicKey().equals(invitation.guest())) {
            throw new IllegalArgumentException("an invitation of other keys");
        }
        byte[] secret = guest.copyOfSeed();
        int version = successorLog != null ? TAKEOVER_VERSION : version(invitation, reuse, dht);
        WireWriter writer = new WireWriter(TYPICAL_BYTES);
        writer.u8(version).array(secret);
        Arrays.fill(secret, (byte) 0);
        write(invitation, writer);
        if (reuse != null) {
            reuse.write(writer);
        }
        if (dht != null) {
            dht.write(writer);
        }
        if (successorLog != null) {
            writer.u8(successorLog.length()).bytes(successorLog);
        }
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
        return new InvitationToken(invitation, guest, text, version, reuse, dht, successorLog, List.of());
    }

    private static int version(Invitation invitation, @Nullable Reuse reuse, @Nullable DhtHint dht) {
        if (dht != null) {
            return reuse != null ? REUSABLE_DHT_VERSION : DHT_VERSION;
        }
        return reuse != null ? REUSABLE_VERSION : invitation.meeting() == null ? VERSION : MEETING_VERSION;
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
                : new InvitationToken(invitation, guest, longer, version, reuse, dht, successorLog, all);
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
     * Finds the token in a text, such as a mail, and checks its signature. Ignores the text around it, and what
     * {@link MailedLine} names in it. Of several copies of one token, the first whole one counts.
     */
    public static Reading read(String typed) {
        List<MailedLine> lines = MailedLine.in(typed, SCHEME, LENGTH_MAX - SCHEME.length());
        if (lines.isEmpty()) {
            return new NoToken();
        }
        if (MailedLine.differ(lines)) {
            return new Several();
        }
        return lines.stream().filter(line -> line.letters().length() > BYTES_MIN).limit(COPIES_MAX)
                .map(InvitationToken::read).filter(reading -> !(reading instanceof Altered)).findFirst()
                .orElseGet(Altered::new);
    }

    private static Reading read(MailedLine line) {
        byte[] bytes = line.bytes();
        try {
            if (bytes.length > BYTES_MIN && bytes[0] > TAKEOVER_VERSION && bytes[0] <= VERSION_MAX) {
                return new OfLaterVersion();
            }
            InvitationToken token = read(bytes, line);
            return token == null ? new Altered() : token.withContacts(line);
        } finally {
            Arrays.fill(bytes, (byte) 0);
        }
    }

    /** Reads the contacts that follow this token. Only their signature tells where they end. */
    private Reading withContacts(MailedLine line) {
        String letters = line.letters();
        int slash = text.length() - SCHEME.length();
        if (!letters.startsWith("/", slash)) {
            return new Genuine(this);
        }
        int[] ends = line.endsAfter(slash + 1).toArray();
        for (int end : ends) {
            byte[] signed = decoded(letters.substring(slash + 1, end));
            List<Contact> read = signed == null ? null : ContactCodec.verified(signed, invitation);
            if (read != null) {
                return new Genuine(
                        new InvitationToken(invitation, guest, SCHEME + letters.substring(0, end), version, reuse, dht,
                                successorLog,
                                read));
            }
        }
        // A line may break just after the beginning of the contacts, whose number makes the first letter an A.
        boolean isBegun = ends[0] - slash >= CONTACTS_WORD_MIN || (letters.startsWith("/A", slash)
                && ends.length > 1 && looksRandom(letters.substring(ends[0], ends[1])));
        if ((line.endsAt(slash) || line.endsAt(slash + 1)) && !isBegun) {
            return new Genuine(this);
        }
        destroy();
        return new Altered();
    }

    /** Long words of a mail's signature, such as a double name or a rule of dashes, have few capitals or only capitals. */
    private static boolean looksRandom(String word) {
        return word.length() >= CONTACTS_WORD_MIN && word.chars().filter(Character::isUpperCase).count() > 2
                && word.chars().anyMatch(Character::isLowerCase);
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

    /** Reads the token at the beginning of the bytes of this line. */
    private static @Nullable InvitationToken read(byte[] whole, MailedLine line) {
        WireReader reader = new WireReader(whole, 0, whole.length);
        int version = reader.u8();
        byte[] secret = reader.array(Identity.SEED_BYTES);
        if (version == 0 || version > TAKEOVER_VERSION || reader.isFaulty()) {
            return null;
        }
        Identity guest = Identity.ofSeed(secret);
        Arrays.fill(secret, (byte) 0);
        Invitation invitation = readInvitation(reader, guest.publicKey(),
                version == MEETING_VERSION || version == UNPROVEN_MEETING_VERSION);
        Reuse reuse = version == REUSABLE_VERSION || version == REUSABLE_DHT_VERSION ? Reuse.read(reader) : null;
        DhtHint dht = version == DHT_VERSION || version == REUSABLE_DHT_VERSION ? DhtHint.read(reader) : null;
        Bytes successorLog = version == TAKEOVER_VERSION ? reader.bytes(reader.u8()) : null;
        int signed = whole.length - reader.remaining();
        Bytes signature = reader.bytes(Identity.SIGNATURE_BYTES);
        byte[] message = signedMessage(whole, signed);
        byte[] used = Arrays.copyOf(whole, whole.length - reader.remaining());
        String text = Base64.getUrlEncoder().withoutPadding().encodeToString(used);
        Arrays.fill(used, (byte) 0);
        boolean genuine = invitation != null && !reader.isFaulty() && line.beginsWith(text)
                && invitation.inviter().verifies(message, signature);
        Arrays.fill(message, (byte) 0);
        if (invitation == null || !genuine) {
            guest.destroy();
            return null;
        }
        return new InvitationToken(invitation, guest, SCHEME + text, version, reuse, dht, successorLog, List.of());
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
        return Stream.concat(reuse == null ? Stream.empty() : reuse.others().stream(), contacts.stream()).toList();
    }

    /** Null if the invitation admits one host. */
    public @Nullable Reuse reuse() {
        return reuse;
    }

    /** Null unless the newcomer may ask through the DHT. */
    public @Nullable DhtHint dht() {
        return dht;
    }

    /** The founders of the log to which this invitation moves a member; null if it admits a newcomer. */
    public @Nullable Bytes successorLog() {
        return successorLog;
    }

    /** The invitation as each host sees it whose answer counts, first as its author does. */
    public List<Invitation> byInviter() {
        return Stream.concat(Stream.of(invitation),
                reuse == null ? Stream.empty() : reuse.others().stream().map(invitation::by)).toList();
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
