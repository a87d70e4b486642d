package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one slot on one day, and the form of its value: a list of entries, padded and encrypted. Each day has
 * another signing key, so that nodes cannot link the days by it.
 */
public final class SlotKey {

    public static final long DAY_SECONDS = 86_400;

    /** With this, an answer fits into a packet of 1,400 bytes. */
    private static final int VALUE_BYTES_V4 = 900;

    /** With this, an answer has at most the 1,024 bytes of BEP 32. */
    private static final int VALUE_BYTES_V6 = 400;

    private final long day;
    private final Identity signer;
    private final SlotSecret cipher;
    private final NodeId target;

    /** Costs a curve operation. {@code day} is a result of {@link #day(SlotSecret, long)}. */
    public SlotKey(SlotSecret secret, long day) {
        byte[] number = new WireWriter(Long.BYTES).i64(day).toArray();
        this.day = day;
        this.signer = Identity.ofSeed(secret.derive("signer", number).copyOfBytes());
        this.cipher = secret.derive("value", number);
        this.target = MutableItem.target(signer.publicKey());
    }

    /** The number of the day at a time since 1970. The days of each secret begin at an hour of their own. */
    public static long day(SlotSecret secret, long wallSeconds) {
        long shift = new WireReader(secret.derive("day", new byte[0]).copyOfBytes(), 0, Long.BYTES).i64();
        return Math.floorDiv(wallSeconds + Math.floorMod(shift, DAY_SECONDS), DAY_SECONDS);
    }

    public long day() {
        return day;
    }

    public NodeId target() {
        return target;
    }

    /** The first of these entries for which a value has room. */
    static List<Bytes> fitting(List<Bytes> entries, boolean v6) {
        List<Bytes> fitting = new ArrayList<>();
        int left = room(v6);
        for (Bytes entry : entries) {
            if (Short.BYTES + entry.length() <= left) {
                left -= Short.BYTES + entry.length();
                fitting.add(entry);
            }
        }
        return fitting;
    }

    private static int room(boolean v6) {
        return (v6 ? VALUE_BYTES_V6 : VALUE_BYTES_V4) - SlotSecret.OVERHEAD_BYTES;
    }

    /** Each entry has its length u16 before it, and zeros follow the last. */
    MutableItem item(long sequence, List<Bytes> entries, boolean v6, RandomGenerator random) {
        WireWriter writer = new WireWriter(room(v6));
        entries.forEach(entry -> writer.u16(entry.length()).bytes(entry));
        return MutableItem.sign(signer, sequence, cipher.seal(Arrays.copyOf(writer.toArray(), room(v6)), random));
    }

    /** The entries of the item in an answer; null unless a holder of the secret has made it. */
    @Nullable
    List<Bytes> entries(Krpc.Reply reply) {
        byte[] plain = cipher.open(reply.value());
        if (plain == null
                || !new MutableItem(signer.publicKey(), reply.sequence(), reply.value(), reply.signature()).verify()) {
            return null;
        }
        WireReader reader = new WireReader(plain, 0, plain.length);
        List<Bytes> entries = new ArrayList<>();
        for (Bytes entry = reader.bytes(reader.u16()); entry.length() > 0; entry = reader.bytes(reader.u16())) {
            entries.add(entry);
        }
        return entries;
    }
}
