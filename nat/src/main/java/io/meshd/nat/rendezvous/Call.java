package io.meshd.nat.rendezvous;

import io.meshd.nat.AddressScope;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells one peer the sender's endpoints. Only these two hosts can read a call, but DHT nodes can replay it later.
 *
 * @param epoch     the number of the sender's run of the daemon
 * @param sequence  orders the calls of one run
 * @param nonce     random; a call that repeats it in {@code echo} was made after this one
 * @param echo      the nonce in the receiver's last call; 0 if there was none
 * @param held      the receiver's endpoint towards which the sender holds many ports of its hard NAT open; null if it
 *                  holds none
 * @param inbox     the secret of the sender's inbox; null for a peer that must not know it
 * @param endpoints the sender's endpoints; the outside IPv4 endpoint is first, if the sender knows it
 */
record Call(long epoch, int sequence, long nonce, long echo, MappingBehaviour mapping, @Nullable InetSocketAddress held,
        @Nullable SlotSecret inbox, List<InetSocketAddress> endpoints) {

    static final int KIND = 1;
    static final int ENDPOINTS_MAX = 4;

    private static final int TYPICAL_BYTES = 128;

    Call {
        endpoints = List.copyOf(endpoints);
    }

    Call withSequence(int number) {
        return new Call(epoch, number, nonce, echo, mapping, held, inbox, endpoints);
    }

    /** Null if the sender has no public IPv4 endpoint. */
    @Nullable
    InetSocketAddress outside() {
        return endpoints.stream().filter(Call::isPublicV4).findFirst().orElse(null);
    }

    static boolean isPublicV4(InetSocketAddress at) {
        return at.getAddress() instanceof Inet4Address && AddressScope.of(at) == AddressScope.GLOBAL;
    }

    byte[] encode() {
        return new WireWriter(TYPICAL_BYTES).u8(KIND).i64(epoch).i32(sequence).i64(nonce).i64(echo)
                .u8(mapping.ordinal())
                .endpoints(held == null ? List.of() : List.of(held)).u8(inbox == null ? 0 : SlotSecret.BYTES)
                .array(inbox == null ? new byte[0] : inbox.copyOfBytes()).endpoints(endpoints).toArray();
    }

    /** Returns null if the bytes are not a call. Ignores trailing bytes. */
    static @Nullable Call decode(byte[] bytes) {
        WireReader reader = new WireReader(bytes, 0, bytes.length);
        int kind = reader.u8();
        Call call = new Call(reader.i64(), reader.i32(), reader.i64(), reader.i64(),
                MappingBehaviour.values()[Math.min(reader.u8(), MappingBehaviour.UNKNOWN.ordinal())],
                reader.endpoints(1).stream().findFirst().orElse(null),
                SlotSecret.of(reader.array(reader.u8())), reader.endpoints(ENDPOINTS_MAX));
        return kind == KIND && !reader.isFaulty() ? call : null;
    }
}
