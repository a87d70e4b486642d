package io.meshd.daemon.trust;

import io.meshd.control.ControlException;
import io.meshd.control.DeviceRequest;
import io.meshd.control.DevicesReport;
import io.meshd.daemon.core.MemberDevices;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Capability;
import io.meshd.trust.DeviceCommands;
import io.meshd.trust.HostCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.Roster;
import java.util.List;
import java.util.Objects;

/** Answers the operator's requests about the devices of the mesh. */
public final class DeviceHandler {
    private DeviceHandler() {}

    public static DevicesReport answer(DeviceRequest request, TrustService trust) throws ControlException {
        TrustService.Work<DevicesReport> work = (keeper, local) -> {
            DeviceCommands devices = new DeviceCommands(keeper, local);
            switch (request.action()) {
                case LIST -> {}
                case PUT, CHECK -> put(request, keeper, local, trust);
                case RENAME -> devices.put(
                        devices.named(request.name()).named(Objects.requireNonNull(request.newName())), List.of(),
                        null);
                case REMOVE -> devices.remove(devices.named(request.name()));
            }
            PolicyCommands policy = new PolicyCommands(keeper, local);
            return new DevicesReport(
                    MemberDevices.list(devices.statements(), local.host().key(),
                            key -> TrustKeeper.name(key, local, keeper.meshes())),
                    devices.removed().stream().map(key -> TunnelKey.of(key.bytes()).base64()).sorted().toList(),
                    policy.isAdministrator(),
                    policy.present().exempt().stream().map(TunnelKey::base64).sorted().toList(),
                    policy.blocked().devices().stream().map(key -> TunnelKey.of(key.bytes()).base64()).sorted()
                            .toList());
        };
        return request.isLook() ? trust.ask(work) : trust.command(work);
    }

    private static void put(DeviceRequest request, TrustKeeper keeper, LocalTrust local,
            TrustService trust) throws DecisionRefused {
        String name = request.name();
        DeviceRequest.Wanted wanted = Objects.requireNonNull(request.wanted());
        String via = wanted.home();
        PublicKey home = via == null ? local.host().key() : new HostCommands(keeper, local).find(via);
        if (home == null || (via != null && !keeper.meshes().is(home, Roster.State.IN))) {
            throw new DecisionRefused("the mesh has no host " + via + ": see `meshd peers`");
        }
        if ((local.host().capabilities().getOrDefault(home, Capability.POLICY) & Capability.POLICY) == 0) {
            throw new DecisionRefused(via + " has an earlier version of meshd, which would never drop " + name
                    + ": upgrade it first");
        }
        Statement.Device device = new Statement.Device(Statement.Device.keyOf(wanted.key()), name, home,
                wanted.prefixes(), wanted.expires());
        if (via != null && device.hasAnyOf(local.host().ranges().of(home).stream().map(Prefix::host).toList())) {
            throw new DecisionRefused(name + " would have an address of " + via + ": give its own ones with --prefix");
        }
        List<String> groups = trust.groupsFor(device.key(), name, wanted.groups(), local);
        if (groups.contains(name)) {
            throw new DecisionRefused("a device and its group need different names");
        }
        TunnelKey replaced = wanted.former();
        PublicKey former = replaced == null ? null : Statement.Device.keyOf(replaced);
        if (request.action() == DeviceRequest.Action.CHECK) {
            new DeviceCommands(keeper, local).check(device, former);
        } else {
            new DeviceCommands(keeper, local).put(device, groups, former);
        }
    }
}
