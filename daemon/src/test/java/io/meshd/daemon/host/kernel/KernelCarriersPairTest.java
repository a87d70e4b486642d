package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.host.kernel.KernelCarriers.Candidate;
import io.meshd.daemon.host.kernel.KernelCarriers.Changes;
import io.meshd.identity.Identity;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.netlink.KernelPeer;
import io.meshd.testing.TestSeeds;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Two hosts that each decide whether their kernel carries the packets, on a path that fails now and then. */
final class KernelCarriersPairTest {
    private static final long MILLISECOND = 1_000_000L;
    private static final long SECOND = 1_000 * MILLISECOND;
    private static final long STEP_NANOS = 20 * MILLISECOND;
    /** The longest backoff, and the time to prove the path. */
    private static final long RETURN_NANOS_MAX = 66 * SECOND;
    private static final TunnelKey PEER = Identity.generate(new SplittableRandom(1)).publicKey().tunnelKey();
    private static final InetSocketAddress ENDPOINT = new InetSocketAddress("203.0.113.9", 51_822);

    private final Host alpha = new Host();
    private final Host beta = new Host();
    private long now;

    /** A daemon, and of its kernel the counters and the timer of persistent keepalives. */
    private final class Host {
        private final KernelCarriers carriers = new KernelCarriers();
        private boolean isSending;
        private boolean isKernelDeaf;
        private boolean isCarriedByKernel;
        private long packetsByDaemon;
        private long rxBytes;
        private long txBytes;
        private int keepaliveSeconds;
        /** Each packet in either direction restarts the timer. */
        private long lastPacketNanos;
        private long pollNanos;

        private void step(Host peer, SplittableRandom random) {
            if (isSending && isCarriedByKernel) {
                send(peer, 128);
            } else if (isSending) {
                peer.packetsByDaemon++;
            }
            if (keepaliveSeconds > 0 && now - lastPacketNanos >= keepaliveSeconds * SECOND) {
                send(peer, 32);
            }
            if (now >= pollNanos) {
                poll(peer);
                pollNanos = now + ((carriers.isBusy(now) ? 60 : 260) + random.nextInt(40)) * MILLISECOND;
            }
        }

        private void poll(Host peer) {
            Changes changes = carriers.update(now, List.of(new Candidate(PEER, null, ENDPOINT, false,
                    KernelCarriers.SILENCE_NANOS, packetsByDaemon, List.of())),
                    List.of(new KernelPeer.Traffic(PEER, rxBytes, txBytes)));
            isCarriedByKernel = changes.carried().contains(PEER);
            for (KernelPeer request : changes.changed().isEmpty() ? changes.answered() : changes.changed()) {
                keepaliveSeconds = request.keepaliveSeconds();
                if (keepaliveSeconds > 0) {
                    send(peer, 32);
                }
            }
        }

        private void send(Host peer, int bytes) {
            txBytes += bytes;
            lastPacketNanos = now;
            if (!peer.isKernelDeaf) {
                peer.rxBytes += bytes;
                peer.lastPacketNanos = now;
            }
        }
    }

    static LongStream seeds() {
        return TestSeeds.of(40);
    }

    private void pass(long nanos, SplittableRandom random, Runnable check) {
        for (long end = now + nanos; now < end; now += STEP_NANOS) {
            alpha.step(beta, random);
            beta.step(alpha, random);
            check.run();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void bothReturnToTheKernelAfterAnyFailuresAndStay(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int changes = random.nextInt(2, 30); changes > 0; changes--) {
            for (Host host : List.of(alpha, beta)) {
                host.isKernelDeaf = random.nextInt(3) == 0;
                host.isSending = random.nextInt(4) > 0;
            }
            pass(random.nextLong(10 * SECOND), random, () -> {});
        }
        alpha.isKernelDeaf = false;
        beta.isKernelDeaf = false;
        // One side may still notice the last failure.
        pass(2 * SECOND + RETURN_NANOS_MAX, random, () -> {});

        pass(300 * SECOND, random, () -> assertThat(List.of(alpha.isCarriedByKernel, beta.isCarriedByKernel))
                .as("by the kernel at alpha and beta").containsOnly(true));
    }
}
