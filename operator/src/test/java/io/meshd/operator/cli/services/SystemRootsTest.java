package io.meshd.operator.cli.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemRootsTest {
    @Test
    void aRootIsListedUntilTheUpdaterHasRemovedIt(@TempDir Path directory) throws IOException, InterruptedException {
        String name = RootStore.PREFIX + "0123-home.mesh";
        SystemRoots working = new SystemRoots(directory, "true", null);
        working.add(name, "root");

        assertThatIOException().isThrownBy(() -> new SystemRoots(directory, "false", null).remove(name));
        assertThat(working.names()).containsExactly(name);

        working.remove(name);
        assertThat(directory).isEmptyDirectory();
    }
}
