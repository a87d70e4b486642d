package io.meshd.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class KeyStorageTest {
    private static final Path KEY = Path.of("/var/lib/meshd/identity");

    @Test
    void theCureDependsOnWhatDeletesTheKey() {
        assertThat(KeyStorage.problem(KEY, "rootfs", false).text()).contains("a reboot", "MESHD_HOME");
        assertThat(KeyStorage.problem(KEY, "tmpfs", true).text()).contains("a reboot", "with volumes");
        assertThat(KeyStorage.problem(KEY, "overlay", true).text()).contains("a new container", "with volumes");
        assertThat(KeyStorage.problem(KEY, "overlay", false)).as("a router's flash memory").isNull();
        assertThat(KeyStorage.problem(KEY, "ext4", true)).isNull();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theKernelTellsTheFileSystem() throws IOException {
        Path key = Files.createTempFile(Path.of("/dev/shm"), "identity", "");
        try {
            assertThat(KeyStorage.problem(key).text()).contains(key + " is in memory");
        } finally {
            Files.delete(key);
        }
    }
}
