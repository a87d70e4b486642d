package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.EnabledIf;

/** Purges the package on a small system. Tests of unusual directories run only its script, which saves installations. */
@NeedsLab
@EnabledIf(value = "io.meshd.daemon.it.PackageIT#hasPackages", disabledReason = "needs Debian and the packages")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("nightly")
class PurgeIT {
    private static final String INSTALL = "dpkg --force-unsafe-io -i /meshd.deb\n";
    private static final String FILES = """
            mkdir -p /etc/meshd/authorized_keys /var/lib/meshd/networks/office
            echo settings >/etc/meshd/meshd.toml
            echo key >/var/lib/meshd/identity
            echo office >/var/lib/meshd/networks/office/identity
            """;
    private static final String READ = "cat etc/meshd/meshd.toml var/lib/meshd/identity var/lib/meshd/networks/*/*";
    private static final String CONTENT = "settings\nkey\noffice\n";

    private @Nullable Lab lab;
    private @Nullable DebianHost alpha;

    @BeforeAll
    void open() throws IOException {
        lab = Lab.open();
        alpha = DebianHost.make(lab, "alpha");
        Files.copy(PackageIT.files("daemon/target/dist", "64.deb").getFirst(), alpha.tree().file("/meshd.deb"));
        shell("dpkg-deb --control /meshd.deb /control; dpkg-deb --extract /meshd.deb /opt"
                + "; ln -s /opt/usr/bin/meshd /usr/local/bin/other");
    }

    @AfterAll
    void end() {
        Objects.requireNonNull(lab).close();
    }

    @BeforeEach
    void clean() {
        shell("rm -rf /etc/meshd /var/lib/meshd* /var/backups /srv; mkdir /srv /var/backups");
    }

    /** Mounts last until the script ends. */
    private String shell(String script) {
        return shell(Objects.requireNonNull(alpha), script);
    }

    private static String shell(DebianHost host, String script) {
        return host.host().run(Duration.ofMinutes(3),
                host.tree().enter("env", "MESHD_NO_CACHE=1", "DPKG_MAINTSCRIPT_PACKAGE=meshd", "sh", "-ec",
                        "exec 2>&1\n" + script))
                .orThrow().out();
    }

    /** The command in the output that begins with these words, without sudo. */
    private static String printed(String output, String words) {
        assertThat(output).contains("  sudo " + words);
        return output.substring(output.indexOf("sudo " + words) + "sudo ".length()).lines().findFirst().orElseThrow();
    }

    private static String copy(String output) {
        return printed(output, "meshd restore ").substring("meshd restore ".length());
    }

    private void assertCopied(String output) {
        assertThat(shell("cd " + copy(output) + "; " + READ)).isEqualTo(CONTENT);
    }

    @Test
    void theOnlyAdministratorSurvivesAPurge() {
        String token = shell(INSTALL + "meshd up --detach; meshd invite --name beta")
                .replaceFirst("(?s).*?(meshd://\\S+).*", "$1");
        DebianHost beta = new DebianHost(Objects.requireNonNull(lab).host("beta"),
                Objects.requireNonNull(alpha).tree());
        String onBeta = "other --home /srv/beta ";
        shell(beta, onBeta + "join --userspace " + token);
        String key = shell("cat /var/lib/meshd/identity");

        String output = shell("dpkg -P meshd");

        assertThat(shell("find /etc /var/lib /run -maxdepth 1 -name 'meshd*'")).isEmpty();
        assertThat(shell("stat -c '%U %a' " + copy(output))).isEqualTo("root 700\n");

        assertThat(shell(INSTALL)).contains(printed(output, "meshd restore"));
        shell(printed(output, "meshd restore"));

        assertThat(shell("cat /var/lib/meshd/identity")).isEqualTo(key);
        await(Duration.ofSeconds(60),
                () -> assertSucceeds(Objects.requireNonNull(alpha).shell("meshd ping -c 1 beta")));
        shell(beta, onBeta + "down");
        shell("dpkg -r meshd");
        assertThat(shell(printed(output, "rm") + "; ls -A /var/backups/meshd")).isEmpty();
    }

