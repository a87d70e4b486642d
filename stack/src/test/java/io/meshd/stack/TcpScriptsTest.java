package io.meshd.stack;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs the scripts in {@code tcp/}, each against a new stack in virtual time. The stack may send nothing but what a script
 * expects.
 *
 * <pre>
 * peer FIELD...           what the peer puts into its segments; see {@link ScriptedPeer#settings}
 * accept, connect         a handshake of 10 ms that the peer begins; the stack's first SYN
 * &lt; FLAGS FROM:TO FIELD...   the peer sends. Flags are those of tcpdump, where a dot is ACK
 * &gt; FLAGS FROM:TO FIELD...   the stack's next segment; "&gt; *" skips all
 * +N [N]                  milliseconds pass, and the peer answers each segment with this acknowledgement
 * write N, read N, shutdown, close, abort, fill, is STATE, icmp KIND [MTU]
 * </pre>
 *
 * A title that ends with "IPv6" uses that.
 */
class TcpScriptsTest {
    private static final long MILLI = 1_000_000;

    @TestFactory
    Stream<DynamicTest> scripts() throws IOException {
        List<DynamicTest> tests = new ArrayList<>();
        for (String file : List.of("opening", "receiving", "sending", "closing")) {
            try (InputStream in = TcpScriptsTest.class.getResourceAsStream("/tcp/" + file + ".txt")) {
                for (String script : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n\n", -1)) {
                    String title = script.lines().findFirst().orElseThrow();
                    tests.add(
                            DynamicTest.dynamicTest(title, () -> new Run(title).play(script.lines().skip(1).toList())));
                }
            }
        }
        return tests.stream();
    }

    private static final class Run {
        private final IpStack stack = new IpStack(new SplittableRandom(1));
        private final ArrayDeque<ScriptedPeer.Segment> sent = new ArrayDeque<>();
        private final String title;
        private final ScriptedPeer peer;
        private final TcpListener listener;
        private TcpConnection connection;
        /** The first packet of the last burst, which ICMP errors quote. */
        private byte[] quoted;
        private long now;
        private int readBytes;

        Run(String title) {
            this.title = title;
            this.peer = new ScriptedPeer(title.endsWith("IPv6"));
            stack.configure(List.of(peer.stackAddress), 1_420);
            this.listener = stack.tcp().listen(80);
        }

        void play(List<String> lines) {
            lines.forEach(this::step);
            assertThat(sent).as(title + ": not expected at the end").isEmpty();
        }

        private void step(String line) {
            List<String> words = List.of(line.split(" +", -1));
            List<String> rest = words.subList(1, words.size());
            String where = title + ": " + line;
            if (line.equals("> *")) {
                sent.clear();
            } else if (line.startsWith(">")) {
                assertThat(sent.poll()).as(where)
                        .matches(one -> one != null && one.matches(ScriptedPeer.Segment.parse(rest)));
            } else {
                assertThat(sent).as(where + ": not expected before").isEmpty();
                act(words.getFirst(), rest, where);
                collect();
            }
        }

        private void act(String verb, List<String> rest, String where) {
            switch (verb) {
                case "peer" -> peer.settings.putAll(ScriptedPeer.parseFields(rest));
                case "port" -> peer.stackPort = Integer.parseInt(rest.getFirst());
                case "<" -> arrive(peer.encode(now / MILLI, ScriptedPeer.Segment.parse(rest)));
                case "accept" -> List.of("< S 0", "> S. 0 ack=1", "+10", "< . 1 ack=1").forEach(this::step);
                case "connect" ->
                    connection = stack.tcp().connect(now, peer.stackAddress, peer.address, ScriptedPeer.PORT);
                case "write" -> {
                    int count = Integer.parseInt(rest.getFirst());
                    assertThat(connection().write(new byte[count], 0, count)).as(where).isEqualTo(count);
                }
                case "read" -> read(Integer.parseInt(rest.getFirst()), where);
                case "shutdown" -> connection().shutdownOutput();
                case "close" -> connection().close(now);
                case "abort" -> connection().abort();
                case "unlisten" -> listener.close();
                // The first window is 65,535 bytes.
                case "fill" ->
                    List.of("< . 1:32768 ack=1", "< . 32768:65536 ack=1", "> . 1 ack=65536 win=0").forEach(this::step);
                case "is" -> assertThat(state()).as(where).isEqualTo(rest.getFirst());
                case "icmp" -> icmp(rest);
                default -> pass(Long.parseLong(verb) * MILLI, rest);
            }
        }

        private TcpConnection connection() {
            connection = connection == null ? listener.accept() : connection;
            return connection;
        }

        private String state() {
            return connection() == null
                    ? "absent"
                    : connection.failure() != null
                            ? connection.failure().name().toLowerCase(Locale.ROOT)
                            : connection.isConnecting() ? "connecting" : "sound";
        }

        /** For 0 and -1, it offers room and must get that result. */
        private void read(int count, String where) {
            byte[] bytes = new byte[Math.max(1, count)];
            assertThat(connection().read(bytes, 0, bytes.length)).as(where).isEqualTo(count);
            for (int i = 0; i < count; i++) {
                assertThat(bytes[i]).as(where).isEqualTo((byte) ++readBytes);
            }
        }

        private void icmp(List<String> rest) {
            boolean isV6 = peer.address.isV6();
            arrive(switch (rest.getFirst()) {
                case "toobig" -> peer.error(isV6 ? 2 : 3, isV6 ? 0 : 4, Integer.parseInt(rest.getLast()), quoted);
                case "unreachable" -> peer.error(isV6 ? 1 : 3, isV6 ? 3 : 1, 0, quoted);
                case "prohibited" -> peer.error(isV6 ? 1 : 3, isV6 ? 1 : 13, 0, quoted);
                default -> peer.error(isV6 ? 3 : 11, 0, 0, quoted);
            });
        }

        private void arrive(byte[] packet) {
            stack.receive(now, packet, 0, packet.length);
        }

        private void pass(long nanos, List<String> answer) {
            for (long end = now + nanos; now < end;) {
                now = Deadlines.earlier(end, stack.nextDeadlineNanos());
                collect();
                if (!answer.isEmpty() && !sent.isEmpty()) {
                    sent.clear();
                    step("< . 1 ack=" + answer.getFirst());
                }
            }
        }

        private void collect() {
            List<byte[]> packets = TwoStacks.poll(stack, now);
            quoted = packets.isEmpty() ? quoted : packets.getFirst();
            packets.stream().map(peer::decode).forEach(sent::add);
        }
    }
}
