package io.meshd.stack;

import io.meshd.identity.IpAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The other end of one connection. It has its own codec, so that a fault in that of the stack does not cancel out. */
final class ScriptedPeer {
    static final int PORT = 40_000;

    private static final String FLAGS = "FSRP.UEW";
    /** Shortly before the numbers wrap. */
    private static final int FIRST = -300;

    final IpAddress address;
    final IpAddress stackAddress;
    /** What goes into each segment: {@code mss}, {@code ws}, {@code sackok}, {@code ts} and {@code win}. */
    final Map<String, String> settings = new HashMap<>(Map.of("mss", "1000", "win", "65535"));
    int stackPort = 80;

    private int stackFirst;
    private int echo;

    /** A segment as scripts write it. Numbers count from the SYN. */
    record Segment(String flags, int start, int end, Map<String, String> fields) {

        /** Reads the words after {@code <} or {@code >}. */
        static Segment parse(List<String> words) {
            String[] range = words.get(1).split(":", -1);
            return new Segment(words.getFirst(), Integer.parseInt(range[0]), Integer.parseInt(range[range.length - 1]),
                    parseFields(words.subList(2, words.size())));
        }

        /** PSH counts only if the script names it, and so do fields. A field with a dash must be absent. */
        boolean matches(Segment expected) {
            return (expected.flags.contains("P") ? flags : flags.replace("P", "")).equals(expected.flags)
                    && start == expected.start && end == expected.end && expected.fields.entrySet().stream()
                            .allMatch(field -> fields.getOrDefault(field.getKey(), "-").equals(field.getValue()));
        }
    }

    ScriptedPeer(boolean isV6) {
        address = IpAddress.parse(isV6 ? "fd00::2" : "10.0.0.2").orThrow();
        stackAddress = IpAddress.parse(isV6 ? "fd00::1" : "10.0.0.1").orThrow();
    }

