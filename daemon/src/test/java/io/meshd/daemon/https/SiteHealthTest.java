package io.meshd.daemon.https;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ports.HttpsSite;
import io.meshd.identity.IpAddress;
import io.meshd.netio.host.ListeningSocket;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SiteHealthTest {
    private static final HttpsSite WIKI = HttpsSite.parse("wiki=3000").orThrow();

    private final AtomicLong nanos = new AtomicLong();
    private final SiteHealth health = new SiteHealth(List.of(WIKI), nanos::get, () -> {});

    /** Lets time pass while the service listens at these addresses, and returns the number of trials. */
    private int trials(int seconds, String... addresses) {
        List<ListeningSocket> sockets = Stream.of(addresses)
                .map(text -> new ListeningSocket(IpAddress.parse(text).orThrow(), 3000, "1")).toList();
        AtomicInteger count = new AtomicInteger();
        for (int i = 0; i < seconds; i++) {
            nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
            health.review(List.of(WIKI), sockets, _ -> {
                count.incrementAndGet();
                return new SiteTrial.Result(sockets.isEmpty() ? "refused" : null, sockets.isEmpty());
            }, false).join();
        }
        return count.get();
    }

    @Test
    void aSiteThatWorksIsLeftAloneUntilThereIsAReason() {
        assertThat(trials(3_000, "127.0.0.1")).isOne();
        health.failed(WIKI);
        assertThat(trials(10, "127.0.0.1")).isOne();
        assertThat(trials(60)).isEqualTo(2);
        assertThat(health.result(WIKI).problem()).isEqualTo("refused");
    }

    @Test
    void requestsWaitOnlyInTheFirstMinute() {
        trials(59);
        assertThat(health.isStarting(WIKI)).isTrue();
        trials(1);
        assertThat(health.isStarting(WIKI)).isFalse();
    }

    @Test
    void requestsStopWaitingWhenTheServiceAnswers() {
        trials(5);
        trials(1, "::1");
        assertThat(health.isStarting(WIKI)).isFalse();
    }

    @Test
    void anyAddressBesideLoopbackIsABypassUnlessItIsTheProxy() {
        trials(1, "127.0.0.1", "192.168.1.5");

        assertThat(health.bypass(WIKI, _ -> false)).contains("more than loopback");
        assertThat(health.bypass(WIKI, _ -> true)).isNull();
    }
}
