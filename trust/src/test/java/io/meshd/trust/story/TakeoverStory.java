package io.meshd.trust.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.AuthorizedKey;
import io.meshd.trust.Meshes;
import io.meshd.trust.MoveCommands;
import io.meshd.trust.TakeoverCommands;
import io.meshd.trust.TrustFile;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Roster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;

/**
 * Continues a random story: the administrators are lost, and a member takes over. The others move in any order, some
 * days later, and a former administrator may come back. Each host is judged by what it had before.
 */
final class TakeoverStory {
    private static final List<Step.Kind> DECISIONS = List.of(Step.Kind.UNTRUST, Step.Kind.TRUST, Step.Kind.ALLOW,
            Step.Kind.ALLOW, Step.Kind.DISALLOW, Step.Kind.DISALLOW, Step.Kind.EXPIRE, Step.Kind.APPROVE,
            Step.Kind.RENAME);
    private static final int EVENTS = 20;

    /** What has happened in a story, so that a test can tell that the stories reach each case. */
    enum Turn {
        ONLY_ADMINISTRATOR_LOST,
        SEVERAL_LOST,
        MOVED,
        REFUSED,
        KILLED,
        RETURNED
    }

    /** Something that a host grants a peer: trust with its options, or one of the {@link Step#STATEMENTS}. */
    private record Granted(int peer, String what) {}

    private final long seed;
    private final boolean isCareless;
    private final RandomGenerator random;
    private final Story story;
    private final SimulatedHosts hosts;
    private final StoryNetwork network;
    private final List<String> transcript = new ArrayList<>();
    private final Set<Turn> turns = EnumSet.noneOf(Turn.class);
    private final List<StoryMachine> moved = new ArrayList<>();
    /** The hosts that the takeover or the new administrator has removed, and what the latter has closed. */
    private final Set<Integer> removed = new HashSet<>();
    private final Set<Granted> closed = new HashSet<>();
    private StoryMachine successor;
    private Founders log;

    /** Careless hosts move whatever the successor lacks. */
    TakeoverStory(long seed, boolean isCareless) {
        this.seed = seed;
        this.isCareless = isCareless;
        this.random = new SplittableRandom(seed);
        this.story = StoryGenerator.story(seed, 8, switch (Math.floorMod(seed, 3)) {
            case 0 -> Set.of(Step.Kind.OPEN_END);
            case 1 -> Set.of(Step.Kind.OPEN_END, Step.Kind.ADMIN_ADD);
            // So that many members are left.
            default -> Set.of(Step.Kind.OPEN_END, Step.Kind.ADMIN_ADD, Step.Kind.UNTRUST, Step.Kind.DELETE_FILE);
        });
        this.hosts = new SimulatedHosts(story);
        this.network = hosts.network;
    }

