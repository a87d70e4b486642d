package io.meshd.nat.mapping;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.nat.AddressScope;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.Property;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a router that sends arbitrary answers in all three protocols, valid enough to be handled. The rate of requests
 * must stay limited.
 */
class HostileRouterTest {
    private static final int RUNS = 300;
    private static final long HOUR_NANOS = 3_600 * RouterSimulation.SECONDS;
    private static final Gateway GATEWAY = new Gateway(RouterSimulation.address("192.168.1.1"),
            RouterSimulation.address("192.168.1.7"));
    /**
     * Room for one request with its retransmissions every ten seconds for each protocol, far less than one for each
     * answer.
     */
    private static final long QUESTIONS_MAX = 3 * 360 * 10;
    private static final List<String> ADDRESSES = List.of("0.0.0.0", "255.255.255.255", "224.0.0.1", "127.0.0.1",
            "192.168.1.7", "100.64.0.1", "11.22.33.44", "::", "x");
    private static final List<String> TEXTS = List.of("<a", "<a/>", "<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>",
            "<errorCode>718</errorCode>", "<errorCode>725</errorCode>", "<errorCode>99999</errorCode>",
            "<NewReservedPort>0</NewReservedPort>", "<NewReservedPort>65536</NewReservedPort>",
            "<NewReservedPort>1</NewReservedPort>", "<a>".repeat(100), "");

    /** Simulates the router, the link to it and the clock. */
    private static final class World implements MappingOutbox {
        private final SplittableRandom random;
        private final PortMappings machine;
        private final PriorityQueue<Answer> answers = new PriorityQueue<>();
        private long now = 7_000 * RouterSimulation.SECONDS;
        private long order;
        private long questions;

        private record Answer(long atNanos, long order, Runnable what) implements Comparable<Answer> {
            @Override
            public int compareTo(Answer other) {
                return atNanos != other.atNanos
                        ? Long.compare(atNanos, other.atNanos)
                        : Long.compare(order, other.order);
            }
        }

        World(SplittableRandom random) {
            this.random = random;
            this.machine = new PortMappings(RouterSimulation.PORT, Bytes.copyOf(new byte[32]), random.split());
        }

        private void later(Runnable what) {
            long delay = random.nextInt(5) == 0
                    ? random.nextLong(HOUR_NANOS / 10)
                    : random.nextLong(RouterSimulation.SECONDS);
            answers.add(new Answer(now + delay, order++, what));
        }

        private <T> T one(List<T> of) {
            return of.get(random.nextInt(of.size()));
        }

        private int number() {
            return switch (random.nextInt(5)) {
                case 0 -> 0;
                case 1 -> 1;
                case 2 -> -1;
                case 3 -> 7_200;
                default -> random.nextInt();
            };
        }

        @Override
        public void send(Gateway gateway, InetSocketAddress to, byte[] datagram) {
            questions++;
            InetAddress router = gateway.router();
            assertThat(to.getAddress().equals(router) || to.getAddress().isMulticastAddress()).isTrue();
            for (int times = random.nextInt(4); times > 0; times--) {
                byte[] answer = to.getPort() == Ssdp.PORT ? found() : answer(datagram);
                byte[] changed = random.nextInt(5) == 0 ? Property.mutated(random, answer) : answer;
                later(() -> {
                    machine.handle(now, gateway, new InetSocketAddress(router, to.getPort()), changed, this);
                    machine.announced(now, new InetSocketAddress(router, 5351), changed);
                });
            }
        }

        private byte[] found() {
            return RouterSimulation.ssdpAnswer(one(List.of("http://192.168.1.1:5000/igd.xml", "http://192.168.1.1/",
                    "http://192.168.1.1:0/a", "http://192.168.1.1:65536/a", "http://11.22.33.44/a", "http://", "")));
        }

