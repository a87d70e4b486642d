package io.meshd.operator.cli.join;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds out whether sudo has removed the proxy from the environment, as it does by default (sudoers(5), env_reset). */
final class SudoEnvironment {
    private static final List<String> VARIABLES = List.of("https_proxy=", "HTTPS_PROXY=");
    /** Sudo may start a monitor, which starts the command. */
    private static final int ANCESTORS_MAX = 2;

    private SudoEnvironment() {}

    /** Whether the user has a proxy that this process does not know. Sudo itself still has the user's environment. */
    static boolean hidesProxy(Map<String, String> own) {
        if (!own.containsKey("SUDO_USER") || own.keySet().stream().anyMatch(name -> VARIABLES.contains(name + "="))) {
            return false;
        }
        return Stream.<@Nullable ProcessHandle>iterate(ProcessHandle.current().parent().orElse(null),
                process -> process != null, process -> process == null ? null : process.parent().orElse(null))
                .limit(ANCESTORS_MAX).anyMatch(process -> process != null && hasProxy(process.pid()));
    }

    private static boolean hasProxy(long pid) {
        try {
            String variables = Files.readString(Path.of("/proc", Long.toString(pid), "environ"),
                    StandardCharsets.ISO_8859_1);
            return Stream.of(variables.split("\0", -1))
                    .anyMatch(variable -> VARIABLES.stream().anyMatch(variable::startsWith));
        } catch (IOException _) {
            return false;
        }
    }
}
