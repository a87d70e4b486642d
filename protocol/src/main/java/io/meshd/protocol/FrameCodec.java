package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts frames to bytes and back. They are the content of inner packets that are not IP packets.
 *
 * <p>Such a packet is a sequence of frames, each a marker byte 0x10, a type u8, a body length u16 and the body, all
 * little-endian as in WireGuard. It ends with its last byte, or at a zero byte in place of a marker, which begins the
 * padding. The first four bits of the marker are 1, which is no IP version. Decoders ignore extra bytes at the end of a
 * body and skip frames of unknown type, so later versions can add both.
 */
public final class FrameCodec {
    /** First byte of every frame. */
    public static final int MARKER = 0x10;
    /** Bytes before the body: marker, type, length. */
    public static final int HEADER_BYTES = 4;
    /** Longest body in bytes. */
    public static final int BODY_BYTES_MAX = WireFormat.U16_MAX;
    /** Most frames in one packet, to limit the work that a packet causes. */
    public static final int FRAMES_MAX = 64;
    /** Bytes that a {@link Frame.Fragment} adds to its piece, including the frame header. */
    public static final int FRAGMENT_OVERHEAD_BYTES = HEADER_BYTES + Integer.BYTES + 2 * Byte.BYTES + Short.BYTES;
    /** Most pieces of one message: index and count are one byte each. */
    public static final int FRAGMENTS_MAX = 255;

    private static final int HELLO = 1;
    private static final int MEMBERSHIP = 2;
    private static final int ECHO_REQUEST = 3;
    private static final int ECHO_REPLY = 4;
    private static final int LEAVE = 5;
    private static final int PATH_PROBE = 6;
    private static final int PATH_PROBE_REPLY = 7;
    private static final int FRAGMENT = 8;
    private static final int RELAY_OPEN = 9;
    private static final int RELAY_CHANNEL = 10;
    static final int RELAY_DATA = 11;
    private static final int RELAY_CLOSE = 12;
    private static final int SIGNAL = 13;
    private static final int MTU_PROBE = 14;
    private static final int KNOCK = 16;
    private static final int KNOCK_ID_BYTES = 12;
    private static final int CALL_BACK = 18;
    private static final int JOIN = 19;
    private static final int WELCOME = 20;
    private static final int JOIN_REFUSED = 21;
    private static final int INTRODUCTIONS_ASKED = 22;
    private static final int INTRODUCTIONS = 23;
    private static final int HYBRID_OFFER = 24;
    private static final int HYBRID_ANSWER = 25;
    private static final int TRUST_ENDED = 26;
    private static final int DECISION_STATE = 27;
    private static final int DECISIONS_ASKED = 28;
    private static final int DECISIONS_TOLD = 29;
    private static final int KEY_RENEWED = 30;
    private static final int KEY_RENEWAL_KNOWN = 31;
    private static final int LOSS_REPORT = 32;
    private static final int GUESTS_EXPECTED = 36;
    private static final int GUESTS_KNOWN = 37;
    private static final int FORWARDED_JOIN = 38;
    private static final int FORWARDED_ANSWER = 39;
    private static final int LOG_STATE = 33;
    private static final int LOG_ASKED = 34;
    private static final int LOG_TOLD = 35;
    private static final int CHAINED_OFFER = 40;
    private static final int CHAINED_ANSWER = 41;
    private static final int TICKET_STATE = 42;
    private static final int TICKETS_HELD = 43;
    private static final int TICKET_TOLD = 44;
    private static final int DELAY_PROBE = 45;
    private static final int DELAY_REPORT = 46;
    private static final int DHT_INBOX = 47;
    private static final int CERTIFICATE_ASKED = 48;
    private static final int CERTIFICATE_TOLD = 49;
    private static final int WAKE_ASKED = 50;
    private static final int WAKE_TOLD = 51;
    private static final int FLOW_COUNT = 52;
    private static final int HEALTH_ASKED = 53;
    private static final int HEALTH_TOLD = 54;
    private static final int HAS_FORMER = 0x80;