    static Map<String, String> parseFields(List<String> words) {
        return words.stream().map(word -> word.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair.length == 1 ? "" : pair[1]));
    }

    /** {@code ts=N} sets the clock of the peer N ms ahead. */
    byte[] encode(long nowMillis, Segment segment) {
        Map<String, String> fields = new HashMap<>(settings);
        fields.putAll(segment.fields);
        fields.values().removeIf("-"::equals);
        byte[] options = options(nowMillis, segment.flags.contains("S"), fields);
        ByteBuffer tcp = ByteBuffer.allocate(20 + options.length + segment.end - segment.start).putChar((char) PORT)
                .putChar((char) stackPort).putInt(FIRST + segment.start)
                .putInt(stackFirst + Integer.parseInt(fields.getOrDefault("ack", "0")))
                .put((byte) ((20 + options.length) << 2))
                .put((byte) segment.flags.chars().map(flag -> 1 << FLAGS.indexOf(flag)).sum())
                .putChar((char) Integer.parseInt(fields.get("win"))).putInt(0).put(options);
        IntStream.range(segment.start, segment.end).forEach(offset -> tcp.put((byte) offset));
        byte[] packet = packet(6, tcp.array(), 16);
        packet[packet.length - 1] ^= (byte) (fields.containsKey("damaged") ? 1 : 0);
        return packet;
    }

    private byte[] options(long nowMillis, boolean isSyn, Map<String, String> fields) {
        ByteBuffer options = ByteBuffer.allocate(40).put(HexFormat.of().parseHex(fields.getOrDefault("options", "")));
        if (isSyn && fields.containsKey("mss")) {
            options.putChar((char) 0x0204).putChar((char) Integer.parseInt(fields.get("mss")));
        }
        if (isSyn && fields.containsKey("ws")) {
            options.putChar((char) 0x0303).put(Byte.parseByte(fields.get("ws")));
        }
        if (isSyn && fields.containsKey("sackok")) {
            options.putChar((char) 0x0402);
        }
        if (fields.containsKey("ts")) {
            options.putChar((char) 0x080a).putInt((int) nowMillis + Integer.parseInt(fields.get("ts"))).putInt(echo);
        }
        if (fields.containsKey("sack")) {
            String[] edges = fields.get("sack").split("[:,]", -1);
            options.put((byte) 5).put((byte) (2 + 4 * edges.length));
            Stream.of(edges).forEach(edge -> options.putInt(stackFirst + Integer.parseInt(edge)));
        }
        return Arrays.copyOf(options.array(), Math.ceilDiv(options.position(), 4) * 4);
    }

    /** An ICMP error about a packet of the stack. */
    byte[] error(int type, int code, int mtu, byte[] about) {
        int quoted = Math.min(about.length, headerBytes() + 8);
        return packet(address.isV6() ? 58 : 1, ByteBuffer.allocate(8 + quoted).put((byte) type).put((byte) code)
                .putChar((char) 0).putInt(mtu).put(about, 0, quoted).array(), 2);
    }

    private int headerBytes() {
        return address.isV6() ? 40 : 20;
    }

    private byte[] packet(int protocol, byte[] payload, int checksumAt) {
        ByteBuffer.wrap(payload).putChar(checksumAt, checksum(protocol == 1
                ? 0
                : sum(address.bytes()) + sum(stackAddress.bytes()) + protocol + payload.length, payload));
        ByteBuffer header = ByteBuffer.allocate(headerBytes());
        if (address.isV6()) {
            header.putInt(0x6000_0000).putChar((char) payload.length).put((byte) protocol).put((byte) 64)
                    .put(address.bytes()).put(stackAddress.bytes());
        } else {
            header.putInt(0x4500_0000 + 20 + payload.length).putInt(0).putInt(0x4000_0000 + (protocol << 16))
                    .put(address.bytes()).put(stackAddress.bytes()).putChar(10, checksum(0, header.array()));
        }
        return ByteBuffer.allocate(headerBytes() + payload.length).put(header.array()).put(payload).array();
    }

    private static int sum(byte[] bytes) {
        return IntStream.range(0, bytes.length).map(i -> (bytes[i] & 0xff) << (i % 2 == 0 ? 8 : 0)).sum();
    }

    private static char checksum(long more, byte[] bytes) {
        return (char) (0xffff - (more + sum(bytes)) % 0xffff);
    }

    Segment decode(byte[] packet) {
        ByteBuffer tcp = ByteBuffer.wrap(packet).slice(headerBytes(), packet.length - headerBytes());
        String flags = IntStream.range(0, FLAGS.length()).filter(bit -> (tcp.get(13) >> bit & 1) == 1)
                .mapToObj(bit -> FLAGS.substring(bit, bit + 1)).collect(Collectors.joining());
        if (flags.contains("S")) {
            stackPort = tcp.getChar(0);
            stackFirst = tcp.getInt(4);
        }
        Map<String, String> fields = new TreeMap<>(
                Map.of("ack", "" + (tcp.getInt(8) - FIRST), "win", "" + (int) tcp.getChar(14)));
        int dataAt = (tcp.get(12) & 0xf0) >> 2;
        for (int at = 20; at < dataAt; at += tcp.get(at) == 1 ? 1 : tcp.get(at + 1)) {
            readOption(tcp.slice(at, dataAt - at), fields);
        }
        int start = tcp.getInt(4) - stackFirst;
        return new Segment(flags, start, start + tcp.limit() - dataAt, fields);
    }

    private void readOption(ByteBuffer option, Map<String, String> fields) {
        switch (option.get(0)) {
            case 2 -> fields.put("mss", "" + (int) option.getChar(2));
            case 3 -> fields.put("ws", "" + option.get(2));
            case 4 -> fields.put("sackok", "");
            case 5 -> fields.put("sack", IntStream.iterate(2, at -> at < option.get(1), at -> at + 8)
                    .mapToObj(at -> (option.getInt(at) - FIRST) + ":" + (option.getInt(at + 4) - FIRST))
                    .collect(Collectors.joining(",")));
            case 8 -> {
                echo = option.getInt(2);
                fields.put("echo", "" + option.getInt(6));
            }
            default -> {}
        }
    }
}
