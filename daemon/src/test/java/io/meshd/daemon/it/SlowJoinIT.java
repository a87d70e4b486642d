package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A host that is short of processor time while it joins, as at its first boot, still learns all members. */
@NeedsLab
@Tag("nightly")
class SlowJoinIT {
    /** Which messages come too late is a matter of chance, so several hosts try. */
    private static final int NEWCOMERS = 3;
    /** Runs a command, and lets the daemon that it starts run for a tenth of its first 16 s. */
    private static final String STARVE = """
            "$@" &
            until [ -s "$0/run/meshd.pid" ]; do sleep 0.02; done
            daemon=$(cat "$0/run/meshd.pid")
            for second in $(seq 16); do
                kill -STOP "$daemon"; sleep 0.9; kill -CONT "$daemon"; sleep 0.1
            done
            wait
            """;

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    @Test
    void starvedNewcomersLearnAllMembers() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost server = mesh.join(alpha, "server");
        List<MeshdHost> newcomers = new ArrayList<>();
        List<Process> joins = new ArrayList<>();
        for (int i = 1; i <= NEWCOMERS; i++) {
            LabHost host = mesh.lab().router("nat" + i, NatKind.MASQUERADE).host("slow" + i);
            MeshdHost newcomer = MeshdHost.onBareHost(host);
            List<String> command = new ArrayList<>(List.of("sh", "-c", STARVE, host.home().toString()));
            command.addAll(newcomer.command("join", LabMesh.invite(alpha, host.name())));
            joins.add(host.start("join.log", command.toArray(String[]::new)));
            newcomers.add(newcomer);
        }

        mesh.await("join ends on all newcomers", Duration.ofSeconds(30),
                () -> newcomers.stream().map(newcomer -> newcomer.host().log("join.log")).toList(),
                _ -> joins.stream().noneMatch(Process::isAlive));
        for (MeshdHost newcomer : newcomers) {
            mesh.await(newcomer.name() + " runs", LIMIT, () -> newcomer.host().log("join.log"),
                    _ -> newcomer.isRunning());
            mesh.add(newcomer);
        }

        List<MeshdHost> all = new ArrayList<>(List.of(alpha, server));
        all.addAll(newcomers);
        mesh.awaitTrust("at full speed again", LIMIT, all);
        newcomers.forEach(newcomer -> mesh.awaitReach("at full speed again", newcomer, server));
    }
}
