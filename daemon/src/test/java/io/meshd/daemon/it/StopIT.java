package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A daemon that is told to stop removes everything that it created, and exits successfully. */
@NeedsLab
class StopIT {
    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost node = new MeshdHost(lab.host("node"), "");

    @ParameterizedTest
    @ValueSource(strings = {"TERM", "INT"})
    void endsWithStatusZeroSoonAfterTheSignal(String signal) throws InterruptedException {
        Process daemon = node.startUp();
        await(Duration.ofSeconds(10), () -> assertThat(node.host().log("daemon.log")).contains("meshd is ready"));

        node.host().run("kill", "-" + signal, Long.toString(daemon.pid())).orThrow();

        assertThat(daemon.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(daemon.exitValue()).isZero();
        assertThat(node.host().run("ip", "link", "show", "mesh0").status()).isNotZero();
        assertThat(node.host().home().resolve("run/meshd.pid")).doesNotExist();
    }
}
