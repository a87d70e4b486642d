package io.meshd.operator.cli.common;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the variables that sudo has removed, as it does by default (sudoers(5), env_reset). Sudo itself has them. */
public final class CallerEnvironment {

    private CallerEnvironment() {}

    /** The value that this process has, else that of the nearest of so many ancestors; null if none has one. */
    public static @Nullable String variable(Map<String, String> own, String name, int ancestors) {
        String value = own.get(name);
        Optional<ProcessHandle> process = ProcessHandle.current().parent();
        for (int i = 0; value == null && own.containsKey("SUDO_USER") && i < ancestors && process.isPresent(); i++) {
            value = variable(process.get().pid(), name);
            process = process.get().parent();
        }
        return value;
    }

    private static @Nullable String variable(long pid, String name) {
        try {
            String all = Files.readString(Path.of("/proc", Long.toString(pid), "environ"), StandardCharsets.ISO_8859_1);
            return Stream.of(all.split("\0", -1)).filter(one -> one.startsWith(name + "="))
                    .map(one -> one.substring(name.length() + 1)).findFirst().orElse(null);
        } catch (IOException _) {
            return null;
        }
    }
}
