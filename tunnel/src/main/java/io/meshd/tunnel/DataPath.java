package io.meshd.tunnel;

import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.TransportHeader;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts (seals) and decrypts (opens) the data messages of all peers for one thread.
 *
 * <p>Create one for each thread with {@link Tunnel#newDataPath}. It belongs to that thread, which need not be the node
 * thread. Only the cipher allocates memory. It leaves notes for the timers with the peer. {@link Tunnel#wantsCollect}
 * then returns true, and the node thread must call {@link Tunnel#collect}.
 */
public final class DataPath {
    /** Bytes that encryption adds to the padded inner packet. */
    public static final int OVERHEAD_BYTES = TransportHeader.OVERHEAD_BYTES;
    /** Inner packets are padded with zeros to a multiple of this, as far as the MTU allows. */
    public static final int PADDING_BYTES = 16;
    /** Result of {@link #seal} without a session: pass the packet to {@link Tunnel#stage}. */
    public static final int NO_SESSION = -1;
    /** Result of {@link #open} for a refused message; {@link #dropReason} has the reason. */
    public static final int DROPPED = -1;

    private final IndexTable indices;
    private final TransportCipher cipher;
    private final PartialEncryption partial;
    private @Nullable Peer peer;
    private DropReason dropReason = DropReason.MALFORMED;
    private int session;
    private long counter;

    DataPath(IndexTable indices, PacketCiphers ciphers) {
        this.indices = indices;
        this.cipher = new TransportCipher(ciphers);
        this.partial = new PartialEncryption(cipher);
    }

    /**
     * Decrypts a data message. It checks in WireGuard's order: length and type, receiver index, age, tag, replay
     * window. Only a message that passes all of them changes the state of the peer and its timers. The caller then
     * continues with {@link io.meshd.protocol.ip.IpPacket#check} and {@link Routes#sourceOwner}.
     *
     * @param from        the source; best the same object for the same address
     * @param inner       receives the inner packet; needs room for {@code length} − 32 bytes and must not be the
     *                    datagram
     * @param innerOffset where the inner packet begins in {@code inner}
     * @return the padded length of the inner packet, 0 for a keepalive, or {@link #DROPPED}
     */
    public int open(long nowNanos, byte[] datagram, int offset, int length, Endpoint from, byte[] inner,
            int innerOffset) {
        return open(nowNanos, datagram, offset, length, from, null, inner, innerOffset);
    }

    /**
     * Decrypts a data message that a relay delivered for the peer {@code expected}. A message of any other peer was
     * misdirected; it is dropped and changes nothing.
     */
    public int openRelayed(long nowNanos, byte[] datagram, int offset, int length, Endpoint from, Peer expected,
            byte[] inner, int innerOffset) {
        return open(nowNanos, datagram, offset, length, from, expected, inner, innerOffset);
    }

    private int open(long nowNanos, byte[] datagram, int offset, int length, Endpoint from, @Nullable Peer expected,
            byte[] inner, int innerOffset) {
        peer = null;
        if (!TransportHeader.matches(datagram, offset, length)) {
            return drop(DropReason.MALFORMED);
        }
        IndexTable.Entry entry = indices.find(TransportHeader.receiver(datagram, offset));
        Keypair keypair = entry == null ? null : entry.keypair;
        if (keypair == null || !keypair.opener.isUsable(nowNanos)) {
            return drop(DropReason.NO_SESSION);
        }
        if (expected != null && keypair.peer != expected) {
            return drop(DropReason.UNAUTHORIZED_PEER);
        }
        if (keypair.peer.isIgnored(nowNanos)) {
            return drop(DropReason.RATE_LIMITED);
        }
        session = TransportHeader.receiver(datagram, offset);
        counter = TransportHeader.counter(datagram, offset);
        if (Long.compareUnsigned(counter, WireGuardConstants.REJECT_AFTER_MESSAGES) >= 0) {
            return drop(DropReason.REPLAY);
        }
        int innerLength;
        if (PartialEncryption.isMarked(counter) && !keypair.peer.isStock()) {
            counter -= PartialEncryption.MARK;
            innerLength = partial.open(keypair.opener, datagram, offset, length, inner, innerOffset);
        } else {
            innerLength = keypair.opener.open(cipher, counter, datagram, offset + TransportHeader.BYTES,
                    length - TransportHeader.BYTES, inner, innerOffset);
        }
        if (innerLength < 0) {
            return drop(DropReason.MALFORMED);
        }
        keypair.markShared();
        Peer sender = keypair.peer;
        DropReason seen = reason(keypair.opener.accept(counter), sender.isStock());
        if (seen != null) {
            return drop(seen);
        }
        sender.noteReceived(keypair, nowNanos, from, length, isData(inner, innerOffset, innerLength));
        peer = sender;
        return innerLength;
    }

    // Meshd peers send copies of one encrypted message on two paths, so a duplicate is no sign of an attack.
    private static @Nullable DropReason reason(ReplayWindow.Verdict verdict, boolean stock) {
        return switch (verdict) {
            case NEW -> null;
            case SEEN -> stock ? DropReason.REPLAY : DropReason.DUPLICATE;
            case REFUSED -> DropReason.REPLAY;
        };
    }

    private int drop(DropReason reason) {
        dropReason = reason;
        return DROPPED;
    }

    /**
     * The sender of the message that {@link #open} has just decrypted.
     *
     * @throws IllegalStateException if it refused the last message
     */
    public Peer peer() {
        Peer sender = peer;
        if (sender == null) {
            throw new IllegalStateException("the last message was dropped");
        }
        return sender;
    }

    /** The receiver index of the message that {@link #open} has just decrypted: it differs for each session. */
    public int session() {
        return session;
    }

    /** The counter of the message that {@link #open} has just decrypted: the order in which the peer sent them. */
    public long counter() {
        return counter;
    }

    /** Why {@link #open} refused the last message. */
    public DropReason dropReason() {
        return dropReason;
    }

    /**
     * Encrypts an inner packet. Send it to {@link Peer#endpoint()}, which may be null.
     *
     * @param inner          the packet, which must not share its array with the datagram
     * @param datagram       receives the data message; needs room for the packet, its padding and 32 bytes
     * @param datagramOffset where the data message begins in {@code datagram}
     * @param mtuBytes       MTU of the tunnel; the packet is not padded beyond it
     * @return the length of the data message, or {@link #NO_SESSION}
     */
    public int seal(long nowNanos, Peer to, byte[] inner, int offset, int length, byte[] datagram, int datagramOffset,
            int mtuBytes) {
        return seal(nowNanos, to, inner, offset, length, datagram, datagramOffset, mtuBytes, false);
    }

    /**
     * Does the same, but may spare the ciphertext in a relay data frame a second encryption.
     *
     * @param opensPartial whether the peer has {@link io.meshd.protocol.Capability#PARTIAL_ENCRYPTION}
     */
    public int seal(long nowNanos, Peer to, byte[] inner, int offset, int length, byte[] datagram, int datagramOffset,
            int mtuBytes, boolean opensPartial) {
        Keypair current = to.keypairs.current();
        if (current == null) {
            return NO_SESSION;
        }
        Keypair.Sealer sealer = to.keypairs.toSealWith(current, nowNanos).sealer;
        int sealed = opensPartial && PartialEncryption.suits(inner, offset, length)
                ? partial.seal(nowNanos, sealer, inner, offset, length, datagram, datagramOffset)
                : sealer.seal(nowNanos, cipher, inner, offset, length, padding(length, mtuBytes), datagram,
                        datagramOffset);
        if (sealed < 0) {
            return NO_SESSION;
        }
        to.noteSent(current, nowNanos, sealed, isData(inner, offset, length));
        return sealed;
    }

    /** Number of zeros that are appended to an inner packet of this length. */
    static int padding(int length, int mtuBytes) {
        int padded = (length + PADDING_BYTES - 1) & -PADDING_BYTES;
        return Math.max(length, Math.min(padded, mtuBytes)) - length;
    }

    /**
     * Whether this is an IP packet of a host, after which the peer's silence has a meaning. Keepalives do not count,
     * nor do frames, which the node itself answers where an answer is due.
     */
    static boolean isData(byte[] buffer, int offset, int length) {
        return length > 0 && !FrameCodec.isFrames(buffer[offset]);
    }
}