        /**
         * Creates an answer, usually in the protocol of the request and with its nonce and port, sometimes in the other
         * one.
         */
        private byte[] answer(byte[] ask) {
            boolean isPcp = ask[0] == 2 && random.nextInt(10) > 0;
            if (!isPcp) {
                ByteBuffer answer = ByteBuffer.allocate(random.nextBoolean() ? 12 : 16).put((byte) 0)
                        .put((byte) (random.nextInt(5) == 0 ? number() : 128 + ask[1]))
                        .putShort((short) (random.nextInt(4) == 0 ? random.nextInt(7) : 0)).putInt(number());
                return answer.capacity() == 12
                        ? answer.put(address()).array()
                        : answer.putShort((short) RouterSimulation.PORT).putShort((short) number()).putInt(number())
                                .array();
            }
            ByteBuffer answer = ByteBuffer.allocate(ask[1] == 0 ? 24 : 60).put((byte) 2).put((byte) (0x80 | ask[1]))
                    .put((byte) 0).put((byte) (random.nextInt(4) == 0 ? random.nextInt(14) : 0)).putInt(number())
                    .putInt(number());
            if (answer.capacity() == 60 && ask.length == 60) {
                answer.position(24).put(ask, 24, 18).putShort((short) number()).put(new byte[10])
                        .putShort((short) (random.nextInt(5) == 0 ? 0 : -1)).put(address());
            }
            return answer.array();
        }

        private byte[] address() {
            byte[] bytes = RouterSimulation.address(one(ADDRESSES.subList(0, 7))).getAddress();
            return bytes.length == 4 ? bytes : new byte[4];
        }

        @Override
        public void call(Gateway gateway, HttpCall call) {
            questions++;
            assertThat(call.server().getAddress()).isEqualTo(gateway.router());
            for (int times = random.nextInt(3); times >= 0; times--) {
                HttpAnswer answer = new HttpAnswer(random.nextInt(10) == 0 ? number() : call.id(),
                        one(List.of(0, 200, 200, 200, 500, 999, -1)),
                        Bytes.copyOf(text(call.soapAction()).getBytes(StandardCharsets.UTF_8)));
                later(() -> machine.handle(now, gateway, answer, this));
            }
        }

        private String text(@Nullable String action) {
            if (random.nextInt(3) == 0) {
                return one(TEXTS);
            }
            if (action == null) {
                return RouterSimulation.describe(
                        one(List.of("WANIPConnection:1", "WANIPConnection:2", "WANPPPConnection:1")),
                        one(List.of("/ctl", "http://11.22.33.44/", "http://192.168.1.1:1/x", "//a", "?", ":")));
            }
            return "<a><NewExternalIPAddress>" + one(ADDRESSES) + "</NewExternalIPAddress></a>";
        }

        void pass(long nanos) {
            long end = now + nanos;
            while (true) {
                Answer next = answers.peek();
                long deadline = machine.nextDeadlineNanos();
                long at = next == null ? deadline : Deadlines.earlier(next.atNanos(), deadline);
                if (at == Deadlines.NEVER || at - end > 0) {
                    now = end;
                    return;
                }
                now = Math.max(now, at);
                if (next != null && next.atNanos() <= now) {
                    answers.remove();
                    next.what().run();
                } else {
                    machine.handleTimeout(now, this);
                    assertThat(Deadlines.isDue(machine.nextDeadlineNanos(), now)).as("what is due was done").isFalse();
                }
            }
        }
    }

    @Test
    @Tag("long")
    void routerThatAnswersAnythingIsAskedAtARateAndEndsNothing() {
        Property.forAll(RUNS, random -> {
            World world = new World(random);
            world.machine.gateways(world.now, List.of(GATEWAY), world);
            for (int i = 0; i < 6; i++) {
                world.pass(HOUR_NANOS / 6);
                for (MappedPort port : world.machine.mapped()) {
                    assertThat(AddressScope.of(port.external())).as("%s", port).isNotEqualTo(AddressScope.USELESS);
                    world.machine.doubt(world.now, port);
                }
                world.machine.refresh(world.now, world);
            }
            assertThat(world.questions).isLessThan(QUESTIONS_MAX);
            world.machine.want(world.now, false, world);
            world.pass(10 * RouterSimulation.SECONDS);
            assertThat(world.machine.isReleased()).isTrue();
        });
    }
}
