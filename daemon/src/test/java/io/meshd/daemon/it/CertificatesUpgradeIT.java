package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabOffice.LIMIT;
import static io.meshd.daemon.it.LabOffice.awaitOpen;
import static io.meshd.daemon.it.LabOffice.type;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.operator.ReleasedHome;
import io.meshd.testing.Needs;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A mesh of the first version with certificates is upgraded, and then loses its administrator. */
@NeedsLab
@Needs({"curl", "nginx"})
class CertificatesUpgradeIT {
    @AutoClose
    private final LabOffice office = new LabOffice();

    private static ReleasedMeshd released(MeshdHost host) {
        return new ReleasedMeshd(ReleasedMeshd.Version.CERTIFICATES, host.host());
    }

    private static MeshdHost upgrade(ReleasedMeshd earlier) {
        earlier.meshd("down");
        earlier.host().up();
        return earlier.host();
    }

    private void awaitSite(MeshdHost from, MeshdHost server, String name, String root) {
        await(LIMIT,
                () -> assertThat(from.host()
                        .run("curl", "-sS", "--stderr", "-", "-m", "10", "--noproxy", "*", "--cacert",
                                office.file("mesh.crt", root), "--resolve", name + ":8443:" + server.overlay(false),
                                "https://" + name + ":8443")
                        .out()).isEqualTo(from.name()));
    }

    @Test
    void rulesCertificatesAndInvitationsStayAndBothVersionsMesh() throws IOException {
        assumeTrue(ReleasedMeshd.Version.CERTIFICATES.isThere(), ReleasedMeshd.MISSING);
        ReleasedMeshd earlierHq = released(office.hq);
        ReleasedMeshd earlierNas = released(office.machine("nas"));
        ReleasedMeshd anna = released(office.machine("anna"));
        MeshdHost nas = earlierNas.host();
        WebServer.run(nas.host(), "server { listen 127.0.0.1:3000; return 200 $http_meshd_host; }");
        earlierHq.meshd("up", "--detach");
        earlierNas.meshd("join", earlierHq.meshd("invite", "--name", "nas"));
        String open = earlierHq.meshd("invite", "--name", "anna", "--group", "staff");
        earlierHq.meshd("allow", "staff", "nas", "tcp/22,tcp/8443", "--yes");
        earlierHq.meshd("dht", "on");
        earlierNas.meshd("expose", "--https", "nas:8443", "localhost:3000");
        String root = earlierHq.meshd("cert", "--root");
        String decisions = earlierHq.meshd("decisions", "--json");

        MeshdHost hq = upgrade(earlierHq);
        ReleasedHome.requireAllOf(decisions, hq.json("decisions").toString());
        anna.meshd("join", open);
        type(hq, "name add wiki nas --yes");
        earlierNas.meshd("expose", "--https", "wiki:8443", "localhost:3000");
        awaitSite(anna.host(), nas, "wiki.mesh", root);
        type(hq, "down");
        upgrade(earlierNas);
        awaitSite(anna.host(), nas, "nas.mesh", root);

        String token = type(nas, "admin takeover --yes --force").out().strip();
        awaitOpen(anna.host(), nas, "tcp/22");
        assertThatThrownBy(() -> anna.meshd("join", token)).hasMessageContaining("newer version");
        assertThat(type(upgrade(anna), "join --yes " + token).err()).contains("root certificate of the mesh changes");
        awaitSite(anna.host(), nas, "wiki.mesh", type(nas, "cert --root").out());

        type(anna.host(), "down");
        anna.meshd("up", "--detach");
        assertThat(anna.meshd("admin", "list")).as("after a downgrade").isEqualTo("administrators: nas");
        awaitOpen(anna.host(), nas, "tcp/22");
    }
}