    private static final int PADDING = 0;
    private static final int VERSION_SHIFT = 4;
    private static final int TYPICAL_BYTES = 512;

    private FrameCodec() {}

    /** Whether an inner packet that begins with this byte contains frames. */
    public static boolean isFrames(byte firstByte) {
        return (firstByte & 0xff) >>> VERSION_SHIFT == MARKER >>> VERSION_SHIFT;
    }

    /** The inner packet that contains only this frame. */
    public static byte[] encode(Frame frame) {
        return encode(List.of(frame));
    }

    /**
     * The inner packet that contains these frames in order.
     *
     * @throws IllegalArgumentException when there are none or more than {@link #FRAMES_MAX}, a field does not fit its
     *         place, or one is {@link Frame.Unknown}
     */
    public static byte[] encode(List<Frame> frames) {
        if (frames.isEmpty() || frames.size() > FRAMES_MAX) {
            throw new IllegalArgumentException("a packet holds 1 to " + FRAMES_MAX + " frames, not " + frames.size());
        }
        WireWriter writer = new WireWriter(TYPICAL_BYTES);
        for (Frame frame : frames) {
            writer.u8(MARKER).u8(type(frame)).u16(0);
            int bodyStart = writer.length();
            writeBody(frame, writer);
            writer.patchU16(bodyStart - Short.BYTES, requireU16(writer.length() - bodyStart));
        }
        return writer.toArray();
    }

    private static int type(Frame frame) {
        return switch (frame) {
            case Frame.Hello _ -> HELLO;
            case Frame.Membership _ -> MEMBERSHIP;
            case Frame.EchoRequest _ -> ECHO_REQUEST;
            case Frame.EchoReply _ -> ECHO_REPLY;
            case Frame.Leave _ -> LEAVE;
            case Frame.PathProbe _ -> PATH_PROBE;
            case Frame.PathProbeReply _ -> PATH_PROBE_REPLY;
            case Frame.Fragment _ -> FRAGMENT;
            case Frame.RelayOpen _ -> RELAY_OPEN;
            case Frame.RelayChannel _ -> RELAY_CHANNEL;
            case Frame.RelayedMessage _ -> RELAY_DATA;
            case Frame.RelayClose _ -> RELAY_CLOSE;
            case Frame.Signal _ -> SIGNAL;
            case Frame.MtuProbe _ -> MTU_PROBE;
            case Frame.Knock _ -> KNOCK;
            case Frame.CallBack _ -> CALL_BACK;
            case Frame.Join _ -> JOIN;
            case Frame.Welcome _ -> WELCOME;
            case Frame.JoinRefused _ -> JOIN_REFUSED;
            case Frame.IntroductionsAsked _ -> INTRODUCTIONS_ASKED;
            case Frame.Introductions _ -> INTRODUCTIONS;
            case Frame.HybridOffer offer -> offer.isChained() ? CHAINED_OFFER : HYBRID_OFFER;
            case Frame.HybridAnswer answer -> answer.isChained() ? CHAINED_ANSWER : HYBRID_ANSWER;
            case Frame.TrustEnded _ -> TRUST_ENDED;
            case Frame.DecisionState _ -> DECISION_STATE;
            case Frame.DecisionsAsked _ -> DECISIONS_ASKED;
            case Frame.DecisionsTold _ -> DECISIONS_TOLD;
            case Frame.KeyRenewed _ -> KEY_RENEWED;
            case Frame.KeyRenewalKnown _ -> KEY_RENEWAL_KNOWN;
            case Frame.LossReport _ -> LOSS_REPORT;
            case Frame.DelayProbe _ -> DELAY_PROBE;
            case Frame.DelayReport _ -> DELAY_REPORT;
            case Frame.DhtInbox _ -> DHT_INBOX;
            case Frame.FlowCount _ -> FLOW_COUNT;
            case Frame.GuestsExpected _ -> GUESTS_EXPECTED;
            case Frame.GuestsKnown _ -> GUESTS_KNOWN;
            case Frame.ForwardedJoin _ -> FORWARDED_JOIN;
            case Frame.ForwardedAnswer _ -> FORWARDED_ANSWER;
            case Frame.LogState _ -> LOG_STATE;
            case Frame.LogAsked _ -> LOG_ASKED;
            case Frame.LogTold _ -> LOG_TOLD;
            case Frame.TicketState _ -> TICKET_STATE;
            case Frame.TicketsHeld _ -> TICKETS_HELD;
            case Frame.TicketTold _ -> TICKET_TOLD;
            case Frame.CertificateAsked _ -> CERTIFICATE_ASKED;
            case Frame.CertificateTold _ -> CERTIFICATE_TOLD;
            case Frame.WakeAsked _ -> WAKE_ASKED;
            case Frame.WakeTold _ -> WAKE_TOLD;
            case Frame.HealthAsked _ -> HEALTH_ASKED;
            case Frame.HealthTold _ -> HEALTH_TOLD;
            case Frame.Unknown unknown ->
                throw new IllegalArgumentException("frames of type " + unknown.type() + " have no known content");
        };
    }

