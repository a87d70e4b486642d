package io.meshd.daemon.report;

import io.meshd.control.DevicesReport;
import io.meshd.control.Texts;
import io.meshd.control.WhyReport;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.control.plan.Devices;
import io.meshd.daemon.core.MemberDevices;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What reports say about the WireGuard devices of the mesh. */
public final class DeviceStatus {
    private final Snapshot now;
    private final List<DevicesReport.Device> members;

    public DeviceStatus(Snapshot now, Function<PublicKey, String> names) {
        this.now = now;
        this.members = MemberDevices.list(now.policy().policy(), now.identity().publicKey(), names);
    }

    public List<DevicesReport.Device> members() {
        return members;
    }

    /** The device with this name or address, if this host reaches it through another host; else null. */
    public DevicesReport.@Nullable Device remote(String target) {
        String name = now.config().names().withoutDomain(target);
        IpAddress address = IpAddress.parse(target).orNull();
        return members.stream().filter(device -> device.via() != null && now.trust().peer(device.name()) == null)
                .filter(device -> device.name().equals(name)
                        || (address != null && device.prefixes().contains(Prefix.host(address).toString())))
                .findFirst().orElse(null);
    }

    /** Explains the way to a device by the way to its home. */
    public WhyReport why(DevicesReport.Device device, WhyReport home) {
        Party party = now.parties().member(device.name());
        boolean isGranted = party != null && !(party.addresses().isEmpty() && party.networks().isEmpty());
        return home.with(new WhyReport.Verdict(home.verdict().cause(),
                device.name() + " is a WireGuard device of " + home.peer() + ", where `meshd why " + device.name()
                        + "` says whether it is connected. " + home.verdict().text(),
                isGranted
                        ? home.verdict().remedy()
                        : "This host has no route to " + device.name() + ": run `meshd approve " + home.peer()
                                + "` with the --prefix of its devices from `meshd status`, on an "
                                + "administrator, or else here."));
    }

    /** What the operator must do for this host's own devices. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        Trust files = now.reading().trust();
        for (Statement.Device member : now.policy().policy().all(Statement.Device.class)) {
            if (member.home().equals(now.identity().publicKey()) && files.peer(member.tunnelKey()) == null
                    && files.peer(member.name()) == null) {
                warnings.add("the mesh's device " + member.name() + " has no trust file on this host: if it is lost, "
                        + "run `meshd untrust " + member.name()
                        + "` on an administrator. Otherwise restore the file, or run `meshd peer add " + member.name()
                        + " --new-key`");
            }
        }
        for (TrustedPeer peer : files.peers().stream().filter(TrustedPeer::isStock).toList()) {
            if (now.map().blocked().devices().contains(Statement.Device.keyOf(peer.tunnelKey()))) {
                // The trust keeper has warned of it.
                continue;
            }
            if (now.policy().removedDevices().contains(Statement.Device.keyOf(peer.tunnelKey()))) {
                warnings.add("the device " + peer.name() + " has expired or has lost its place in the mesh, so it "
                        + "reaches nothing: run `meshd untrust " + peer.name() + "`, or `meshd peer add " + peer.name()
                        + (now.map().isAdministrator() || !now.policy().policy().isClosed()
                                ? "` with --expires DATE"
                                : "`, and then on an administrator the command that this prints, with --expires DATE")
                        + (now.policy().policy().isClosed()
                                ? ""
                                : ". No rules limit it then, because this host has none"));
            } else if (now.policy().policy().isClosed() && now.trust().peer(peer.tunnelKey()) != null
                    && now.policy().policy().device(Statement.Device.keyOf(peer.tunnelKey())) == null
                    && Devices.isForwarded(peer)) {
                warnings.add("the device " + peer.name() + " is no member of the mesh, so "
                        + (now.policy().exempt().contains(peer.tunnelKey())
                                ? "the policy does not limit it on this host"
                                : "its rules do not apply")
                        + ": run `meshd peer add " + peer.name() + "`");
            }
        }

        outdated().forEach((networks, devices) -> warnings.add("the configuration of " + Texts.list(devices) + " lacks "
                + Texts.list(networks.stream().map(Prefix::toString).toList()) + ": for a new QR code, run `meshd peer "
                + "add " + devices.getFirst() + " --new-key`, or copy AllowedIPs from `meshd peer config "
                + devices.getFirst() + "`"));
        return warnings;
    }

    /** The devices by the networks that the mesh got after their configuration was printed. */
    private Map<List<Prefix>, List<String>> outdated() {
        Map<List<Prefix>, List<String>> outdated = new LinkedHashMap<>();
        for (TrustedPeer peer : now.trust().peers()) {
            DeviceProfile printed = Devices.isForwarded(peer) ? DeviceProfile.of(peer.entry()) : null;
            List<Prefix> lacking = printed == null
                    ? List.of()
                    : printed.lacking(Devices.destinations(now.side(), peer.tunnelKey(), now.node().devices().lans()));
            if (!lacking.isEmpty()) {
                outdated.computeIfAbsent(lacking, _ -> new ArrayList<>()).add(peer.name());
            }
        }
        return outdated;
    }
}
