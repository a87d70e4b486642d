package io.meshd.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RunSummaryTest {
    private final RunSummary summary = new RunSummary();

    @TempDir
    private Path folder;

    @Test
    void namesWhatFailedOrWasSkipped() throws Exception {
        summary.read(Files.writeString(folder.resolve("report.xml"), """
                <testsuite>
                <testcase name="a" classname="it.NatIT"/>
                <testcase name="b" classname="it.NatIT"/>
                <testcase name="c" classname="it.NatIT"><failure message="no&#10;  answer"/></testcase>
                <testcase name="" classname="it.LanIT"><error>java.io.IOException&#10;at Lab</error></testcase>
                <testcase name="d" classname="it.WebIT"><skipped message="needs root"/></testcase>
                <testcase name="e" classname="SetupTest">
                <skipped>org.opentest4j.TestAbortedException: Assumption failed: needs root&#10;at Setup</skipped>
                </testcase>
                </testsuite>"""));

        assertThat(summary.lines()).containsExactly("skipped: 2 of SetupTest, WebIT: needs root",
                "failed: NatIT#c: no answer", "failed: LanIT: java.io.IOException", "2 passed, 2 failed, 2 skipped");
        assertThat(summary.isSuccess()).isFalse();
    }

    @Test
    void aRunWithoutTestsOrWithAMissingReportIsNoSuccess() throws Exception {
        assertThat(summary.isSuccess()).isFalse();
        summary.read(Files.writeString(folder.resolve("report.xml"), "<testsuite><testcase/></testsuite>"));
        assertThat(summary.isSuccess()).isTrue();
        summary.read(folder.resolve("missing.xml"));
        assertThat(summary.isSuccess()).isFalse();
    }
}
