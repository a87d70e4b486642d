package io.meshd.daemon.runtime;

import io.meshd.control.KeyStorage;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Part;
import io.meshd.protocol.Warning;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the warning of {@link KeyStorage} while this host is not ephemeral. A new host learns that only after its
 * start, so the first warning waits for some seconds.
 */
final class KeyStorageWarning implements Part {
    private static final int SILENT_TICKS = 3;

    private final @Nullable Warning problem;
    private final BooleanSupplier needsNoKey;
    private final EventLog log;
    private @Nullable Warning shown;
    private long ticks;

    KeyStorageWarning(Path identity, BooleanSupplier needsNoKey, EventLog log) {
        this.problem = KeyStorage.problem(identity);
        this.needsNoKey = needsNoKey;
        this.log = log;
    }

    @Override
    public void tick(boolean retries) {
        Warning wanted = problem == null || needsNoKey.getAsBoolean() ? null : problem;
        if (++ticks > SILENT_TICKS && !Objects.equals(shown, wanted)) {
            log.exchange(shown, wanted);
            shown = wanted;
        }
    }
}
