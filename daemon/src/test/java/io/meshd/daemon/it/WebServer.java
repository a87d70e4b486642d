package io.meshd.daemon.it;

import io.meshd.daemon.lab.LabHost;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;

/** Runs nginx on a lab host, with its own configuration. */
@Needs("nginx")
final class WebServer {
    private WebServer() {}

    /** Answers every request to these ports with this text. */
    static void start(LabHost host, String text, int... ports) throws IOException {
        String listen = Arrays.stream(ports).mapToObj(port -> "listen " + port + "; ").collect(Collectors.joining());
        run(host, "server { " + listen + "return 200 \"" + text + "\"; }");
    }

    /** Runs nginx with this {@code http} block. */
    static void run(LabHost host, String http) throws IOException {
        Path folder = Files.createDirectories(host.home().resolveSibling(host.name() + "-nginx"));
        Path configuration = folder.resolve("nginx.conf");
        Files.writeString(configuration, """
                daemon off;
                user root;
                pid %1$s/pid;
                error_log stderr;
                worker_processes 1;
                events { worker_connections 512; }
                http {
                    access_log off;
                    client_body_temp_path %1$s/body;
                    proxy_temp_path %1$s/proxy;
                    fastcgi_temp_path %1$s/fastcgi;
                    uwsgi_temp_path %1$s/uwsgi;
                    scgi_temp_path %1$s/scgi;
                    %2$s
                }
                """.formatted(folder, http));
        host.start("nginx.log", "nginx", "-e", "stderr", "-p", folder.toString(), "-c", configuration.toString());
    }
}