    Set<Turn> play() {
        try {
            assertThat(story.play(hosts)).isEmpty();
            tell();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    "%s%n  then:%n  %s%n=> %s%nrepeat it with: ./test trust RandomStoriesTest -Dmeshd.seed=%d"
                            .formatted(story, String.join("\n  ", transcript), e, Math.abs(seed)),
                    e);
        }
        return turns;
    }

    private void tell() {
        network.hosts.forEach(host -> play(Step.Kind.CLOCK, host, host.number, 0));
        List<StoryMachine> all = network.hosts.stream().filter(host -> home(host) != null).toList();
        List<StoryMachine> candidates = all.stream().filter(host -> isMember(home(host), host)
                && !home(host).roster().administrators().contains(host.key())).toList();
        if (candidates.isEmpty()) {
            return;
        }
        successor = pick(candidates);
        LoggedMesh former = home(successor);
        List<StoryMachine> lost = network.hosts.stream()
                .filter(host -> !Collections.disjoint(host.keys, former.roster().administrators())).toList();
        List<StoryMachine> members = candidates.stream()
                .filter(host -> host != successor && home(host).log().id() == former.log().id()).toList();
        for (int left = random.nextInt(6); left > 0; left--) {
            play(Step.Kind.PARTITION, successor, 0, random.nextInt(1 << story.size()));
            decide(pick(lost));
        }
        lost.forEach(host -> play(Step.Kind.STOP, host, 0, 0));
        lost.forEach(host -> removed.add(host.number));
        turns.add(lost.size() == 1 ? Turn.ONLY_ADMINISTRATOR_LOST : Turn.SEVERAL_LOST);
        takeOver();
        play(Step.Kind.PARTITION, successor, 0, 0);
        for (int left = members.isEmpty() ? 0 : EVENTS; left > 0; left--) {
            happen(pick(members), pick(lost));
        }
        members.forEach(this::move);
    }

    private void happen(StoryMachine member, StoryMachine lost) {
        switch (random.nextInt(10)) {
            case 0, 1 -> move(member);
            case 2 -> play(Step.Kind.STOP, member, 0, 0);
            case 3 -> unchanged(() -> play(Step.Kind.START, member.runs ? member : successor, 0, 0));
            case 4 -> {
                transcript.add("days pass");
                network.hosts.forEach(host -> host.hoursAhead += 72);
            }
            case 5, 6 -> unchanged(() -> {
                turns.add(Turn.RETURNED);
                play(Step.Kind.START, lost, 0, 0);
                decide(lost);
                play(Step.Kind.STOP, lost, 0, 0);
            });
            case 7 -> {
                if (random.nextBoolean() && isMember(home(successor), member)) {
                    play(Step.Kind.UNTRUST, successor, member.number, 0);
                    removed.add(member.number);
                }
            }
            default -> {
                int statement = random.nextInt(Step.STATEMENTS.size());
                if (hosts.ruled(successor.number, statement).orElseThrow().contains(member.number)) {
                    play(Step.Kind.DISALLOW, successor, member.number, statement);
                    closed.add(new Granted(member.number, Step.STATEMENTS.get(statement)));
                }
            }
        }
    }

    private void decide(StoryMachine administrator) {
        Step.Kind kind = pick(DECISIONS);
        StoryMachine subject = pick(network.hosts);
        LoggedMesh mesh = home(administrator);
        if (mesh != null && subject != successor && mesh.roster().host(subject.key()) != null
                && Collections.disjoint(subject.keys, mesh.roster().administrators())) {
            play(kind, administrator, subject.number, switch (kind) {
                case ALLOW, DISALLOW -> random.nextInt(Step.STATEMENTS.size());
                case EXPIRE -> random.nextInt(3);
                case RENAME -> 1_000 + transcript.size();
                default -> 0;
            });
        }
    }

    private void takeOver() {
        Set<Granted> before = granted(successor);
        transcript.add(name(successor) + "$ meshd admin takeover");
        mayKill(successor);
        while (successor.daemon.keeper.meshes().takenOver() == null) {
            type(successor, (keeper, local) -> new TakeoverCommands(keeper, local).takeOver(random));
        }
        log = home(successor).log().founders();
        judge(successor, before);
    }

    private void move(StoryMachine host) {
        if (!host.runs) {
            play(Step.Kind.START, host, 0, 0);
        }
        if (moved.contains(host) || !isMember(home(successor), host) || host.disk.untrusted.contains(successor.key())
                || !successor.trusted.containsKey(host.key())) {
            return;
        }
        transcript.add(name(host) + "$ meshd join TAKEOVER");
        assertThat(fetch(host)).isEqualTo(MoveCommands.State.READY);
        if (!isCareless && home(host).roster().is(successor.key(), Roster.State.REMOVED)) {
            assertThat(commit(host)).as("a move to a host that was removed").isEqualTo(false);
            play(Step.Kind.START, host, 0, 0);
            return;
        }
        Set<Granted> before = granted(host);
        List<String> missed = type(host, (keeper, local) -> new MoveCommands(keeper, local).missed());
        if (!isCareless && !missed.isEmpty()) {
            turns.add(Turn.REFUSED);
            transcript.add("refused: " + missed + "; " + name(successor) + "$ meshd admin takeover --update");
            assertThat(commit(host)).isEqualTo(false);
            assertThat(granted(host)).as("after a refusal").isEqualTo(before);
            type(successor, (keeper, local) -> {
                new TakeoverCommands(keeper, local).update();
                return true;
            });
            settle();
            // Only the operator's own distrust, or the removal of the host, can still be in the way.
            if (!isMember(home(successor), host) || ignoresAnAdministrator(host) || ignoresAnAdministrator(successor)) {
                play(Step.Kind.START, host, 0, 0);
                return;
            }
        }
        mayKill(host);
        while (fetch(host) != MoveCommands.State.MOVED) {
            assertThat(commit(host)).as("the move").isNotEqualTo(false);
        }
        turns.add(Turn.MOVED);
        judge(host, before);
        assertThat(host.sessions).containsKey(successor.key());
    }

    private boolean ignoresAnAdministrator(StoryMachine host) {
        return host.disk.memory.contains("\ndistrust ");
    }

    private MoveCommands.State fetch(StoryMachine host) {
        int writesLeft = host.disk.writesLeft;
        host.disk.writesLeft = -1;
        type(host, (keeper, local) -> {
            new MoveCommands(keeper, local).fetch(successor.key(), log);
            return true;
        });
        settle();
        MoveCommands.State state = type(host, (keeper, local) -> new MoveCommands(keeper, local).state());
        host.disk.writesLeft = writesLeft;
        return state;
    }

    private Boolean commit(StoryMachine host) {
        return type(host, (keeper, local) -> new MoveCommands(keeper, local).move(isCareless));
    }

    /** The host has all that it had, and nothing else, except for what the new administrator has ended. */
    private void judge(StoryMachine host, Set<Granted> before) {
        host.disk.writesLeft = -1;
        host.start();
        settle();
        moved.add(host);
        assertThat(home(host).roster().administrators()).containsExactly(successor.key());
        assertThat(granted(host)).as("%s after its move", name(host)).containsExactlyInAnyOrderElementsOf(
                before.stream().filter(one -> !removed.contains(one.peer) && !closed.contains(one)).toList());
    }

    private void unchanged(Runnable event) {
        List<StoryMachine> running = moved.stream().filter(host -> host.runs).toList();
        List<Set<Granted>> before = running.stream().map(this::granted).toList();
        event.run();
        assertThat(running.stream().map(this::granted)).as("the moved hosts").isEqualTo(before);
    }

    /** Leaves out the trust that the operator or another mesh gives, and the expiry that an administrator cannot have. */
    private Set<Granted> granted(StoryMachine host) {
        Set<Granted> all = new HashSet<>();
        Meshes meshes = host.daemon.keeper.meshes();
        for (TrustFile file : host.disk.list().files()) {
            if (file.origin() != null && meshes.all().stream().noneMatch(
                    other -> !other.equals(meshes.home()) && other.roster().is(file.host().key(), Roster.State.IN))) {
                AuthorizedKey.Member entry = file.host();
                network.hosts.stream().filter(peer -> peer.keys.contains(entry.key()))
                        .forEach(peer -> all.add(new Granted(peer.number,
                                "key %d as %s with %s at %s until %s".formatted(
                                        peer.keys.indexOf(entry.key()), entry.name().replaceFirst("-.*", ""),
                                        new TreeSet<>(entry.prefixes()), entry.seed(),
                                        peer == successor ? null : entry.expires()))));
            }
        }
        for (String statement : Step.STATEMENTS) {
            hosts.ruled(host.number, Step.STATEMENTS.indexOf(statement)).orElseThrow()
                    .forEach(peer -> all.add(new Granted(peer, statement)));
        }
        all.add(new Granted(-1, host.daemon.state.map().policy().policy().isClosed() ? "by rules" : "all ports"));
        return all;
    }

    private static LoggedMesh home(StoryMachine host) {
        return host.daemon != null && host.daemon.keeper.meshes().home() instanceof LoggedMesh mesh ? mesh : null;
    }

    private static boolean isMember(LoggedMesh mesh, StoryMachine host) {
        Roster.Host entry = mesh.roster().host(host.key());
        return entry != null && entry.isIn() && entry.key().equals(host.key());
    }

    private void mayKill(StoryMachine host) {
        host.disk.writesLeft = random.nextInt(3) == 0 ? random.nextInt(6) : -1;
    }

    /** Returns null if the daemon was killed before it had an answer. */
    private <T> T type(StoryMachine host, NamedMachines.Command<T> command) {
        AtomicReference<T> result = new AtomicReference<>();
        boolean survives = host.survives(() -> {
            try {
                result.set(command.run(host.daemon.keeper, host.daemon.look()));
            } catch (DecisionRefused e) {
                throw new IllegalStateException(e);
            }
            host.daemon.settle();
        });
        if (!survives) {
            transcript.add(name(host) + " is killed");
            turns.add(Turn.KILLED);
        }
        return result.get();
    }

    private void play(Step.Kind kind, StoryMachine host, int subject, int number) {
        Step step = new Step(kind, host.number, subject, number);
        transcript.add(step.toString());
        hosts.play(step);
        settle();
    }

    private void settle() {
        hosts.settle(() -> true);
    }

    private static String name(StoryMachine host) {
        return Step.NAMES.get(host.number);
    }

    private <T> T pick(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }
}
