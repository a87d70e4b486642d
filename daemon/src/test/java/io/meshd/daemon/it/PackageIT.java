package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.FakeServiceManager;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MinimalDebian;
import io.meshd.daemon.lab.StoppedThread;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the package and the archive on small systems without a JDK, from the installation to the removal. There is no
 * systemd, so the test itself does what the unit file says, with the same user, directories and rights.
 */
@NeedsLab
@EnabledIf(value = "hasPackages", disabledReason = "needs Debian, and what `mvn package` leaves")
@InSteps
@Order(3)
@Needs({"rpm", "unzip"})
class PackageIT {
    private static final Path ROOT = Path.of(System.getProperty("meshd.root", "..")).toAbsolutePath().normalize();
    private static final String RIGHTS = "-all,+net_admin,+net_bind_service";
    /** The user and rights of the unit file, without a way to get more. */
    private static final List<String> AS_SERVICE = List.of("setpriv", "--reuid", "meshd", "--regid", "meshd",
            "--clear-groups", "--bounding-set", RIGHTS, "--inh-caps", RIGHTS, "--ambient-caps", RIGHTS,
            "--no-new-privs");
    /** The rights with which a container engine runs a program when it is told to drop all others. */
    private static final List<String> AS_CONTAINER = List.of("setpriv", "--bounding-set", RIGHTS, "--inh-caps", RIGHTS,
            "--no-new-privs");

    /** Modules that only optional functions of libraries need: see packaging/prepare.sh. */
    private static final Set<String> NOT_NEEDED = Set.of("java.desktop", "java.sql", "jdk.jfr");

    @TempDir
    static Path folder;

    private @Nullable Lab lab;
    private @Nullable DebianHost service;
    private @Nullable DebianHost container;
    private @Nullable FakeServiceManager manager;
    private @Nullable Process daemon;

    static boolean hasPackages() {
        return MinimalDebian.possible() && Files.isDirectory(ROOT.resolve("daemon/target/dist"))
                && !files("daemon/target/dist", ".deb").isEmpty();
    }

