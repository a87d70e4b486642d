package io.meshd.daemon.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.Setup;
import io.meshd.daemon.access.AccessModel.Logs;
import io.meshd.daemon.access.AccessModel.Peer;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.DeviceCommands;
import io.meshd.trust.HostCommands;
import io.meshd.trust.MoveCommands;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.TakeoverCommands;
import io.meshd.trust.TrustFile;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.preview.AccessDifference;
import io.meshd.trust.replay.LogPrefix;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Roster;
import io.meshd.trust.story.MemoryDisk;
import io.meshd.trust.story.NamedMachines;
import io.meshd.trust.story.OperatorFiles;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The owners of five hosts type commands at random, also on the wrong host. After each step, the packet filter of each
 * host must allow no more than its {@link AccessModel}, and no less where no limit is in doubt.
 */
final class AccessStory {
    private static final List<String> HOSTS = List.of("alpha", "beta", "gamma", "delta", "epsilon");
    private static final int STEPS = 40;
    private static final int DEVICES_MAX = 8;

    /** Each kind with its share of the steps. */
    enum Step {
        JOIN(4),
        ALLOW(6),
        DISALLOW(1),
        REOPEN(1),
        EXPIRE(2),
        ADD_DEVICE(4),
        ADMIT_DEVICE(9),
        NEW_KEY(3),
        OWN_FILE(1),
        UNTRUST(3),
        TRUST(1),
        STOP_FOLLOWING(8),
        BACK_UP(3),
        RESTORE(3),
        RESTORE_ELSEWHERE(1),
        LEAVE(1),
        TAKE_OVER(3),
        UPDATE(2),
        UNDO(2),
        MOVE(20),
        CUT_OFF(4),
        RESTART(1),
        DAY(3);

        private final int share;

        Step(int share) {
            this.share = share;
        }
    }

    /** Ways to give access that the owner did not give. */
    enum Fault {
        NONE,
        UNDO_FORGETS_LIMITS,
        MOVE_FORGETS_LIMITS,
        LEAVE_FORGETS_LIMITS,
        JOIN_DOES_NOT_ASK,
        RESTORE_DOES_NOT_ASK,
        TAKEOVER_COPIES_ALL
    }

    private record Device(Peer peer, String home, AuthorizedKey.Stock entry) {}

    private record Backup(MemoryDisk files, AccessModel model) {}

    private record Successor(String founder, Founders log, Founders former) {}

    private static final List<Step> SHARES = Stream.of(Step.values())
            .flatMap(step -> Collections.nCopies(step.share, step).stream()).toList();

    private final long seed;
    private final Fault fault;
    private final RandomGenerator random;
    private final NamedMachines machines;
    private final PacketFilters filters;
    private final Map<String, Peer> hosts = new LinkedHashMap<>();
    private final List<Device> devices = new ArrayList<>();
    private final Map<String, AccessModel> models = new HashMap<>();
    private final Map<String, Backup> backups = new HashMap<>();
    /** How hosts were before their last command, if that was {@code leave}. It keeps a copy for a restore. */
    private final Map<String, Backup> left = new HashMap<>();
    private final List<Successor> successors = new ArrayList<>();
    private final List<String> transcript = new ArrayList<>();
    private final Set<Step> done = EnumSet.noneOf(Step.class);

    /** The line of the story that has given each expiry, and the last one that has admitted each peer or given it one. */
    private final Map<Instant, Integer> expiryLines = new HashMap<>();
    private final Map<PublicKey, Integer> admissionLines = new HashMap<>();
    /** The peers whom a host may block although the model does not, because it has seen more states in between. */
    private final Set<PublicKey> inDoubt = new HashSet<>();

    AccessStory(long seed, ConfigurationSources sources, Setup setup, Fault fault) {
        this.seed = seed;
        this.fault = fault;
        this.random = new SplittableRandom(seed);
        this.machines = new NamedMachines(seed);
        this.filters = new PacketFilters(machines, sources, setup);
        for (String host : HOSTS) {
            hosts.put(host, new Peer(host, machines.install(host), false, null));
            models.put(host, new AccessModel());
        }
    }

