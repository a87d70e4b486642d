package io.meshd.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TrainingMeshTest {
    @Test
    void nodesMeetAndKeepExchangingMessages() {
        TrainingMesh mesh = new TrainingMesh();

        assertThat(mesh.run() - mesh.delivered()).isGreaterThan(1_500);
        assertThat(mesh.delivered()).isEqualTo(12_000);
    }
}
