package io.meshd.operator.cli.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.WhyReport;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.PathClass;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class WhyCommandTest {
    private static String whyPhone(PathClass pathClass, @Nullable String endpoint) {
        WhyReport report = new WhyReport("phone", null, new WhyReport.Verdict("device", "phone is a device.", null),
                pathClass, endpoint, null, null, null,
                new WhyReport.Nats(MappingBehaviour.UNKNOWN, MappingBehaviour.UNKNOWN), List.of(), List.of(), List.of(),
                null, null);
        return WhyCommand.text(report, (_, text) -> text, Instant.EPOCH);
    }

    @Test
    void deviceLacksAPathOnlyUntilItHasCalled() {
        assertThat(whyPhone(PathClass.NONE, null)).contains("no known path", "no path was chosen yet");
        assertThat(whyPhone(PathClass.DIRECT, "203.0.113.5:4000")).doesNotContain("path");
    }
}
