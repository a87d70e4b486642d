package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The kernel is simulated, in virtual time; {@link KernelFilterIT} has the real one. */
final class KernelFilterTest {
    private static final long MILLIS = 1_000_000L;
    private static final long SECOND = 1_000 * MILLIS;
    private static final IpAddress OWN = IpAddress.parse("10.99.1.1").orThrow();

    private final Kernel kernel = new Kernel();
    private final KernelFilter filter = new KernelFilter(kernel, new SplittableRandom(3));
    private long now = Long.MAX_VALUE - 7 * SECOND;
    private KernelRules rules = rules(51_822);

    private static KernelRules rules(int port) {
        return new KernelRules("mesh0k", 7, 6, port, List.of(OWN), List.of(Prefix.host(OWN)), Map.of());
    }

    /** A set whose element times out, and a rule that renews it. */
    private final class Kernel implements KernelFilter.Host {
        private String error = "";
        private String loaded = "";
        private long openUntilNanos;
        private int loads;
        private int sent;

        @Override
        public String load(String text) {
            loads++;
            if (error.isEmpty()) {
                loaded = text;
                openUntilNanos = now + KernelRules.OPEN_SECONDS * SECOND;
            }
            return error;
        }

        @Override
        public boolean isInForce(String table, String set) {
            return loaded.contains("table inet " + table + " {") && loaded.contains("set " + set + " {")
                    && openUntilNanos - now > 0;
        }

        @Override
        public void send(byte[] packet) {
            sent++;
            byte[] token = Arrays.copyOfRange(packet, 20, packet.length);
            if (loaded.contains("@th,0,64 0x" + HexFormat.of().formatHex(token) + " ")) {
                openUntilNanos = now + KernelRules.OPEN_SECONDS * SECOND;
            }
        }
    }

    private boolean keepAfter(long nanos) throws IOException {
        now += nanos;
        return filter.keep(now, rules);
    }

    @Test
    void staysOpenWhileTheDaemonLives() throws IOException {
        for (int turn = 0; turn < 4 * 3600; turn++) {
            assertThat(keepAfter(250 * MILLIS)).isTrue();
            assertThat(kernel.openUntilNanos - now).as("enough for a busy host").isGreaterThan(3 * SECOND);
        }

        assertThat(kernel.loads).isEqualTo(1);
        assertThat(kernel.sent).isEqualTo(3599);
    }

    @Test
    void closesSoonAfterTheDaemonEnded() throws IOException {
        assertThat(keepAfter(0)).isTrue();
        assertThat(keepAfter(1 * SECOND)).isTrue();

        assertThat(kernel.openUntilNanos - now).isEqualTo(5 * SECOND);
    }

    @Test
    void opensAgainAfterAPauseOfTheDaemon() throws IOException {
        assertThat(keepAfter(0)).isTrue();
        assertThat(keepAfter(60 * SECOND)).isTrue();
        assertThat(kernel.loads).isEqualTo(1);
    }

    @Test
    void loadsRulesAgainThatAnotherProgramRemoved() throws IOException {
        assertThat(keepAfter(0)).isTrue();
        kernel.loaded = "";
        assertThat(keepAfter(250 * MILLIS)).isTrue();
        assertThat(kernel.loads).isEqualTo(2);
        assertThat(filter.warnings()).isEmpty();
    }

    @Test
    void doesNotTakeAnOldCopyForThePresentRules() throws IOException {
        assertThat(keepAfter(0)).isTrue();
        String old = kernel.loaded;
        rules = rules(51_900);
        assertThat(keepAfter(250 * MILLIS)).isTrue();
        assertThat(kernel.loads).isEqualTo(2);

        kernel.loaded = old;
        assertThat(keepAfter(250 * MILLIS)).isTrue();
        assertThat(kernel.loads).isEqualTo(3);
        assertThat(kernel.loaded).contains("51900").isNotEqualTo(old);
    }

    @Test
    void nameOfAnInterfaceIsNoRule() throws IOException {
        rules = new KernelRules("x\"drop#k", 7, 6, 51_822, List.of(OWN), List.of(), Map.of());
        assertThat(keepAfter(0)).isFalse();
        assertThat(kernel.loads).isZero();
        assertThat(filter.warnings()).singleElement().asString().contains("tun.name");
    }

    @Test
    void withoutNftTheDaemonCarriesAllPacketsAndWarnsOnce() throws IOException {
        kernel.error = "nft cannot be run";
        for (int turn = 0; turn < 4 * 60; turn++) {
            assertThat(keepAfter(250 * MILLIS)).isFalse();
            assertThat(filter.warnings()).singleElement().asString().contains("tunnel.kernel", "nft cannot be run");
        }
        assertThat(kernel.loads).isEqualTo(2);

        kernel.error = "";
        assertThat(keepAfter(30 * SECOND)).isTrue();
        assertThat(filter.warnings()).isEmpty();
    }
}