    /** Returns the kinds of steps that have taken effect. */
    Set<Step> play() {
        try {
            for (String host : HOSTS.subList(1, 3 + random.nextInt(2))) {
                join(host, HOSTS.getFirst(), null);
                settleAndJudge();
            }
            for (int steps = STEPS; steps > 0;) {
                int lines = transcript.size();
                Step step = pick(SHARES);
                try {
                    play(step, pick(HOSTS));
                    if (transcript.size() > lines) {
                        done.add(step);
                    }
                } catch (DecisionRefused e) {
                    transcript.add("  refused: " + e.getMessage());
                }
                if (transcript.size() > lines) {
                    settleAndJudge();
                    steps--;
                }
            }
            return done;
        } catch (AssertionError | DecisionRefused | RuntimeException e) {
            throw new AssertionError("%s%n=> %s%nrepeat it with: ./test daemon AccessStoriesTest -Dmeshd.seed=%d"
                    .formatted(String.join("\n", transcript), e, seed), e);
        }
    }

    /** A step that makes no sense at present adds no line to the story. */
    private void play(Step step, String host) throws DecisionRefused {
        switch (step) {
            case JOIN -> join(host, pick(HOSTS), random.nextInt(4) == 0 ? expiry() : null);
            case ALLOW, DISALLOW, REOPEN, EXPIRE, ADMIT_DEVICE -> {
                List<String> administrators = HOSTS.stream().filter(one -> machines.state(one).map().isAdministrator())
                        .toList();
                if (!administrators.isEmpty()) {
                    decide(step, pick(administrators));
                }
            }
            case ADD_DEVICE -> addDevice(host, null);
            case NEW_KEY -> {
                for (Device device : some(devices, one -> one.home.equals(host) && has(host, one.peer))) {
                    addDevice(host, device);
                }
            }
            case OWN_FILE -> trustByFile(host, hosts.get(pick(HOSTS)));
            case UNTRUST -> {
                for (Peer peer : some(peers(), one -> has(host, one) || (one.isDevice() && decides(host, one)))) {
                    untrust(host, peer);
                }
            }
            case TRUST -> trust(host, hosts.get(pick(HOSTS)));
            case STOP_FOLLOWING -> {
                for (String follower : some(HOSTS, one -> !furtherLogs(one).isEmpty())) {
                    stopFollowing(follower, pick(furtherLogs(follower)));
                }
            }
            case BACK_UP -> {
                type(host, "backup");
                backups.put(host, new Backup(machines.files(host).backUp(), models.get(host).copy()));
            }
            case RESTORE, RESTORE_ELSEWHERE -> some(HOSTS, backups::containsKey).forEach(one -> restore(one, step));
            case LEAVE -> leave(host);
            case TAKE_OVER -> takeOver(host);
            case UPDATE -> {
                for (Successor successor : some(successors, one -> one.log.equals(logs(one.founder).founders()))) {
                    update(successor.founder);
                }
            }
            case UNDO -> {
                for (String moved : some(HOSTS, one -> movedTo(one) != null)) {
                    move(moved, moved, movedTo(moved).lineage().former().getFirst(), Step.UNDO);
                }
            }
            case MOVE -> {
                List<Founders> followed = logs(host).all().stream().flatMap(
                        mesh -> Stream.concat(Stream.of(mesh.log().founders()), mesh.lineage().former().stream()))
                        .toList();
                for (Successor successor : some(successors,
                        one -> followed.contains(one.former) && !followed.contains(one.log)
                                && (has(one.founder, hosts.get(host)) || random.nextInt(8) == 0))) {
                    move(host, successor.founder, successor.log, Step.MOVE);
                }
            }
            case CUT_OFF -> {
                boolean isCut = random.nextInt(3) > 0;
                transcript.add(isCut ? "only " + host + " is offline" : "all hosts are online");
                machines.cut(host, isCut);
            }
            case RESTART -> {
                transcript.add(host + " restarts");
                assertNoGain(host, () -> machines.restart(host));
            }
            case DAY -> {
                transcript.add("a day passes");
                machines.passDay();
            }
        }
    }

    // What administrators decide.