    private static void writeBody(Frame frame, WireWriter writer) {
        switch (frame) {
            case Frame.Hello(var record, var decisions, var logs) -> {
                NodeRecordCodec.write(record, writer);
                writer.i64(decisions);
                if (logs != 0) {
                    writer.i64(logs);
                }
            }
            case Frame.Membership(var body) -> writer.bytes(body);
            case Frame.EchoRequest(var id, var sequence, var payload) ->
                writer.i32(id).i32(sequence).u16(requireU16(payload.length())).bytes(payload);
            case Frame.EchoReply(var id, var sequence, var payload) ->
                writer.i32(id).i32(sequence).u16(requireU16(payload.length())).bytes(payload);
            case Frame.Leave(var node, var epoch, var signature) -> {
                require(signature.length() == Identity.SIGNATURE_BYTES, "a signature has 64 bytes");
                writer.array(node.bytes()).i64(epoch).bytes(signature);
            }
            case Frame.PathProbe(var token) -> writer.i64(token);
            case Frame.PathProbeReply(var token, var observed) -> {
                writer.i64(token);
                if (observed == null) {
                    writer.u8(WireFormat.FAMILY_NONE);
                } else {
                    require(WireFormat.isSendable(observed), "an observed address is one that sends");
                    writer.endpoint(observed);
                }
            }
            case Frame.Fragment(var messageId, var index, var count, var piece) -> {
                require(isPieceIndex(index, count) && piece.length() > 0, "no piece: " + index + " of " + count);
                writer.i32(messageId).u8(index).u8(count).u16(requireU16(piece.length())).bytes(piece);
            }
            case Frame.RelayOpen(var peer, var isFallback, var isIdle) ->
                writer.array(peer.bytes()).u8((isFallback ? 1 : 0) | (isIdle ? 2 : 0));
            case Frame.RelayChannel(var channel, var peer) -> {
                require(RelayHeader.isChannel(channel), "no channel: " + channel);
                writer.i32(channel).array(peer.bytes());
            }
            case Frame.RelayedMessage(var fromRelay, var channel, var message) -> {
                require(RelayHeader.isChannel(channel), "no channel: " + channel);
                require(RelayHeader.isMessage(message.toArray(), 0, message.length()), "no WireGuard message");
                writer.i32(RelayHeader.word(fromRelay, channel)).bytes(message);
            }
            case Frame.RelayClose(var fromRelay, var channel, var reason, var peer) -> {
                require(channel >= 0 && (channel == 0) == (peer != null), "a number or a peer");
                writer.i32(RelayHeader.word(fromRelay, channel)).u8(reason.code());
                if (peer != null) {
                    writer.array(peer.bytes());
                }
            }
            case Frame.Signal signal -> {
                require(SignalCodec.isWritable(signal), "no signal: " + signal);
                SignalCodec.write(signal, writer);
            }
            case Frame.MtuProbe(var isAnswer, var token, var bytes) ->
                writer.u8(isAnswer ? 1 : 0).i64(token).u16(requireU16(bytes));
            case Frame.Knock(var id, var at) -> {
                require(id.length() == KNOCK_ID_BYTES && WireFormat.isSendable(at),
                        "a knock has 12 bytes and an address");
                writer.bytes(id).endpoint(at);
            }
            case Frame.CallBack(int seconds) -> {
                require(Frame.CallBack.isValid(seconds), "no such silence");
                writer.u16(seconds);
            }
            case Frame.Join join -> {
                require(JoinCodec.isWritable(join), "no request to join");
                JoinCodec.write(join, writer);
            }
            case Frame.Welcome welcome -> {
                require(JoinCodec.isWritable(welcome), "no welcome");
                JoinCodec.write(welcome, writer);
            }
            case Frame.JoinRefused refused -> {
                require(JoinCodec.isWritable(refused), "no refusal");
                JoinCodec.write(refused, writer);
            }
            case Frame.IntroductionsAsked asked -> {
                require(JoinCodec.isWritable(asked), "no question for introductions");
                JoinCodec.write(asked, writer);
            }
            case Frame.Introductions page -> {
                require(JoinCodec.isWritable(page), "no page of introductions");
                JoinCodec.write(page, writer);
            }
            case Frame.HybridOffer offer -> {
                require(isValid(offer), "no hybrid offer");
                writer.i32(offer.session()).i32(offer.receiver())
                        .u8(offer.suites() | (offer.hasFormer() ? HAS_FORMER : 0)).bytes(offer.key());
            }
            case Frame.HybridAnswer answer -> {
                require(isValid(answer), "no hybrid answer");
                writer.i32(answer.session()).i32(answer.receiver()).u8(answer.suite()).bytes(answer.ciphertext())
                        .bytes(answer.confirmation());
            }
            case Frame.TrustEnded _ -> {}
            case Frame.DecisionState state -> {
                require(DecisionCodec.isWritable(state), "too many administrators");
                DecisionCodec.write(state, writer);
            }
            case Frame.DecisionsAsked asked -> DecisionCodec.write(asked, writer);
            case Frame.DecisionsTold told -> {
                require(DecisionCodec.isWritable(told), "too many decisions");
                DecisionCodec.write(told, writer);
            }
            case Frame.LogState state -> LogFrameCodec.write(state, writer);
            case Frame.LogAsked asked -> LogFrameCodec.write(asked, writer);
            case Frame.LogTold told -> LogFrameCodec.write(told, writer);
            case Frame.OfTickets tickets -> LogFrameCodec.write(tickets, writer);
            case Frame.KeyRenewed(var renewal) -> renewal.write(writer);
            case Frame.KeyRenewalKnown(var former) -> writer.array(former.bytes());
            case Frame.FlowCount(var flows) -> writer.u16(requireU16(flows));
            case Frame.DelayProbe(var id) -> writer.i32(id);
            case Frame.DelayReport(var id, var arrived, var held, var received) ->
                writer.i32(id).i64(arrived).i32(held).i64(received);
            case Frame.LossReport(var session, var counters) -> {
                require(counters.size() <= Frame.LossReport.COUNTERS_MAX, "too many counters");
                writer.i32(session).u8(counters.size());
                counters.forEach(writer::i64);
            }
            case Frame.DhtInbox inbox -> SignalCodec.write(inbox, writer);
            case Frame.ForHost forHost -> HostFrameCodec.write(forHost, writer);
            case Frame.ForContacts forContacts -> ContactCodec.write(forContacts, writer);
            case Frame.Unknown _ -> throw new AssertionError("has no type to write");
        }
    }

