package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads, writes, signs and checks what concerns {@link Contact}s: their list in an invitation, and the frames that they
 * forward. Request and answer are signed as encoded frames, so fields of later versions pass every contact.
 */
public final class ContactCodec {
    /** Longest forwarded request or answer. It leaves room for fields of later versions. */
    public static final int CONTENT_BYTES_MAX = 1_000;

    private static final String CONTACTS = "meshd contacts v1";
    private static final String REQUEST = "meshd forwarded join v1";
    private static final String ANSWER = "meshd forwarded answer v1";
    private static final int TYPICAL_BYTES = 512;

    private ContactCodec() {}

    /** The request of a guest for a contact. The guest signs it, so that the contact cannot enrol another key. */
    public static Frame.ForwardedJoin request(Identity guest, PublicKey inviter, Frame.Join join) {
        Bytes content = Bytes.copyOf(FrameCodec.encode(join));
        return new Frame.ForwardedJoin(inviter, guest.publicKey(), content,
                guest.sign(message(REQUEST, inviter.bytes(), content)));
    }

    /** The request in this frame; null unless its guest has signed it for its inviter. */
    public static Frame.@Nullable Join open(Frame.ForwardedJoin request) {
        return request.guest().verifies(message(REQUEST, request.inviter().bytes(), request.content()),
                request.signature()) && decoded(request.content()) instanceof Frame.Join join ? join : null;
    }

    /** The inviter's answer, which counts only for this request. */
    public static Frame.ForwardedAnswer answer(Identity inviter, Frame.ForwardedJoin request, Frame answer) {
        Bytes content = Bytes.copyOf(FrameCodec.encode(answer));
        return new Frame.ForwardedAnswer(request.guest(), content,
                inviter.sign(message(ANSWER, request.signature().toArray(), content)));
    }

    /** The answer in this frame; null unless the inviter has signed it for this request. */
    public static @Nullable Frame open(Frame.ForwardedAnswer answer, Frame.ForwardedJoin request) {
        return open(answer, request, request.inviter());
    }

    /** What this frame says, without a check of its signature; null if that is no frame. */
    public static @Nullable Frame content(Frame.ForwardedAnswer answer) {
        return decoded(answer.content());
    }

    /** The answer in this frame, if another administrator that serves a reusable invitation has signed it. */
    public static @Nullable Frame open(Frame.ForwardedAnswer answer, Frame.ForwardedJoin request, PublicKey signer) {
        return signer.verifies(message(ANSWER, request.signature().toArray(), answer.content()),
                answer.signature()) ? decoded(answer.content()) : null;
    }

    private static byte[] message(String label, byte[] subject, Bytes content) {
        return new WireWriter(TYPICAL_BYTES).array(label.getBytes(StandardCharsets.US_ASCII)).array(subject)
                .bytes(content).toArray();
    }

    private static @Nullable Frame decoded(Bytes content) {
        return FrameCodec.decode(content.toArray(), 0, content.length()) instanceof Decoded.Message(List<Frame> frames)
                ? frames.getFirst()
                : null;
    }

    // The list in an invitation.

    public static byte[] signed(Identity inviter, PublicKey guest, List<Contact> contacts) {
        WireWriter writer = new WireWriter(TYPICAL_BYTES).u8(contacts.size());
        contacts.forEach(contact -> contact.write(writer));
        return writer.bytes(inviter.sign(message(CONTACTS, guest.bytes(), Bytes.copyOf(writer.toArray())))).toArray();
    }

    /** Null unless the inviter has signed the list for this invitation. Bytes before the signature are ignored. */
    public static @Nullable List<Contact> verified(byte[] signed, Invitation invitation) {
        int length = signed.length - Identity.SIGNATURE_BYTES;
        if (length <= 0 || !invitation.inviter().verifies(
                message(CONTACTS, invitation.guest().bytes(), Bytes.copyOf(signed, 0, length)),
                Bytes.copyOf(signed, length, Identity.SIGNATURE_BYTES))) {
            return null;
        }
        WireReader reader = new WireReader(signed, 0, length);
        List<Contact> contacts = new ArrayList<>();
        for (int left = Math.min(reader.u8(), Contact.CONTACTS_MAX); left > 0; left--) {
            Contact contact = Contact.read(reader);
            if (contact == null) {
                return null;
            }
            contacts.add(contact);
        }
        return contacts;
    }

    // Frames.

    static void write(Frame.ForContacts frame, WireWriter writer) {
        switch (frame) {
            case Frame.GuestsExpected(int serial, List<TunnelKey> guests) -> {
                FrameCodec.require(guests.size() <= Frame.GuestsExpected.GUESTS_MAX, "too many guests");
                writer.i32(serial).u8(guests.size());
                guests.forEach(guest -> writer.array(guest.bytes()));
            }
            case Frame.GuestsKnown(int serial) -> writer.i32(serial);
            case Frame.ForwardedJoin(var inviter, var guest, var content, var signature) ->
                write(guest, content, signature, writer.array(inviter.bytes()));
            case Frame.ForwardedAnswer(var guest, var content, var signature) ->
                write(guest, content, signature, writer);
        }
    }

    private static void write(PublicKey guest, Bytes content, Bytes signature, WireWriter writer) {
        FrameCodec.require(content.length() <= CONTENT_BYTES_MAX && signature.length() == Identity.SIGNATURE_BYTES,
                "nothing to forward");
        writer.array(guest.bytes()).u16(content.length()).bytes(content).bytes(signature);
    }

    static @Nullable Frame readExpected(WireReader body) {
        int serial = body.i32();
        int count = body.u8();
        if (count > Frame.GuestsExpected.GUESTS_MAX || body.remaining() < count * TunnelKey.BYTES) {
            return null;
        }
        List<TunnelKey> guests = new ArrayList<>();
        while (guests.size() < count) {
            guests.add(TunnelKey.of(body.array(TunnelKey.BYTES)));
        }
        return new Frame.GuestsExpected(serial, guests);
    }

    static @Nullable Frame readJoin(WireReader body) {
        byte[] inviter = body.array(PublicKey.BYTES);
        // The other fields are those of an answer.
        Frame.ForwardedAnswer rest = readAnswer(body);
        return rest == null
                ? null
                : new Frame.ForwardedJoin(PublicKey.of(inviter), rest.guest(), rest.content(), rest.signature());
    }

    static Frame.@Nullable ForwardedAnswer readAnswer(WireReader body) {
        byte[] guest = body.array(PublicKey.BYTES);
        Bytes content = body.bytes(body.u16());
        Bytes signature = body.bytes(Identity.SIGNATURE_BYTES);
        return body.isFaulty() || content.length() > CONTENT_BYTES_MAX
                ? null
                : new Frame.ForwardedAnswer(PublicKey.of(guest), content, signature);
    }
}
