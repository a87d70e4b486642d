package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** A daemon must start on a full disk, and its trust must still be changeable. */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("nightly")
class FullDiskIT {
    private static final String KEY = "'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1'";
    /** Afterwards, {@code "$@"} runs meshd with a home on a small disk that a daemon has used. */
    private static final String BEGIN = """
            set -e
            home=$1; shift
            mount -t tmpfs -o size=2m,mode=700 none "$home"
            "$@" trust %1$s --name beta >&2
            "$@" up --detach >&2
            kill -9 "$(cat "$home/run/meshd.pid")"
            """.formatted(KEY);
    private static final String FILL = "cat /dev/zero > \"$home/filler\" 2>/dev/null || true\n";

    /** For a busy machine: each script starts the program seven times. */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @AutoClose
    private final Lab lab = Lab.open();

    private SystemCommands.Result onSmallDisk(String name, String script) {
        MeshdHost node = MeshdHost.onBareHost(lab.host(name));
        List<String> words = new ArrayList<>(List.of("unshare", "-m", "sh", "-c", BEGIN + script, "sh",
                node.host().home().toString()));
        words.addAll(node.command());
        return node.host().run(PATIENCE, words.toArray(String[]::new)).orThrow();
    }

    @Test
    void theReserveServesChangesOfTrust() {
        SystemCommands.Result result = onSmallDisk("alpha", FILL + """
                "$@" up --detach
                "$@" trust %s --name beta --relay
                "$@" untrust beta
                cat "$home/state/revoked"
                "$@" status
                "$@" down
                """.formatted(KEY));

        assertThat(result.out()).contains("trusts beta", "no longer trusts beta", "free some space there",
                "stopped meshd (pid ")
                .containsPattern("(?m)^[a-z2-7]{52} 20");
    }

    @Test
    void withoutAnyRoomItRunsAndTrustCanEnd() {
        SystemCommands.Result result = onSmallDisk("beta", "rm \"$home/state/reserve\"\n" + FILL + """
                "$@" up --detach
                "$@" status
                "$@" untrust beta
                rm "$home/filler"
                for i in $(seq 120); do [ -s "$home/state/revoked" ] && break; sleep 0.5; done
                cat "$home/state/revoked"
                "$@" down
                """);

        assertThat(result.out()).contains("trying again: ", "No space left on device", "no longer trusts beta",
                "stopped meshd (pid ").containsPattern("(?m)^[a-z2-7]{52} 20");
        assertThat(result.err()).contains("warning: the trust in beta ended, but its key could not be put on the list");
    }
}
