package io.meshd.daemon.host.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.host.exit.ExitQueryAdvice.Exit;
import io.meshd.identity.IpAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ExitQueryAdviceTest {
    private static final List<IpAddress> ROUTER = List.of(IpAddress.parse("192.168.1.1").orThrow());
    private static final List<IpAddress> PROVIDER = List.of(IpAddress.parse("203.0.113.53").orThrow());

    @Test
    void saysWhatLeavesBesideTheExitNodeAndWhatToDo() {
        assertThat(new ExitQueryAdvice("gate", true, Exit.ANSWERS, "", ROUTER, List.of(), List.of()).text()).isNull();
        assertThat(new ExitQueryAdvice("gate", true, Exit.CLOSED, "", ROUTER, List.of(), List.of()).text())
                .startsWith("DNS queries to 192.168.1.1 leave beside the exit node gate")
                .contains("update meshd on gate", "public name server");
        assertThat(new ExitQueryAdvice("gate", true, Exit.ANSWERS, "nft cannot be run", ROUTER, List.of(), List.of())
                .text())
                .contains("nft cannot be run", "install nftables");
        assertThat(new ExitQueryAdvice("gate", true, Exit.CLOSED, "", List.of(), List.of(), List.of()).text())
                .as("public name servers are reached through it").isNull();
        assertThat(new ExitQueryAdvice("gate", false, Exit.UNKNOWN, "", ROUTER, List.of(), List.of()).text())
                .as("on purpose").isNull();
    }

    @Test
    void saysWhyNamesAreNotFound() {
        assertThat(new ExitQueryAdvice("gate", true, Exit.CLOSED, "", List.of(), PROVIDER, PROVIDER).text())
                .startsWith("names are not found, because 203.0.113.53 does not answer");
        assertThat(new ExitQueryAdvice("gate", true, Exit.ANSWERS, "", List.of(), PROVIDER, PROVIDER).text())
                .as("the exit node answers in its place").isNull();
        assertThat(new ExitQueryAdvice("gate", true, Exit.LOST, "", ROUTER, List.of(), List.of()).text())
                .startsWith("names are not found, because the exit node gate");
    }

    @Test
    void saysThatALinkLocalNameServerAloneIsOfNoUse() {
        List<IpAddress> local = List.of(IpAddress.parse("fe80::1").orThrow());

        assertThat(new ExitQueryAdvice("gate", true, Exit.ANSWERS, "", local, List.of(), List.of()).text())
                .startsWith("names are not found, because queries to the link-local address fe80::1");
        assertThat(new ExitQueryAdvice("gate", true, Exit.ANSWERS, "", local, PROVIDER, List.of()).text()).isNull();
    }

    @Test
    void exitNodeThatHasAnsweredOnceKeepsTheQueries() {
        assertThat(Exit.UNKNOWN.then(Exit.SILENT).mayForward()).isFalse();
        assertThat(Exit.SILENT.then(Exit.ANSWERS).then(Exit.SILENT).then(Exit.CLOSED)).isEqualTo(Exit.LOST);
        assertThat(Exit.LOST.mayForward()).isTrue();
        assertThat(Exit.LOST.then(Exit.ANSWERS)).isEqualTo(Exit.ANSWERS);
    }
}
