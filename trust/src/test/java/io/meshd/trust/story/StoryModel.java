package io.meshd.trust.story;

import static io.meshd.trust.story.ModelMesh.Standing.IN;
import static io.meshd.trust.story.ModelMesh.Standing.OUT;

import io.meshd.trust.story.ModelMesh.Act;
import io.meshd.trust.story.ModelMesh.Decided;
import io.meshd.trust.story.ModelMesh.Fact;
import io.meshd.trust.story.Step.Answer;
import io.meshd.trust.story.Step.Kind;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The second half of the model: what steps decide (rules 2, 7 and 8), and who gets the decisions (rule 4). */
final class StoryModel {
    final List<Decided> decided = new ArrayList<>();
    final ModelHost[] hosts;
    final Map<List<Integer>, ModelHost> backups = new HashMap<>();
    final BitSet stopped = new BitSet();
    /** The hosts with an earlier version. They are sure to hear only their inviter. */
    final BitSet earlier = new BitSet();
    final int[] clocks = new int[Step.NAMES.size()];
    int partition;
    int thief = -1;
    private final Map<BitSet, ModelMesh> meshes = new HashMap<>();

    StoryModel(int size) {
        hosts = Stream.generate(() -> new ModelHost(0)).limit(size).toArray(ModelHost[]::new);
        hosts[0].inviter = 0;
        admit(new Step(Kind.JOIN, 0, 0, 0), _ -> Set.of(0));
    }

    ModelMesh mesh(BitSet known) {
        return meshes.computeIfAbsent((BitSet) known.clone(),
                _ -> new ModelMesh(known.stream().mapToObj(decided::get).toList()));
    }

    private Decided draft(Step step, Act act, Map<Fact, Set<Integer>> facts) {
        ModelHost at = hosts[step.host()];
        return new Decided(decided.size(), act, step.host(), step.subject(), mesh(at.sure).changes.size(),
                (BitSet) at.sure.clone(), (BitSet) at.early.clone(), step, facts);
    }

    private Answer decide(Step step, Act act, Map<Fact, Set<Integer>> facts) {
        decided.add(draft(step, act, facts));
        hosts[step.host()].sure.set(decided.size() - 1);
        hosts[step.host()].maybe.set(decided.size() - 1);
        return Answer.FOR_MESH;
    }

    private Answer admit(Step step, Function<Fact, Set<Integer>> values) {
        return decide(step, Act.ADMIT, Stream.of(Fact.values()).collect(Collectors.toMap(fact -> fact, values)));
    }

