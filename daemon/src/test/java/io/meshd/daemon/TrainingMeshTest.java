package io.meshd.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TrainingMeshTest {
    @Test
    void nodesMeetAndKeepExchangingMessages() {
        assertThat(new TrainingMesh().run()).isGreaterThan(1_500);
    }
}
