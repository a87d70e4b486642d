package io.meshd.daemon.lab;

import io.meshd.operator.demo.SystemCommands;
import java.nio.file.Path;
import java.util.List;

/** A copy of the built program that every user can run. The checkout is often in a home that is closed to others. */
public final class PublicLauncher {
    /** Made at the first use, and removed when the JVM ends. */
    public static final Path PATH = copy();

    private PublicLauncher() {}

    private static Path copy() {
        // The caches of classes hold only for libraries with the same times.
        String folder = SystemCommands.run(List.of("sh", "-ec", """
                cd "$(dirname "$0")"
                copy=$(mktemp -d -t meshd-public.XXXXXX)
                tar -c --format=posix --exclude='dist/meshd[-_]*' meshd packaging/launch.sh build/lib/needs.sh \
                    daemon/target/dist | tar -x --no-same-owner -C "$copy"
                chmod -R a+rX "$copy"
                echo "$copy"
                """, MeshdHost.launcher().toString())).orThrow().out().strip();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> SystemCommands.run(List.of("rm", "-rf", folder))));
        return Path.of(folder, "meshd");
    }
}