    /** Follows a step that {@link ModelScope} allows, and returns what it must answer. */
    Answer play(Step step) {
        ModelHost at = hosts[step.host()];
        ModelMesh mesh = mesh(at.sure);
        int subject = step.subject();
        boolean decides = mesh.administrators.contains(step.host());
        boolean isOneOfSeveral = decides && mesh.administrators.size() > 1;
        boolean mayPromote = decides && mesh.standing(subject) == IN;
        Set<Integer> number = Set.of(step.number());
        Answer answer = switch (step.kind()) {
            case JOIN -> join(step, at, mesh, decides);
            case UNTRUST, DELETE_FILE -> untrust(step, at, mesh, decides);
            case TRUST -> trust(step, at, mesh, decides);
            case CONFIRM -> decides ? trust(step, at, mesh, true) : Answer.REFUSED;
            case RENAME -> decides ? decide(step, Act.CHANGE, Map.of(Fact.NAME, number)) : Answer.ONLY_HERE;
            case RENAME_TO_TAKEN -> Answer.REFUSED;
            case APPROVE -> decides ? decide(step, Act.CHANGE, Map.of(Fact.GRANT, number)) : Answer.ONLY_HERE;
            case EXPIRE -> decide(step, Act.CHANGE, Map.of(Fact.EXPIRY, number));
            case ALLOW -> decides ? decide(step, Act.ALLOW, Map.of()) : Answer.REFUSED;
            case DISALLOW -> decides ? decide(step, Act.DISALLOW, Map.of()) : Answer.REFUSED;
            case INVITE_MANY -> decides ? decide(step, Act.INVITE, Map.of()) : Answer.REFUSED;
            case JOIN_MANY -> decides && admitsToFleet(step, mesh) ? joinFleet(step, at, mesh) : Answer.REFUSED;
            case CANCEL_MANY, REMOVE_MANY -> decides ? cancelFleet(step, mesh) : Answer.REFUSED;
            case ADMIN_ADD -> mayPromote ? decide(step, Act.ADD, Map.of(Fact.EXPIRY, Set.of(0))) : Answer.REFUSED;
            case ADMIN_REMOVE -> isOneOfSeveral ? decide(step, Act.END, Map.of()) : Answer.REFUSED;
            case NEW_RECOVERY -> isOneOfSeveral ? decide(step, Act.NEW_LINE, Map.of()) : Answer.REFUSED;
            case WITHDRAW -> decides ? decide(step, Act.WITHDRAW, Map.of()) : Answer.REFUSED;
            case RENEW -> isOneOfSeveral && !step.has(Step.RECOVERY) ? Answer.REFUSED : renew(step, at, decides);
            default -> Answer.NONE;
        };
        switch (step.kind()) {
            case INVITE -> at.invitations.put(subject, draft(step, Act.ADMIT, Map.of()));
            case CANCEL -> at.invitations.remove(subject);
            case WITHDRAW -> accused(step, mesh).forEach(at.untrusted::remove);
            case RENAME -> at.names.compute(subject, (_, _) -> decides ? null : step.number());
            case LEAVE -> hosts[step.host()] = new ModelHost(at.key);
            case PARTITION -> partition = step.number();
            case STOP, START -> stopped.flip(step.host());
            case BACKUP -> backups.put(List.of(step.host(), step.number()), at.copy());
            case RESTORE -> hosts[step.host()] = backups.get(List.of(step.host(), step.number())).copy();
            case CLOCK -> clocks[step.host()] = step.number();
            case THEFT -> thief = step.host();
            case INSTALL_EARLIER, UPGRADE -> earlier.flip(step.host());
            default -> {}
        }
        spread(false);
        spread(true);
        Stream.of(hosts).filter(_ -> thief < 0).forEach(host -> host.early.or(host.sure));
        // A vote that has become a removal is no local word any more.
        decided.stream().filter(vote -> vote.act() == Act.THEFT && hosts[vote.author()].sure.get(vote.id())
                && mesh(hosts[vote.author()].sure).last(Act.THEFT, vote.subject()) == vote.round())
                .forEach(vote -> hosts[vote.author()].untrusted.values()
                        .removeIf(word -> word.subject() == vote.subject() && word.round() <= vote.round()));
        return stopped.get(step.host()) || step.kind() == Kind.DELETE_FILE ? Answer.NONE : answer;
    }

    /** The administrators that a waiting vote of the step's host calls stolen. */
    private static List<Integer> accused(Step step, ModelMesh mesh) {
        return mesh.pending.stream().filter(vote -> vote.author() == step.host() && vote.act() == Act.THEFT)
                .map(Decided::subject).toList();
    }

    /** The admission that a reusable invitation asks for, with what its author knew; null if it is void. */
    static Decided invited(Step join, ModelMesh mesh) {
        return mesh.ofFleet(Kind.INVITE_MANY, join).map(made -> new Decided(made.id(), Act.ADMIT, made.author(),
                join.subject(), made.round(), made.saw(), made.early(), join, Map.of())).findAny().orElse(null);
    }

    /** Only the keys that were in office when the invitation was made answer for it. */
    boolean admitsToFleet(Step step, ModelMesh mesh) {
        Decided invited = invited(step, mesh);
        return mesh.invitation(step) == IN && mesh.knewRemovals(invited) && mesh.users(step).count() < step.uses()
                && !mesh.isCancelled(step)
                && mesh(invited.saw()).administrators.contains(step.host())
                && mesh(invited.saw()).key(step.host()) == hosts[step.host()].key;
    }

