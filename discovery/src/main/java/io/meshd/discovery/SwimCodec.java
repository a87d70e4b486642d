package io.meshd.discovery;

import io.meshd.identity.Identity;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.NodeRecordCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes membership messages. Each message has its type (u8), its length (varint) and its content.
 *
 * <p>Varints are LEB128 in their shortest form, up to 63 bits; fixed words are little-endian; keys have 32 bytes and
 * signatures 64. The sender is the peer of the session.
 *
 * <pre>
 *  1 ping          cid, own epoch, receiver's epoch, accused incarnation + 1
 *  2 ping request  cid, own epoch, target key, target's epoch
 *  3 ack           cid, 1 if the probed run is over
 *  4 nack          cid
 *  5 alive         key, epoch, incarnation, sequence, signature
 *  6 record        as {@link NodeRecordCodec} writes it
 *  7 left          key, epoch, signature
 *  8 accusation    target key, epoch, incarnation, accuser key, signature
 *  9 digest        number of buckets, one u32 for each
 * 10 summary       number of buckets of the digest, count, bucket numbers, count, entries:
 *                  first 8 bytes of the key, epoch, incarnation, sequence
 * 11 want          count, first 8 bytes of the keys
 * </pre>
 *
 * <p>The decoder skips unknown types and ignores bytes after the known content of a message, so later versions can add
 * both. Any other fault drops the whole body. Constants and the available bytes limit all counts.
 */
final class SwimCodec {
    /**
     * Largest body that is accepted. This node sends at most {@link MembershipSender#BODY_BYTES}, except for a single
     * larger record.
     */
    static final int BODY_BYTES_MAX = 8192;
    /** Limit on the buckets of a digest: with 4,096 members each holds 16. */
    static final int BUCKETS_MAX = 256;
    /** Limit on the entries of a summary or want: more do not fit into a body. */
    static final int ENTRIES_MAX = 512;
    /** Incarnations beyond this are refused: the library would overflow at 2^31. */
    static final int INCARNATION_MAX = 1 << 30;
    /** Epochs are milliseconds; 2^48 is in the year 10889. The limit keeps arithmetic and text forms small. */
    static final long EPOCH_MAX = 1L << 48;

    private static final int PING = 1;
    private static final int PING_REQUEST = 2;
    private static final int ACK = 3;
    private static final int NACK = 4;
    private static final int ALIVE = 5;
    private static final int RECORD = 6;
    private static final int LEFT = 7;
    private static final int ACCUSATION = 8;
    private static final int DIGEST = 9;
    private static final int SUMMARY = 10;
    private static final int WANT = 11;

    private SwimCodec() {}

    /** Encodes a message, with its type and length. */
    static byte[] encode(SwimMessage message) {
        SwimWriter content = new SwimWriter();
        int type = switch (message) {
            case SwimMessage.Ping ping -> write(ping, content);
            case SwimMessage.PingRequest request -> write(request, content);
            case SwimMessage.Ack ack -> write(ack, content);
            case SwimMessage.Nack nack -> write(nack, content);
            case SignedStatement.Alive alive -> write(alive, content);
            case SignedStatement.MemberRecord record -> write(record, content);
            case SignedStatement.Left left -> write(left, content);
            case SignedStatement.Accusation accusation -> write(accusation, content);
            case SwimMessage.Digest digest -> write(digest, content);
            case SwimMessage.Summary summary -> write(summary, content);
            case SwimMessage.Want want -> write(want, content);
        };
        SwimWriter framed = new SwimWriter();
        framed.u8(type);
        framed.varint(content.size());
        framed.array(content.toArray());
        return framed.toArray();
    }

    private static int write(SwimMessage.Ping ping, SwimWriter writer) {
        writer.varint(ping.cid());
        writer.varint(ping.fromEpoch());
        writer.varint(ping.toEpoch());
        writer.varint(ping.accusedIncarnation() + 1L);
        return PING;
    }

    private static int write(SwimMessage.PingRequest request, SwimWriter writer) {
        writer.varint(request.cid());
        writer.varint(request.fromEpoch());
        writer.key(request.target());
        writer.varint(request.targetEpoch());
        return PING_REQUEST;
    }