    @Test
    void anotherInstallationKeepsItsDaemonAndItsFiles() {
        assertThat(shell(INSTALL + "other up --detach; dpkg -P meshd; other down"))
                .contains("the daemon of another installation", "stopped meshd");
        assertThat(shell("/control/postrm remove; other up --detach; other down; /control/postrm purge"))
                .contains("changed since the package was removed");
        // A container has its own /run, so only the daemon's process shows it.
        shell("mount -t tmpfs none /run; other up --detach; cp /run/meshd/meshd.pid /srv/pid");
        assertThat(shell("/control/postrm purge; kill $(cat /srv/pid)"
                + "; while [ -e /proc/$(cat /srv/pid)/fd/0 ]; do sleep 0.1; done"))
                .contains("the daemon of another installation");
        assertThat(shell("test -s /var/lib/meshd/identity; ls -A /var/backups")).isEmpty();
    }

    @Test
    void aFullDiskDeletesNothing() {
        assertThat(shell(FILES + "mount -t tmpfs -o size=4k none /var/backups"
                + "; /control/postrm purge || echo status $?; ls -A /var/backups/meshd"))
                .contains("nothing was deleted").endsWith("status 1\n");
        assertThat(shell(READ)).isEqualTo(CONTENT);
    }

    @Test
    void purgesAtTheSameTimeOfTheClockHaveTheirOwnCopies() {
        String purge = "PATH=/srv:$PATH /control/postrm purge";
        String first = shell(FILES + "echo 'echo 19700101T000000Z' >/srv/date; chmod +x /srv/date; " + purge);
        String second = shell(FILES + "echo new >/var/lib/meshd/identity; " + purge);

        assertCopied(first);
        assertThat(shell("cat " + copy(second) + "/var/lib/meshd/identity")).isEqualTo("new\n");
        assertThat(shell(purge)).as("without any file").isEmpty();
    }

    @Test
    void aKilledPurgeCanBeRepeated() {
        // Killed between the two directories: first while it copies, then while it deletes.
        assertThat(shell(FILES + """
                echo '/bin/cp "$@"; kill -KILL $PPID' >/srv/cp; chmod +x /srv/cp
                PATH=/srv:$PATH /control/postrm purge || echo copying $?
                mv /srv/cp /srv/find
                echo '/bin/find "$@"; case $* in *-delete) kill -KILL $PPID; esac' >/srv/find
                PATH=/srv:$PATH /control/postrm purge || echo deleting $?
                test ! -e /var/lib/meshd/identity -a -e /etc/meshd/meshd.toml
                """)).contains("copying 137", "deleting 137");

        assertCopied(shell("/control/postrm purge"));
        assertThat(shell("test ! -e /etc/meshd; ls -A /var/backups/meshd")).hasLineCount(1);
    }

    @Test
    void aLinkedDirectoryAndAMountPointAreEmptied() {
        assertCopied(shell("mkdir /srv/state /srv/config /etc/meshd; ln -s /srv/state /var/lib/meshd"
                + "; mount --bind /srv/config /etc/meshd\n" + FILES + "/control/postrm purge"));
        assertThat(shell("find /srv -mindepth 2; readlink /var/lib/meshd")).isEqualTo("/srv/state\n");
    }

    @Test
    void aLinkedConfigurationIsCopiedAndStays() {
        assertCopied(shell(FILES + "mv /etc/meshd/meshd.toml /srv; ln -s ../../srv/meshd.toml /etc/meshd"
                + "; /control/postrm purge"));
        assertThat(shell("cat /srv/meshd.toml")).isEqualTo("settings\n");
    }

    @Test
    void sharedTrustFilesStay() {
        assertThat(shell(FILES + "touch /srv/beta.pub; mount --bind /srv /etc/meshd/authorized_keys"
                + "; /control/postrm purge; ls /srv")).contains("authorized_keys is a mount point", "beta.pub");
        assertThat(shell(READ)).isEqualTo(CONTENT);
    }

    @Test
    void theOwnersFilesAndTheTargetsOfLinksStay() {
        assertCopied(shell(FILES + "touch /srv/precious /etc/meshd/own.pem; ln -s /srv /var/lib/meshd/log"
                + "; mkfifo /var/lib/meshd/pipe; /control/postrm purge"));
        assertThat(shell("find /srv /etc/meshd -mindepth 1")).isEqualTo("/srv/precious\n/etc/meshd/own.pem\n");
        assertThat(shell("find /var/backups -printf '%f\\n'")).contains("own.pem").doesNotContain("precious");
    }
}
