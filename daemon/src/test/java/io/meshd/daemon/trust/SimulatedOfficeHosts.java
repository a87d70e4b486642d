package io.meshd.daemon.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.Config;
import io.meshd.config.InterfaceAddress;
import io.meshd.config.Setup;
import io.meshd.config.TrustReading;
import io.meshd.control.PolicyChangeReport;
import io.meshd.control.PolicyRequest;
import io.meshd.control.policy.AccessReport;
import io.meshd.control.policy.PolicyReport;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.https.ProxyCheck;
import io.meshd.daemon.office.OfficeHosts;
import io.meshd.daemon.office.OfficeModel;
import io.meshd.daemon.office.OfficeSites;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.node.forwarding.AccessTable;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Warning;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.protocol.services.Advertisement;
import io.meshd.trust.AdministratorCommands;
import io.meshd.trust.DeviceCommands;
import io.meshd.trust.FleetCommands;
import io.meshd.trust.HostCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.MoveCommands;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.TakeoverCommands;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.TrustMap;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.TheftReview;
import io.meshd.trust.story.NamedMachines;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Plays an office on simulated machines. The judge of packets is the table that each node would get. */
final class SimulatedOfficeHosts implements OfficeHosts, OfficeSites {
    private static final String HQ = OfficeModel.HQ;
    private static final Prefix DEVICES = Prefix.parse("10.99.0.16/28").orThrow();

    /** Ways to break one rule of the policy. */
    enum Fault {
        NONE,
        /** What a stolen administrator has closed opens again. */
        REOPENS,
        /** A file undoes what it does not know. */
        OVERWRITES,
        /** {@code why} has an evaluator of its own, which knows no expiry. */
        IGNORES_EXPIRY,
        /** Commands take a name for its whole host. */
        IGNORES_NAMES,
        /** Rules end with the key. */
        FORGETS_INTENT
    }

    /** The node's settings, and what they were made of. */
    private record Node(List<Object> sources, Snapshot snapshot, AccessTable table) {}

    private final NamedMachines machines;
    private final ConfigurationSources sources;
    private final Setup setup;
    private final Map<String, Config> servers;
    private final HostFacts facts = new HostFacts();
    private final Fault fault;
    private final Map<String, PublicKey> guests = new HashMap<>();
    private final Map<String, Node> nodes = new HashMap<>();
    private Statement.Device phone;
    private RecoveryLine recovery;
    private Instant theft;
    private Founders successor;

    /** Hosts have the configuration of {@code setup}, except the {@code servers}, which have own prefixes and sites. */
    SimulatedOfficeHosts(long seed, ConfigurationSources sources, Setup setup, Map<String, Config> servers,
            Fault fault) {
        this.servers = servers;
        this.machines = new NamedMachines(seed);
        this.sources = sources;
        this.setup = setup;
        this.fault = fault;
        machines.install(HQ);
    }

    private PublicKey key(String host) {
        return machines.identity(host).publicKey();
    }

    private PublicKey newKey() {
        return Identity.generate(machines.random()).publicKey();
    }

    private interface Work {
        void run(TrustKeeper keeper, LocalTrust local) throws DecisionRefused, IOException;
    }

    private void type(String host, Work work) throws DecisionRefused {
        machines.type(host, (keeper, local) -> {
            work.run(keeper, local);
            return true;
        });
    }

