package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabOffice.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A host that has joined reaches its servers at the first attempt. {@code -Dmeshd.jobs=50} tries fifty CI jobs. */
@NeedsLab
@Tag("nightly")
class ReadyAfterJoinIT {
    private static final int JOBS = Integer.getInteger("meshd.jobs", 2);
    private static final String BY_KERNEL = "bash -c ': >/dev/tcp/nas.mesh/22'";

    @AutoClose
    private final LabOffice office = new LabOffice();
    private final MeshdHost hq = office.hq;

    private static void joinAndThen(MeshdHost host, String command, String attempt) {
        host.host().run(Duration.ofMinutes(2), "sh", "-ec", host.line(command.split(" ")) + "; " + attempt).orThrow();
    }

    @Test
    void jobsReachAServerByNameAtOnce() {
        office.member("nas", "--group", "servers");
        String token = office.invite("--uses any --group ci --ephemeral");
        type(hq, "allow ci servers tcp/22 --yes");

        for (int i = 0; i < JOBS; i++) {
            MeshdHost job = office.machine("job" + i);
            boolean isUserspace = i % 2 == 1;
            joinAndThen(job,
                    isUserspace ? "join --userspace " + token : (i % 4 == 0 ? "up --detach --join " : "join ") + token,
                    isUserspace
                            ? "echo hello | " + job.line("connect", "nas.mesh", "22") + " | grep hello"
                            : BY_KERNEL);
            type(job, "leave --yes");
        }
    }

    @Test
    void removedHostsAndClonesJoinAGatewayThatHasADeviceNow() {
        MeshdHost nas = office.member("nas", "--group", "servers");
        office.inLan("192.168.50.30");
        type(hq, "claim 192.168.50.0/24");
        String fleet = office.invite("--uses 20 --group staff");
        type(hq, "allow staff servers tcp/22 --yes");
        MeshdHost carl = office.member("carl", "--for", "7d", "--group", "staff");
        MeshdHost job = office.machine("job");
        String ephemeral = office.invite("--uses any --group staff --ephemeral");
        type(job, "join " + ephemeral);
        type(hq, "peer add phone");

        type(job, "down");
        joinAndThen(job, "up --detach --join " + ephemeral, BY_KERNEL);
        type(job, "down");

        type(hq, "untrust carl");
        joinAndThen(carl, "join " + office.invite("--name carl --group staff"), BY_KERNEL);

        type(carl, "down");
        MeshdHost clone = office.machine("clone");
        LabMesh.shell(carl, "cp -a meshd.toml authorized_keys state " + clone.host().home());
        joinAndThen(clone, "up --detach --join " + fleet, BY_KERNEL);
        assertThat(clone.overlay(false)).isNotEqualTo(nas.overlay(false));

        type(hq, "untrust carl");
        assertThat(carl.host()
                .run(Duration.ofMinutes(2), carl.command("up", "--detach", "--join", fleet).toArray(String[]::new))
                .status()).as("status of a removed host with an older invitation").isOne();
    }
}
