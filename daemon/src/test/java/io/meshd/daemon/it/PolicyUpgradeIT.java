package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabOffice.awaitOpen;
import static io.meshd.daemon.it.LabOffice.type;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NetworkImpairment;
import io.meshd.daemon.lab.ReleasedMeshd;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** An office of version 0.2.0 is upgraded, its administrator first. */
@NeedsLab
class PolicyUpgradeIT {
    @AutoClose
    private final LabOffice office = new LabOffice();

    private static ReleasedMeshd released(MeshdHost host) {
        return new ReleasedMeshd(ReleasedMeshd.Version.POLICY, host.host());
    }

    private ReleasedMeshd member(ReleasedMeshd inviter, String name, String group) {
        ReleasedMeshd member = released(office.machine(name));
        member.meshd("join", inviter.meshd("invite", "--name", name, "--group", group));
        return member;
    }

    @Test
    void accessStaysExceptWhatWasClosedAndEarlierHostsFollow() {
        assumeTrue(ReleasedMeshd.Version.POLICY.isThere(), ReleasedMeshd.MISSING);
        MeshdHost hq = office.hq;
        ReleasedMeshd before = released(hq);
        before.meshd("up", "--detach");
        ReleasedMeshd earlier = member(before, "nas", "servers");
        MeshdHost nas = earlier.host();
        MeshdHost anna = member(before, "anna", "staff").host();
        before.meshd("admin", "add", "nas");
        before.meshd("name", "add", "wiki", "hq");
        before.meshd("allow", "staff", "servers", "all", "--yes");
        before.meshd("allow", "staff", "wiki", "tcp/1-1000");
        before.meshd("disallow", "staff", "wiki", "tcp/443");
        LabOffice.awaitSameLog(hq, nas);
        String file = before.meshd("policy", "show");
        nas.host().impairment().cut(NetworkImpairment.Way.BOTH);
        before.meshd("disallow", "staff", "servers", "tcp/22");
        earlier.meshd("disallow", "staff", "servers", "tcp/443");
        nas.host().impairment().end();
        LabOffice.awaitSameLog(hq, nas);
        awaitOpen(anna, nas, "tcp/22", "tcp/443", "tcp/631", "udp/443");

        before.meshd("down");
        hq.up();
        awaitOpen(anna, nas, "tcp/631", "udp/443");
        awaitOpen(anna, hq, "tcp/22", "tcp/631");
        assertThat(hq.meshd("status").out()).containsPattern("older version +anna .0.2.0 or earlier., nas ");
        assertThat(type(hq, "status").out()).contains("the upgrade has closed", "tcp/22", "tcp/443");

        type(hq, "policy apply "
                + office.file("policy.toml", file + "\n[[allow]]\nfrom = \"hq\"\nto = \"nas\"\nports = \"tcp/22\""));
        earlier.meshd("disallow", "staff", "servers", "udp");
        awaitOpen(hq, nas, "tcp/22");
        MeshdHost laptop = office.machine("laptop");
        type(laptop, "join " + office.invite("--replace anna --yes"));
        awaitOpen(laptop, nas, "tcp/631");
        awaitOpen(laptop, hq, "tcp/22", "tcp/631");
    }
}