    @Override
    public void play(Occurrence event, String machine) throws DecisionRefused {
        Instant later = machines.now().plus(Duration.ofDays(300));
        switch (event) {
            case INVITE, REPLACE -> type(HQ, (keeper, local) -> {
                HostCommands hosts = new HostCommands(keeper, local);
                boolean replaces = event == Occurrence.REPLACE && fault != Fault.FORGETS_INTENT;
                boolean _ = event == Occurrence.REPLACE && !replaces && hosts.remove(key(machine));
                guests.put(machine, newKey());
                hosts.invite(new Change.Invite(guests.get(machine), machine, later), false, List.of(),
                        replaces ? hosts.replaceable(machine) : null);
            });
            case JOIN -> machines.welcome(HQ, machine,
                    machines.type(HQ, (keeper, local) -> new HostCommands(keeper, local)
                            .join(guests.get(machine),
                                    new Facts(install(machine), machine, config(machine).configuredPrefixes(), false,
                                            null).entry())));
            case INVITE_FLEET ->
                type(HQ, (keeper, local) -> new FleetCommands(keeper, local).invite(new Change.InviteMany(
                        newKey(), later, Change.InviteMany.ANY, false, false, 0, List.of("ci"), List.of(key(HQ)),
                        false)));
            case JOIN_FLEET -> machines.welcome(HQ, machine, machines.type(HQ, (keeper, local) -> {
                FleetCommands fleets = new FleetCommands(keeper, local);
                return Founders.decode(((Frame.Welcome) fleets.admit(fleets.all().getFirst(),
                        new Frame.Join(machines.install(machine), machines.networkId(), machine, Bytes.EMPTY),
                        local.names()))
                        .founders());
            }));
            case ADD_DEVICE -> addDevice(machine);
            case MAKE_ADMINISTRATOR -> recovery = machines.type(HQ,
                    (keeper, local) -> new AdministratorCommands(keeper, local, null).add(key(machine),
                            machines.random()));
            case EXPIRE,
                    EXTEND ->
                type(HQ, (keeper, local) -> new HostCommands(keeper, local).change(
                        new Facts(key(machine), machine, config(machine).configuredPrefixes(), false,
                                event == Occurrence.EXPIRE ? local.now().plusSeconds(2) : null)
                                .entry(),
                        false));
            case CLAIM_LAN, UNCLAIM_LAN -> machines.configure(HQ, Stream.concat(
                    OverlayAddresses.DEFAULT.of(key(HQ)).stream().map(Prefix::host),
                    event == Occurrence.CLAIM_LAN
                            ? Stream.of(DEVICES, Prefix.parse(OfficeModel.LAN).orThrow())
                            : Stream.of(DEVICES))
                    .toList());
            case CUT_OFF, RECONNECT -> machines.cut(machine, event == Occurrence.CUT_OFF);
            case BACK_UP -> machines.backUp(machine);
            case RESTORE -> machines.restore(machine);
            case FILL_DISK -> machines.fillDisk(machine, true);
            case RESTART -> {
                machines.restart(machine);
                machines.fillDisk(machine, false);
            }
            case LOSE -> machines.stop(machine);
            case RETURN -> machines.restart(machine);
            case TAKE_OVER -> successor = machines.type(machine,
                    (keeper, local) -> new TakeoverCommands(keeper, local).takeOver(machines.random())).log()
                    .founders();
            case UPDATE_TAKEOVER -> type(machine, (keeper, local) -> new TakeoverCommands(keeper, local).update());
            case MOVE -> move(machine);
            case STEAL -> {
                machines.settle();
                theft = machines.now().minusMillis(1);
            }
            case END_UNDATED_THEFT -> type(HQ, (keeper, local) -> new AdministratorCommands(keeper, local, recovery)
                    .endStolen(key(machine), null, TheftReview.Choice.NONE));
            case END_THEFT -> type(HQ, (keeper, local) -> new AdministratorCommands(keeper, local, recovery)
                    .endStolen(key(machine), theft,
                            new TheftReview.Choice(List.of(), List.of(), fault == Fault.REOPENS)));
        }
    }

    private Config config(String host) {
        return servers.getOrDefault(host, setup.config());
    }