    private static int write(SwimMessage.Ack ack, SwimWriter writer) {
        writer.varint(ack.cid());
        writer.u8(ack.gone() ? 1 : 0);
        return ACK;
    }

    private static int write(SwimMessage.Nack nack, SwimWriter writer) {
        writer.varint(nack.cid());
        return NACK;
    }

    private static int write(SignedStatement.Alive alive, SwimWriter writer) {
        writer.key(alive.node());
        writer.varint(alive.epoch());
        writer.varint(alive.incarnation());
        writer.varint(alive.sequence());
        writer.bytes(alive.signature());
        return ALIVE;
    }

    private static int write(SignedStatement.MemberRecord record, SwimWriter writer) {
        writer.array(NodeRecordCodec.encode(record.record()));
        return RECORD;
    }

    private static int write(SignedStatement.Left left, SwimWriter writer) {
        writer.key(left.leave().node());
        writer.varint(left.leave().epoch());
        writer.bytes(left.leave().signature());
        return LEFT;
    }

    private static int write(SignedStatement.Accusation accusation, SwimWriter writer) {
        writer.key(accusation.target());
        writer.varint(accusation.epoch());
        writer.varint(accusation.incarnation());
        writer.key(accusation.accuser());
        writer.bytes(accusation.signature());
        return ACCUSATION;
    }

    private static int write(SwimMessage.Digest digest, SwimWriter writer) {
        writer.varint(digest.buckets().size());
        digest.buckets().forEach(writer::u32);
        return DIGEST;
    }

    private static int write(SwimMessage.Summary summary, SwimWriter writer) {
        writer.varint(summary.bucketCount());
        writer.varint(summary.buckets().size());
        summary.buckets().forEach(bucket -> writer.varint(bucket));
        writer.varint(summary.entries().size());
        for (SwimMessage.Entry entry : summary.entries()) {
            writer.u64(entry.shortKey());
            writer.varint(entry.epoch());
            writer.varint(entry.incarnation());
            writer.varint(entry.sequence());
        }
        return SUMMARY;
    }

    private static int write(SwimMessage.Want want, SwimWriter writer) {
        writer.varint(want.shortKeys().size());
        want.shortKeys().forEach(writer::u64);
        return WANT;
    }

    /** All messages of a body that this version knows; null if the body is malformed. */
    static @Nullable List<SwimMessage> decode(byte[] body) {
        if (body.length > BODY_BYTES_MAX) {
            return null;
        }
        List<SwimMessage> messages = new ArrayList<>();
        SwimReader reader = new SwimReader(body, 0, body.length);
        while (reader.remaining() > 0) {
            int type = reader.u8();
            int length = reader.count(reader.remaining());
            if (reader.isFaulty() || length > reader.remaining()) {
                return null;
            }
            SwimReader content = new SwimReader(body, reader.position(), length);
            SwimMessage message = read(type, content, body);
            if (content.isFaulty()) {
                return null;
            }
            if (message != null) {
                messages.add(message);
            }
            reader.skip(length);
        }
        return reader.isFaulty() ? null : messages;
    }

    /**
     * Whether a body that this node has created contains a ping or a ping request, which the receiver answers at once.
     */
    static boolean expectsAnswer(byte[] body) {
        SwimReader reader = new SwimReader(body, 0, body.length);
        while (reader.remaining() > 0) {
            int type = reader.u8();
            if (type == PING || type == PING_REQUEST) {
                return true;
            }
            reader.skip(reader.count(reader.remaining()));
        }
        return false;
    }

    /** Passes on the cid of each ping in a body. */
    static void pings(byte[] body, LongConsumer cids) {
        cids(body, PING, cids);
    }

    /** Passes on the cid of each ack in a body. */
    static void acks(byte[] body, LongConsumer cids) {
        cids(body, ACK, cids);
    }

    private static void cids(byte[] body, int wanted, LongConsumer cids) {
        SwimReader reader = new SwimReader(body, 0, body.length);
        while (reader.remaining() > 0) {
            int type = reader.u8();
            int length = reader.count(reader.remaining());
            if (type == wanted && length <= reader.remaining()) {
                cids.accept(new SwimReader(body, reader.position(), length).varint());
            }
            reader.skip(length);
        }
    }