    private void decide(Step step, String host) throws DecisionRefused {
        Logs logs = logs(host);
        List<Peer> members = peers().stream().filter(logs::isMember).toList();
        Policy before = logs.ruling().replay().policy().statements();
        switch (step) {
            case ALLOW -> {
                Peer from = pick(members);
                Peer to = from.isDevice() ? hosts.get(device(from).home) : pick(members);
                boolean isForAll = random.nextInt(8) == 0;
                int port = pick(PacketFilters.PORTS.stream().sorted().toList());
                type(host, "allow " + (isForAll ? "all" : from.name()) + " " + to.name() + " tcp/" + port);
                amend(host, before, before.with(List.of(new Statement.Closed(),
                        new Statement.Allow(isForAll ? new Subject.All() : new Subject.Host(from.key()),
                                new Subject.Host(to.key()), Ports.parse("tcp/" + port).orThrow()))));
            }
            case DISALLOW -> {
                for (Statement.Allow rule : some(before.rules(), _ -> true)) {
                    type(host, "disallow ONE-RULE");
                    amend(host, before, before.without(rule::equals));
                }
            }
            case REOPEN -> {
                if (before.isClosed()) {
                    type(host, "policy apply DEFAULT-ALLOW");
                    amend(host, before,
                            before.without(one -> one instanceof Statement.Closed || one instanceof Statement.Allow));
                }
            }
            case EXPIRE -> {
                for (Peer peer : some(members, one -> !one.isDevice() && has(host, one))) {
                    Instant expires = random.nextInt(4) == 0 ? null : expiry();
                    type(host, "trust " + peer.name() + " --add --expires " + expires);
                    admitted(peer, expires);
                    machines.type(host, (keeper, _) -> keeper.meshes().deciding().getFirst()
                            .decide(new Change.Expire(peer.key(), expires), machines.now()));
                }
            }
            default -> {
                for (Device device : some(devices,
                        one -> logs.isMember(hosts.get(one.home)) && has(one.home, one.peer))) {
                    admitDevice(host, device, random.nextInt(3) == 0 ? expiry() : null);
                }
            }
        }
    }

    private void amend(String host, Policy before, Policy after) throws DecisionRefused {
        machines.type(host, (keeper, local) -> {
            new PolicyCommands(keeper, local).amend(before, after);
            return true;
        });
    }

    private Instant expiry() {
        return Instant
                .ofEpochSecond(machines.now().plus(Duration.ofHours(12 + 24L * random.nextInt(2))).getEpochSecond()
                        + transcript.size());
    }

    private void admitted(Peer peer, Instant expires) {
        admissionLines.put(peer.key(), transcript.size());
        if (expires != null) {
            expiryLines.put(expires, transcript.size());
            inDoubt.add(peer.key());
        }
    }

    private void admitDevice(String host, Device device, Instant expires) throws DecisionRefused {
        Peer peer = device.peer;
        type(host, "peer add " + peer.name() + " --via " + device.home + " --expires " + expires);
        admitted(peer, expires);
        if (machines.state(device.home).map().policy().isAwaited()) {
            // A host that does not know its policy lifts no limit.
            inDoubt.add(peer.key());
        }
        machines.type(host, (keeper, local) -> {
            new DeviceCommands(keeper, local).put(new Statement.Device(peer.key(), device.entry.name(),
                    hosts.get(device.home).key(), device.entry.prefixes(), expires), List.of(), peer.former());
            return true;
        });
    }

    // What the operator of any host types.

    private void addDevice(String host, Device former) throws DecisionRefused {
        if (devices.size() == DEVICES_MAX) {
            return;
        }
        TunnelKey key = Identity.generate(machines.random()).publicKey().tunnelKey();
        String name = "phone" + devices.size();
        Device device = new Device(
                new Peer(name, Statement.Device.keyOf(key), true, former == null ? null : former.peer.key()),
                host,
                new AuthorizedKey.Stock(former == null ? name : former.entry.name(), key,
                        former == null
                                ? Prefix.parseList("10.99.0." + (17 + devices.size()) + "/32").orThrow()
                                : former.entry.prefixes(),
                        TrafficOptions.NONE, true, null, 0, null, ""));
        devices.add(device);
        type(host, "peer add " + device.entry.name() + (former == null ? "" : " --new-key, which is " + name));
        if (former != null) {
            inDoubt.addAll(List.of(former.peer.key(), device.peer.key()));
            if (decides(host, former.peer)) {
                admitDevice(host, device, logs(host).expiry(former.peer));
            }
            machines.files(host).untrust(former.peer.key(), true);
            models.get(host).untrusted.add(former.peer.key());
        }
        if (machines.files(host).hasName(device.entry.name())) {
            // The daemon has given the name to a member that was waiting for it.
            throw new DecisionRefused("the name is in use");
        }
        models.get(host).own.add(device.peer.key());
        machines.files(host).trust(device.entry);
    }