    private static int requireU16(int value) {
        require(value <= BODY_BYTES_MAX, value + " bytes do not fit into a frame");
        return value;
    }

    static void require(boolean holds, String rule) {
        if (!holds) {
            throw new IllegalArgumentException(rule);
        }
    }

    private static boolean isSuites(int suites) {
        return suites > 0 && suites <= Frame.HybridOffer.SUITES_MAX;
    }

    private static boolean isPieceIndex(int index, int count) {
        return index >= 0 && index < count && count <= FRAGMENTS_MAX;
    }

    /**
     * The frames of an inner packet, in order. Never throws an exception. One malformed frame makes the whole packet
     * malformed.
     */
    public static Decoded<List<Frame>> decode(byte[] buffer, int offset, int length) {
        WireReader reader = new WireReader(buffer, offset, length);
        List<Frame> frames = new ArrayList<>();
        while (reader.remaining() > 0) {
            int marker = reader.u8();
            if (marker == PADDING) {
                break;
            }
            int type = reader.u8();
            int bodyLength = reader.u16();
            int bodyStart = reader.skip(bodyLength);
            Frame frame = marker == MARKER && !reader.isFaulty()
                    ? readBody(type, new WireReader(buffer, bodyStart, bodyLength))
                    : null;
            if (frame == null) {
                return new Decoded.Malformed<>(DropReason.MALFORMED);
            }
            if (frames.size() == FRAMES_MAX) {
                return new Decoded.Malformed<>(DropReason.OVERFLOW);
            }
            frames.add(frame);
        }
        return frames.isEmpty()
                ? new Decoded.Malformed<>(DropReason.MALFORMED)
                : new Decoded.Message<>(List.copyOf(frames));
    }

