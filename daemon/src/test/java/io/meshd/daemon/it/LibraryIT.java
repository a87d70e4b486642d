package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.Postgres;
import io.meshd.daemon.lab.Waits;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Java programs are hosts, on machines whose own name nobody can resolve. */
@NeedsLab
@Needs({"curl", "initdb", "pg_isready", "postgres"})
class LibraryIT {

    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    private String[] java(String... arguments) {
        return Stream.concat(Stream.of("unshare", "--uts", "sh", "-c", "hostname nameless && exec \"$@\"", "sh",
                System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
                "-Dmeshd.launcher=" + System.getProperty("meshd.launcher"), "-cp",
                CLASS_PATH + ":" + mesh.lab().folder()), Stream.of(arguments)).toArray(String[]::new);
    }

    @Test
    void severalHostsShareAJvmAndLeaveItAsItWas() {
        LabHost host = mesh.lab().host("app");

        SystemCommands.Result result = host.run(Duration.ofMinutes(2),
                java("--illegal-native-access=deny", LibraryProgram.class.getName(), host.home().toString()));

        assertThat(result.status()).as(result.err()).isZero();
        assertThat(result.out()).isEmpty();
    }

    @Test
    void theExampleQueriesPostgresAndServesAPeer() throws Exception {
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "-cp", CLASS_PATH, "-d",
                mesh.lab().folder().toString(), "../docs/examples/embed/Greeter.java")).isZero();
        MeshdHost db = mesh.found("db");
        Postgres.start(db.host());
        String token = LabMesh.invite(db, "app");
        db.meshd("group", "add", "servers", "db").orThrow();
        MeshdHost app = MeshdHost.onBareHost(mesh.lab().host("app"));

        app.host().start("app.log", java("--enable-native-access=ALL-UNNAMED", "Greeter", app.host().home().toString(),
                token));

        Waits.await(LabMesh.LIMIT, () -> assertThat(app.host().log("app.log")).contains("serving http://app"));
        for (String address : List.of(app.overlay(false), "[" + app.overlay(true) + "]")) {
            assertThat(db.host().run("curl", "-sS", "--noproxy", "*", "-m", "40", "http://" + address).out())
                    .as(() -> app.host().log("app.log")).startsWith("Hello db of [servers], db runs PostgreSQL");
        }
    }

    @Test
    @Needs("python3")
    void whatAProgramWritesInItsOwnShutdownHookArrives() {
        MeshdHost db = mesh.found("db");
        db.host().start("sink.log", "python3", "-uc", """
                import socket
                server = socket.create_server(("", %d))
                for client in [server.accept()[0] for _ in range(2)]:
                    print(len(client.makefile("rb").read()))
                """.formatted(ExitingProgram.PORT));
        LabHost app = mesh.lab().host("app");
        app.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "4mbit", "burst", "4kb", "latency", "200ms")
                .orThrow();

        app.run(Duration.ofMinutes(2), java("--illegal-native-access=deny", ExitingProgram.class.getName(),
                app.home().toString(), LabMesh.invite(db, "app"))).orThrow();

        Waits.await(LabMesh.LIMIT,
                () -> assertThat(db.host().log("sink.log")).isEqualTo((ExitingProgram.BYTES + "\n").repeat(2)));
    }
}
