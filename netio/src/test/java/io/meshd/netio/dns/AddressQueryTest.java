package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class AddressQueryTest {

    @Test
    void readsPastAnAliasAndRefusesEachShorterAnswer() throws UnknownHostException {
        AddressQuery query = new AddressQuery("a", false);
        byte[] answer = HexFormat.of().parseHex("000081800001000200000000" + "01610000010001"
                + "c00c00050001000000000003016200" + "01620000010001000000000004c0000201");
        assertThat(query.addresses(answer)).containsExactly(InetAddress.ofLiteral("192.0.2.1"));
        assertThat(new AddressQuery("b", false).addresses(answer)).isNull();
        for (int length = 0; length < answer.length; length++) {
            assertThat(query.addresses(Arrays.copyOf(answer, length))).isNull();
        }
    }
}
