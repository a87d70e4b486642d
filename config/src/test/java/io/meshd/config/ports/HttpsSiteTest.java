package io.meshd.config.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Parsed;
import io.meshd.testing.TestSeeds;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpsSiteTest {
    @ParameterizedTest
    @CsvSource({"a=3000, a=localhost:3000", "a=http://192.0.2.1/, a=192.0.2.1:80",
            "a=HTTPS://[::1], a=https://[::1]:443", "a=unix:3000, a=unix:3000",
            "a:8443=grpc+unix:///run/a+containers+redirect, a:8443=grpc+unix:/run/a+redirect+containers"})
    void readsWhatItWrites(String typed, String written) {
        assertThat(HttpsSite.parse(typed).orThrow()).hasToString(written);
        SplittableRandom random = TestSeeds.random(1);
        for (int round = 0; round < 2_000; round++) {
            StringBuilder text = new StringBuilder(typed);
            text.insert(random.nextInt(text.length() + 1), ":/+=[]0a ,`".charAt(random.nextInt(11)))
                    .deleteCharAt(random.nextInt(text.length()));
            HttpsSite site = HttpsSite.parse(text.toString()).orNull();
            if (site != null) {
                assertThat(HttpsSite.parse(site.toString()).orNull()).as(text.toString()).isEqualTo(site);
                assertThat(site.toString()).doesNotContain(" ", ",", "`");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"a=localhost:3000/wiki, leave out the path", "a=unix:/run/meshd/meshd.sock, control socket",
            "a=3000+redirects, none of the options", "a=ftp://b, expected the service", "a=unix:/a b, letters"})
    void namesWhatIsWrong(String typed, String cause) {
        assertThat(((Parsed.Invalid<HttpsSite>) HttpsSite.parse(typed)).message()).contains(cause);
    }
}