    /** The frame with this body, or null when the body is too short or breaks a rule. */
    private static @Nullable Frame readBody(int type, WireReader body) {
        Frame frame = switch (type) {
            case HELLO -> readHello(body);
            case MEMBERSHIP -> new Frame.Membership(body.bytes(body.remaining()));
            case ECHO_REQUEST -> new Frame.EchoRequest(body.i32(), body.i32(), body.bytes(body.u16()));
            case ECHO_REPLY -> new Frame.EchoReply(body.i32(), body.i32(), body.bytes(body.u16()));
            case LEAVE -> readLeave(body);
            case PATH_PROBE -> new Frame.PathProbe(body.i64());
            case PATH_PROBE_REPLY -> readPathProbeReply(body);
            case FRAGMENT -> readFragment(body);
            case RELAY_OPEN -> readRelayOpen(body);
            case RELAY_CHANNEL -> readRelayChannel(body);
            case RELAY_DATA -> readRelayedMessage(body);
            case RELAY_CLOSE -> readRelayClose(body);
            case SIGNAL -> SignalCodec.read(body);
            case MTU_PROBE -> readMtuProbe(body);
            case KNOCK -> readKnock(body);
            case CALL_BACK -> readCallBack(body);
            case JOIN -> JoinCodec.readJoin(body);
            case WELCOME -> JoinCodec.readWelcome(body);
            case JOIN_REFUSED -> JoinCodec.readRefused(body);
            case INTRODUCTIONS_ASKED -> JoinCodec.readAsked(body);
            case INTRODUCTIONS -> JoinCodec.readIntroductions(body);
            case HYBRID_OFFER -> readHybridOffer(body, Frame.HybridOffer.KEY_BYTES);
            case CHAINED_OFFER -> readHybridOffer(body, Frame.HybridAnswer.CONFIRMATION_BYTES);
            case HYBRID_ANSWER -> readHybridAnswer(body, Frame.HybridAnswer.CIPHERTEXT_BYTES);
            case CHAINED_ANSWER -> readHybridAnswer(body, 0);
            case TRUST_ENDED -> new Frame.TrustEnded();
            case DECISION_STATE -> DecisionCodec.readState(body);
            case DECISIONS_ASKED -> DecisionCodec.readAsked(body);
            case DECISIONS_TOLD -> DecisionCodec.readTold(body);
            case KEY_RENEWED -> readKeyRenewed(body);
            case KEY_RENEWAL_KNOWN -> readKeyRenewalKnown(body);
            case LOG_STATE -> LogFrameCodec.readState(body);
            case LOG_ASKED -> LogFrameCodec.readAsked(body);
            case LOG_TOLD -> LogFrameCodec.readTold(body);
            case TICKET_STATE -> new Frame.TicketState(body.i64());
            case TICKETS_HELD -> LogFrameCodec.readHeld(body);
            case TICKET_TOLD -> new Frame.TicketTold(body.u8(), body.bytes(body.u16()));
            case LOSS_REPORT -> readLossReport(body);
            case DELAY_PROBE -> new Frame.DelayProbe(body.i32());
            case DELAY_REPORT -> new Frame.DelayReport(body.i32(), body.i64(), body.i32(), body.i64());
            case FLOW_COUNT -> new Frame.FlowCount(body.u16());
            case DHT_INBOX -> SignalCodec.readInbox(body);
            case CERTIFICATE_ASKED -> HostFrameCodec.readCertificateAsked(body);
            case CERTIFICATE_TOLD -> HostFrameCodec.readCertificateTold(body);
            case WAKE_ASKED -> HostFrameCodec.readWakeAsked(body);
            case WAKE_TOLD -> HostFrameCodec.readWakeTold(body);
            case HEALTH_ASKED -> new Frame.HealthAsked(body.i32());
            case HEALTH_TOLD -> HostFrameCodec.readHealthTold(body);
            case GUESTS_EXPECTED -> ContactCodec.readExpected(body);
            case GUESTS_KNOWN -> new Frame.GuestsKnown(body.i32());
            case FORWARDED_JOIN -> ContactCodec.readJoin(body);
            case FORWARDED_ANSWER -> ContactCodec.readAnswer(body);
            default -> new Frame.Unknown(type);
        };
        return body.isFaulty() ? null : frame;
    }

