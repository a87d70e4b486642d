package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.protocol.status.Platform;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Fields that were added to node records after their first version: type u8, length u8 and value. Readers skip unknown
 * types and ignore everything from a truncated field on.
 */
public final class RecordExtension {
    /** Text {@code HOST:PORT}. */
    private static final int STREAM_PLACE = 1;
    /** A number of two bytes. */
    private static final int KERNEL_PORT = 2;
    private static final int KERNEL_PORT_BYTES = 4;
    /** Address and port, as in the list of endpoints. */
    private static final int KERNEL_MAPPED = 3;
    private static final int KERNEL_MAPPED_BYTES_MAX = 21;
    /** Three numbers of two bytes, and a time of four. From 0.4.0 on, the byte of a {@link Platform} follows. */
    private static final int RELEASE = 4;
    private static final int RELEASE_BYTES = 10;
    /** See {@code WakeTarget}. */
    public static final int WAKE = 5;
    /** See {@code AdvertisedSites}. */
    public static final int SITES = 6;
    /** See {@code Advertisement.addresses}. */
    public static final int ADDRESSES = 7;
    /** See {@code AdvertisedSites}. */
    public static final int FAILING_SITES = 8;
    private static final int FIELD_BYTES_MAX = 255;

    private RecordExtension() {}

