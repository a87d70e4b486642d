package io.meshd.operator.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LineBreaksTest {
    @Test
    void breaksBetweenWordsAndKeepsIndentationAndEmptyLines() {
        assertThat(LineBreaks.text("  one two three four\n\nfive\n", 12))
                .isEqualTo("  one two\n  three four\n\nfive\n");
        assertThat(LineBreaks.text("meshd is not running here", 12)).isEqualTo("meshd is not\nrunning here");
    }

    @Test
    void longWordStaysWhole() {
        assertThat(LineBreaks.text("see /var/lib/meshd/known_peers now", 10))
                .isEqualTo("see\n/var/lib/meshd/known_peers\nnow");
    }

    @Test
    void coloursTakeNoRoom() {
        String line = Colour.RED.paint("one") + " " + Colour.GREEN.paint("two");

        assertThat(LineBreaks.text(line + " three", 7)).isEqualTo(line + "\nthree");
    }

    @ParameterizedTest
    @ValueSource(strings = {"meshd trust KEY --name beta --prefix 10.42.1.0/24", "sudo meshd join TOKEN --name beta",
            "meshd --home '/srv/my mesh' down && meshd --home '/srv/my mesh' up", "chmod 600 /var/lib/meshd/identity",
            "nft insert rule inet filter input udp dport 51821 accept", "sysctl -w net.ipv4.ip_forward=1"})
    void commandStaysOnOneLine(String command) {
        assertThat(LineBreaks.text(command, 20)).isEqualTo(command);
        assertThat(LineBreaks.text("run `" + command + "` there", 20)).isEqualTo("run\n`" + command + "`\nthere");
        assertThat(LineBreaks.text("do: " + command + ", which takes a moment or two", 20))
                .isEqualTo("do:\n" + command + ",\nwhich takes a moment\nor two");
    }
}
