package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.Postgres;
import io.meshd.daemon.lab.Waits;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds the manual's Maven projects outside the checkout, against the built artifacts, and runs them as hosts. */
@NeedsLab
@Needs({"curl", "initdb", "pg_isready", "postgres", "python3"})
@Tag("nightly")
class ExampleProjectsIT {

    private static final String JAVA_HOME = System.getProperty("java.home");
    private static final Duration START = Duration.ofSeconds(30);

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    /** Returns the folder with the results. */
    private Path build(String example, UnaryOperator<String> changeOfPom, String... omitted) throws IOException {
        Path project = mesh.lab().folder().resolve(example);
        SystemCommands.run(List.of("cp", "-r", "../docs/examples/embed/" + example, project.toString())).orThrow();
        Path pom = project.resolve("pom.xml");
        Files.writeString(pom, changeOfPom.apply(Files.readString(pom)));
        for (String file : omitted) {
            Files.delete(project.resolve(file));
        }
        SystemCommands.run(List.of("env", "JAVA_HOME=" + JAVA_HOME, "MAVEN_OPTS=-XX:TieredStopAtLevel=1",
                System.getProperty("meshd.maven"), "-B", "-q", "-f", pom.toString(),
                "-Dmaven.repo.local=" + System.getProperty("meshd.examples.repository"), "package"),
                Duration.ofMinutes(10)).orThrow();
        return project.resolve("target");
    }

    private static String[] java(String invitation, Object... arguments) {
        return Stream.concat(Stream.of("env", "MESHD_JOIN=" + invitation, JAVA_HOME + "/bin/java",
                "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"), Stream.of(arguments).map(String::valueOf))
                .toArray(String[]::new);
    }