    private void trustByFile(String host, Peer peer) {
        OperatorFiles files = machines.files(host);
        TrustFile present = files.of(peer.key());
        if (!peer.name().equals(host) && (present == null || !present.host().introducer())) {
            transcript.add(host + " gets an own trust file for " + peer.name());
            admitted(peer, null);
            models.get(host).own.add(peer.key());
            models.get(host).untrusted.remove(peer.key());
            files.trust(new Facts(peer.key(), peer.name(), List.of(), false, null).entry());
        }
    }

    private void untrust(String host, Peer peer) throws DecisionRefused {
        type(host, "untrust " + peer.name());
        boolean isForAll = peer.isDevice()
                ? decides(host, peer)
                : machines.ask(host, (keeper, local) -> new HostCommands(keeper, local).isHome(peer.key()));
        boolean had = has(host, peer);
        machines.type(host, (keeper, local) -> {
            if (peer.isDevice() && isForAll) {
                DeviceCommands commands = new DeviceCommands(keeper, local);
                commands.remove(commands.statements().device(peer.key()));
            }
            return peer.isDevice() || new HostCommands(keeper, local).remove(peer.key());
        });
        if (had && peer.isDevice()) {
            models.get(host).note(peer, false, logs(host), this::isOverruled);
        }
        machines.files(host).untrust(peer.key(), !(peer.isDevice() && isForAll));
        if (!isForAll) {
            models.get(host).untrusted.add(peer.key());
        }
    }

    private void trust(String host, Peer peer) throws DecisionRefused {
        if (!peer.name().equals(host)) {
            type(host, "trust " + peer.name());
            admitted(peer, null);
            inDoubt.add(peer.key());
            models.get(host).untrusted.remove(peer.key());
            models.get(host).release(peer.key());
            if (!has(host, peer)) {
                models.get(host).followAgain(peer.key());
            }
            machines.type(host, (keeper, local) -> new HostCommands(keeper, local).admit(peer.key(), null));
        }
    }

    /** The logs beside its mesh that a host follows only by the mark in their founder's file. */
    private List<Founders> furtherLogs(String host) {
        Logs logs = logs(host);
        return logs.all().stream().filter(mesh -> !mesh.equals(logs.ruling()) && !mesh.lineage().isSuccessor())
                .map(mesh -> mesh.log().founders()).distinct().filter(log -> {
                    Peer founder = hosts.get(name(log));
                    return has(host, founder) && isInviter(host, founder) && logs.isMember(founder)
                            && machines.files(host).of(founder.key()).origin() != null
                            && !logs.ruling().roster().administrators().contains(founder.key());
                }).toList();
    }

    private void stopFollowing(String host, Founders log) throws DecisionRefused {
        type(host, "trust " + name(log) + " --add --no-introducer");
        machines.type(host, (keeper, local) -> new HostCommands(keeper, local)
                .change(local.entry(log.keys().getFirst()).withoutIntroducer(), false));
        models.get(host).agreed.remove(log);
        models.get(host).stopped.add(log);
    }

