package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CleanupStackTest {
    @Test
    void everyStepIsUndoneInReverseOrderThoughSomeFail() {
        CleanupStack cleanup = new CleanupStack();
        List<String> undone = new ArrayList<>();
        cleanup.add(() -> undone.add("first"));
        cleanup.add(() -> {
            throw new OutOfMemoryError("unable to create native thread");
        });
        cleanup.add(() -> {
            throw new IOException("no such device");
        });
        cleanup.add(() -> undone.add("last"));

        cleanup.all();

        assertThat(undone).containsExactly("last", "first");
    }
}
