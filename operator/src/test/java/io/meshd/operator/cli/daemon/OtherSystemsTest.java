package io.meshd.operator.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.HomeCommands;
import io.meshd.config.files.OperatingSystem;
import io.meshd.config.files.Owner;
import io.meshd.config.files.ShellText;
import io.meshd.control.plan.AppCommands;
import io.meshd.operator.cli.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated("sets a property of the process")
final class OtherSystemsTest {
    private static final String SYSTEM = "os.name";

    private final String realSystem = System.getProperty(SYSTEM);
    private final Shell shell;

    OtherSystemsTest(@TempDir Path directory) {
        shell = new Shell(directory);
        // Classes that remember the system must see the real one.
        shell.run("up", "--userspace", "--home", "other").done();
    }

    @AfterEach
    void restoreSystem() {
        System.setProperty(SYSTEM, realSystem);
    }

    @ParameterizedTest
    @CsvSource({"Linux,false", "FreeBSD,false", "Mac OS X,true", "Windows 11,true"})
    void windowsAndMacOsNeedNeitherTheOptionNorSudo(String system, boolean isImplied) {
        System.setProperty(SYSTEM, system);
        shell.run("up").done();
        assertThat(shell.started().getLast().config().tun().userspace()).isEqualTo(isImplied);
        assertThat(shell.run("help", "join").out())
                .contains(isImplied ? "  meshd join meshd:" : "  sudo meshd join meshd:");
    }

    @Test
    void aHostWithoutAnInterfaceStaysOne() throws IOException {
        System.setProperty(SYSTEM, "Windows 11");
        shell.run("up", "--no-tun").done();
        assertThat(shell.home().config()).doesNotExist();
        AtomicFile.write(shell.home().config(), "[tun]\nenabled = false\n", Access.SECRET);
        shell.run("up").done();
        assertThat(shell.started().getLast().config().tun().userspace()).isFalse();
    }

    @Test
    void sudoCreatesNoHostOnMacOs() throws IOException {
        assumeTrue(Owner.ofThisProcess().isRoot(), "needs root");
        System.setProperty(SYSTEM, "Mac OS X");
        assertThat(shell.with("SUDO_USER", "ann").run("up").failed(1)).endsWith("without sudo");
        assertThat(shell.home().config()).doesNotExist();
    }

    @Test
    void theClassicConsoleOfWindowsGetsNoColours() {
        System.setProperty(SYSTEM, "Windows 11");
        assertThat(shell.atTerminal().run("doctor", "--all").out()).contains("PASS").doesNotContain("\u001b");
        assertThat(shell.run("doctor", "--color", "always").out()).contains("\u001b[");
        assertThat(shell.with("WT_SESSION", "1").run("doctor", "--all").out()).contains("\u001b[");
    }

    @Test
    void windowsGetsAFirewallRuleForThePortsOfTheDaemon() {
        assertThat(new AppCommands(OperatingSystem.WINDOWS).openDaemonPorts(51_831))
                .isEqualTo("New-NetFirewallRule -DisplayName meshd-udp-51831 -Protocol UDP -LocalPort 51831,21821");
        assertThat(new AppCommands(OperatingSystem.WINDOWS).openDaemonPorts(0)).as("a port that changes").isNull();
        assertThat(new AppCommands(OperatingSystem.MAC_OS).openDaemonPorts(51_831)).isNull();
    }

    @Test
    void theTunnelOfTheAppIsDeletedBeforeANewImport() {
        assertThat(new AppCommands(OperatingSystem.WINDOWS).replacement())
                .endsWith("delete the tunnel in the app, and import that file");
        assertThat(new AppCommands(OperatingSystem.MAC_OS).replacement()).endsWith("turn On-Demand on again");
    }

    @Test
    void commandsOnWindowsAreForPowerShell() {
        System.setProperty(SYSTEM, "Windows 11");
        assertThat(Stream.of("C:\\Users\\ann", "--home", "O'Neil’s $x", "a,b", "@a", "-a.b", "R&D", "R & D")
                .map(ShellText::word)).containsExactly("C:\\Users\\ann", "--home", "'O''Neil’’s $x'", "'a,b'", "'@a'",
                        "'-a.b'", "'\"R&D\"'", "'R & D'");
        assertThat(new HomeCommands(Home.at(Path.of("/a'b")), null).in("run `meshd down && meshd up`"))
                .isEqualTo("run `meshd --home '/a''b' down; meshd --home '/a''b' up`");
    }
}
