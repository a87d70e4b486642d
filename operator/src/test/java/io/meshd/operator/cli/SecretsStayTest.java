package io.meshd.operator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.operator.cli.common.ExitStatus;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that no message prints a secret that was written in the wrong place. */
final class SecretsStayTest {
    private static final String KEY = "yAnz5TF+lXXJte14tji3zlMNq+hd2rYUIgJBgB3fBmk=";
    private static final String TOKEN = "meshd://AZx3Qm9bK2r7VtYp0sLd8FhGj4WnEc6Ua1Zo5XiMvTyRq";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"SECRET", "SECRET status", "status SECRET", "status --SECRET", "status x=SECRET",
            "untrust x=SECRET", "trust SECRET",
            "trust /tmp/SECRET", "trust beta --name SECRET", "trust beta --prefix SECRET",
            "trust beta --expires SECRET",
            "trust beta --seed SECRET", "untrust SECRET", "join SECRET", "join x SECRET", "join SECRETx",
            "peer add SECRET --wireguard new", "peer add phone --wireguard xSECRET",
            "peer add phone --wireguard new --preshared-key SECRET", "peer add phone --wireguard new --endpoint SECRET",
            "peer add phone --wireguard new --persistent-keepalive SECRET", "peer config SECRET",
            "peer config phone --private-key SECRET", "config show -c SECRET", "config SECRET", "help SECRET",
            "identity SECRET", "up --seed SECRET", "up --SECRET=1", "status --format SECRET", "ping SECRET",
            "why SECRET",
            "invite --prefix SECRET", "invite cancel SECRET", "log --level SECRET", "--home SECRET status"})
    void noCommandQuotesIt(String line) throws IOException {
        Shell shell = new Shell(directory);
        shell.run("identity", "init").done();
        for (String secret : new String[]{KEY, TOKEN}) {
            Shell.Outcome outcome = shell.run(line.replace("SECRET", secret).split(" ", -1));

            assertThat(outcome.out() + outcome.err()).as(line).isNotEmpty()
                    .doesNotContain(secret, secret.substring(8, 40));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"[node]\nname = \"SECRET\"\n", "[node]\nname = SECRET\n", "[node]\nSECRET\n",
            "[node]\nSECRET = 1\n", "[node]\n\"SECRET\" = 1\n", "[SECRET]\n", "SECRET", "[node]\nname = \"SECRET\n",
            "[node]\nlisten_port = \"SECRET\"\n", "[node]\nprefixes = [\"SECRET\"]\n",
            "[node]\nbootstrap_peers = [\"SECRET\", SECRET]\n", "[tun]\naddress = 'SECRET'\n",
            "[node]\n\"SECRET\" = 1\n\"SECRET\" = 2\n", "[node]\nname = 'a' SECRET\n"})
    void noErrorOfTheConfigurationQuotesIt(String text) throws IOException {
        Shell shell = new Shell(directory);
        for (String secret : new String[]{KEY, TOKEN}) {
            AtomicFile.write(shell.home().config(), text.replace("SECRET", secret), Access.PUBLIC);
            for (String command : new String[]{"config validate", "config show", "up", "trust list"}) {
                Shell.Outcome outcome = shell.run(command.split(" ", -1));

                assertThat(outcome.status()).as(outcome.out()).isNotZero();
                assertThat(outcome.out() + outcome.err()).as(command).contains("meshd.toml:")
                        .doesNotContain(secret, secret.substring(8, 40));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SECRET\n", "ssh-ed25519 SECRET\n", "psk-file=SECRET ssh-ed25519 AAAA\n",
            "psk-file=\"SECRET\" ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1\n",
            "expires=\"SECRET\" ssh-ed25519 AAAA\n", "SECRET=1 ssh-ed25519 AAAA\n", "prefix=\"SECRET\" SECRET\n",
            "-----BEGIN OPENSSH PRIVATE KEY-----\nSECRET\n-----END OPENSSH PRIVATE KEY-----\n"})
    void noErrorOfATrustFileQuotesIt(String text) throws IOException {
        Shell shell = new Shell(directory);
        for (String secret : new String[]{KEY, TOKEN}) {
            Path file = shell.home().operatorTrust().resolve("beta.pub");
            AtomicFile.write(file, text.replace("SECRET", secret), Access.PUBLIC);
            for (String command : new String[]{"trust list", "config validate", "trust " + file}) {
                Shell.Outcome outcome = shell.run(command.split(" ", -1));

                assertThat(outcome.out() + outcome.err()).as(command).isNotEmpty()
                        .doesNotContain(secret, secret.substring(8, 40));
            }
        }
    }

    @Test
    void anErrorOfTheConfigurationStillSaysWhere() throws IOException {
        Shell shell = new Shell(directory);
        AtomicFile.write(shell.home().config(), "[node]\nname = " + KEY + "\n", Access.PUBLIC);

        assertThat(shell.run("config", "show").failed(ExitStatus.USAGE))
                .startsWith(shell.home().config() + ":2: invalid TOML: ").contains(", at name").doesNotContain(KEY);
    }
}
