package io.meshd.daemon.members;

import io.meshd.config.ConfigException;
import io.meshd.config.files.DiskReserve;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.TunnelKey;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.Health;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds what this host tells administrators: the codes of its warnings, and the faults that would show only at its next
 * start or write. It reads its own files, and runs and changes nothing. One thread.
 */
final class OwnHealth {

    private static final int MEBI_SHIFT = 20;

    private final DaemonContext context;

    OwnHealth(DaemonContext context) {
        this.context = context;
    }

    Health find(Snapshot now, List<Warning> warnings, Collection<NeighbourView> peers) {
        Map<WarningCode, Integer> counts = new EnumMap<>(WarningCode.class);
        warnings.forEach(warning -> counts.merge(warning.code(), 1, Integer::sum));
        // The daemon's own warning lasts until its next write.
        counts.remove(WarningCode.DISK_FULL);
        List<Health.Finding> findings = new ArrayList<>();
        File state = context.home().state().toFile();
        long freeBytes = state.getUsableSpace();
        if (state.getTotalSpace() > 0 && freeBytes < DiskReserve.LOW_BYTES) {
            findings.add(new Health.Finding(WarningCode.DISK_FULL, 1, (int) (freeBytes >> MEBI_SHIFT)));
        }
        Integer line = invalidLine();
        if (line != null) {
            findings.add(new Health.Finding(WarningCode.CONFIG_INVALID, 1, line));
        }
        if (!context.isEmbedded() && Files.notExists(now.config().node().identityPath())) {
            findings.add(new Health.Finding(WarningCode.KEY_MISSING, 1, 0));
        }
        counts.forEach((code, count) -> findings.add(new Health.Finding(code, count, 0)));
        return new Health(Health.Outcome.TOLD, context.clock().instant().getEpochSecond(), findings, devices(peers));
    }

    /** Null if the configuration is valid; 0 if the fault has no line. */
    private @Nullable Integer invalidLine() {
        try {
            context.sources().validate();
            return null;
        } catch (ConfigException e) {
            return e.problems().getFirst().line();
        } catch (IOException _) {
            return 0;
        }
    }

    private List<Health.Device> devices(Collection<NeighbourView> peers) {
        long nowNanos = context.bootClock().bootNanos();
        List<Health.Device> devices = new ArrayList<>();
        for (NeighbourView peer : peers) {
            Long heardNanos = peer.lastHeardNanos();
            if (peer.grant().isStock() && heardNanos != null) {
                devices.add(new Health.Device(id(peer.grant().tunnelKey()),
                        (int) TimeUnit.NANOSECONDS.toSeconds(nowNanos - heardNanos)));
            }
        }
        return devices;
    }

    static long id(TunnelKey device) {
        return ByteBuffer.wrap(device.bytes()).getLong();
    }
}
