package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import io.meshd.testing.TestSeeds;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HttpsUrlTest {
    @ParameterizedTest
    @CsvSource({"relay.example.org, relay.example.org, 443, /, relay.example.org",
            "relay.example.org:8443, relay.example.org, 8443, /, relay.example.org:8443",
            "https://Relay.Example.org/, relay.example.org, 443, /, relay.example.org",
            "relay.example.org/a/b?c=d, relay.example.org, 443, /a/b?c=d, relay.example.org/a/b?c=d",
            "192.0.2.1:443/x, 192.0.2.1, 443, /x, 192.0.2.1/x",
            "[2001:db8::1], 2001:db8::1, 443, /, [2001:db8::1]",
            "[2001:db8:0::1]:8443/x:y, 2001:db8::1, 8443, /x:y, [2001:db8::1]:8443/x:y", "relay, relay, 443, /, relay"})
    void readsHostPortAndPath(String text, String host, int port, String path, String shortest) {
        HttpsUrl url = HttpsUrl.parse(text).orThrow();

        assertThat(url).isEqualTo(new HttpsUrl(new HostPort(host, port), path)).hasToString(shortest);
        assertThat(HttpsUrl.parse(shortest).orThrow()).isEqualTo(url);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/", "/path", ":443", "relay:0", "relay:65536", "relay:", "2001:db8::1", "[relay]",
            "http://relay", "wss://relay", "user@relay", "relay/a b", "relay/a#b", "relay/\u00fc", "relay/a\r\nX: y",
            "a b",
            "[2001:db8::1", "relay:443:443"})
    void refusesAnythingElse(String text) {
        assertThat(HttpsUrl.parse(text)).isInstanceOfSatisfying(Parsed.Invalid.class,
                invalid -> assertThat(invalid.message()).contains("HOST[:PORT][/PATH]: "));
    }

    @Test
    void noPlaceHasAPathThatWouldBreakTheRequest() {
        HostPort address = new HostPort("relay", 443);
        assertThatThrownBy(() -> new HttpsUrl(address, "/ HTTP/1.1\r\n"))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new HttpsUrl(address, "x")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void anyTextIsReadOrRefused() {
        Random random = new Random(TestSeeds.varied(1));
        String marks = "a.:/[]@%1-_ \u00fc?#";
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(20), 0, marks.length()).forEach(at -> text.append(marks.charAt(at)));
            HttpsUrl url = HttpsUrl.parse(text.toString()).orNull();
            if (url != null) {
                assertThat(HttpsUrl.parse(url.toString()).orNull()).isEqualTo(url);
            }
        }
    }
}