    private static @Nullable Frame readHello(WireReader body) {
        NodeRecord record = NodeRecordCodec.read(body);
        // Earlier versions do not send the number.
        return record == null
                ? null
                : new Frame.Hello(record, body.remaining() == 0 ? 0 : body.i64(),
                        body.remaining() < Long.BYTES ? 0 : body.i64());
    }

    private static @Nullable Frame readLeave(WireReader body) {
        byte[] node = body.array(PublicKey.BYTES);
        long epoch = body.i64();
        return body.isFaulty()
                ? null
                : new Frame.Leave(PublicKey.of(node), epoch, body.bytes(Identity.SIGNATURE_BYTES));
    }

    private static @Nullable Frame readPathProbeReply(WireReader body) {
        long token = body.i64();
        int family = body.u8();
        if (family == WireFormat.FAMILY_NONE) {
            return new Frame.PathProbeReply(token, null);
        }
        IpAddress address = body.address(family);
        int port = body.u16();
        InetSocketAddress observed = address == null ? null : new InetSocketAddress(address.toInetAddress(), port);
        return observed == null || !WireFormat.isSendable(observed) ? null : new Frame.PathProbeReply(token, observed);
    }

    private static @Nullable Frame readMtuProbe(WireReader body) {
        int answer = body.u8();
        long token = body.i64();
        return answer > 1 ? null : new Frame.MtuProbe(answer == 1, token, body.u16());
    }

    private static @Nullable Frame readKnock(WireReader body) {
        Bytes id = body.bytes(KNOCK_ID_BYTES);
        IpAddress address = body.address();
        int port = body.u16();
        InetSocketAddress at = address == null ? null : new InetSocketAddress(address.toInetAddress(), port);
        return at == null || !WireFormat.isSendable(at) ? null : new Frame.Knock(id, at);
    }

    private static @Nullable Frame readCallBack(WireReader body) {
        int seconds = body.u16();
        return Frame.CallBack.isValid(seconds) ? new Frame.CallBack(seconds) : null;
    }

