package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.JdkAlone;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An ordinary user of a Mac types {@code autostart} and {@code status}, with and without sudo. The Mac is imitated. */
@NeedsLab
@Tag("nightly")
class MacOsIT {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String HOME = "'/Users/nobody/Library/Application Support/meshd'";

    private final Lab lab = Lab.open();
    private final LabHost mac = lab.host("mac");
    private final Path bin = lab.folder().resolve("bin");

    @BeforeEach
    void boot() throws IOException {
        // Without /proc, Java does not find its own libraries.
        Path launcher = JdkAlone.launcher(bin, false);
        Files.writeString(launcher, Files.readString(launcher).replace(" -cp ", " '-Dos.name=Mac OS X' -cp ")
                .replace("exec ", "LD_LIBRARY_PATH='" + System.getProperty("java.home") + "/lib' exec "));
        mac.run("chmod", "go+x", lab.folder().toString()).orThrow();
        mac.start("system.log", Page.ROOT.resolve("build/fixtures/macos.sh").toString(),
                Files.createDirectory(lab.folder().resolve("system")).toString());
        await(SOON, () -> assertThat(mac.log("system.log")).matches("[0-9]+\n"));
        type("test ! -e /proc; meshd up --detach");
    }

    @AfterEach
    void end() {
        lab.close();
    }

    private SystemCommands.Result run(String user, String line) {
        return mac.run(Duration.ofMinutes(5), "nsenter", "--target", mac.log("system.log").strip(), "--mount", "--root",
                "/Library/chroot", "--userspec=" + user, "/", "env", "-i", "HOME=/Users/nobody",
                "PATH=" + bin + ":/usr/bin", "sh", "-ec", "cd; " + line);
    }

    private SystemCommands.Result run(String line) {
        return run("nobody:nogroup", line);
    }

    private String type(String line) {
        SystemCommands.Result result = run(line).orThrow();
        return (result.out() + result.err()).strip();
    }

    /** Fails unless the daemon answers. */
    private String pid() {
        return type("meshd status >/dev/null; cat " + HOME + "/run/meshd.pid");
    }

    private String entries() {
        return type("ls /Library/LaunchDaemons");
    }

    private void assertRestartsAfterACrash() {
        String crashed = pid();
        type("kill -9 " + crashed);
        await(SOON, () -> assertThat(run("meshd status >/dev/null; cat " + HOME + "/run/meshd.pid").out().strip())
                .isNotEmpty().isNotEqualTo(crashed));
    }

    @Test
    void userNeedsSudoOnlyForThePlistAndLaunchctl() {
        assertThat(type("meshd autostart")).contains("installed the launch daemon io.meshd-");
        assertThat(type("cat /Library/sudo.log").lines())
                .allMatch(line -> line.matches("nobody: (/bin/launchctl|/usr/bin/install) .*"));
        assertRestartsAfterACrash();

        assertThat(type(": >/Library/sudo.log; meshd down; meshd up --detach"))
                .contains("will not restart after a crash", "run `meshd autostart`");
        assertThat(type("cat /Library/sudo.log")).isEmpty();

        type("meshd autostart");
        String pid = pid();
        assertThat(type("meshd autostart --remove")).contains("no longer starts at boot");
        assertThat(entries()).isEmpty();
        assertThat(pid()).isEqualTo(pid);
    }

    @Test
    void rootHandsAutostartToTheUserAndRefusesTheRest() {
        String pid = pid();
        for (String command : List.of("status", "down", "up --detach")) {
            assertThat(run("sudo meshd " + command).err()).as(command).contains("without sudo")
                    .doesNotContain("not running");
        }
        assertThat(run("sudo meshd doctor").out()).contains("without sudo").doesNotContain("not running");
        assertThat(run("root:root", "meshd autostart").err()).contains("run `meshd autostart` as that user");
        assertThat(type("sudo meshd autostart --dry-run")).contains("<key>UserName</key><string>nobody<");
        assertThat(entries()).isEmpty();
        assertThat(pid()).isEqualTo(pid);

        assertThat(type("sudo meshd autostart")).contains("installed the launch daemon");
        assertRestartsAfterACrash();
        assertThat(type("find . ! -user nobody")).isEmpty();
        assertThat(type("sudo meshd autostart --remove")).contains("no longer starts at boot");
        assertThat(entries()).isEmpty();
    }

    @Test
    void failureLeavesTheDaemonRunning() {
        String pid = pid();
        run("root:root", "touch /Library/refuse-sudo").orThrow();
        assertThat(run("meshd autostart").err()).contains("incorrect password");
        assertThat(pid()).isEqualTo(pid);

        run("root:root", "mv /Library/refuse-sudo /Library/refuse-bootstrap").orThrow();
        assertThat(run("meshd autostart").err()).contains("autostart is not set up", "Bootstrap failed");
        assertThat(entries()).isEmpty();
        assertThat(pid()).isNotEqualTo(pid);

        // sudo forgets the password while the daemon is stopped, so the entry cannot be removed either.
        run("root:root", "sed -i 's|^    bootout)|&touch /Library/refuse-sudo|' /usr/bin/launchctl").orThrow();
        assertThat(run("meshd autostart").err()).contains("cannot remove the launch daemon", "autostart is not set up");
        assertThat(pid()).isNotEmpty();
    }
}
