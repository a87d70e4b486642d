package io.meshd.daemon.host;

import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.dns.MeshZones;
import io.meshd.daemon.proxy.ConfiguredPorts;

/** Keeps the {@link ConfiguredPorts} of a host in step with the operator's decisions. */
public record HostPorts(ConfiguredPorts ports) implements Part {
    @Override
    public void follow(Snapshot now) {
        ports.follow(now, () -> MeshZones.of(now, now.overlays()));
    }

    @Override
    public void tick(boolean retries) {
        ports.tryAgain();
    }

    @Override
    public void close() {
        ports.close();
    }
}
