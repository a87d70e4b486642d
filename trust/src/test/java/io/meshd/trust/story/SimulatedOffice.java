package io.meshd.trust.story;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.trust.DeviceCommands;
import io.meshd.trust.FleetCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.replay.Fleet;
import io.meshd.trust.replay.Mesh;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The commands of {@link SimulatedHosts} about rules, groups, devices and reusable invitations. */
final class SimulatedOffice {
    private static final String GROUP = "staff";

    private final StoryNetwork network;
    private final Map<Integer, PublicKey> guests = new HashMap<>();

    SimulatedOffice(StoryNetwork network) {
        this.network = network;
    }

    /** The hosts about which a policy has one of the {@link Step#STATEMENTS}. A rule needs a closed mesh. */
    Set<Integer> ruled(Policy policy, int statement) {
        return network.hosts.stream()
                .filter(peer -> (statement != 0 || policy.isClosed()) && peer.keys.stream()
                        .map(key -> statement(statement, peer.number, key)).anyMatch(policy.statements()::contains))
                .map(peer -> peer.number).collect(Collectors.toSet());
    }

    private static Statement statement(int statement, int host, PublicKey key) {
        return switch (statement) {
            case Step.GROUP -> new Statement.InGroup(GROUP, key);
            case Step.DEVICE ->
                new Statement.Device(PublicKey.of(Digests.sha256(new byte[host])), "phone-of-" + Step.NAMES.get(host),
                        key, List.of(Prefix.parse("10.78.0." + host + "/32").orThrow()), null);
            default -> new Statement.Allow(new Subject.All(), new Subject.Host(key), Ports.parse("tcp/22").orThrow());
        };
    }

    void amend(Step step, TrustKeeper keeper, LocalTrust local) throws DecisionRefused {
        PolicyCommands commands = new PolicyCommands(keeper, local);
        commands.requireAdministrator();
        Policy before = commands.present().policy();
        PublicKey key = commands.present().members().stream().map(Party::key)
                .filter(network.hosts.get(step.subject()).keys::contains).findFirst()
                .orElseThrow(() -> new DecisionRefused("no such host"));
        boolean adds = step.kind() == Step.Kind.ALLOW;
        switch (statement(step.number(), step.subject(), key)) {
            case Statement.Device device when adds -> new DeviceCommands(keeper, local).put(device, List.of(), null);
            case Statement.Device device -> new DeviceCommands(keeper, local).remove(device);
            case Statement.InGroup _ when adds -> commands.join(key, List.of(GROUP));
            case Statement other -> commands.amend(before,
                    adds ? before.with(List.of(new Statement.Closed(), other)) : before.without(other::equals));
        }
    }

    void invite(Step step, TrustKeeper keeper, LocalTrust local) throws DecisionRefused {
        PublicKey guest = Identity.generate(network.random).publicKey();
        Mesh home = keeper.meshes().home();
        new FleetCommands(keeper, local).invite(new Change.InviteMany(guest,
                StoryMachine.BEGINNING.plus(StoryMachine.years(50)), step.uses(), false, false, 0, List.of(GROUP),
                home == null
                        ? List.of(local.host().key())
                        : home.roster().administrators().stream().sorted().toList(),
                false));
        guests.put(step.number(), guest);
    }

    void cancel(Step step, TrustKeeper keeper, LocalTrust local) throws DecisionRefused {
        FleetCommands commands = new FleetCommands(keeper, local);
        commands.cancel(fleet(step, commands), step.kind() == Step.Kind.REMOVE_MANY);
    }

    /** Returns the log that the newcomer shall follow. */
    Founders admit(Step step, TrustKeeper keeper, LocalTrust local) throws DecisionRefused, IOException {
        FleetCommands commands = new FleetCommands(keeper, local);
        Frame answer = commands.admit(fleet(step, commands), new Frame.Join(network.hosts.get(step.subject()).key(),
                StoryDaemon.NETWORK, Step.NAMES.get(step.subject()), Bytes.EMPTY), local.names());
        if (answer instanceof Frame.Welcome welcome) {
            return Founders.decode(welcome.founders());
        }
        throw new DecisionRefused(answer.toString());
    }

    private Fleet fleet(Step step, FleetCommands commands) throws DecisionRefused {
        return commands.all().stream().filter(one -> one.terms().guest().equals(guests.get(step.number()))).findAny()
                .orElseThrow(() -> new DecisionRefused("no such invitation"));
    }
}