    /** All hosts learn the record of the new machine at once. */
    private PublicKey install(String machine) {
        PublicKey key = machines.install(machine);
        if (servers.containsKey(machine)) {
            Config config = config(machine);
            machines.configure(machine, config.configuredPrefixes());
            Advertisement told = new Advertisement(null,
                    config.interfaceAddresses(key).stream().map(InterfaceAddress::address).toList(),
                    config.services().advertised(_ -> true, _ -> false));
            NodeRecord record = NodeRecord.sign(machines.identity(machine), 1, 1, machine, machines.networkId(), 0,
                    1_420, List.of(), List.of(), told.after(Bytes.EMPTY));
            if (fault != Fault.IGNORES_NAMES) {
                facts.learned(record);
            }
            sources.peerAddresses().learned(record, node(HQ).snapshot);
        }
        return key;
    }

    private void move(String machine) throws DecisionRefused {
        type(machine, (keeper, local) -> new MoveCommands(keeper, local).fetch(successor.keys().getFirst(), successor));
        machines.settle();
        type(machine, (keeper, local) -> {
            MoveCommands commands = new MoveCommands(keeper, local);
            List<String> missed = commands.missed();
            boolean hasMoved = commands.move(false);
            commands.end();
            if (!hasMoved) {
                throw new DecisionRefused(missed.toString());
            }
        });
    }

    private void addDevice(String name) throws DecisionRefused {
        TunnelKey key = newKey().tunnelKey();
        phone = new Statement.Device(Statement.Device.keyOf(key), name, key(HQ),
                Prefix.parseList("10.99.0.17/32").orThrow(), null);
        type(HQ, (keeper, local) -> new DeviceCommands(keeper, local).put(phone, List.of("staff"), null));
        machines.write(HQ,
                new AuthorizedKey.Stock(name, key, phone.prefixes(), TrafficOptions.NONE, true, null, 0, null, ""));
    }

    @Override
    public void untrust(String administrator, String member) throws DecisionRefused {
        type(administrator, member.equals(OfficeModel.PHONE)
                ? (keeper, local) -> new DeviceCommands(keeper, local).remove(phone)
                : (keeper, local) -> new HostCommands(keeper, local).remove(key(member)));
    }

    private PolicyView viewOfHq() throws DecisionRefused {
        return machines.ask(HQ, (keeper, local) -> view(HQ, keeper, local));
    }

    private PolicyView view(String host, TrustKeeper keeper, LocalTrust local) {
        return new PolicyView(keeper, local, node(host).snapshot, facts);
    }

    @Override
    public PolicyChangeReport change(String administrator, PolicyRequest.Action action, List<String> words)
            throws DecisionRefused {
        return machines.type(administrator, (keeper, local) -> {
            PolicyRequest request = new PolicyRequest(action, words, null, null,
                    PolicyRequest.undoing(fault == Fault.OVERWRITES, false));
            PolicyCommands commands = new PolicyCommands(keeper, local);
            PolicyView view = view(administrator, keeper, local);
            PolicyChangeReport shown = new PolicyChanges(commands, view, request, _ -> "a decision").change();
            return shown.effects().ambiguous()
                    ? shown
                    : new PolicyChanges(commands, view, request.confirming(shown), _ -> "a decision").change();
        });
    }

    @Override
    public PolicyReport show(String administrator) throws DecisionRefused {
        return machines.ask(administrator,
                (keeper, local) -> view(administrator, keeper, local).report(new PolicyCommands(keeper, local)));
    }

    @Override
    public AccessReport why(String from, String to) throws DecisionRefused {
        PolicyView view = viewOfHq();
        AccessReport report = view.why(view.policy, from, to, "all");
        if (fault != Fault.IGNORES_EXPIRY) {
            return report;
        }
        return new AccessReport(from, to, "all", true, report.pairs().stream().map(pair -> report.obstacles().isEmpty()
                ? pair
                : new AccessReport.Pair(pair.from(), pair.to(), List.of(), List.of())).toList(), List.of(), List.of());
    }

    @Override
    public List<String> warnings(String host) {
        return machines.state(host).warnings().stream().map(Warning::text).toList();
    }

    @Override
    public void settle() {
        machines.settle();
    }

