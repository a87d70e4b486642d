package io.meshd.operator.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RemedyStepTest {

    @ParameterizedTest
    @CsvSource(delimiter = '%', quoteCharacter = '~', textBlock = """
            sysctl -w a=1 | tee -a /etc/x, if there are others % [sysctl -w a=1 | tee -a /etc/x] <if there are others>
            change x:7, then: meshd reload % <change x:7, then:> [meshd reload]
            start meshd there, or if it runs: meshd why b % <start meshd there, or if it runs:> [meshd why b]
            nft add rule t c iifname { a, b } accept, once % [nft add rule t c iifname { a, b } accept] <once>
            chmod 600 '/a, b/key' % [chmod 600 '/a, b/key']
            nft -f a; nft -f b; then meshd reload % [nft -f a; nft -f b] <then> [meshd reload]
            put it in `sysctls`, or run `meshd export` there % <put it in `sysctls`, or run> [meshd export] <there>
            as root: for i in a; do ip x $i; done, which saves % <as root:> [for i in a; do ip x $i; done] <which saves>
            an open ` stays % <an open ` stays>
            """)
    void commandsStandApartFromWords(String remedy, String expected) {
        assertThat(RemedyStep.of(remedy).stream()
                .map(step -> step.isCommand() ? "[" + step.text() + "]" : "<" + step.text() + ">")
                .collect(Collectors.joining(" "))).isEqualTo(expected);
    }
}
