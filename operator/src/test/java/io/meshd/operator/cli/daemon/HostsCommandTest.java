package io.meshd.operator.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.netio.dns.HostsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HostsCommandTest {
    private static final String OTHERS = "127.0.0.1 localhost\n";

    private final Home home;
    private final Path requests;
    private final Path file;

    HostsCommandTest(@TempDir Path folder) throws IOException {
        this.home = Home.at(folder.toRealPath());
        this.requests = Files.createDirectories(home.run().resolve(HostsFile.REQUESTS));
        this.file = Files.writeString(folder.resolve("hosts"), OTHERS);
    }

    private String hosts(String... arguments) throws IOException {
        HostsCommand.run(home, new HostsFile(file), List.of(arguments));
        return Files.readString(file);
    }

    @Test
    void copiesWhatTheDaemonWants() throws IOException {
        Files.writeString(requests.resolve("mesh0"), "10.99.0.2 beta.mesh\n");
        assertThat(hosts()).isEqualTo(OTHERS + "10.99.0.2 beta.mesh # meshd mesh0\n");

        Files.writeString(requests.resolve("mesh0"), "");
        assertThat(hosts()).isEqualTo(OTHERS);
    }

    @Test
    void daemonCannotTakeOtherNames() throws IOException {
        Files.writeString(requests.resolve("mesh0"), "10.99.0.2 bank.example\n10.99.0.2 x.mesh bank.example\n");
        Files.writeString(requests.resolve("a b"), "10.99.0.2 beta.mesh\n");

        assertThat(hosts()).isEqualTo(OTHERS);
    }

    @Test
    void domainIsThatOfTheConfiguration() throws IOException {
        Files.writeString(home.config(), "[names]\ndomain = \"lab.example\"\n");
        Files.writeString(requests.resolve("mesh0"), "10.99.0.2 beta.lab.example\n10.99.0.2 beta.mesh\n");

        assertThat(hosts()).isEqualTo(OTHERS + "10.99.0.2 beta.lab.example # meshd mesh0\n");
    }

    @Test
    void linksOfTheDaemonAreNotFollowed() throws IOException {
        Path secret = Files.writeString(home.run().resolve("secret"), "10.99.0.2 beta.mesh\n");
        Files.createSymbolicLink(requests.resolve("mesh0"), secret);

        assertThat(hosts()).isEqualTo(OTHERS);
    }

    @Test
    void clearRemovesAll() throws IOException {
        Files.writeString(file, OTHERS + "10.99.0.2 beta.mesh # meshd mesh0\n10.99.0.2 x.a.mesh # meshd mesh-a\n");

        assertThat(hosts(HostsCommand.CLEAR)).isEqualTo(OTHERS);
    }
}