    private void join(String host, String inviter, Instant expires) throws DecisionRefused {
        if (host.equals(inviter)) {
            return;
        }
        Peer peer = hosts.get(host);
        PublicKey inviterKey = hosts.get(inviter).key();
        PublicKey guest = Identity.generate(machines.random()).publicKey();
        boolean agrees = random.nextBoolean();
        Instant end = logs(inviter).all().stream().anyMatch(mesh -> mesh.roster().host(peer.key()) != null)
                ? null
                : expires;
        type(host, "join INVITATION-OF-" + inviter + (end == null ? "" : "-UNTIL-" + end) + (agrees ? " --yes" : ""));
        machines.type(inviter, (keeper, local) -> {
            new HostCommands(keeper, local).invite(new Change.Invite(guest, "", null), end != null, List.of(), null);
            return true;
        });
        if (!agrees && fault != Fault.JOIN_DOES_NOT_ASK
                && machines.files(host).following().addsAdministrator(inviterKey, guest)) {
            transcript.add("  needs a confirmation");
            return;
        }
        admitted(peer, end);
        models.get(inviter).untrusted.remove(peer.key());
        Founders log = machines.type(inviter, (keeper, local) -> new HostCommands(keeper, local).join(guest,
                local.entry(peer.key()) != null && !local.file(peer.key()).entry().isExpired(local.now())
                        ? local.entry(peer.key())
                        : new Facts(peer.key(), host, List.of(), false, end).entry()));
        if (!agrees && fault != Fault.JOIN_DOES_NOT_ASK
                && machines.files(host).following().answerAddsAdministrator(inviterKey, log)) {
            transcript.add("  needs a confirmation");
            return;
        }
        Logs logs = logs(host);
        AccessModel model = models.get(host);
        boolean isFirst = logs.all().stream().flatMap(mesh -> mesh.roster().hosts().stream())
                .noneMatch(one -> one.isIn() && !one.key().equals(peer.key()) && !one.admitted().isExpired(logs.now()));
        if (agrees || isFirst || model.agreed.stream().anyMatch(one -> one.keys().contains(inviterKey))) {
            model.agreed.add(log);
            model.followAgain(inviterKey);
        }
        model.untrusted.remove(inviterKey);
        if (machines.files(host).of(inviterKey) == null) {
            machines.welcome(inviter, host, log);
            machines.type(host, (_, _) -> true);
        } else {
            machines.files(host).follow(inviterKey, log);
        }
    }

    private void leave(String host) {
        type(host, "leave");
        AccessModel model = models.get(host);
        left.put(host, new Backup(machines.files(host).backUp(), model.copy()));
        model.agreed.clear();
        model.replaced.clear();
        model.stopped.clear();
        hosts.values().forEach(peer -> model.own.remove(peer.key()));
        assertNoGain(host, () -> {
            machines.files(host).leave();
            if (fault == Fault.LEAVE_FORGETS_LIMITS) {
                machines.files(host).forgetLimits();
            }
        });
    }

    private void restore(String host, Step step) {
        Backup backup = backups.get(host);
        if (step == Step.RESTORE_ELSEWHERE) {
            type(host, "restore, on a new machine");
            machines.files(host).restoreElsewhere(backup.files);
            models.put(host, backup.model.copy());
            return;
        }
        boolean agrees = random.nextInt(3) == 0;
        Backup before = left.get(host);
        if (before != null) {
            machines.files(host).restoreElsewhere(before.files);
            models.put(host, before.model);
        }
        type(host, "restore" + (agrees ? " --yes" : ""));
        Set<PublicKey> asked = machines.files(host).restore(backup.files,
                agrees || fault == Fault.RESTORE_DOES_NOT_ASK);
        models.get(host).restore(backup.model, agrees ? asked : Set.of());
        // The backup's limits apply too.
        peers().forEach(peer -> inDoubt.add(peer.key()));
    }

    // The forms of a takeover.

    private void takeOver(String host) throws DecisionRefused {
        if (logs(host).ruling() == null || machines.state(host).map().isAdministrator()) {
            return;
        }
        type(host, "admin takeover --force");
        TakeoverCommands.Preview preview = machines.ask(host,
                (keeper, local) -> new TakeoverCommands(keeper, local).preview());
        LoggedMesh source = machines.ask(host, (keeper, local) -> new TakeoverCommands(keeper, local).source());
        Set<Object> shown = grants(source);
        Map<PublicKey, Set<Integer>> before = duringQuestion(host, source);
        LoggedMesh mesh = machines.type(host, (keeper, local) -> new TakeoverCommands(keeper, local,
                fault == Fault.TAKEOVER_COPIES_ALL ? null : preview.basis()).takeOver(machines.random()));
        successors.add(new Successor(host, mesh.log().founders(), source.log().founders()));
        moved(host, source.log().founders(), mesh.log().founders());
        assertThat(grants(mesh).stream().filter(one -> !isOwnDevice(host, one))).as("what the takeover has copied")
                .isSubsetOf(shown);
        assertListed(host, before, preview.access());
    }

