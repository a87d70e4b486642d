package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import org.jspecify.annotations.Nullable;

/** Reads and writes the frames about certificates, waking and health. An unknown outcome reads as a refusal. */
public final class HostFrameCodec {

    private HostFrameCodec() {}

    public static void write(Frame.ForHost frame, WireWriter writer) {
        switch (frame) {
            case Frame.CertificateAsked(String name, Bytes key, long root, long seconds) ->
                writer.shortText(name).u8(key.length()).bytes(key).i64(root).i32((int) seconds);
            case Frame.CertificateTold(String name, var outcome, long seconds, Bytes signature) ->
                writer.shortText(name).u8(outcome.ordinal()).i32((int) seconds).u8(signature.length()).bytes(signature);
            case Frame.WakeAsked(PublicKey sleeper, IpAddress source, IpAddress destination, int port) ->
                writer.key(sleeper).address(source).address(destination).u16(port);
            case Frame.WakeTold(PublicKey sleeper, var outcome) -> writer.key(sleeper).u8(outcome.ordinal());
            case Frame.HealthAsked(int id) -> writer.i32(id);
            case Frame.HealthTold(int id, Health health) -> health.write(writer.i32(id));
        }
    }

    public static Frame readCertificateAsked(WireReader body) {
        return new Frame.CertificateAsked(name(body), body.bytes(body.u8()), body.i64(),
                Integer.toUnsignedLong(body.i32()));
    }

    public static Frame readCertificateTold(WireReader body) {
        return new Frame.CertificateTold(name(body), known(body, Frame.CertificateTold.Outcome.values()),
                Integer.toUnsignedLong(body.i32()), body.bytes(body.u8()));
    }

    public static @Nullable Frame readWakeAsked(WireReader body) {
        PublicKey sleeper = body.key();
        IpAddress source = body.address();
        IpAddress destination = body.address();
        return source == null || destination == null
                ? null
                : new Frame.WakeAsked(sleeper, source, destination, body.u16());
    }

    public static Frame readWakeTold(WireReader body) {
        return new Frame.WakeTold(body.key(), known(body, Frame.WakeTold.Outcome.values()));
    }

    public static Frame readHealthTold(WireReader body) {
        return new Frame.HealthTold(body.i32(), Health.read(body));
    }

    private static String name(WireReader body) {
        String name = body.shortText();
        if (!NodeName.isValid(name)) {
            body.fail();
        }
        return name;
    }

    /** Reads the number of a constant. One that this version lacks reads as the first. */
    static <T> T known(WireReader body, T[] known) {
        int number = body.u8();
        return known[number < known.length ? number : 0];
    }
}
