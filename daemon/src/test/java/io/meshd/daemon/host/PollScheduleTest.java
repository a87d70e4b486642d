package io.meshd.daemon.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PollScheduleTest {
    private static final long MILLI = 1_000_000L;

    private final PollSchedule schedule = new PollSchedule(0);

    private void look(long atMillis, long tookMillis) {
        schedule.begun(atMillis * MILLI);
        schedule.ended((atMillis + tookMillis) * MILLI);
    }

    private long untilNextMillis(long nowMillis) {
        return schedule.untilNextNanos(nowMillis * MILLI) / MILLI;
    }

    @Test
    void looksOnceSoonAfterManyChangesAndEveryTenSecondsAnyway() {
        look(0, 4);
        look(10_004, 4);
        assertThat(untilNextMillis(10_008)).isEqualTo(10_000);

        assertThat(schedule.changed(11_000 * MILLI)).isTrue();
        assertThat(schedule.changed(11_010 * MILLI)).as("one for both").isFalse();

        assertThat(untilNextMillis(11_010)).isEqualTo(40);
        assertThat(schedule.isCostly()).isFalse();
    }

    @Test
    void looksEveryThirtySecondsAfterAMinuteWithoutEvents() {
        look(50_000, 4);
        assertThat(untilNextMillis(50_004)).isEqualTo(10_000);
        look(60_004, 4);
        assertThat(untilNextMillis(60_008)).isEqualTo(30_000);

        assertThat(schedule.changed(70_000 * MILLI)).isTrue();
        look(70_050, 4);
        assertThat(untilNextMillis(70_054)).isEqualTo(10_000);
    }

    /** Another VPN adds a rule, for example. */
    @Test
    void eventThatNeedsNoLookAtOnceGetsOneWithinTenSeconds() {
        look(60_000, 4);

        assertThat(schedule.alert(62_004 * MILLI)).as("wakes the thread").isTrue();
        assertThat(schedule.alert(62_005 * MILLI)).isFalse();
        assertThat(untilNextMillis(62_004)).isEqualTo(8_000);
    }

    /** With a million routes, one check takes about a second. */
    @Test
    void looksSeldomWhereALookTakesLong() {
        look(0, 2_000);
        assertThat(untilNextMillis(2_000)).as("the first one may have other reasons").isEqualTo(10_000);
        look(12_000, 1_000);

        assertThat(untilNextMillis(13_000)).isEqualTo(99_000);
        assertThat(schedule.isCostly()).isTrue();

        assertThat(schedule.changed(13_100 * MILLI)).isTrue();
        assertThat(untilNextMillis(13_100)).isEqualTo(8_900);
    }

    @Test
    void changeDuringALookLeadsToAnother() {
        schedule.begun(0);
        assertThat(schedule.changed(MILLI)).isTrue();
        schedule.ended(3 * MILLI);

        assertThat(untilNextMillis(3)).isEqualTo(48);
    }
}
