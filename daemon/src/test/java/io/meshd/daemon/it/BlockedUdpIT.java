package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.protocol.PathClass;
import io.meshd.testing.Needs;
import io.meshd.testing.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A host whose network allows only TCP to port 443 reaches the mesh through a relay. */
@NeedsLab
class BlockedUdpIT {
    private static final Duration SOON = Duration.ofSeconds(20);

    private final Lab lab = Lab.open();
    private final Router office = lab.router("office", NatKind.MASQUERADE);
    private final LabHost inside = office.host("alpha");
    private final MeshdHost relay = new MeshdHost(lab.host("relay"), "");
    private final MeshdHost beta = new MeshdHost(lab.host("beta"), "");

    @AfterEach
    void end() {
        lab.close();
    }

    private void block(String allowed) {
        office.machine().run("nft", "add table inet office; flush table inet office;"
                + " add chain inet office filtered { type filter hook forward priority -10; };"
                + " add rule inet office filtered " + allowed + " accept; add rule inet office filtered drop")
                .orThrow();
    }

    private void unblock() {
        office.machine().run("nft", "delete table inet office").orThrow();
    }

    private void start(String relaySettings) {
        relay.configure("[relay]\n" + relaySettings);
        relay.trust(beta);
        beta.trust(relay, "--relay", "--introducer", "--seed", relay.seed());
        relay.up();
        beta.up();
        await(SOON, () -> assertSucceeds(beta.ping(relay.overlay(false))));
    }

    private MeshdHost join(String... environment) {
        String token = relay.json("invite", "--name", "alpha").get("token").asString();
        MeshdHost alpha = MeshdHost.onBareHost(inside);
        List<String> command = new ArrayList<>(List.of("env"));
        command.addAll(List.of(environment));
        command.addAll(alpha.command("join", token));
        inside.run(Duration.ofMinutes(1), command.toArray(String[]::new)).orThrow();
        return alpha;
    }

    private static String log(MeshdHost host) {
        return "\n== " + host.name() + "\n" + host.host().log("state/meshd.log");
    }

    private static String verdict(MeshdHost alpha) {
        return alpha.json("why", "relay").get("verdict").get("text").asString();
    }

    @Test
    void hostBehindAPortFilterJoinsAndGoesBackToUdp() {
        start("listen_tcp = \"0.0.0.0\"\n");
        block("tcp dport 443 accept; add rule inet office filtered tcp sport 443");

        MeshdHost alpha = join();

        await(SOON, () -> assertSucceeds(alpha.ping(relay.overlay(false))));
        await(SOON, () -> "through the relay\n" + alpha.meshd("why", "beta") + beta.meshd("why", "alpha") + log(alpha)
                + log(beta) + log(relay), () -> assertSucceeds(alpha.ping(beta.overlay(false))));
        await(SOON, () -> {
            assertThat(verdict(alpha)).contains("over TCP");
            assertThat(alpha.json("status").get("warnings").toString()).contains("UDP is blocked here");
        });

        unblock();
        await(SOON, () -> {
            assertThat(alpha.pathTo(relay)).matches(path -> path.pathClass() == PathClass.DIRECT && !path.tcp(),
                    "by UDP");
            assertSucceeds(alpha.ping(beta.overlay(false)));
        });

        block("tcp dport 443 accept; add rule inet office filtered tcp sport 443");
        await(SOON, () -> {
            assertThat(verdict(alpha)).contains("over TCP");
            assertSucceeds(alpha.ping(beta.overlay(false)));
        });
    }

    @Test
    @Needs({"nginx", "openssl"})
    void relayBehindAWebServerIsReached() throws IOException {
        start("listen_tcp = \"127.0.0.1:8443\"\ntcp_address = \"" + relay.host().address() + "\"\n");
        Path folder = lab.folder();
        relay.host().run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                "-subj", "/CN=www.example.org", "-days", "9", "-keyout", folder + "/web.key", "-out",
                folder + "/web.crt")
                .orThrow();
        WebServer.run(relay.host(), """
                map $http_upgrade $connection_upgrade { default upgrade; "" close; }
                server {
                    listen 443 ssl;
                    ssl_certificate %1$s/web.crt;
                    ssl_certificate_key %1$s/web.key;
                    location / {
                        proxy_pass https://127.0.0.1:8443;
                        proxy_http_version 1.1;
                        proxy_set_header Host $host;
                        proxy_set_header Upgrade $http_upgrade;
                        proxy_set_header Connection $connection_upgrade;
                        proxy_read_timeout 1h;
                        proxy_buffering off;
                    }
                }
                """.formatted(folder));
        block("tcp dport 443 accept; add rule inet office filtered tcp sport 443");

        MeshdHost alpha = join();

        await(SOON, () -> assertSucceeds(alpha.ping(beta.overlay(false))));
        await(SOON, () -> assertThat(verdict(alpha)).contains("over TCP"));
    }

    @Test
    @Needs({"curl", "openssl", "squid"})
    void proxyWithAPasswordIsUsed() throws IOException {
        start("listen_tcp = \"0.0.0.0\"\n");
        LabHost proxy = lab.host("proxy");
        Path folder = Files.createDirectories(lab.folder().resolve("squid"));
        Files.writeString(folder.resolve("squid.conf"), """
                http_port 3128
                cache deny all
                cache_log %1$s/cache.log
                access_log none
                pid_filename %1$s/pid
                coredump_dir %1$s
                pinger_enable off
                netdb_filename none
                mime_table /dev/null
                icon_directory %1$s
                error_directory %3$s
                unlinkd_program %2$s/unlinkd
                logfile_daemon %2$s/log_file_daemon
                auth_param basic program %2$s/basic_ncsa_auth %1$s/users
                acl known proxy_auth REQUIRED
                http_access allow known
                http_access deny all
                """.formatted(folder, TestPrograms.file("squid", "usr/lib/squid"),
                TestPrograms.file("squid", "usr/share/squid-langpack/templates")));
        String hash = proxy.run("openssl", "passwd", "-apr1", "secret").orThrow().out().strip();
        Files.writeString(folder.resolve("users"), "worker:" + hash + "\n");
        // Squid drops its rights before it reads the file of users.
        proxy.run("chmod", "a+x", lab.folder().toString()).orThrow();
        proxy.run("chmod", "-R", "a+rwX", folder.toString()).orThrow();
        proxy.start("squid.log", "squid", "-N", "-f", folder.resolve("squid.conf").toString());
        block("ip daddr " + proxy.address() + " tcp dport 3128 accept; add rule inet office filtered tcp sport 3128");
        await(SOON, () -> assertSucceeds(inside.run("curl", "-s", "http://" + proxy.address() + ":3128/")));

        assertThatThrownBy(() -> join("HTTPS_PROXY=http://worker:wrong@" + proxy.address() + ":3128"))
                .hasMessageContaining("refuses this user or password");
        MeshdHost alpha = join("HTTPS_PROXY=http://worker:secret@" + proxy.address() + ":3128");

        await(SOON, () -> assertSucceeds(alpha.ping(beta.overlay(false))));
        await(SOON, () -> assertThat(verdict(alpha)).contains("over TCP"));
    }
}
