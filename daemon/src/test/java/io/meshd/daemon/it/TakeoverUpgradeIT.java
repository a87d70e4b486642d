package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabOffice.LIMIT;
import static io.meshd.daemon.it.LabOffice.awaitOpen;
import static io.meshd.daemon.it.LabOffice.type;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.PortScan;
import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.operator.ReleasedHome;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A mesh of version 0.3.0 is upgraded after that version has freed a phone from its rules. */
@NeedsLab
@Needs({"wg", "wg-quick", "wireguard-go"})
class TakeoverUpgradeIT {
    private static final Pattern ADVICE = Pattern.compile("the device phone reaches nothing[^`]*`meshd ([^`]*)`");

    private final LabOffice office = new LabOffice();
    private final LabHost phone = office.machine("phone").host();

    @AfterEach
    void end() throws IOException {
        phone.run("wg-quick", "down", DeviceIT.file(phone).toString());
        office.close();
    }

    private static ReleasedMeshd released(MeshdHost host) {
        return new ReleasedMeshd(ReleasedMeshd.Version.TAKEOVERS, host.host());
    }

    private void awaitPhoneReaches(MeshdHost home, String configuration, String... ports) throws IOException {
        // The phone would notice a restart of its host only after 15 s.
        phone.run("wg-quick", "down", DeviceIT.file(phone).toString());
        DeviceIT.startWireGuard(phone, configuration);
        await(LIMIT, () -> assertThat(PortScan.open(phone, home.overlay(false))).containsExactlyInAnyOrder(ports));
    }

    @Test
    void theUpgradeBlocksOnlyTheFreedPhoneAndBothVersionsMesh() throws IOException {
        assumeTrue(ReleasedMeshd.Version.TAKEOVERS.isThere(), ReleasedMeshd.MISSING);
        ReleasedMeshd hq = released(office.hq);
        ReleasedMeshd earlierNas = released(office.machine("nas"));
        MeshdHost nas = earlierNas.host();
        hq.meshd("up", "--detach");
        earlierNas.meshd("join", hq.meshd("invite", "--name", "nas"));
        hq.meshd("allow", "hq", "nas", "tcp/443", "--yes");
        earlierNas.meshd("admin", "takeover", "--yes", "--force");
        String configuration = earlierNas.meshd("peer", "add", "phone", "--group", "guests", "--node-endpoint",
                nas.seed().toString());
        earlierNas.meshd("admin", "takeover", "--undo", "--yes");
        earlierNas.meshd("peer", "add", "router");
        awaitPhoneReaches(nas, configuration, PortScan.PORTS.toArray(String[]::new));
        String decisions = earlierNas.meshd("decisions", "--json");

        earlierNas.meshd("down");
        nas.up();

        awaitOpen(hq.host(), nas, "tcp/443");
        awaitPhoneReaches(nas, configuration);
        ReleasedHome.requireAllOf(decisions, nas.json("decisions").toString());
        String warnings = String.join("\n", nas.warnings());
        assertThat(warnings).doesNotContain("router reaches nothing").containsPattern(ADVICE);
        hq.meshd(ADVICE.matcher(warnings).results().findFirst().orElseThrow().group(1).split(" ", -1));
        hq.meshd("allow", "phone", "nas", "tcp/631", "--yes");
        awaitPhoneReaches(nas, configuration, "tcp/631");

        type(nas, "down");
        earlierNas.meshd("up", "--detach");
        awaitOpen(hq.host(), nas, "tcp/443");
        awaitPhoneReaches(nas, configuration, "tcp/631");

        earlierNas.meshd("down");
        type(nas, "leave --yes");
        nas.up();
        awaitPhoneReaches(nas, configuration);
        type(nas, "rename phone mobile");
        await(LIMIT, () -> assertThat(nas.meshd("why", "mobile").err()).contains("is blocked on this host"));
        assertThat(nas.meshd("peer", "add", "mobile", "--new-key").err()).contains("a new key would free it");
        type(nas, "peer add mobile --expires never");
        awaitPhoneReaches(nas, configuration, PortScan.PORTS.toArray(String[]::new));
    }
}
