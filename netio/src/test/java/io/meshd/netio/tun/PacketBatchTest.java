package io.meshd.netio.tun;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class PacketBatchTest {
    @Test
    void isFullByNumberAndByBytes() {
        PacketBatch batch = new PacketBatch(2, 100);
        assertThat(batch.reserve(60)).isZero();
        assertThat(batch.reserve(41)).isEqualTo(-1);
        assertThat(batch.reserve(40)).isEqualTo(60);
        assertThat(batch.reserve(0)).isEqualTo(-1);
        batch.clear();
        assertThat(batch.copy(new byte[]{1, 2, 3}, 1, 2)).isTrue();
        assertThat(batch.packet(0)).containsExactly(2, 3);
    }

    @Test
    void pointsIntoABorrowedArenaUntilCleared() {
        PacketBatch batch = PacketBatch.view(2);
        byte[] foreign = {1, 2, 3, 4};
        batch.borrow(foreign);
        assertThat(batch.add(1, 2)).isTrue();
        assertThat(batch.add(0, 4)).isTrue();
        assertThat(batch.add(0, 1)).isFalse();
        assertThat(batch.packet(0)).containsExactly(2, 3);
        assertThat(batch.reserve(0)).isEqualTo(-1);
        assertThatThrownBy(() -> batch.add(2, 3)).isInstanceOf(IndexOutOfBoundsException.class);
        batch.clear();
        assertThat(batch.arena()).isEmpty();
        assertThatThrownBy(() -> batch.offset(0)).isInstanceOf(IndexOutOfBoundsException.class);
    }
}
