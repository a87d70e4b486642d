package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The first administrators of a log. They name it, so a founder that has lost its log continues the same one.
 *
 * @param keys     one key, unless the mesh had several administrators before it had a log
 * @param recovery the recovery key of such a mesh. With one founder it is null, or a random value if that founder has
 *                 begun a log before, and has left that mesh, or if it takes over a mesh
 */
public record Founders(List<PublicKey> keys, @Nullable PublicKey recovery) {
    public Founders {
        keys = keys.stream().distinct().sorted().toList();
    }

    /** The log that this host begins alone. */
    public static Founders of(PublicKey key) {
        return new Founders(List.of(key), null);
    }

    public Bytes encode() {
        WireWriter writer = new WireWriter(2 * PublicKey.BYTES).u8(keys.size());
        keys.forEach(writer::key);
        return Bytes.copyOf(ChangeCodec.optional(recovery, writer).toArray());
    }

    /** Null if the bytes are invalid. */
    public static @Nullable Founders decode(Bytes bytes) {
        WireReader reader = new WireReader(bytes.toArray(), 0, bytes.length());
        Founders founders = read(reader);
        return reader.isFaulty() ? null : founders;
    }

    /** The reader is faulty afterwards if the founders are invalid. */
    static Founders read(WireReader reader) {
        int count = reader.u8();
        Founders founders = new Founders(Stream.generate(reader::key).limit(count).toList(),
                ChangeCodec.optional(reader));
        if (count == 0 || count > Authority.ADMINISTRATORS_MAX) {
            reader.fail();
        }
        return founders;
    }
}