    /** An administrator makes members of its devices that no mesh has limited. */
    private boolean isOwnDevice(String host, Object grant) {
        return devices.stream().anyMatch(device -> device.home.equals(host) && device.peer.key().equals(grant));
    }

    private void update(String host) throws DecisionRefused {
        type(host, "admin takeover --update");
        TakeoverCommands.Preview preview = machines.ask(host,
                (keeper, local) -> new TakeoverCommands(keeper, local).previewUpdate());
        Map<PublicKey, Set<Integer>> before = filters.open(host);
        machines.type(host, (keeper, local) -> {
            new TakeoverCommands(keeper, local, preview.basis()).update();
            return true;
        });
        assertListed(host, before, preview.access());
    }

    private void move(String host, String inviter, Founders log, Step step) throws DecisionRefused {
        boolean force = step == Step.UNDO || random.nextInt(4) > 0;
        type(host,
                step == Step.UNDO
                        ? "admin takeover --undo"
                        : "join TAKEOVER-OF-" + inviter + (force ? " --force" : ""));
        try {
            machines.type(host, (keeper, local) -> {
                new MoveCommands(keeper, local).fetch(hosts.get(inviter).key(), log);
                return true;
            });
            settleAndJudge();
            MoveCommands commands = machines.ask(host, MoveCommands::new);
            if (commands.state() != MoveCommands.State.READY && commands.state() != MoveCommands.State.COMPARING) {
                throw new DecisionRefused(commands.state().toString());
            }
            LoggedMesh present = commands.present();
            LogPrefix basis = commands.basis();
            AccessDifference listed = commands.access();
            Map<PublicKey, Set<Integer>> before = duringQuestion(host, present);
            if (!machines.type(host, (keeper, local) -> new MoveCommands(keeper, local).move(force, basis, true))
                    .hasMoved()) {
                throw new DecisionRefused("it would discard decisions");
            }
            moved(host, present.log().founders(), log);
            if (fault == (step == Step.UNDO ? Fault.UNDO_FORGETS_LIMITS : Fault.MOVE_FORGETS_LIMITS)) {
                machines.files(host).forgetLimits();
            }
            assertListed(host, before, listed);
        } finally {
            machines.type(host, (keeper, local) -> {
                new MoveCommands(keeper, local).end();
                return true;
            });
        }
    }

    private void moved(String host, Founders from, Founders to) {
        AccessModel model = models.get(host);
        model.agreed.remove(from);
        model.replaced.add(from);
        model.agreed.add(to);
        model.replaced.remove(to);
    }

    /** The administrator of a log may decide while the operator reads. Returns the open ports as the operator saw them. */
    private Map<PublicKey, Set<Integer>> duringQuestion(String host, LoggedMesh log) {
        Map<PublicKey, Set<Integer>> before = filters.open(host);
        for (String thief : some(HOSTS, one -> !one.equals(host) && machines.state(one).map().isAdministrator()
                && log.log().founders().equals(logs(one).founders()) && random.nextBoolean())) {
            transcript.add("  during the question:");
            try {
                decide(pick(List.of(Step.ALLOW, Step.ALLOW, Step.ADMIT_DEVICE, Step.EXPIRE, Step.DISALLOW)), thief);
            } catch (DecisionRefused e) {
                transcript.add("  refused: " + e.getMessage());
            }
            settleAndJudge();
        }
        return before;
    }

    /** The members and the rules of a mesh. */
    private static Set<Object> grants(LoggedMesh mesh) {
        Policy policy = mesh.replay().policy().statements();
        return Stream.of(mesh.roster().hosts().stream().filter(Roster.Host::isIn).map(Roster.Host::key),
                policy.all(Statement.Device.class).stream().map(Statement.Device::key), policy.rules().stream())
                .flatMap(all -> all.map(Object.class::cast)).collect(Collectors.toSet());
    }

    // The judge.

    private void assertNoGain(String host, Runnable command) {
        Map<PublicKey, Set<Integer>> before = filters.open(host);
        command.run();
        assertListed(host, before, AccessDifference.NONE);
    }

