package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and writes decisions of administrators, and the frames that carry them. */
public final class DecisionCodec {
    private static final int INTRODUCTION = 1;
    private static final int REMOVAL = 2;
    private static final int TYPICAL_BYTES = 256;
    private static final int TYPICAL_LIST_BYTES = 512;

    private static final PublicKey MISSING = PublicKey.of(new byte[PublicKey.BYTES]);

    private DecisionCodec() {}

    /** Reads a key. After a fault, it is one that means nothing. */
    private static PublicKey readKey(WireReader body) {
        byte[] key = body.array(PublicKey.BYTES);
        return body.isFaulty() ? MISSING : PublicKey.of(key);
    }

    // Decisions.

    /** The wire form of a decision. */
    public static byte[] encode(MemberDecision decision) {
        WireWriter writer = new WireWriter(TYPICAL_BYTES);
        write(decision, writer);
        return writer.toArray();
    }

    /** The decision with this wire form, its signature not checked; null if the bytes are invalid. */
    public static @Nullable MemberDecision decodeDecision(byte[] bytes) {
        return readDecision(new WireReader(bytes, 0, bytes.length));
    }

    private static void write(MemberDecision decision, WireWriter writer) {
        switch (decision) {
            case Introduction introduction -> JoinCodec.write(introduction, writer.u8(INTRODUCTION));
            case Removal removal -> writer.u8(REMOVAL).array(removal.introducer().bytes())
                    .array(removal.node().bytes()).shortText(removal.networkId()).i64(removal.millis())
                    .bytes(removal.signature());
        }
    }

    private static @Nullable MemberDecision readDecision(WireReader body) {
        MemberDecision decision = switch (body.u8()) {
            case INTRODUCTION -> JoinCodec.readIntroduction(body);
            case REMOVAL -> readRemoval(body);
            default -> null;
        };
        return decision == null || decision.millis() >= MemberDecision.MILLIS_MAX ? null : decision;
    }

    private static @Nullable Removal readRemoval(WireReader body) {
        PublicKey introducer = readKey(body);
        PublicKey node = readKey(body);
        String networkId = body.shortText();
        long millis = body.i64();
        Bytes signature = body.bytes(Identity.SIGNATURE_BYTES);
        return body.isFaulty() || !NetworkId.isValid(networkId) || millis < 0
                ? null
                : new Removal(introducer, node, networkId, millis, signature);
    }

    /** Distinguishes decisions. Nobody but their administrator could make two with the same hash. */
    public static long hash(MemberDecision decision) {
        return hash(encode(decision));
    }

    private static long hash(byte[] bytes) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(bytes);
            return new WireReader(digest, 0, digest.length).i64();
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    // Lists of administrators.

    /** The wire form of a list. */
    public static byte[] encode(AdministratorList list) {
        WireWriter writer = new WireWriter(TYPICAL_LIST_BYTES);
        write(list, writer);
        return writer.toArray();
    }

    /** The list with this wire form, its votes not checked; null if the bytes are invalid. */
    public static @Nullable AdministratorList decodeList(byte[] bytes) {
        return readList(new WireReader(bytes, 0, bytes.length));
    }

    static void writeContent(AdministratorList list, WireWriter writer) {
        writer.shortText(list.networkId()).i32(list.number()).array(list.recovery().bytes()).u8(list.keys().size());
        list.keys().forEach(key -> writer.array(key.bytes()));
    }

    private static void write(AdministratorList list, WireWriter writer) {
        writeContent(list, writer);
        writer.u8(list.votes().size());
        list.votes().forEach(vote -> writer.array(vote.by().bytes()).i64(vote.millis()).bytes(vote.signature()));
    }

