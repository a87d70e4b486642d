package io.meshd.operator.cli.join;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SudoEnvironmentTest {
    /** A command as sudo starts it. */
    static final class Command {
        private Command() {}

        public static void main(String[] arguments) {
            System.out.print(SudoEnvironment.hidesProxy(System.getenv()));
        }
    }

    private static String run(String variables, String removed) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        // The shell has the user's environment, and waits for the command.
        Process shell = new ProcessBuilder(List.of("env", "-i", variables, "sh", "-c",
                "env " + removed + " SUDO_USER=me \"$@\"; true", "sh", java, "-cp",
                System.getProperty("java.class.path"), Command.class.getName())).start();
        return new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void findsTheProxyThatSudoHides() throws Exception {
        assertThat(run("HTTPS_PROXY=http://user:secret@proxy:3128", "-u HTTPS_PROXY")).isEqualTo("true");
        assertThat(run("HTTPS_PROXY=http://proxy:3128", "")).isEqualTo("false");
        assertThat(run("OTHER=1", "")).isEqualTo("false");
    }
}