    static List<Path> files(String folder, String suffix) {
        try (Stream<Path> all = Files.list(ROOT.resolve(folder))) {
            return all.filter(file -> file.toString().endsWith(suffix)).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @BeforeAll
    void open() throws IOException {
        lab = Lab.open();
        service = DebianHost.make(lab, "service");
        container = DebianHost.make(lab, "container");
        for (Path each : files("daemon/target/dist", ".deb")) {
            Files.copy(each,
                    service.tree().file(each.toString().endsWith("_all.deb") ? "/meshd-all.deb" : "/meshd.deb"));
        }
    }

    @AfterAll
    void end() {
        if (container != null) {
            // Its training runs have networks of their own, so the end of the lab would not stop them.
            var _ = SystemCommands.run(
                    List.of("flock", container.tree().file("/opt/a folder/cache/lock").toString(), "true"),
                    Duration.ofMinutes(5));
        }
        Objects.requireNonNull(lab).close();
        if (manager != null) {
            manager.close();
        }
    }

    private DebianHost service() {
        return Objects.requireNonNull(service);
    }

    private FakeServiceManager manager() {
        return Objects.requireNonNull(manager);
    }

    private Process daemon() {
        return Objects.requireNonNull(daemon);
    }

    private DebianHost container() {
        return Objects.requireNonNull(container);
    }

    @Test
    @Order(1)
    void installsWhereNoJavaIsAndStartsNothing() {
        assertThat(service().shell("command -v java || find / -xdev -name 'libjvm.so' -o -xdev -name '*.jar'").out())
                .isEmpty();

        service().run("env", "MESHD_NO_CACHE=1", "dpkg", "-i", "/meshd.deb").orThrow();

        assertThat(service().run("meshd", "version").orThrow().out()).startsWith("meshd ");
        assertThat(service().shell("stat -c '%U %G %a' /etc/meshd /etc/meshd/authorized_keys /var/lib/meshd").out())
                .isEqualTo("root root 755\nroot root 755\nmeshd meshd 700\n");
        assertThat(service().run("meshd", "daemon", "status").status()).isEqualTo(1);
        assertThat(
                service().shell("find /usr/lib/meshd /usr/share/doc/meshd -name '*aarch*' -o -name '*keytool*'").out())
                .isEmpty();
    }

    @Test
    @Order(2)
    void rootMakesFilesThatTheServiceCanRead() throws IOException {
        service().run("meshd", "identity", "init").orThrow();

        assertThat(service().shell("stat -c '%U %a' /var/lib/meshd/identity").out()).isEqualTo("meshd 600\n");

        Files.createDirectories(container().tree().file("/opt"));
        try (Stream<String> lines = Files.lines(ROOT.resolve("packaging/Containerfile"))) {
            // What a container engine does: unpack the archive, and run the RUN lines that need no network.
            SystemCommands.run(List.of("tar", "-C", container().tree().file("/opt").toString(), "-xzf",
                    files("daemon/target/dist", ".tar.gz").getFirst().toString())).orThrow();
            for (String line : lines
                    .filter(each -> each.startsWith("RUN ") && !each.matches(".*(make-caches|apt-get).*"))
                    .toList()) {
                container().shell(line.substring(4)).orThrow();
            }
        }
        container().run("meshd", "identity", "init").orThrow();
        trust(service(), container());
        trust(container(), service());

        assertThat(service().shell("setpriv --reuid meshd --clear-groups cat /etc/meshd/authorized_keys/container.pub")
                .orThrow().out()).contains("ssh-ed25519 ");
        service().shell("umask 77; head -c 32 /dev/urandom | base64 > /tmp/psk"
                + "; meshd peer add phone --wireguard new --preshared-key /tmp/psk; rm /tmp/psk").orThrow();
        assertThat(service().shell("stat -c '%U %a' /etc/meshd/authorized_keys/phone.psk").out())
                .isEqualTo("meshd 600\n");
        service().run("meshd", "untrust", "phone").orThrow();
    }

    private static void trust(DebianHost node, DebianHost other) {
        node.run("meshd", "trust", other.run("meshd", "export").orThrow().out().strip(), "--name", other.host().name())
                .orThrow();
    }

    @Test
    @Order(3)
    void runsWithoutRootAndTellsItsManagerHowItGoes() throws Exception {
        manager = new FakeServiceManager(service().tree().file("/run/notify"));
        service().shell("chmod 777 /run/notify && install -d -o meshd -g meshd -m 750 /run/meshd").orThrow();
        List<String> asService = new ArrayList<>(AS_SERVICE);
        asService.addAll(List.of("env", "NOTIFY_SOCKET=/run/notify", "WATCHDOG_USEC=3000000"));
        daemon = service().start(asService, "meshd", "up");
        List<String> asContainer = new ArrayList<>(AS_CONTAINER);
        asContainer.addAll(List.of("env", "MESHD_NO_CACHE=1"));
        container().start(asContainer, "meshd", "up", "--seed", service().host().address() + ":51821");

        String ready = manager().next(30);
        while (ready.startsWith("EXTEND_TIMEOUT_USEC=")) {
            ready = manager().next(30);
        }
        assertThat(ready).as(service().host().log("daemon.log")).startsWith("READY=1\nSTATUS=meshd is ready: ");
        assertThat(manager().next(5)).startsWith("WATCHDOG=1\nSTATUS=");
        assertThat(service().shell("stat -c %U /proc/" + daemon().pid()).out()).isEqualTo("meshd\n");
        await(Duration.ofSeconds(20), () -> container().assertReady());
        String overlay = overlay(service());
        await(Duration.ofSeconds(15), () -> assertSucceeds(container().ping(overlay)));
        assertSucceeds(service().ping(overlay(container())));
        // A client that runs as root reaches a daemon that does not.
        await(Duration.ofSeconds(20),
                () -> assertThat(service().run("meshd", "status").orThrow().out()).contains("1 alive"));
    }

    @Test
    @Order(4)
    void membersOfTheGroupLookWithoutRoot() {
        String asMember = "setpriv --reuid 1234 --regid 1234 --groups meshd meshd ";

        assertThat(service().shell(asMember + "export").orThrow().out())
                .isEqualTo(service().run("meshd", "export").orThrow().out());
        assertThat(service().shell(asMember + "trust list").orThrow().out()).contains("container");
        assertThat(service().shell(asMember + "down").err()).contains("members of the group meshd can look");
        assertThat(service().shell("setpriv --reuid 1234 --regid 1234 --clear-groups meshd status").err())
                .contains("`sudo usermod -aG meshd $USER`");
    }

    @Test
    @Order(4)
    void nodeThatHangsGivesNoSignOfLifeThoughAllElseGoesOn() throws Exception {
        try (StoppedThread _ = StoppedThread.of(daemon().pid(), "meshd-node")) {
            manager().forget();

            assertThat(manager().next(4)).isEqualTo("nothing");
        }

        assertThat(manager().next(5)).startsWith("WATCHDOG=1");
    }

    @Test
    @Order(5)
    void tellsOfAReloadAndOfItsEnd() throws Exception {
        manager().forget();

        service().run("meshd", "reload").orThrow();
        assertThat(sayings("READY=1")).anyMatch(text -> text.startsWith("RELOADING=1\nMONOTONIC_USEC="));

        SystemCommands.run(List.of("kill", "-TERM", Long.toString(daemon().pid()))).orThrow();
        assertThat(daemon().waitFor(5, TimeUnit.SECONDS)).isTrue();
        assertThat(daemon().exitValue()).isZero();
        assertThat(sayings("STOPPING=1").getLast()).startsWith("STOPPING=1");
    }

    /** The messages to the service manager, up to one that begins with this text, or until no more arrive. */
    private List<String> sayings(String last) throws InterruptedException {
        List<String> heard = new ArrayList<>(List.of(manager().next(5)));
        while (!heard.getLast().startsWith(last) && !heard.getLast().equals("nothing")) {
            heard.add(manager().next(5));
        }
        return heard;
    }

    private static String overlay(DebianHost node) {
        return Stream.of(node.host().log("daemon.log").split("[ /]")).filter(word -> word.startsWith("10.99."))
                .findFirst()
                .orElseThrow();
    }

    @Test
    @Order(6)
    void archiveRunsFromAnyFolderAndThroughALink() {
        container().shell(
                "cp -r /opt/meshd-* '/opt/a folder' && ln -s '/opt/a folder/bin/meshd' /usr/local/bin/other"
                        + " && chown -R 1234 '/opt/a folder' && install -d -o 1234 /home/one")
                .orThrow();
        String asUser = "setpriv --reuid 1234 --regid 1234 --clear-groups env HOME=/home/one other --home /home/one/m ";

        container()
                .shell(asUser + "identity init && " + asUser
                        + "config init && sed -i 's/^# listen_port = .*/listen_port"
                        + " = 0/' /home/one/m/meshd.toml")
                .orThrow();
        container().shell(asUser + "up --no-tun --detach").orThrow();
        assertThat(container().shell(asUser + "status").orThrow().out()).contains("running");
        container().shell(asUser + "down").orThrow();
        // That process has a low priority, so on a busy machine it may take longer to end than down waits.
        assertThat(container().shell("cd '/opt/a folder/cache'; flock lock ls").orThrow().out())
                .as("down stops the making of the caches").isEqualTo("lock\n");

        // The first start finds no caches and begins to create them: only in the folder of the program, and only if it
        // may write there.
        assertThat(container().tree().file("/opt/a folder/cache/lock")).exists();
        assertThat(container().shell("ls -A /tmp /home/one").orThrow().out()).isEqualTo("/home/one:\nm\n\n/tmp:\n");
    }

    @Test
    @Order(6)
    void archiveIsReadableAfterAStrictUmask() {
        assertThat(SystemCommands
                .run(List.of("sh", "-ec", "umask 077; tar -C \"$0\" -xzf \"$1\"; find \"$0\"/* ! -perm -o+r",
                        folder.toString(), files("daemon/target/dist", ".tar.gz").getFirst().toString()))
                .orThrow().out())
                .isEmpty();
    }

    @Test
    @Order(7)
    void upgradeAndRemovalKeepTheKeys() throws IOException {
        String identity = Files.readString(service().tree().file("/var/lib/meshd/identity"));
        long begun = System.nanoTime();
        String printed = service().host().run(Duration.ofMinutes(5), service().tree().enter("dpkg", "-i", "/meshd.deb"))
                .orThrow().out();
        assertKept(identity);
        // The package stops creating the caches after three minutes, which happens on a busy machine.
        if (System.nanoTime() - begun < Duration.ofMinutes(3).toNanos()) {
            assertThat(service().shell("ls /usr/lib/meshd/cache/*/").out()).as(printed)
                    .contains("command.aot", "meshd.aot");
        }
        assertThat(service().run("meshd", "version").orThrow().out()).startsWith("meshd ");
        Path atBoot = service().tree().file("/usr/lib/systemd/system/sysinit.target.wants/meshd-closed.service");
        assertThat(atBoot).hasSameTextualContentAs(ROOT.resolve("packaging/meshd-closed.service"));

        service().run("dpkg", "-r", "meshd").orThrow();
        assertThat(atBoot).doesNotExist();
        assertKept(identity);
        assertThat(service().tree().file("/usr/lib/meshd")).doesNotExist();

        service().shell("touch /usr/local/bin/meshd").orThrow();
        assertThat(service().shell("dpkg -P meshd; rm /usr/local/bin/meshd").orThrow().out())
                .contains("another installation");
        assertKept(identity);
    }

    /** What root left in the state directory becomes the daemon's, but not what its user may have linked there. */
    @Test
    @Order(8)
    void installingGivesTheDaemonsUserNoFileOfOthers() throws IOException {
        service().shell("mkdir -p /srv /var/lib/meshd/log; touch /srv/secret /var/lib/meshd/routes"
                + "; ln /srv/secret /var/lib/meshd/log/linked; chown root /var/lib/meshd").orThrow();
        Path script = ROOT.resolve("packaging/make-directories");
        service().shell(Files.readString(script)).orThrow();
        assertThat(service().shell("stat -c '%U' /srv/secret /var/lib/meshd/log /var/lib/meshd/routes /var/lib/meshd")
                .orThrow().out().lines()).containsExactly("root", "meshd", "meshd", "meshd");
    }

    /** The package for all architectures, with the Java of Debian where that is. */
    @Test
    @Order(9)
    void usesTheJavaOfTheSystem() throws IOException {
        Path java = service().tree().file("/usr/lib/jvm/java-25-openjdk-amd64");
        Files.createDirectories(java.getParent());
        SystemCommands.run(List.of("cp", "-a", ROOT.resolve("daemon/target/package/runtime").toString(),
                java.toString())).orThrow();
        service().shell("MESHD_NO_CACHE=1 dpkg -i --force-depends /meshd-all.deb").orThrow();

        assertThat(service().run("meshd", "version").orThrow().out()).startsWith("meshd ");
        assertThat(service().tree().file("/usr/lib/meshd/runtime")).doesNotExist();

        // What dpkg does after an update of Java, whose package this system lacks.
        assertThat(service().tree().file("/var/lib/dpkg/triggers/File")).content()
                .contains("/java-25-openjdk-amd64/lib/server/libjvm.so meshd");
        service().shell("mkdir -p /usr/lib/meshd/cache/old"
                + "; MESHD_NO_CACHE=1 sh /var/lib/dpkg/info/meshd.postinst triggered").orThrow();
        assertThat(service().tree().file("/usr/lib/meshd/cache")).doesNotExist();
        service().run("dpkg", "-P", "meshd").orThrow();
    }

    @Test
    @Order(8)
    void runtimeHasTheModulesThatTheLibrariesTouchAndNoOthers() throws IOException {
        Set<String> touched = modulesTouchedBy(libraries());
        Set<String> listed = modules("packaging/prepare.sh", "(?s).*\\nmodules=([a-z.,]*)\\n.*", ",");

        assertThat(touched).as("what is said not to be needed").containsAll(NOT_NEEDED);
        touched.removeAll(NOT_NEEDED);
        assertThat(listed).as("modules in packaging/prepare.sh").containsExactlyInAnyOrderElementsOf(touched);
        assertThat(modules("daemon/target/package/runtime/release", "(?s).*MODULES=\"([^\"]*)\".*", " "))
                .containsAll(listed);
    }

    private static Set<String> modules(String file, String where, String separator) throws IOException {
        return Set.of(Files.readString(ROOT.resolve(file)).replaceFirst(where, "$1").split(separator, -1));
    }

    /** All JDK modules that classes in these jars use. */
    private static Set<String> modulesTouchedBy(List<Path> jars) {
        List<String> arguments = new ArrayList<>(
                List.of("--list-deps", "--ignore-missing-deps", "--multi-release", "25"));
        jars.stream().map(Path::toString).forEach(arguments::add);
        StringWriter told = new StringWriter();
        int status = ToolProvider.findFirst("jdeps").orElseThrow().run(new PrintWriter(told), new PrintWriter(told),
                arguments.toArray(String[]::new));
        assertThat(status).as(told.toString()).isZero();
        return told.toString().lines().map(line -> line.strip().replaceAll("/.*", ""))
                .filter(name -> name.matches("(java|jdk)\\..*")).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Copies of all shipped jars without their module descriptors, which name modules that are not available. */
    private List<Path> libraries() throws IOException {
        Path folder = Files.createDirectories(Objects.requireNonNull(lab).folder().resolve("libraries"));
        List<Path> copies = new ArrayList<>();
        for (Path jar : files("daemon/target/dist/lib", ".jar")) {
            Path copy = Files.copy(jar, folder.resolve(jar.getFileName()));
            try (FileSystem inside = FileSystems.newFileSystem(copy);
                    Stream<Path> all = Files.walk(inside.getPath("/"))) {
                for (Path module : all.filter(file -> file.endsWith("module-info.class")).toList()) {
                    Files.delete(module);
                }
            }
            copies.add(copy);
        }
        assertThat(copies).hasSizeGreaterThan(30);
        return copies;
    }

    @Test
    @Order(9)
    void everyLibraryHasItsLicenceNamed() throws IOException {
        List<PathMatcher> named = Files.readAllLines(ROOT.resolve("packaging/deb/copyright")).stream()
                .filter(line -> line.startsWith("Files: lib/"))
                .map(line -> FileSystems.getDefault().getPathMatcher("glob:" + line.substring("Files: lib/".length())))
                .toList();
        try (Stream<Path> jars = Files.list(ROOT.resolve("daemon/target/dist/lib"))) {
            assertThat(jars.map(Path::getFileName).filter(jar -> !jar.toString().startsWith("meshd-"))).isNotEmpty()
                    .allMatch(jar -> named.stream().anyMatch(each -> each.matches(jar)), "packaging/deb/copyright");
        }
    }

    @Test
    @Order(10)
    @Needs("systemd-analyze")
    void unitIsWhatSystemdKnows() throws IOException {
        for (String name : List.of("meshd.service", "meshd-closed.service")) {
            Path unit = Objects.requireNonNull(lab).folder().resolve(name);
            Files.writeString(unit, Files.readString(ROOT.resolve("packaging").resolve(name))
                    .replaceAll("=meshd ", "=/bin/true "));

            SystemCommands.Result verified = SystemCommands
                    .run(List.of("systemd-analyze", "verify", "--man=no", unit.toString()));

            assertThat(verified.status()).as(verified.toString()).isZero();
            assertThat(verified.err()).doesNotContain(name);
        }
    }

    @Test
    @Order(11)
    void theRpmInstallsTheSameProgramAndItsRemovalKeepsTheKey() {
        DebianHost node = DebianHost.make(Objects.requireNonNull(lab), "rpm");
        String file = files("daemon/target/dist", ".rpm").getFirst().toString();

        rpm(node, "--install", file);

        rpm(node, "--verify", "meshd");
        node.run("meshd", "identity", "init").orThrow();
        assertThat(node.shell("stat -c '%U %a' /var/lib/meshd /var/lib/meshd/identity").out())
                .isEqualTo("meshd 700\nmeshd 600\n");
        String deb = files("daemon/target/dist", "64.deb").getFirst().toString();
        node.host().run("dpkg-deb", "-x", deb, node.tree().file("/deb").toString()).orThrow();
        String list = "find usr/lib/meshd usr/lib/systemd -path '*meshd*' -printf '%p %m %u %l\\n' | sort";
        assertThat(node.shell("cd /; " + list).out()).contains("meshd.service")
                .isEqualTo(node.shell("cd /deb; " + list).out());

        rpm(node, "--erase", "meshd");

        assertThat(node.tree().file("/usr/share/doc/meshd")).doesNotExist();
        assertThat(node.tree().file("/usr/lib/meshd")).doesNotExist();
        assertThat(node.tree().file("/var/lib/meshd/identity")).exists();
    }

    /** On Debian, rpm knows none of the installed libraries. */
    private static void rpm(DebianHost node, String action, String what) {
        node.host()
                .run("env", "MESHD_NO_CACHE=1", "rpm", "--root", node.tree().file("/").toString(), "--nodeps", action,
                        what)
                .orThrow();
    }

    @Test
    @Order(12)
    void thePortableArchiveRunsFromAnyFolderThroughALink() throws IOException {
        LabHost host = Objects.requireNonNull(lab).host("zip");
        Path zip = files("daemon/target/dist", "-portable.zip").getFirst();
        Path bin = Path.of("my programs", zip.getFileName().toString().replace(".zip", ""), "bin");
        host.run("unzip", "-q", zip.toString(), "-d", host.home().resolve(bin.getName(0)).toString()).orThrow();
        String link = Files.createSymbolicLink(host.home().resolve("link"), bin.resolve("meshd")).toString();

        assertThat(host.run("env", "JAVA_HOME=" + System.getProperty("java.home"), link, "--home",
                host.home().resolve("my home").toString(), "up", "--detach", "--no-tun").orThrow().out())
                .startsWith("meshd is ready");
        assertThat(host.run("env", "JAVA_HOME=/nowhere", link, "version").err()).contains("needs Java 25");
        assertThat(host.home().resolve(bin).resolve("meshd.cmd")).content().startsWith("@echo off\r\n");
    }

    private void assertKept(String identity) throws IOException {
        assertThat(service().tree().file("/var/lib/meshd/identity")).hasContent(identity);
        assertThat(service().tree().file("/etc/meshd/authorized_keys/container.pub")).exists();
        assertThat(service().shell("stat -c '%U %a' /var/lib/meshd /var/lib/meshd/identity").out())
                .isEqualTo("meshd 700\nmeshd 600\n");
    }
}