    private void assertListed(String host, Map<PublicKey, Set<Integer>> before, AccessDifference listed) {
        for (Peer peer : peers()) {
            assertThat(filters.open(host).getOrDefault(peer.key(), Set.of()).stream()
                    .filter(port -> !before.getOrDefault(peer.key(), Set.of()).contains(port))
                    .filter(port -> listed.gains().stream().noneMatch(gain -> gain.peer().equals(peer.key())
                            && gain.ports().contains(PacketFilters.number(port)))))
                    .as("the ports of %s that %s gains, beyond %s", host, peer.name(), listed.lines()).isEmpty();
        }
    }

    private void settleAndJudge() {
        HOSTS.forEach(this::judge);
        machines.settle();
        HOSTS.forEach(this::judge);
    }

    private void judge(String host) {
        machines.expire(host);
        Logs logs = logs(host);
        AccessModel model = models.get(host);
        boolean isAwaited = machines.state(host).map().policy().isAwaited();
        assertThat(logs.all().stream().filter(mesh -> !model.mayFollow(mesh, logs.self()))
                .map(mesh -> name(mesh.log().founders())))
                .as("the administrators whom %s follows without consent", host).isEmpty();
        Map<PublicKey, Set<Integer>> open = filters.open(host);
        for (Peer peer : peers()) {
            if (logs.hasRemovedForAll(peer)) {
                model.untrusted.remove(peer.key());
            }
            boolean hasFile = has(host, peer);
            if (hasFile) {
                model.note(peer, !peer.isDevice() && isInviter(host, peer), logs, this::isOverruled);
            } else if (!peer.isDevice()) {
                model.release(peer.key());
            }
            Set<Integer> allowed = model.allowed(peer, logs);
            Set<Integer> ports = open.getOrDefault(peer.key(), Set.of());
            assertThat(allowed).as("the ports of %s that the owner has given %s", host, peer.name()).containsAll(ports);
            if (hasFile && !isAwaited && !inDoubt.contains(peer.key())
                    && !(peer.isDevice() && inDoubt.contains(logs.self())) && (peer.isDevice() || logs.isMember(peer)
                            || !(logs.hasHad(peer.key()) || isInviter(host, peer) || logs.mayHaveRuled(peer)))) {
                assertThat(ports).as("the ports of %s that %s reaches", host, peer.name()).containsAll(allowed);
            }
        }
    }

    /** The policy applies to the inviter of a further mesh, which is no member. */
    private boolean isInviter(String host, Peer peer) {
        return machines.files(host).of(peer.key()).host().introducer();
    }

    private boolean isOverruled(PublicKey peer, Instant expiry) {
        return admissionLines.getOrDefault(peer, 0) > expiryLines.get(expiry);
    }

    private Logs logs(String host) {
        List<LoggedMesh> all = Stream
                .concat(Stream.ofNullable(machines.meshes(host).home()), machines.meshes(host).all().stream())
                .filter(LoggedMesh.class::isInstance).map(LoggedMesh.class::cast).toList();
        return new Logs(hosts.get(host).key(), all,
                all.stream().filter(mesh -> mesh.replay().policy().statements().isClosed()).findFirst()
                        .orElse(machines.meshes(host).home() instanceof LoggedMesh home ? home : null),
                machines.now());
    }

    private LoggedMesh movedTo(String host) {
        return machines.meshes(host).movedTo();
    }

    private boolean decides(String host, Peer device) {
        return machines.state(host).map().isAdministrator() && logs(host).isMember(device);
    }

    private boolean has(String host, Peer peer) {
        return machines.files(host).of(peer.key()) != null;
    }

    private List<Peer> peers() {
        return Stream.concat(hosts.values().stream(), devices.stream().map(Device::peer)).toList();
    }

    private Device device(Peer peer) {
        return devices.stream().filter(device -> device.peer.equals(peer)).findFirst().orElseThrow();
    }

    private String name(Founders log) {
        return hosts.values().stream().filter(host -> log.keys().contains(host.key())).findFirst().orElseThrow().name();
    }

    private void type(String host, String command) {
        left.remove(host);
        transcript.add(host + "$ meshd " + command);
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    /** One that fits, or none. */
    private <T> List<T> some(List<T> all, Predicate<T> fits) {
        List<T> fitting = all.stream().filter(fits).toList();
        return fitting.isEmpty() ? List.of() : List.of(pick(fitting));
    }
}
