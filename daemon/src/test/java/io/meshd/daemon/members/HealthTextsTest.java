package io.meshd.daemon.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.members.MembersReport;
import io.meshd.protocol.Health;
import io.meshd.protocol.status.WarningCode;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class HealthTextsTest {

    private static MembersReport.MemberHealth told(List<Health.Finding> findings, long aheadSeconds) {
        return HealthTexts.of(
                new HealthPoll.Answer(new Health(Health.Outcome.TOLD, 0, findings, List.of()), aheadSeconds),
                "sudo meshd");
    }

    @Test
    void noAnswerMakesMeshdAdviseAChangeOrSpeakOfTrust() {
        List<MembersReport.Problem> all = told(Stream.of(WarningCode.values())
                .map(code -> new Health.Finding(code, Integer.MAX_VALUE, Integer.MAX_VALUE)).toList(), -(1L << 32))
                .warnings();

        assertThat(all).extracting(MembersReport.Problem::code).containsExactlyInAnyOrder(WarningCode.values());
        assertThat(all).allSatisfy(one -> {
            assertThat(one.command()).matches("sudo meshd (status|doctor( --all)?|log|netcheck|config validate)");
            assertThat(one.advice()).doesNotContainPattern("trust|invit|join|approve|admin|takeover|`");
        });
    }

    @Test
    void theClockIsJudgedHereAndEachCodeCountsOnce() {
        Health.Finding clock = new Health.Finding(WarningCode.CLOCK, 1, 0);

        assertThat(told(List.of(clock), HealthTexts.CLOCK_SECONDS_MAX).answer()).isEqualTo(MembersReport.Answer.OK);
        assertThat(told(Collections.nCopies(60, new Health.Finding(WarningCode.DISK_FULL, 1, 3)), -7_200).warnings())
                .extracting(MembersReport.Problem::problem)
                .containsExactly("its clock is 2 h 0 min behind this host's", "its disk has only 3 MiB left");
    }

    @Test
    void aRefusalIsNotHealthy() {
        Health refusal = new Health(Health.Outcome.REFUSED, 0, List.of(new Health.Finding(WarningCode.OPEN, 1, 0)),
                List.of());

        assertThat(HealthTexts.of(new HealthPoll.Answer(refusal, 0), "meshd"))
                .isEqualTo(new MembersReport.MemberHealth(MembersReport.Answer.REFUSED, List.of()));
    }
}
