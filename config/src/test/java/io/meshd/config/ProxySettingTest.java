package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import io.meshd.testing.TestSeeds;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ProxySettingTest {
    private static final HttpsUrl PLACE = HttpsUrl.parse("relay.example.org").orThrow();

    @ParameterizedTest
    @CsvSource(nullValues = "-", value = {"http://proxy:3128, proxy:3128, -", "proxy:3128, proxy:3128, -",
            "http://proxy/, proxy:1080, -", "HTTP://192.0.2.1:8080/, 192.0.2.1:8080, -",
            "http://[2001:db8::1], [2001:db8::1]:1080, -", "http://ann:secret@proxy:3128, proxy:3128, ann:secret",
            "ann:se:cret@proxy:3128, proxy:3128, ann:se:cret", "http://ann@proxy:3128, proxy:3128, ann:",
            "http://a%40b:p%2Fw%3a%25@proxy:3128, proxy:3128, a@b:p/w:%", "http://a:b@c@proxy:1, proxy:1, a:b@c",
            "http://ann:\u00fc@proxy:3128, proxy:3128, ann:\u00fc"})
    void readsWhatCurlReads(String text, String address, @Nullable String credentials) {
        ProxySetting proxy = ProxySetting.parse(text).orThrow();

        assertThat(proxy.address()).isEqualTo(HostPort.parse(address).orThrow());
        assertThat(credentials(proxy)).isEqualTo(credentials);
        assertThat(proxy).hasToString("http://" + address);
    }

    private static @Nullable String credentials(ProxySetting proxy) {
        String header = proxy.authorization();
        return header == null
                ? null
                : new String(Base64.getDecoder().decode(header.replaceFirst("^Basic ", "")), StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "http://", "https://ann:secret@proxy", "socks5h://ann:secret@proxy:1080",
            "http://ann:secret@", "http://ann:secret@proxy:0", "http://ann:secret@pro xy", "http://ann:secret%@proxy",
            "http://ann:secret%4@proxy", "http://ann:secret%zz@proxy", "http://ann:secret@proxy/path", "://secret"})
    void aFaultShowsNoPassword(String text) {
        assertThat(ProxySetting.parse(text)).isInstanceOfSatisfying(Parsed.Invalid.class,
                invalid -> assertThat(invalid.message()).startsWith("expected ")
                        .doesNotContain("secret"));
    }

    @Test
    void namesInLowerCaseComeFirstAndThoseForAllProtocolsLast() {
        assertThat(chosen(Map.of("HTTPS_PROXY", "upper", "https_proxy", "lower", "all_proxy", "all")))
                .isEqualTo("lower");
        assertThat(chosen(Map.of("HTTPS_PROXY", "upper", "https_proxy", "", "all_proxy", "all"))).isEqualTo("upper");
        assertThat(chosen(Map.of("ALL_PROXY", "all", "http_proxy", "other"))).isEqualTo("all");
        assertThat(chosen(Map.of("http_proxy", "other", "HTTP_PROXY", "other"))).isNull();
        assertThat(chosen(Map.of())).isNull();
        assertThat(chosen(Map.of("https_proxy", "lower", "NO_PROXY", "example.org"))).isNull();
        assertThat(chosen(Map.of("https_proxy", "lower", "NO_PROXY", "example.org", "no_proxy", "other")))
                .isEqualTo("lower");
    }

    private static @Nullable String chosen(Map<String, String> environment) {
        Parsed<ProxySetting> proxy = ProxySetting.ofEnvironment(environment, PLACE);
        return proxy == null ? null : proxy.orThrow().address().host();
    }

    @Test
    void aFaultInTheEnvironmentNamesTheVariable() {
        assertThat(Objects.requireNonNull(
                ProxySetting.ofEnvironment(Map.of("HTTPS_PROXY", "socks5://ann:secret@proxy"), PLACE)))
                .isInstanceOfSatisfying(Parsed.Invalid.class, invalid -> assertThat(invalid.message())
                        .contains("HTTPS_PROXY", "SOCKS").doesNotContain("secret"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"* | relay.example.org | true", "example.org | relay.example.org | true",
            ".example.org | relay.example.org | true", "EXAMPLE.org. | relay.example.org | true",
            "ample.org | relay.example.org | false", "relay.example.org | relay.example.org | true",
            "a.relay.example.org | relay.example.org | false", "localhost,, , example.org | relay.example.org | true",
            "'' | relay.example.org | false", ". | relay.example.org | false", "*.org | relay.example.org | false",
            "192.0.2.0/24 | 192.0.2.7 | true", "192.0.3.0/24 | 192.0.2.7 | false", "192.0.2.7 | 192.0.2.7 | true",
            "192.0.2.0/33 | 192.0.2.7 | false", "192.0.2.0/x | 192.0.2.7 | false", "0.2.7 | 192.0.2.7 | false",
            "2001:db8::/32 | [2001:db8::7] | true", "[2001:db8::7] | [2001:db8::7] | true",
            "::1 | [2001:db8::7] | false", "192.0.2.0/24 | [2001:db8::7] | false", "* | [2001:db8::7] | true"})
    void exceptionsAreNamesDomainsAddressesAndPrefixes(String list, String host, boolean isCovered) {
        assertThat(NoProxyList.covers(list, HttpsUrl.parse(host).orThrow().address())).isEqualTo(isCovered);
    }

    @Test
    void anyTextIsReadOrRefused() {
        Random random = new Random(TestSeeds.varied(2));
        String marks = "a.:/[]@%1-, *\u00fc";
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(20), 0, marks.length()).forEach(at -> text.append(marks.charAt(at)));
            assertThat(ProxySetting.parse(text.toString())).isNotNull();
            boolean _ = NoProxyList.covers(text.toString(), PLACE.address());
        }
    }
}
