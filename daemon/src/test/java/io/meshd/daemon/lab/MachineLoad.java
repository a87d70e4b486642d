package io.meshd.daemon.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** How busy the machine has been since this object was made, by the kernel's pressure stall information (PSI). */
public final class MachineLoad {
    private final long begunNanos = System.nanoTime();
    private final long stalledBefore = stalledNanos();

    /**
     * The factor by which a promised time may be exceeded: 1 on an idle machine, 2 if programs have waited for a processor
     * or a disk half of the time, and at most {@code meshd.slack}.
     */
    public double slowdown() {
        double stalled = (double) (stalledNanos() - stalledBefore) / (System.nanoTime() - begunNanos);
        return 1 / Math.max(1 - stalled, 1.0 / LabHost.SLACK);
    }

    private static long stalledNanos() {
        try {
            long micros = 0;
            for (String resource : List.of("cpu", "io")) {
                String some = Files.readAllLines(Path.of("/proc/pressure", resource)).getFirst();
                micros += Long.parseLong(some.substring(some.lastIndexOf('=') + 1));
            }
            return micros * 1_000;
        } catch (IOException _) {
            // A kernel without PSI counts as always busy.
            return System.nanoTime();
        }
    }
}
