package io.meshd.operator.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class OperatorConnectionTest {
    @Test
    void sshSaysWhereTheOperatorIs() {
        assertThat(PlanCommand.OperatorConnection.parse("10.42.1.7 50000 10.42.0.1 22\n"))
                .isEqualTo(new PlanCommand.OperatorConnection("10.42.1.7", "10.42.0.1"));
        assertThat(PlanCommand.OperatorConnection.parse("fd99:6d67::7 50000 fd99:6d67::1 22"))
                .isEqualTo(new PlanCommand.OperatorConnection("fd99:6d67::7", "fd99:6d67::1"));
    }

    @Test
    void anythingElseSaysNothing() {
        assertThat(PlanCommand.OperatorConnection.parse("")).isNull();
        assertThat(PlanCommand.OperatorConnection.parse("10.42.1.7 50000")).isNull();
    }
}
