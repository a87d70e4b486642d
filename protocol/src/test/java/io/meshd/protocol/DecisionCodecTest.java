package io.meshd.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.Property;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The wire form of the decisions of the version before the log. */
final class DecisionCodecTest {
    @Test
    void hasOneForm() {
        Property.forAll(200, any -> {
            AdministratorList list = Samples.administrators(any);
            assertThat(DecisionCodec.decodeList(DecisionCodec.encode(list))).isEqualTo(list);
            byte[] bytes = DecisionCodec.encode(list);
            assertThat(DecisionCodec.decodeList(Arrays.copyOf(bytes, any.nextInt(bytes.length)))).isNull();
        });
    }
}