    private Answer joinFleet(Step step, ModelHost at, ModelMesh mesh) {
        decide(new Step(Kind.ALLOW, step.host(), step.subject(), Step.GROUP), Act.ALLOW, Map.of());
        return welcome(step, at, mesh, true, 0);
    }

    private Answer cancelFleet(Step step, ModelMesh mesh) {
        decide(step, Act.CANCEL, Map.of());
        mesh.users(step)
                .filter(host -> step.kind() == Kind.REMOVE_MANY && mesh.standing(host) != OUT
                        && !mesh.administrators.contains(host))
                .forEach(host -> decide(new Step(Kind.UNTRUST, step.host(), host, 0), Act.REMOVE, Map.of()));
        return Answer.FOR_MESH;
    }

    private Answer join(Step step, ModelHost at, ModelMesh mesh, boolean decides) {
        Decided invited = at.invitations.remove(step.subject());
        if (invited == null || !mesh.knewRemovals(invited)) {
            return Answer.REFUSED;
        }
        return welcome(step, at, mesh, decides, invited.step().number());
    }

    private Answer welcome(Step step, ModelHost at, ModelMesh mesh, boolean decides, int expiry) {
        int subject = step.subject();
        at.names.remove(subject);
        hosts[subject].names.remove(step.host());
        hosts[subject].inviter = step.host();
        if (!decides) {
            at.own.set(subject);
            return Answer.ONLY_HERE;
        }
        if (mesh.standing(subject) != IN) {
            admit(step, fact -> Set.of(fact == Fact.EXPIRY ? expiry : 0));
        }
        // The newcomer may pass decisions on before it drops its former peers.
        hosts[subject].maybe.or(at.maybe);
        spread(false);
        hosts[subject].sure.or(at.sure);
        return Answer.FOR_MESH;
    }

    private Answer untrust(Step step, ModelHost at, ModelMesh mesh, boolean decides) {
        boolean isAdministrator = mesh.administrators.contains(step.subject());
        at.own.clear(step.subject());
        at.names.remove(step.subject());
        if (decides && !isAdministrator && mesh.standing(step.subject()) != OUT) {
            return decide(step, Act.REMOVE, Map.of());
        }
        at.untrusted.putIfAbsent(step.subject(), draft(step, Act.REMOVE, Map.of()));
        if (!decides || !isAdministrator || stopped.get(step.host()) || step.kind() == Kind.DELETE_FILE) {
            return Answer.ONLY_HERE;
        }
        step.kept().forEach(one -> admit(new Step(Kind.TRUST, step.host(), one, 0), fact -> mesh.values(one, fact)));
        return decide(step, Act.THEFT, Map.of());
    }

    private Answer trust(Step step, ModelHost at, ModelMesh mesh, boolean decides) {
        at.untrusted.remove(step.subject());
        if (mesh.standing(step.subject()) != IN) {
            at.own.set(step.subject(), !decides);
            return decides ? admit(step, fact -> renewed(step, fact, mesh)) : Answer.ONLY_HERE;
        }
        return accused(step, mesh).contains(step.subject()) ? decide(step, Act.WITHDRAW, Map.of()) : Answer.ONLY_HERE;
    }

    /** A host that is trusted again gets its former facts, except an expiry that has passed. A confirmed one keeps that. */
    private Set<Integer> renewed(Step step, Fact fact, ModelMesh mesh) {
        return mesh.values(step.subject(), fact).stream()
                .map(one -> fact == Fact.EXPIRY && step.kind() == Kind.TRUST && one <= clocks[step.host()] ? 0 : one)
                .collect(Collectors.toSet());
    }