    private static @Nullable Frame readFragment(WireReader body) {
        int messageId = body.i32();
        int index = body.u8();
        int count = body.u8();
        Bytes piece = body.bytes(body.u16());
        return isPieceIndex(index, count) && piece.length() > 0
                ? new Frame.Fragment(messageId, index, count, piece)
                : null;
    }

    private static @Nullable Frame readHybridOffer(WireReader body, int keyBytes) {
        int session = body.i32();
        int receiver = body.i32();
        int flags = body.u8();
        Frame.HybridOffer offer = new Frame.HybridOffer(session, receiver, flags & Frame.HybridOffer.SUITES_MAX,
                (flags & HAS_FORMER) != 0, body.bytes(keyBytes));
        return isValid(offer) ? offer : null;
    }

    private static boolean isValid(Frame.HybridOffer offer) {
        return isSuites(offer.suites()) && (offer.isChained() || offer.key().length() == Frame.HybridOffer.KEY_BYTES);
    }

    private static @Nullable Frame readHybridAnswer(WireReader body, int ciphertextBytes) {
        Frame.HybridAnswer answer = new Frame.HybridAnswer(body.i32(), body.i32(), body.u8(),
                body.bytes(ciphertextBytes), body.bytes(Frame.HybridAnswer.CONFIRMATION_BYTES));
        return isValid(answer) ? answer : null;
    }

    private static boolean isValid(Frame.HybridAnswer answer) {
        return answer.confirmation().length() == Frame.HybridAnswer.CONFIRMATION_BYTES && (answer.isChained()
                ? answer.suite() == 0 || isSuites(answer.suite())
                : answer.ciphertext().length() == Frame.HybridAnswer.CIPHERTEXT_BYTES && isSuites(answer.suite()));
    }

    private static @Nullable PublicKey readKey(WireReader body) {
        byte[] key = body.array(PublicKey.BYTES);
        return body.isFaulty() ? null : PublicKey.of(key);
    }

    private static @Nullable Frame readKeyRenewed(WireReader body) {
        KeyRenewal renewal = KeyRenewal.read(body);
        return renewal == null ? null : new Frame.KeyRenewed(renewal);
    }

    private static @Nullable Frame readKeyRenewalKnown(WireReader body) {
        PublicKey former = readKey(body);
        return former == null ? null : new Frame.KeyRenewalKnown(former);
    }

    private static @Nullable Frame readLossReport(WireReader body) {
        int session = body.i32();
        int count = body.u8();
        return count <= Frame.LossReport.COUNTERS_MAX
                ? new Frame.LossReport(session, LongStream.generate(body::i64).limit(count).boxed().toList())
                : null;
    }

    private static @Nullable Frame readRelayOpen(WireReader body) {
        PublicKey peer = readKey(body);
        int flags = body.remaining() > 0 ? body.u8() : 0;
        return peer == null ? null : new Frame.RelayOpen(peer, (flags & 1) != 0, (flags & 2) != 0);
    }

    private static @Nullable Frame readRelayChannel(WireReader body) {
        int channel = body.i32();
        PublicKey peer = readKey(body);
        return peer == null || !RelayHeader.isChannel(channel) ? null : new Frame.RelayChannel(channel, peer);
    }

    private static @Nullable Frame readRelayedMessage(WireReader body) {
        int word = body.i32();
        byte[] message = body.array(body.remaining());
        return RelayHeader.isChannel(RelayHeader.channel(word)) && RelayHeader.isMessage(message, 0, message.length)
                ? new Frame.RelayedMessage(RelayHeader.isFromRelay(word), RelayHeader.channel(word),
                        Bytes.copyOf(message))
                : null;
    }

    private static @Nullable Frame readRelayClose(WireReader body) {
        int word = body.i32();
        RelayReason reason = RelayReason.of(body.u8());
        int channel = RelayHeader.channel(word);
        PublicKey peer = channel == 0 ? readKey(body) : null;
        return channel == 0 && peer == null
                ? null
                : new Frame.RelayClose(RelayHeader.isFromRelay(word), channel, reason, peer);
    }
}
