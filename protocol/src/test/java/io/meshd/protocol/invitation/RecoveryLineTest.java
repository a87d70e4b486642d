package io.meshd.protocol.invitation;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.Property;
import java.util.Locale;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** A line on paper must come back as the same key, and a slip must not become another one. */
class RecoveryLineTest {
    @Test
    void isReadAsPeopleTypeIt() {
        Property.forAll(200, random -> {
            RecoveryLine line = RecoveryLine.generate(random);
            String text = line.text();
            assertThat(text).matches("([a-z2-7]{5}-){5}[a-z2-7]{5}");
            for (String typed : new String[]{text, text.toUpperCase(Locale.ROOT), text.replace("-", " "),
                    " " + text.replace("-", "") + "\n", text.replace('o', '0').replace('l', '1').replace('b', '8')}) {
                assertThat(Objects.requireNonNull(RecoveryLine.parse(typed)).identity()).isEqualTo(line.identity());
            }
        });
    }

    @Test
    void slipIsNoticed() {
        int[] unnoticed = new int[1];
        Property.forAll(500, random -> {
            String text = RecoveryLine.generate(random).text();
            int at = random.nextInt(text.length());
            char other = "abcdefghijklmnopqrstuvwxyz234567".charAt(random.nextInt(32));
            String typed = text.substring(0, at) + other + text.substring(at + 1);
            if (!typed.equals(text) && RecoveryLine.parse(typed) != null) {
                unnoticed[0]++;
            }
            assertThat(RecoveryLine.parse(text.substring(1))).isNull();
        });
        assertThat(unnoticed[0]).isZero();
        assertThat(RecoveryLine.parse("")).isNull();
        assertThat(RecoveryLine.parse("!".repeat(30))).isNull();
    }
}
