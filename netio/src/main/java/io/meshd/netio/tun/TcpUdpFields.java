package io.meshd.netio.tun;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Offsets and flags of TCP and UDP headers (RFC 9293, 768), and access to fields in network order. */
final class TcpUdpFields {
    static final int TCP_MIN_HEADER = 20;
    static final int TCP_SEQUENCE = 4;
    static final int TCP_ACKNOWLEDGEMENT = 8;
    static final int TCP_DATA_OFFSET = 12;
    static final int TCP_FLAGS = 13;
    static final int TCP_WINDOW = 14;
    static final int TCP_CHECKSUM = 16;
    static final int TCP_URGENT = 18;
    static final int TCP_FIN = 0x01;
    static final int TCP_PSH = 0x08;
    static final int TCP_ACK = 0x10;
    static final int TCP_ECE = 0x40;
    static final int TCP_CWR = 0x80;

    static final int UDP_HEADER = 8;
    static final int UDP_LENGTH = 4;
    static final int UDP_CHECKSUM = 6;

    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private TcpUdpFields() {}

    static int u8(byte[] content, int offset) {
        return content[offset] & 0xff;
    }

    static int u16(byte[] content, int offset) {
        return (short) SHORT.get(content, offset) & 0xffff;
    }

    static int i32(byte[] content, int offset) {
        return (int) INT.get(content, offset);
    }

    static long i64(byte[] content, int offset) {
        return (long) LONG.get(content, offset);
    }

    static void u16(byte[] content, int offset, int value) {
        SHORT.set(content, offset, (short) value);
    }

    static void i32(byte[] content, int offset, int value) {
        INT.set(content, offset, value);
    }
}
