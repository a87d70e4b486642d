package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A training run that fails says nothing, and meshd works without its cache, only with far more processor time. */
class StartupCachesIT {

    @ParameterizedTest
    @ValueSource(strings = {"command.aot", "meshd.aot"})
    void theBuildHasMadeTheCache(String name) {
        assertThat(MeshdHost.launcher().resolveSibling("daemon/target/dist").resolve(name)).isNotEmptyFile();
    }
}
