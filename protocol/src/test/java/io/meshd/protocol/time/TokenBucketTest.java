package io.meshd.protocol.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class TokenBucketTest {
    private static final long SECONDS = 1_000_000_000L;

    private static int takeAll(TokenBucket bucket, long nowNanos) {
        int taken = 0;
        while (bucket.take(nowNanos)) {
            taken++;
        }
        return taken;
    }

    @Test
    void givesTheBurstAndThenTheRate() {
        TokenBucket bucket = new TokenBucket(10, 4);
        assertThat(takeAll(bucket, 0)).isEqualTo(10);
        assertThat(takeAll(bucket, SECONDS / 4)).isEqualTo(1);
        assertThat(takeAll(bucket, SECONDS * 5 / 4)).isEqualTo(4);
        assertThat(takeAll(bucket, SECONDS * 1_000)).isEqualTo(10);
    }

    @Test
    void neverGivesMoreThanBurstAndRateOverAnyTime() {
        SplittableRandom random = TestSeeds.random(1);
        TokenBucket bucket = new TokenBucket(10, 4);
        long start = -100 * SECONDS;
        long now = start;
        int taken = 0;
        for (int step = 0; step < 10_000; step++) {
            now += random.nextLong(SECONDS / 2);
            taken += bucket.take(now) ? 1 : 0;
            assertThat((long) taken).isLessThanOrEqualTo(10 + (now - start) * 4 / SECONDS);
        }
    }

    @Test
    void isFullOnceAllIsEarnedAgain() {
        TokenBucket bucket = TokenBucket.oneEach(SECONDS, 2);
        assertThat(bucket.isFull(0)).isTrue();
        takeAll(bucket, 0);
        assertThat(bucket.isFull(2 * SECONDS - 1)).isFalse();
        assertThat(bucket.isFull(2 * SECONDS)).isTrue();
    }

    @Test
    void clockThatGoesBackGivesNothing() {
        TokenBucket bucket = new TokenBucket(1, 1);
        assertThat(bucket.take(10 * SECONDS)).isTrue();
        assertThat(bucket.take(0)).isFalse();
    }
}
