package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TomlLineTest {
    /** As people write lines who know another format, or copy them from a web page. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
            "name = \"alpha\"; | nothing may follow the value | name = \"alpha\"",
            "name = \"alpha\", | nothing may follow the value | name = \"alpha\"",
            "name =\u00a0\"alpha\" | it has a blank of a web page or editor | name = \"alpha\"",
            "\u00a0name = \"alpha\" | it has a blank of a web page or editor | name = \"alpha\"",
            "name = \u201calpha\u201d | use straight quotation marks | name = \"alpha\"",
            "name = alpha | put text in double quotes | name = \"alpha\"",
            "name = alpha # here | put text in double quotes | name = \"alpha\" # here",
            "name: alpha | use = before the value, not a colon | name = \"alpha\"",
            "name: \"alpha\" | use = before the value, not a colon | name = \"alpha\"",
            "name \"alpha\" | put = before the value | name = \"alpha\"",
            "name = \"alpha | the quotation mark is missing at the end | name = \"alpha\"",
            "prefixes = 10.42.1.0/24 | put text in double quotes | prefixes = \"10.42.1.0/24\"",
            "prefixes = [10.42.1.0/24, 10.42.2.0/24] | put text in double quotes "
                    + "| prefixes = [\"10.42.1.0/24\", \"10.42.2.0/24\"]",
            "prefixes = [\"10.42.1.0/24\" \"10.42.2.0/24\"] | put commas between the values "
                    + "| prefixes = [\"10.42.1.0/24\", \"10.42.2.0/24\"]",
            "listen_port = 51821 ; the port | a comment begins with # | listen_port = 51821 # the port",
            "listen_port = 51821 // the port | a comment begins with # | listen_port = 51821 # the port",
            "port_mapping = Yes | write true or false | port_mapping = true",
            "port_mapping = FALSE | write true or false | port_mapping = false",
            "identity_path = \"C:\\Users\\key\" | put a path with backslashes in single quotes "
                    + "| identity_path = 'C:\\Users\\key'",
            "[node | the bracket is not closed | [node]"})
    void namesTheCauseAndTheRightLine(String line, String cause, String right) {
        assertThat(TomlLine.correction(line)).isEqualTo(cause + ", as in: " + right);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "[node]", "name = \"alpha\" # ; //", "<<<<<<< HEAD", "= = =", "\"", "{", "][",
            "name = \"a\" \"b\" c"})
    void saysNothingAboutOtherLines(String line) {
        assertThat(TomlLine.correction(line)).isNull();
    }

    @Test
    void secretIsNotRepeated() {
        assertThat(TomlLine.correction("proxy = http://user:password@proxy.example:3128"))
                .isEqualTo("put text in double quotes");
    }
}
