package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabHome.SOON;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.testing.Needs;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NeedsLab
@Needs({"curl", "nginx"})
class HttpsIT {

    @Test
    @Tag("story")
    void aHostInUserSpaceServesItsNameAndTellsWhoCalls() throws IOException {
        try (LabMesh mesh = new LabMesh()) {
            MeshdHost alpha = mesh.found("alpha");
            MeshdHost wiki = new MeshdHost(mesh.lab().host("wiki"), "");
            WebServer.run(wiki.host(), "server { listen 127.0.0.1:3000; return 200 $http_meshd_host; }");
            wiki.meshd("join", LabMesh.invite(alpha, "wiki"), "--userspace").orThrow();
            wiki.meshd("expose", "--https", "wiki", "localhost:3000").orThrow();

            await(SOON, () -> assertThat(alpha.host()
                    .run("sh", "-c", alpha.line("cert", "--root") + " >$0; curl -sS -m 20 --noproxy '*' "
                            + "--cacert $0 --resolve wiki.mesh:443:" + wiki.overlay(false) + " https://wiki.mesh 2>&1",
                            alpha.host().home().resolve("mesh.crt").toString())
                    .out()).isEqualTo("alpha"));
        }
    }
}
