package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertEchoes;
import static io.meshd.daemon.lab.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;

/** A home with the administrator alpha and nas, and a laptop elsewhere. Each has its own trust stores. */
final class LabHome implements AutoCloseable {

    static final Duration SOON = Duration.ofSeconds(20);
    static final String CURL = "curl -sS -m 60 --cacert mesh.crt ";

    final Lab lab = Lab.open();
    final Router router = lab.router("home", NatKind.PORT_RESTRICTED);
    final MeshdHost alpha = new MeshdHost(router.host("alpha"), "");
    final MeshdHost nas = new MeshdHost(router.host("nas"), "");
    final MeshdHost laptop = new MeshdHost(lab.host("laptop"), "");

    void start() throws IOException {
        router.forward(51821, alpha.host(), 51821);
        alpha.up();
        nas.meshd("join", LabMesh.invite(alpha, "nas")).orThrow();
        laptop.meshd("join", invitation("laptop")).orThrow();
        for (MeshdHost host : List.of(alpha, nas, laptop)) {
            host.host().resolvConf("nameserver " + host.overlay(false));
        }
        await(SOON, () -> assertEchoes(laptop, nas));
    }

    String invitation(String name) {
        return LabMesh.invite(alpha, name, "--endpoint", router.address() + ":51821");
    }

    static String service() throws IOException {
        return program("service.py");
    }

    static String program(String file) throws IOException {
        try (InputStream in = LabHome.class.getResourceAsStream(file)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    /** The command that types a line in the directory of the host's user. */
    static String[] shell(MeshdHost host, String line) {
        return new String[]{"unshare", "--mount", "bash", "-o", "pipefail", "-ec", """
                unset SUDO_USER XDG_CONFIG_HOME XDG_DATA_HOME
                unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY SSL_CERT_FILE CURL_CA_BUNDLE
                export HOME=$0/user
                mkdir -p ~/{certs,roots,hooks} && cd
                mount --bind certs /etc/ssl/certs
                mount --bind roots /usr/local/share/ca-certificates
                mount --bind hooks /etc/ca-certificates/update.d
                sudo() { "$@"; }
                meshd() { %s "$@"; }
                %s""".formatted(host.line(), line), host.host().home().toString()};
    }

    static SystemCommands.Result attempt(MeshdHost host, String line) {
        return host.host().run(Duration.ofMinutes(3), shell(host, line));
    }

    static String type(MeshdHost host, String line) {
        return attempt(host, line).orThrow().out().strip();
    }

    @Override
    public void close() {
        lab.close();
    }
}