    /**
     * Reads a message; returns null if the type is unknown. The reader is faulty afterwards if the message is
     * malformed.
     */
    private static @Nullable SwimMessage read(int type, SwimReader reader, byte[] body) {
        return switch (type) {
            case PING -> new SwimMessage.Ping(reader.varint(), epoch(reader), epoch(reader),
                    reader.count(INCARNATION_MAX) - 1);
            case PING_REQUEST -> new SwimMessage.PingRequest(reader.varint(), epoch(reader), reader.key(),
                    epoch(reader));
            case ACK -> new SwimMessage.Ack(reader.varint(), bit(reader));
            case NACK -> new SwimMessage.Nack(reader.varint());
            case ALIVE -> new SignedStatement.Alive(reader.key(), epoch(reader), incarnation(reader), reader.varint(),
                    reader.bytes(Identity.SIGNATURE_BYTES));
            case RECORD -> readRecord(reader, body);
            case LEFT -> new SignedStatement.Left(new Frame.Leave(reader.key(), epoch(reader),
                    reader.bytes(Identity.SIGNATURE_BYTES)));
            case ACCUSATION -> new SignedStatement.Accusation(reader.key(), epoch(reader), incarnation(reader),
                    reader.key(), reader.bytes(Identity.SIGNATURE_BYTES));
            case DIGEST -> readDigest(reader);
            case SUMMARY -> readSummary(reader);
            case WANT -> readWant(reader);
            default -> null;
        };
    }

    private static long epoch(SwimReader reader) {
        long epoch = reader.varint();
        if (epoch >= EPOCH_MAX) {
            reader.fail();
        }
        return epoch;
    }

    private static int incarnation(SwimReader reader) {
        return reader.count(INCARNATION_MAX - 1);
    }

    private static boolean bit(SwimReader reader) {
        return reader.count(1) == 1;
    }

    private static @Nullable SwimMessage readRecord(SwimReader reader, byte[] body) {
        Decoded<NodeRecord> decoded = NodeRecordCodec.decode(body, reader.position(), reader.remaining());
        return switch (decoded) {
            case Decoded.Message<NodeRecord>(NodeRecord record) -> new SignedStatement.MemberRecord(record);
            case Decoded.Malformed<NodeRecord>(DropReason _) -> {
                reader.fail();
                yield null;
            }
        };
    }

    private static SwimMessage readDigest(SwimReader reader) {
        int bucketCount = bucketCount(reader);
        if (reader.remaining() < bucketCount * Integer.BYTES) {
            reader.fail();
        }
        List<Integer> buckets = new ArrayList<>();
        for (int i = 0; i < bucketCount && !reader.isFaulty(); i++) {
            buckets.add(reader.u32());
        }
        return new SwimMessage.Digest(buckets);
    }

    private static int bucketCount(SwimReader reader) {
        int bucketCount = reader.count(BUCKETS_MAX);
        if (Integer.bitCount(bucketCount) != 1) {
            reader.fail();
        }
        return bucketCount;
    }

    private static SwimMessage readSummary(SwimReader reader) {
        int bucketCount = bucketCount(reader);
        int listedCount = reader.count(bucketCount);
        List<Integer> buckets = new ArrayList<>();
        for (int i = 0; i < listedCount && !reader.isFaulty(); i++) {
            buckets.add(reader.count(Math.max(0, bucketCount - 1)));
        }
        int entryCount = reader.count(ENTRIES_MAX);
        List<SwimMessage.Entry> entries = new ArrayList<>();
        for (int i = 0; i < entryCount && !reader.isFaulty(); i++) {
            entries.add(new SwimMessage.Entry(reader.u64(), epoch(reader), incarnation(reader), reader.varint()));
        }
        return new SwimMessage.Summary(bucketCount, buckets, entries);
    }

    private static SwimMessage readWant(SwimReader reader) {
        int count = reader.count(ENTRIES_MAX);
        List<Long> keys = new ArrayList<>();
        for (int i = 0; i < count && !reader.isFaulty(); i++) {
            keys.add(reader.u64());
        }
        return new SwimMessage.Want(keys);
    }
}
