package io.meshd.protocol;

import io.meshd.protocol.status.WarningCode;
import java.util.ArrayList;
import java.util.List;

/**
 * What a member tells an administrator about itself. It has only numbers, and names no other host.
 *
 * @param seconds the member's time since 1970
 * @param devices those of its WireGuard devices that it has heard since its start
 */
public record Health(Outcome outcome, long seconds, List<Finding> findings, List<Device> devices) {

    /** More than there are codes, so that later versions can add some. */
    public static final int FINDINGS_MAX = 64;
    /** With all findings, these fit into one packet. */
    public static final int DEVICES_MAX = 64;
    public static final int COUNT_MAX = 0xff;
    public static final int VALUE_MAX = 0xffff;

    /** Its number is sent. */
    public enum Outcome {
        /** The member does not count the asking host as an administrator. */
        REFUSED, TOLD, TURNED_OFF
    }

    /**
     * The warnings with one code.
     *
     * @param value the free mebibytes for {@link WarningCode#DISK_FULL}, the line for {@link
     *              WarningCode#CONFIG_INVALID}, and else 0
     */
    public record Finding(WarningCode code, int count, int value) {

        public Finding {
            count = Math.clamp(count, 1, COUNT_MAX);
            value = Math.clamp(value, 0, VALUE_MAX);
        }
    }

    /** A device, by the first eight bytes of its key. */
    public record Device(long id, int silentSeconds) {

        public Device {
            silentSeconds = Math.max(0, silentSeconds);
        }
    }

    public Health {
        findings = findings.stream().limit(FINDINGS_MAX).toList();
        devices = devices.stream().limit(DEVICES_MAX).toList();
    }

    /** An answer that says nothing about the member. */
    public static Health untold(Outcome outcome) {
        return new Health(outcome, 0, List.of(), List.of());
    }

    void write(WireWriter writer) {
        writer.u8(outcome.ordinal()).i32((int) seconds).u8(findings.size());
        findings.forEach(one -> writer.u8(one.code.ordinal()).u8(one.count).u16(one.value));
        writer.u8(devices.size());
        devices.forEach(one -> writer.i64(one.id).i32(one.silentSeconds));
    }

    /** A code of a later version reads as {@link WarningCode#OTHER}. */
    static Health read(WireReader body) {
        Outcome outcome = HostFrameCodec.known(body, Outcome.values());
        long seconds = Integer.toUnsignedLong(body.i32());
        List<Finding> findings = new ArrayList<>();
        for (int left = count(body, FINDINGS_MAX); left > 0; left--) {
            findings.add(new Finding(HostFrameCodec.known(body, WarningCode.values()), body.u8(), body.u16()));
        }
        List<Device> devices = new ArrayList<>();
        for (int left = count(body, DEVICES_MAX); left > 0; left--) {
            devices.add(new Device(body.i64(), body.i32()));
        }
        return new Health(outcome, seconds, findings, devices);
    }

    private static int count(WireReader body, int most) {
        int count = body.u8();
        if (count > most) {
            body.fail();
            return 0;
        }
        return count;
    }
}