    private Node node(String host) {
        Instant now = machines.now();
        TrustMap map = machines.state(host).map();
        List<TrustEntry> entries = machines.entries(host).stream().filter(entry -> !entry.isExpired(now)).toList();
        List<Object> from = List.of(key(host), map, entries, machines.prefixes(host));
        return nodes.compute(host, (_, known) -> {
            if (known != null && known.sources.equals(from)) {
                return known;
            }
            Trust.Self self = new Trust.Self(key(host),
                    machines.prefixes(host).stream().filter(prefix -> !prefix.equals(DEVICES)).toList(),
                    OverlayAddresses.DEFAULT);
            TrustReading reading = new TrustReading(((Trust.Consistent) Trust.build(self, entries, now)).trust(),
                    List.of(),
                    List.of(), null);
            Snapshot snapshot = sources.snapshot(
                    new Setup(config(host), machines.identity(host), setup.store(), reading),
                    reading, map.withoutAdmitted());
            return new Node(from, snapshot,
                    snapshot.node().access() == null ? null : new AccessTable(snapshot.node().access()));
        });
    }

    private static String site(String place) {
        return place.equals(OfficeModel.PHONE) || OfficeModel.IN_LAN.contains(place) ? HQ : place;
    }

    private IpAddress address(String place) {
        return OfficeModel.IN_LAN.contains(place)
                ? IpAddress.parse(place).orThrow()
                : place.equals(OfficeModel.PHONE)
                        ? phone.prefixes().getFirst().address()
                        : config(place).interfaceAddresses(key(place)).getFirst().address();
    }

    private static boolean routes(Node node, IpAddress address) {
        return node.snapshot.node().grants().stream().flatMap(grant -> grant.prefixes().stream())
                .anyMatch(prefix -> prefix.contains(address));
    }

    private List<String> open(String from, String to) {
        IpAddress source = address(from);
        IpAddress target = address(to);
        Node sender = node(site(from));
        Node receiver = node(site(to));
        byte[] packet = ByteBuffer.allocate(20).put((byte) 0x45).put(12, source.bytes()).put(16, target.bytes())
                .array();
        boolean hasTunnel = site(from).equals(site(to))
                ? routes(sender, address(OfficeModel.PHONE))
                : routes(sender, target) && routes(receiver, source);
        return OfficeModel.PORTS.stream()
                .filter(port -> hasTunnel && receiver.table.allows(packet, 0,
                        Ports.number(port.startsWith("tcp") ? ServiceRules.Protocol.TCP : ServiceRules.Protocol.UDP,
                                Integer.parseInt(port.substring(4)))))
                .toList();
    }

    @Override
    public void assertOpen(String from, Map<String, Set<String>> ports) {
        ports.forEach((to, expected) -> assertThat(open(from, to)).as("packets from %s to %s", from, to)
                .containsExactlyInAnyOrderElementsOf(expected));
    }

    @Override
    public Optional<OfficeSites> sites() {
        return servers.isEmpty() ? Optional.empty() : Optional.of(this);
    }

    @Override
    public boolean opens(String from, OfficeModel.Site site) {
        return open(from, site.host()).contains(OfficeModel.HTTPS)
                && ProxyCheck.allows(node(site.host()).snapshot, address(from), site.name());
    }

    @Override
    public boolean passesTest(String from, String to, boolean isAllowed) throws DecisionRefused {
        PolicyView view = viewOfHq();
        PolicyWords words = view.words(view.policy);
        Statement test = new Statement.Test(words.source(from).orThrow(), words.subject(to).orThrow(),
                Ports.parse(OfficeModel.HTTPS).orThrow(), isAllowed);
        return view.newFailures(view.policy.with(List.of(test)), view.parties).isEmpty();
    }

    @Override
    public List<String> cell(String from, String to) throws DecisionRefused {
        return viewOfHq().table(from, to).cells().getFirst().getFirst().ports();
    }
}