    private static String curl(LabHost host, String... arguments) {
        return host.run(Stream.concat(Stream.of("curl", "-sS", "--noproxy", "*", "-m", "40"), Stream.of(arguments))
                .toArray(String[]::new)).out();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.5.16", "4.2.0"})
    void springBootServesOnlyTheMeshKnowsItsCallerAndQueriesPostgres(String boot) throws IOException {
        Path target = build("spring", pom -> pom.replace("<version>4.2.0<", "<version>" + boot + "<"));
        MeshdHost db = mesh.found("db");
        Postgres.start(db.host());
        String invitation = LabMesh.invite(db, "app");
        db.meshd("group", "add", "servers", "db").orThrow();
        MeshdHost app = MeshdHost.onBareHost(mesh.lab().host("app"));
        LabHost host = app.host();

        host.start("app.log", java(invitation, "--enable-native-access=ALL-UNNAMED", "-jar",
                target.resolve("spring-1.jar"), "--mesh.directory=" + host.home()));

        Waits.await(START, () -> assertThat(host.log("app.log")).contains("(v" + boot + ")", "serving http://app"));
        assertThat(curl(db.host(), "http://" + app.overlay(false))).as(() -> host.log("app.log"))
                .startsWith("Hello db of [servers], db runs PostgreSQL");
        String port = Pattern.compile("started on port (\\d+)").matcher(host.log("app.log")).results().findFirst()
                .orElseThrow().group(1);
        assertThat(curl(host, "http://127.0.0.1:" + port)).contains("403");
        assertThat(curl(db.host(), "http://" + host.address() + ":" + port)).isEmpty();
        assertThat(app.meshd("status").out()).contains("app");
        assertThat(host.log("app.log")).doesNotContain("SLF4J", "ERROR", "defect", "io.meshd.shaded");
    }

    @Test
    void javasHttpClientFetchesAPageOnTheModulePath() throws IOException {
        Path target = build("client", UnaryOperator.identity());
        try (Stream<Path> jars = Files.list(target.resolve("dependency"))) {
            assertThat(jars.map(jar -> jar.getFileName().toString().replaceFirst("-\\d.*", "")))
                    .containsExactlyInAnyOrder("meshd-library", "jna");
        }
        MeshdHost web = web();
        LabHost host = mesh.lab().host("app");
        String path = target.resolve("client-1.jar") + ":" + target.resolve("dependency");

        SystemCommands.Result plain = host.run(Duration.ofMinutes(2), java(LabMesh.invite(web, "app"), "-p", path, "-m",
                "example/example.Fetch", host.home(), "http://web/page"));
        SystemCommands.Result withNativeCode = host.run(Duration.ofMinutes(2),
                java("", "--add-modules=com.sun.jna", "--enable-native-access=io.meshd.library,com.sun.jna",
                        "-Xlog:library:stderr", "-p", path, "-m", "example/example.Fetch", host.home(),
                        "http://web/page"));

        assertThat(List.of(plain, withNativeCode)).allSatisfy(result -> {
            assertThat(result.orThrow().out().strip()).isEqualTo("in the mesh");
            assertThat(result.err()).doesNotContain("SLF4J", "WARNING", "SEVERE");
        });
        assertThat(withNativeCode.err())
                .containsPattern("Loaded library .*io_meshd_shaded_netty_transport_native_epoll");
    }

    @Test
    void theCoordinatesOfTheFirstReleaseStillServe() throws IOException {
        Path target = build("client", pom -> pom.replace("meshd-library", "meshd-daemon"),
                "src/main/java/module-info.java");
        MeshdHost web = web();
        LabHost host = mesh.lab().host("app");

        SystemCommands.Result result = host.run(Duration.ofMinutes(2), java(LabMesh.invite(web, "app"), "-cp",
                classPath(target), "example.Fetch", host.home(), "http://web/page"));

        assertThat(result.orThrow().out().strip()).isEqualTo("in the mesh");
    }

    @Test
    void grpcOnNettyServesAndCalls() throws IOException {
        Path target = build("grpc", UnaryOperator.identity());
        MeshdHost administrator = mesh.found("admin");
        Map<String, LabHost> callers = Map.of("east", mesh.lab().host("west"), "west", mesh.lab().host("east"));

        callers.forEach((other, host) -> host.start("app.log", java(LabMesh.invite(administrator, host.name()), "-cp",
                classPath(target), "example.HealthChecks", host.home(), other)));

        callers.forEach((other, host) -> Waits.await(START,
                () -> assertThat(host.log("app.log")).contains(other + " is SERVING", "asked by " + other)));
        callers.values().forEach(host -> assertThat(host.log("app.log")).doesNotContain("SEVERE"));
    }

    @Test
    void okHttpAndApacheResolveInTheMeshAndAnExitDelivers() throws IOException {
        MeshdHost web = web();
        web.host().start("printer.log", "python3", "-uc", """
                import socket, time
                server = socket.create_server(("", 9100))
                print("listening")
                client = server.accept()[0]
                time.sleep(3)
                print(len(client.makefile("rb").read()), "bytes")
                """);
        Waits.await(START, () -> assertThat(web.host().log("printer.log")).contains("listening"));
        LabHost host = mesh.lab().host("app");
        String path = Stream.of(System.getProperty("java.class.path").split(":", -1))
                .filter(entry -> entry
                        .matches(".*(okhttp|okio|kotlin|httpcomponents|slf4j-api|library/target.*test-classes).*"))
                .collect(Collectors.joining(":", System.getProperty("meshd.library") + ":", ""));

        SystemCommands.Result result = host.run(Duration.ofMinutes(2),
                java(LabMesh.invite(web, "app"), "-cp", path, HttpClientsProgram.class.getName(), host.home()));

        assertThat(result.orThrow().out().lines()).containsExactly("in the mesh", "in the mesh");
        Waits.await(START, () -> assertThat(web.host().log("printer.log")).contains("200000 bytes"));
    }

    private static String classPath(Path target) {
        return target.resolve("classes") + ":" + target.resolve("dependency") + "/*";
    }

    private MeshdHost web() throws IOException {
        MeshdHost web = mesh.found("web");
        Path pages = Files.createDirectory(mesh.lab().folder().resolve("pages"));
        Files.writeString(pages.resolve("page"), "in the mesh");
        web.host().start("web.log", "python3", "-m", "http.server", "--bind", "::", "--directory", pages.toString(),
                "80");
        Waits.await(START, () -> assertThat(curl(web.host(), "http://127.0.0.1/page")).isEqualTo("in the mesh"));
        return web;
    }
}