    /**
     * The version of a node's program.
     *
     * @param commitSeconds the time of its commit since 1970; 0 if that is unknown
     */
    public record Release(int major, int minor, int patch, long commitSeconds) {
        /** Of a program that does not tell it. */
        public static final Release UNTOLD = new Release(0, 0, 0, 0);
        private static final Pattern TEXT = Pattern
                .compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4})(?:\\+(\\d{14})\\..*)?");
        private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuuMMddHHmmss")
                .withZone(ZoneOffset.UTC);

        /** Reads what the build has written, such as {@code 0.2.0+20261226093000.g1835ff9}. */
        public static Release parse(String text) {
            Matcher parts = TEXT.matcher(text);
            return parts.matches()
                    ? new Release(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2)),
                            Integer.parseInt(parts.group(3)),
                            parts.group(4) == null ? 0 : TIME.parse(parts.group(4), Instant::from).getEpochSecond())
                    : UNTOLD;
        }

        /** False also if the two cannot be compared. */
        public boolean isOlderThan(Release other) {
            int order = Arrays.compare(new int[]{major, minor, patch},
                    new int[]{other.major, other.minor, other.patch});
            return !equals(UNTOLD)
                    && (order < 0 || (order == 0 && commitSeconds != 0 && commitSeconds < other.commitSeconds));
        }

        @Override
        public String toString() {
            return major + "." + minor + "." + patch
                    + (commitSeconds == 0 ? "" : "+" + TIME.format(Instant.ofEpochSecond(commitSeconds)));
        }
    }

    /** These fields, and then the version. That comes later, so it never displaces a field that connections need. */
    public static Bytes with(Bytes fields, Release release, Platform platform) {
        return with(fields, RELEASE, new WireWriter(RELEASE_BYTES + 1).u16(release.major).u16(release.minor)
                .u16(release.patch).i32((int) release.commitSeconds).u8(platform.encode()).toArray());
    }

    /** These fields, and a further one if it fits. */
    public static Bytes with(Bytes fields, int type, byte[] value) {
        return fields.length() > FIELD_BYTES_MAX - value.length - 2
                ? fields
                : Bytes.copyOf(
                        new WireWriter(FIELD_BYTES_MAX).bytes(fields).u8(type).u8(value.length).array(value).toArray());
    }

    /** Null for the versions up to 0.2.0, which have no such field. */
    public static @Nullable Release release(NodeRecord record) {
        byte[] value = field(record, RELEASE);
        if (value == null || value.length < RELEASE_BYTES) {
            return null;
        }
        WireReader reader = new WireReader(value, 0, value.length);
        return new Release(reader.u16(), reader.u16(), reader.u16(), Integer.toUnsignedLong(reader.i32()));
    }

    /** What the node runs on, as far as its record says. */
    public static Platform platform(@Nullable NodeRecord record) {
        byte[] value = record == null ? null : field(record, RELEASE);
        return value == null || value.length <= RELEASE_BYTES
                ? Platform.UNKNOWN
                : Platform.decode(Byte.toUnsignedInt(value[RELEASE_BYTES]));
    }

    /**
     * The extension with these fields.
     *
     * @param streamPlace where the node accepts datagrams over TCP; null when it does not
     * @param kernelPort  the UDP port of the WireGuard of the node's kernel; 0 when that is not used
     */
    public static Bytes of(@Nullable HostPort streamPlace, int kernelPort) {
        return of(streamPlace, kernelPort, null);
    }

    /**
     * The extension with these fields.
     *
     * @param kernelMapped address and port that a router maps to {@code kernelPort}; null when none does
     */
    public static Bytes of(@Nullable HostPort streamPlace, int kernelPort, @Nullable InetSocketAddress kernelMapped) {
        WireWriter writer = new WireWriter(FIELD_BYTES_MAX);
        byte[] text = streamPlace == null ? new byte[0] : streamPlace.toString().getBytes(StandardCharsets.US_ASCII);
        if (text.length > 0 && text.length <= FIELD_BYTES_MAX - KERNEL_PORT_BYTES - 2) {
            writer.u8(STREAM_PLACE).u8(text.length).array(text);
        }
        if (kernelPort != 0) {
            writer.u8(KERNEL_PORT).u8(Short.BYTES).u16(kernelPort);
            if (kernelMapped != null && writer.length() <= FIELD_BYTES_MAX - KERNEL_MAPPED_BYTES_MAX) {
                byte[] place = new WireWriter(KERNEL_MAPPED_BYTES_MAX).endpoint(kernelMapped).toArray();
                writer.u8(KERNEL_MAPPED).u8(place.length).array(place);
            }
        }
        return writer.length() == 0 ? Bytes.EMPTY : Bytes.copyOf(writer.toArray());
    }

    /** Where the node accepts datagrams over TCP; null when the record names no place. */
    public static @Nullable HostPort streamPlace(NodeRecord record) {
        byte[] value = field(record, STREAM_PLACE);
        return value == null ? null : HostPort.parse(new String(value, StandardCharsets.US_ASCII)).orNull();
    }

    /** The UDP port of the WireGuard of the node's kernel; 0 when the node does not use it. */
    public static int kernelPort(NodeRecord record) {
        byte[] value = field(record, KERNEL_PORT);
        return value == null || value.length != Short.BYTES ? 0 : new WireReader(value, 0, value.length).u16();
    }

    /** Address and port that a router maps to {@link #kernelPort}; null when none does. */
    public static @Nullable InetSocketAddress kernelMapped(NodeRecord record) {
        byte[] value = field(record, KERNEL_MAPPED);
        if (value == null) {
            return null;
        }
        WireReader reader = new WireReader(value, 0, value.length);
        IpAddress address = reader.address();
        int port = reader.u16();
        if (address == null || reader.isFaulty() || reader.remaining() > 0) {
            return null;
        }
        InetSocketAddress endpoint = new InetSocketAddress(address.toInetAddress(), port);
        return WireFormat.isSendable(endpoint) ? endpoint : null;
    }

    /** The value of the first field of this type, or null. */
    public static byte @Nullable [] field(NodeRecord record, int wanted) {
        byte[] fields = record.extension().toArray();
        WireReader reader = new WireReader(fields, 0, fields.length);
        while (reader.remaining() > 0) {
            int type = reader.u8();
            byte[] value = reader.array(reader.u8());
            if (reader.isFaulty()) {
                return null;
            }
            if (type == wanted) {
                return value;
            }
        }
        return null;
    }
}