    private static @Nullable AdministratorList readList(WireReader body) {
        String networkId = body.shortText();
        int number = body.i32();
        PublicKey recovery = readKey(body);
        List<PublicKey> keys = new ArrayList<>();
        for (int count = body.u8(); count > 0 && !body.isFaulty(); count--) {
            keys.add(readKey(body));
        }
        List<AdministratorList.Vote> votes = new ArrayList<>();
        for (int count = body.u8(); count > 0 && !body.isFaulty(); count--) {
            PublicKey by = readKey(body);
            long millis = body.i64();
            votes.add(new AdministratorList.Vote(by, millis, body.bytes(Identity.SIGNATURE_BYTES)));
        }
        if (body.isFaulty()) {
            return null;
        }
        try {
            return new AdministratorList(networkId, number, keys, recovery, votes);
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    /** Distinguishes lists, whoever voted for them. */
    public static long hash(AdministratorList list) {
        WireWriter writer = new WireWriter(TYPICAL_LIST_BYTES);
        writeContent(list, writer);
        return hash(writer.toArray());
    }

    /** Also depends on who voted, and when. */
    public static long hashWithVotes(AdministratorList list) {
        WireWriter writer = new WireWriter(TYPICAL_LIST_BYTES);
        writeContent(list, writer);
        list.votes().forEach(vote -> writer.array(vote.by().bytes()).i64(vote.millis()));
        return hash(writer.toArray());
    }

    // Frames.

    static void write(Frame.DecisionState state, WireWriter writer) {
        writer.u8(state.administrators().size());
        state.administrators().forEach(one -> writer.i64(one.administrator()).i64(one.newestMillis()).i64(one.sum())
                .i32(one.listNumber()).i64(one.listSum()));
    }

    static boolean isWritable(Frame.DecisionState state) {
        return state.administrators().size() <= Frame.DecisionState.ADMINISTRATORS_MAX;
    }

    static Frame.@Nullable DecisionState readState(WireReader body) {
        int count = body.u8();
        List<Frame.DecisionState.Known> known = new ArrayList<>();
        for (int i = 0; i < count && !body.isFaulty(); i++) {
            known.add(new Frame.DecisionState.Known(body.i64(), body.i64(), body.i64(), body.i32(), body.i64()));
        }
        return body.isFaulty() || count > Frame.DecisionState.ADMINISTRATORS_MAX
                ? null
                : new Frame.DecisionState(known);
    }

    static void write(Frame.DecisionsAsked asked, WireWriter writer) {
        writer.array(asked.administrator().bytes()).i64(asked.afterMillis()).i32(asked.sinceList());
    }

    static Frame.@Nullable DecisionsAsked readAsked(WireReader body) {
        PublicKey administrator = readKey(body);
        long afterMillis = body.i64();
        int sinceList = body.i32();
        return body.isFaulty()
                ? null
                : new Frame.DecisionsAsked(administrator, afterMillis, sinceList);
    }

    static void write(Frame.DecisionsTold told, WireWriter writer) {
        writer.array(told.administrator().bytes()).u8(told.isLast() ? 1 : 0).u8(told.lists().size());
        told.lists().forEach(list -> write(list, writer));
        writer.u8(told.decisions().size());
        told.decisions().forEach(decision -> write(decision, writer));
    }

    static boolean isWritable(Frame.DecisionsTold told) {
        return told.lists().size() <= Frame.DecisionsTold.LISTS_MAX
                && told.decisions().size() <= Frame.DecisionsTold.DECISIONS_MAX
                && told.decisions().stream().allMatch(decision -> decision.millis() < MemberDecision.MILLIS_MAX);
    }

    static Frame.@Nullable DecisionsTold readTold(WireReader body) {
        PublicKey administrator = readKey(body);
        int last = body.u8();
        List<AdministratorList> lists = new ArrayList<>();
        int listCount = body.u8();
        for (int i = 0; i < listCount && listCount <= Frame.DecisionsTold.LISTS_MAX; i++) {
            AdministratorList list = readList(body);
            if (list == null) {
                return null;
            }
            lists.add(list);
        }
        List<MemberDecision> decisions = new ArrayList<>();
        int decisionCount = body.u8();
        for (int i = 0; i < decisionCount && decisionCount <= Frame.DecisionsTold.DECISIONS_MAX; i++) {
            MemberDecision decision = readDecision(body);
            if (decision == null) {
                return null;
            }
            decisions.add(decision);
        }
        return body.isFaulty() || last > 1 || listCount > Frame.DecisionsTold.LISTS_MAX
                || decisionCount > Frame.DecisionsTold.DECISIONS_MAX
                        ? null
                        : new Frame.DecisionsTold(administrator, last == 1, lists, decisions);
    }

    /** How many of these decisions fit into one frame, which should fit into a packet; at least one if there is one. */
    public static int fitting(List<MemberDecision> decisions) {
        int bytes = 0;
        int count = 0;
        for (MemberDecision decision : decisions) {
            bytes += encode(decision).length;
            if (count > 0 && (bytes > Frame.DecisionsTold.BYTES_MAX || count == Frame.DecisionsTold.DECISIONS_MAX)) {
                return count;
            }
            count++;
        }
        return count;
    }
}
