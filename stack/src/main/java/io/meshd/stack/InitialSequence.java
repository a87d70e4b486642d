package io.meshd.stack;

import io.meshd.protocol.WireWriter;
import java.util.random.RandomGenerator;
import org.bouncycastle.crypto.macs.SipHash;
import org.bouncycastle.crypto.params.KeyParameter;

/** Chooses the first sequence number of each connection. */
interface InitialSequence {

    int of(long nowNanos, FourTuple tuple);

    /**
     * A keyed hash of the tuple plus a clock (RFC 6528). Nobody else can guess it, and it is above the numbers of the last
     * connection with that tuple, which a peer in TIME-WAIT demands. The clock has Linux's ticks of 64 ns.
     */
    static InitialSequence keyed(RandomGenerator random) {
        byte[] key = new byte[16];
        random.nextBytes(key);
        SipHash hash = new SipHash();
        hash.init(new KeyParameter(key));
        return (nowNanos, tuple) -> {
            byte[] bytes = new WireWriter(40).array(tuple.local().bytes()).array(tuple.remote().bytes())
                    .u16(tuple.localPort()).u16(tuple.remotePort()).toArray();
            hash.update(bytes, 0, bytes.length);
            return (int) (hash.doFinal() + (nowNanos >> 6));
        };
    }
}
