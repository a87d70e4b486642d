package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the packaged program in the usual locales, with folders, files and comments that contain characters beyond
 * ASCII.
 */
@EnabledIf(value = "io.meshd.daemon.it.PackageIT#hasPackages", disabledReason = "needs what `mvn package` leaves")
@Tag("nightly")
class LocaleIT {
    /** The script is a file, because Java encodes the arguments of a program in the locale of this test. */
    private static final String SCRIPT = """
            set -eu
            cd "$1"
            mkdir "Büro"
            trap 'rm -rf "$1/Büro"' EXIT
            tar -C "Büro" --strip-components=1 -xzf "$2"
            export MESHD_NO_CACHE=1 MESHD_HOME="$1/Büro/Zoë" LC_ALL="$3"
            key='ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1'
            "Büro/bin/meshd" identity init >/dev/null
            "Büro/bin/meshd" trust "$key Jürgens Gerät" --name beta
            cat "$MESHD_HOME/authorized_keys/beta.pub"
            mv "$MESHD_HOME/authorized_keys/beta.pub" "$MESHD_HOME/authorized_keys/müller.pub"
            "Büro/bin/meshd" trust list
            """;

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"C", "POSIX", "xx_XX.UTF-8", "de_DE.ISO-8859-1", "C.UTF-8"})
    void lettersBeyondAsciiStayWhatTheyAre(String locale) throws IOException {
        Path script = Files.writeString(folder.resolve("script"), SCRIPT);
        Path archive = PackageIT.files("daemon/target/dist", ".tar.gz").getFirst();

        SystemCommands.Result result = SystemCommands.run(
                List.of("sh", script.toString(), folder.toString(), archive.toString(), locale), Duration.ofMinutes(2))
                .orThrow();

        assertThat(result.out()).contains(folder + "/Büro/Zoë/authorized_keys/beta.pub", " Jürgens Gerät\n",
                folder + "/Büro/Zoë/authorized_keys/müller.pub");
    }
}
