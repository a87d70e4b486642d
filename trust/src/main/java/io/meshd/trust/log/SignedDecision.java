package io.meshd.trust.log;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.identity.Identity;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One decision of an administrator.
 *
 * @param hash    SHA-256 of {@code bytes}
 * @param parents the hashes of the newest decisions that the author knew
 * @param time    by the author's clock; only people read it
 * @param bytes   the wire form: author, parents, time, change, signature
 */
public record SignedDecision(Bytes hash, PublicKey author, List<Bytes> parents, Instant time, Change change,
        Bytes bytes) {
    static final int HASH_BYTES = 32;
    /** Twice the number of administrators. More branches are joined by the decisions that follow. */
    public static final int PARENTS_MAX = 16;
    /** Leaves room for later kinds, and fits into a frame. */
    public static final int BYTES_MAX = 16 << 10;
    private static final int TYPICAL_BYTES = 320;
    private static final String DOMAIN = "meshd decision v1";
    private static final String RECOVERY_DOMAIN = "meshd recovery vote v1";

    public SignedDecision {
        parents = List.copyOf(parents);
    }

    /** Signs a decision for the log of these founders. */
    public static SignedDecision sign(Founders log, Identity author, List<Bytes> parents, Instant time, Change change) {
        WireWriter writer = content(author.publicKey(), parents, time, change);
        byte[] bytes = writer.bytes(author.sign(message(DOMAIN, log, writer.toArray()))).toArray();
        return Objects.requireNonNull(decode(Bytes.copyOf(bytes)), "a change that cannot be read again");
    }

    /** Signs a vote for which the recovery key stands in as second voter. */
    public static SignedDecision sign(Founders log, Identity author, List<Bytes> parents, Instant time,
            Change.Vote vote,
            Identity recovery) {
        Bytes proof = recovery.sign(proven(log, author.publicKey(), parents, vote));
        return sign(log, author, parents, time, new Change.Vote(vote.proposal(), vote.kept(), proof));
    }

    /** Null if the bytes are invalid. The signature is not checked. */
    public static @Nullable SignedDecision decode(Bytes bytes) {
        if (bytes.length() <= Identity.SIGNATURE_BYTES || bytes.length() > BYTES_MAX) {
            return null;
        }
        byte[] all = bytes.toArray();
        WireReader reader = new WireReader(all, 0, all.length - Identity.SIGNATURE_BYTES);
        PublicKey author = reader.key();
        List<Bytes> parents = ChangeCodec.hashes(reader);
        Instant time = Instant.ofEpochMilli(Math.clamp(reader.i64(), 0, ChangeCodec.MILLIS_MAX));
        Change change = ChangeCodec.read(reader);
        return reader.isFaulty()
                ? null
                : new SignedDecision(Bytes.copyOf(Digests.sha256(all)), author, parents, time, change, bytes);
    }

    /** Whether the author signed it for this log, and the keys that it brings in are sound. */
    public boolean verify(Founders log) {
        byte[] all = bytes.toArray();
        int end = all.length - Identity.SIGNATURE_BYTES;
        return author.verifies(message(DOMAIN, log, Arrays.copyOf(all, end)),
                Bytes.copyOf(all, end, Identity.SIGNATURE_BYTES)) && switch (change) {
                    case Change.Admit admit -> KeyCheck.weakness(admit.host()) == null;
                    case Change.Renew(KeyRenewal statement) ->
                        KeyCheck.weakness(statement.next()) == null && statement.verify();
                    default -> true;
                };
    }

    /** Whether this is a vote with the signature of this recovery key. */
    boolean isProvenBy(PublicKey recovery, Founders log) {
        return change instanceof Change.Vote vote && vote.proof().length() == Identity.SIGNATURE_BYTES
                && recovery.verifies(proven(log, author, parents, vote), vote.proof());
    }

    /** Covers author and parents too, so that nobody can use the signature in another vote. */
    private static byte[] proven(Founders log, PublicKey author, List<Bytes> parents, Change.Vote vote) {
        return message(RECOVERY_DOMAIN, log, content(author, parents, Instant.EPOCH,
                new Change.Vote(vote.proposal(), vote.kept(), Bytes.EMPTY)).toArray());
    }

    private static WireWriter content(PublicKey author, List<Bytes> parents, Instant time, Change change) {
        return ChangeCodec.write(change,
                ChangeCodec.hashes(parents, new WireWriter(TYPICAL_BYTES).key(author)).i64(time.toEpochMilli()));
    }

    private static byte[] message(String domain, Founders log, byte[] content) {
        return new WireWriter(TYPICAL_BYTES).array(domain.getBytes(US_ASCII)).bytes(log.encode()).array(content)
                .toArray();
    }

    /** The first eight bytes of a hash. */
    public static long shortHash(byte[] hash) {
        return new WireReader(hash, 0, Long.BYTES).i64();
    }

    public long shortHash() {
        return shortHash(hash.toArray());
    }

    /** The beginning of the hash, for people. */
    public String id() {
        return HexFormat.of().formatHex(hash.toArray(), 0, Integer.BYTES);
    }
}
