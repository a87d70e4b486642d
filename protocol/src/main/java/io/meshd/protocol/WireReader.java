package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads little-endian fields and remembers whether one was missing, so that a decoder needs only one check at its end.
 *
 * <p>After the first fault, every read returns zero or nothing. Offsets never leave the range given at the start.
 */
public final class WireReader {
    private final byte[] buffer;
    private final int end;
    private int at;
    private boolean faulty;

    public WireReader(byte[] buffer, int offset, int length) {
        this.buffer = buffer;
        this.at = offset;
        this.end = offset + length;
    }

    /** Records a fault: a field that is present but invalid. */
    public void fail() {
        faulty = true;
        at = end;
    }

    public boolean isFaulty() {
        return faulty;
    }

    public int remaining() {
        return end - at;
    }

    /** Skips {@code length} bytes and returns the position of the first, or -1 when there are fewer. */
    int skip(int length) {
        if (length < 0 || length > end - at) {
            fail();
            return -1;
        }
        int start = at;
        at += length;
        return start;
    }

    public int u8() {
        int start = skip(Byte.BYTES);
        return start < 0 ? 0 : buffer[start] & 0xff;
    }

    public int u16() {
        return (int) little(Short.BYTES);
    }

    public int i32() {
        return (int) little(Integer.BYTES);
    }

    public long i64() {
        return little(Long.BYTES);
    }

    private long little(int bytes) {
        int start = skip(bytes);
        long value = 0;
        for (int i = start < 0 ? -1 : bytes - 1; i >= 0; i--) {
            value = (value << Byte.SIZE) | (buffer[start + i] & 0xff);
        }
        return value;
    }

    public byte[] array(int length) {
        int start = skip(length);
        byte[] bytes = new byte[start < 0 ? 0 : length];
        if (start >= 0) {
            System.arraycopy(buffer, start, bytes, 0, length);
        }
        return bytes;
    }

    public Bytes bytes(int length) {
        int start = skip(length);
        return start < 0 ? Bytes.EMPTY : Bytes.copyOf(buffer, start, length);
    }

    /** Text with its length in one byte before it. Any byte is accepted as a character; the caller checks the text. */
    public String shortText() {
        return new String(array(u8()), StandardCharsets.ISO_8859_1);
    }

    /**
     * Family (4 or 6) and the bytes of the address; null after a fault. An IPv4-mapped IPv6 address is a fault, because
     * each address must have only one form.
     */
    public @Nullable IpAddress address() {
        int family = u8();
        return address(family);
    }

    /** Like {@link #address()}, after the family was read. */
    @Nullable
    IpAddress address(int family) {
        int length = switch (family) {
            case WireFormat.FAMILY_V4 -> WireFormat.V4_BYTES;
            case WireFormat.FAMILY_V6 -> WireFormat.V6_BYTES;
            default -> -1;
        };
        byte[] bytes = array(length);
        if (faulty) {
            return null;
        }
        IpAddress address = IpAddress.of(bytes);
        if (WireFormat.isMappedV4(address)) {
            fail();
            return null;
        }
        return address;
    }

    /** An address and a port to which a datagram can be sent; null after a fault. */
    public @Nullable InetSocketAddress endpoint() {
        IpAddress address = address();
        InetSocketAddress endpoint = address == null ? null : new InetSocketAddress(address.toInetAddress(), u16());
        if (endpoint == null || !WireFormat.isSendable(endpoint)) {
            fail();
        }
        return faulty ? null : endpoint;
    }

    /** A count u8 and as many endpoints. More than {@code most} are a fault. */
    public List<InetSocketAddress> endpoints(int most) {
        int count = u8();
        if (count > most) {
            fail();
        }
        return Stream.generate(this::endpoint).limit(count).filter(Objects::nonNull).toList();
    }

    /** A key; after a fault, one that means nothing. */
    public PublicKey key() {
        byte[] key = array(PublicKey.BYTES);
        return PublicKey.of(faulty ? new byte[PublicKey.BYTES] : key);
    }

    /** A list of as many prefixes as a node may claim. */
    public List<Prefix> prefixes() {
        return NodeRecordCodec.readPrefixes(this, NodeRecord.PREFIXES_MAX);
    }
}
