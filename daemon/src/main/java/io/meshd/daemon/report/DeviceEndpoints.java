package io.meshd.daemon.report;

import io.meshd.control.Texts;
import io.meshd.control.WhyReport;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.TrustedPeer;
import io.meshd.nat.AddressScope;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.node.NeighbourView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Finds the WireGuard devices whose configuration no longer leads to this host. The apps follow no change by themselves. */
public final class DeviceEndpoints {
    /** A device sends a keepalive every 25 s. */
    private static final long SILENT_NANOS = 60_000_000_000L;

    private final Snapshot now;
    private final long nowNanos;
    private final List<IpAddress> addresses;

    public DeviceEndpoints(Snapshot now, OwnEndpoints own, long nowNanos) {
        this.now = now;
        this.nowNanos = nowNanos;
        this.addresses = own.all(nowNanos).stream().map(OwnEndpoint::endpoint)
                .filter(at -> AddressScope.of(at) == AddressScope.GLOBAL).map(at -> IpAddress.of(at.getAddress()))
                .distinct().toList();
    }

    /** One warning for all devices with the same outdated endpoint. */
    public List<String> warnings(Collection<NeighbourView> neighbours) {
        Map<String, List<String>> byProblem = new TreeMap<>();
        for (NeighbourView view : neighbours) {
            HostPort printed = ofSilentDevice(view);
            String problem = printed == null ? null : problem(printed);
            if (problem != null) {
                byProblem.computeIfAbsent(problem, _ -> new ArrayList<>()).add(view.grant().name());
            }
        }
        return byProblem.entrySet().stream().map(one -> "the configuration of " + Texts.list(one.getValue()) + " "
                + one.getKey() + ". " + remedy(one.getValue().getFirst())).toList();
    }

    /** Adds the same to the explanation of a device, or else what to check. */
    public WhyReport amend(NeighbourView view, WhyReport why) {
        HostPort printed = ofSilentDevice(view);
        if (printed == null) {
            return why;
        }
        String problem = problem(printed);
        String cause = why.verdict().cause();
        return why.with(problem != null
                ? new WhyReport.Verdict(cause, why.peer() + " is not reached now. Its configuration " + problem + ".",
                        remedy(why.peer()))
                : new WhyReport.Verdict(cause, why.verdict().text(),
                        "Check that its tunnel is switched on, and that " + printed + " leads to this host."
                                + (printed.address() == null
                                        ? " WireGuard apps look that name up only when you switch the tunnel on."
                                        : "")));
    }

    /** Whether this is a silent device with an outdated endpoint. Its session lasts for two more minutes. */
    boolean isCutOff(NeighbourView view) {
        HostPort printed = ofSilentDevice(view);
        return printed != null && problem(printed) != null;
    }

    /** The endpoint in the configuration of a device that is not heard; null for all other peers. */
    private @Nullable HostPort ofSilentDevice(NeighbourView view) {
        TrustedPeer device = view.grant().isStock() ? now.trust().peer(view.grant().tunnelKey()) : null;
        DeviceProfile profile = device == null ? null : DeviceProfile.of(device.entry());
        Long heardNanos = view.lastHeardNanos();
        return profile == null || (heardNanos != null && nowNanos - heardNanos < SILENT_NANOS)
                ? null
                : profile.endpoint();
    }

    private @Nullable String problem(HostPort printed) {
        IpAddress address = printed.address();
        List<IpAddress> present = addresses.stream().filter(own -> address != null && own.isV6() == address.isV6())
                .toList();
        return present.isEmpty() || present.contains(address)
                ? null
                : "has the endpoint " + printed + ", but the public address of this host is now " + present.getFirst();
    }

    private String remedy(String device) {
        return "Copy Endpoint from `meshd peer config " + device + "` into the app."
                + (now.config().node().publicEndpoint() == null
                        ? " To avoid this in future, first set node.public_endpoint to a dynamic DNS name."
                        : "");
    }
}