    /** The host tells its peers before it takes the new key. */
    private Answer renew(Step step, ModelHost at, boolean decides) {
        decide(step, Act.RENEW, Map.of());
        if (decides) {
            decide(step, Act.NEW_KEY, Map.of());
        }
        IntStream.range(0, hosts.length).filter(peer -> isLinked(step.host(), peer, true))
                .forEach(peer -> hosts[peer].sure.or(at.sure));
        at.invitations.clear();
        at.key++;
        return Answer.NONE;
    }

    /** The meshes that a host may see. It may ignore what an administrator decided after it was untrusted there. */
    List<ModelMesh> views(int host) {
        ModelHost at = hosts[host];
        BitSet heeded = (BitSet) at.sure.clone();
        decided.stream().filter(one -> one.act().compareTo(Act.RENEW) < 0 && at.untrusted.containsKey(one.author())
                && !at.untrusted.get(one.author()).saw().get(one.id())).forEach(one -> heeded.clear(one.id()));
        List<ModelMesh> views = new ArrayList<>(List.of(mesh(at.sure), mesh(heeded)));
        // An accused administrator may be heard before the votes against it.
        decided.stream().filter(one -> one.act() == Act.THEFT).forEach(vote -> views.add(mesh(heardFrom(vote, at))));
        BitSet some = (BitSet) at.sure.clone();
        for (int id : at.maybe.stream().filter(one -> !at.sure.get(one)).toArray()) {
            some.set(id);
            heeded.set(id);
            views.addAll(List.of(mesh(some), mesh(heeded)));
        }
        return views;
    }

    private BitSet heardFrom(Decided vote, ModelHost at) {
        return at.maybe.stream()
                .filter(id -> at.sure.get(id) || (hosts[vote.subject()].sure.get(id) && id != vote.id()
                        && !decided.get(id).saw().get(vote.id())))
                .collect(BitSet::new, BitSet::set, BitSet::or);
    }

    /** Whether a host must, or else may, accept a peer that stands at least so well. */
    boolean accepts(int host, int peer, ModelMesh.Standing least, boolean must) {
        Predicate<Integer> lasts = year -> year == 0 || year > clocks[host];
        Predicate<ModelMesh> admits = mesh -> mesh.standing(peer).compareTo(least) <= 0
                && !(must && hosts[host].untrusted.keySet().containsAll(mesh.administrators))
                && (mesh.administrators.contains(peer) || holds(must, mesh.values(peer, Fact.EXPIRY).stream(), lasts));
        Decided word = hosts[host].untrusted.get(peer);
        return holds(must, views(host).stream(),
                admits.and(mesh -> word == null || (!must && mesh.last(Act.THEFT, peer) >= word.round())));
    }

    private static <T> boolean holds(boolean must, Stream<T> outcomes, Predicate<T> condition) {
        return must ? outcomes.allMatch(condition) : outcomes.anyMatch(condition);
    }

    boolean isConnected(int one, int other) {
        return one != other && !stopped.get(one) && !stopped.get(other)
                && (partition >> one & 1) == (partition >> other & 1);
    }

    boolean isLinked(int one, int other, boolean must) {
        return isConnected(one, other) && talks(one, other, must) && talks(other, one, must);
    }

    private boolean talks(int host, int peer, boolean must) {
        return (!must && hosts[host].own.get(peer)) || (accepts(host, peer, ModelMesh.Standing.ON_HOLD, must)
                && (!must || views(host).stream().allMatch(mesh -> mesh.key(peer) == hosts[peer].key)));
    }

    /** Decisions may pass each link that exists for a moment, and must pass those that last. */
    private void spread(boolean must) {
        for (int from = 0; from < hosts.length; from++) {
            for (int to = 0; to < hosts.length; to++) {
                BitSet told = must ? hosts[from].sure : hosts[from].maybe;
                BitSet known = must ? hosts[to].sure : hosts[to].maybe;
                boolean isHeard = hosts[to].inviter == from || !(earlier.get(from) || earlier.get(to));
                if (isHeard && !told.stream().allMatch(known::get) && isLinked(from, to, must)) {
                    known.or(told);
                    hosts[to].maybe.or(told);
                    spread(must);
                }
            }
        }
    }
}
