package io.meshd.trust.story;

import static io.meshd.trust.story.ModelMesh.Standing.IN;
import static io.meshd.trust.story.ModelMesh.Standing.OUT;

import io.meshd.trust.story.ModelMesh.Act;
import io.meshd.trust.story.ModelMesh.Decided;
import io.meshd.trust.story.ModelMesh.Member;
import io.meshd.trust.story.Step.Answer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The second half of the model: what steps decide (rules 2, 7 and 8), and who gets the decisions (rule 4). */
final class StoryModel {
    final List<Decided> decided = new ArrayList<>();
    final ModelHost[] hosts;
    final Map<List<Integer>, ModelHost> backups = new HashMap<>();
    final BitSet stopped = new BitSet();
    final int[] clocks;
    int partition;
    int thief = -1;
    private final Map<BitSet, ModelMesh> meshes = new HashMap<>();

    StoryModel(int size) {
        hosts = Stream.generate(() -> new ModelHost(0)).limit(size).toArray(ModelHost[]::new);
        clocks = new int[size];
        hosts[0].inviter = 0;
        decide(new Step(Step.Kind.JOIN, 0, 0, 0), Act.ADMIT, 0, Set.of(Step.NAMES.getFirst()), Set.of(0));
    }

    ModelMesh mesh(BitSet known) {
        return meshes.computeIfAbsent((BitSet) known.clone(),
                _ -> new ModelMesh(known.stream().mapToObj(decided::get).toList()));
    }

    private Answer decide(Step step, Act act, int subject, Set<String> names, Set<Integer> expiries) {
        ModelHost at = hosts[step.host()];
        decided.add(new Decided(decided.size(), act, step.host(), subject, mesh(at.sure).carried.size(),
                (BitSet) at.sure.clone(), names, expiries, step.has(Step.RECOVERY),
                step.has(Step.SINCE) ? (BitSet) at.early.clone() : null));
        at.sure.set(decided.size() - 1);
        at.maybe.or(at.sure);
        return Answer.FOR_MESH;
    }

    private Answer decide(Step step, Act act) {
        return decide(step, act, step.subject(), Set.of(), act == Act.ADD ? Set.of(0) : Set.of());
    }

    private Answer admitAgain(Step step, int subject) {
        Member was = mesh(hosts[step.host()].sure).members.get(subject);
        return decide(step, Act.ADMIT, subject, was.names(), was.expiries());
    }

    /** Follows a step that {@link OpenCases} allows, and returns what it must answer. */
    Answer play(Step step) {
        ModelHost at = hosts[step.host()];
        ModelMesh mesh = mesh(at.sure);
        int subject = step.subject();
        boolean decides = mesh.administrators.contains(step.host());
        boolean isAlone = mesh.administrators.size() == 1;
        Answer answer = switch (step.kind()) {
            case JOIN -> join(step, at, mesh);
            case UNTRUST, DELETE_FILE -> untrust(step, at, mesh, decides);
            case TRUST -> trust(step, at, mesh, decides);
            case RENAME -> decides
                    ? decide(step, Act.RENAME, subject, Set.of(step.newName()), Set.of())
                    : Answer.ONLY_HERE;
            case APPROVE -> decides ? Answer.FOR_MESH : Answer.ONLY_HERE;
            case EXPIRE -> decide(step, Act.EXPIRE, subject, Set.of(), Set.of(step.number()));
            case ADMIN_ADD -> decides && mesh.standing(subject) == IN ? decide(step, Act.ADD) : Answer.REFUSED;
            case ADMIN_REMOVE -> decides && !isAlone ? decide(step, Act.END) : Answer.REFUSED;
            case NEW_RECOVERY -> decides && !isAlone ? decide(step, Act.NEW_LINE) : Answer.REFUSED;
            case WITHDRAW -> decides ? decide(step, Act.WITHDRAW) : Answer.REFUSED;
            case RENEW -> decides && !isAlone && !step.has(Step.RECOVERY) ? Answer.REFUSED : renew(step, decides);
            default -> Answer.NONE;
        };
        switch (step.kind()) {
            case INVITE -> at.invitations.put(subject,
                    new ModelHost.Invited((BitSet) at.sure.clone(), step.number(), decides));
            case WITHDRAW -> mesh.pending.stream()
                    .filter(vote -> vote.author() == step.host() && vote.act() == Act.THEFT)
                    .forEach(vote -> at.untrusted.remove(vote.subject()));
            case CANCEL -> at.invitations.remove(subject);
            case RENAME -> at.names.compute(subject, (_, _) -> decides ? null : step.newName());
            case LEAVE -> hosts[step.host()] = new ModelHost(at.key);
            case PARTITION -> partition = step.number();
            case STOP -> stopped.set(step.host());
            case BACKUP -> backups.put(List.of(step.host(), step.number()), at.copy());
            case RESTORE -> hosts[step.host()] = backups.get(List.of(step.host(), step.number())).copy();
            case CLOCK -> clocks[step.host()] = step.number();
            case THEFT -> thief = step.host();
            case INSTALL_EARLIER, UPGRADE -> at.version = step.number();
            case START -> stopped.clear(step.host());
            default -> {}
        }
        spread();
        // A vote that has become a removal is no local word any more.
        decided.stream().filter(vote -> vote.act() == Act.THEFT && hosts[vote.author()].sure.get(vote.id())
                && mesh(hosts[vote.author()].sure).last(Act.THEFT, vote.subject()) == vote.round())
                .forEach(vote -> hosts[vote.author()].untrusted.computeIfPresent(vote.subject(),
                        (_, had) -> mesh(had).carried.size() <= vote.round() ? null : had));
        return stopped.get(step.host()) || step.kind() == Step.Kind.DELETE_FILE ? Answer.NONE : answer;
    }

    private Answer join(Step step, ModelHost at, ModelMesh mesh) {
        int subject = step.subject();
        ModelHost.Invited invited = at.invitations.remove(subject);
        if (invited == null || mesh.removals(subject).stream().anyMatch(one -> !invited.saw().get(one.id()))
                || mesh.last(Act.THEFT, subject) >= mesh(invited.saw()).carried.size()) {
            return Answer.REFUSED;
        }
        at.untrusted.remove(subject);
        at.names.remove(subject);
        hosts[subject].names.remove(step.host());
        hosts[subject].inviter = step.host();
        hosts[subject].isGuest = !invited.isForMesh();
        if (!invited.isForMesh()) {
            at.own.add(subject);
            return Answer.ONLY_HERE;
        }
        if (mesh.standing(subject) != IN) {
            decide(step, Act.ADMIT, subject, Set.of(Step.NAMES.get(subject)), Set.of(invited.expiry()));
        }
        // The newcomer may pass decisions on before it drops its former peers.
        hosts[subject].maybe.or(at.maybe);
        spread();
        hosts[subject].sure.or(at.sure);
        return Answer.FOR_MESH;
    }

    private Answer untrust(Step step, ModelHost at, ModelMesh mesh, boolean decides) {
        boolean isAdministrator = mesh.administrators.contains(step.subject());
        at.own.remove(step.subject());
        at.names.remove(step.subject());
        if (decides && !isAdministrator && mesh.standing(step.subject()) != OUT) {
            return decide(step, Act.REMOVE);
        }
        at.untrusted.putIfAbsent(step.subject(), (BitSet) at.sure.clone());
        if (!decides || !isAdministrator || stopped.get(step.host()) || step.kind() == Step.Kind.DELETE_FILE) {
            return Answer.ONLY_HERE;
        }
        step.kept().forEach(kept -> admitAgain(step, kept));
        return decide(step, Act.THEFT);
    }

    private Answer trust(Step step, ModelHost at, ModelMesh mesh, boolean decides) {
        at.untrusted.remove(step.subject());
        if (mesh.standing(step.subject()) == IN) {
            return mesh.pending.stream().anyMatch(vote -> vote.author() == step.host() && vote.act() == Act.THEFT
                    && vote.subject() == step.subject()) ? decide(step, Act.WITHDRAW) : Answer.ONLY_HERE;
        }
        if (!decides) {
            at.own.add(step.subject());
        }
        return decides ? admitAgain(step, step.subject()) : Answer.ONLY_HERE;
    }

    /** The host tells its peers before it takes the new key. */
    private Answer renew(Step step, boolean decides) {
        decide(step, Act.RENEW);
        if (decides) {
            decide(step, Act.NEW_KEY);
        }
        for (int peer : IntStream.range(0, hosts.length).filter(one -> isLinked(step.host(), one, true)).toArray()) {
            hosts[peer].sure.or(hosts[step.host()].sure);
        }
        hosts[step.host()].key++;
        return Answer.NONE;
    }

    /** The meshes that a host may see. It may ignore what an administrator decided after it was untrusted there. */
    List<ModelMesh> views(int host) {
        ModelHost at = hosts[host];
        BitSet heeded = (BitSet) at.sure.clone();
        at.untrusted.forEach((other, had) -> at.sure.stream().filter(id -> !had.get(id)
                && decided.get(id).author() == other && decided.get(id).act().compareTo(Act.RENEW) < 0)
                .forEach(heeded::clear));
        BitSet some = (BitSet) at.sure.clone();
        List<ModelMesh> views = new ArrayList<>(List.of(mesh(at.sure), mesh(heeded)));
        at.maybe.stream().filter(id -> !at.sure.get(id)).forEach(id -> {
            some.set(id);
            views.add(mesh(some));
        });
        return views;
    }

    /** Whether a host must, or else may, accept a peer that stands at least so well. */
    boolean accepts(int host, int peer, ModelMesh.Standing least, boolean must) {
        ModelHost at = hosts[host];
        Predicate<Integer> lasts = year -> year == 0 || year > clocks[host];
        Predicate<ModelMesh> admits = mesh -> mesh.standing(peer).compareTo(least) <= 0
                && !(must && at.untrusted.keySet().containsAll(mesh.administrators))
                && (must ? expiries(mesh, peer).allMatch(lasts) : expiries(mesh, peer).anyMatch(lasts));
        return !at.untrusted.containsKey(peer)
                && (must ? views(host).stream().allMatch(admits) : views(host).stream().anyMatch(admits));
    }

    private static Stream<Integer> expiries(ModelMesh mesh, int host) {
        return mesh.members.get(host).expiries().stream();
    }

    boolean isConnected(int one, int other) {
        return one != other && !stopped.get(one) && !stopped.get(other)
                && (partition >> one & 1) == (partition >> other & 1);
    }

    boolean isLinked(int one, int other, boolean must) {
        return isConnected(one, other) && talks(one, other, must) && talks(other, one, must);
    }

    private boolean talks(int host, int peer, boolean must) {
        return (!must && hosts[host].own.contains(peer)) || (accepts(host, peer, ModelMesh.Standing.ON_HOLD, must)
                && (!must || views(host).stream().allMatch(mesh -> mesh.members.get(peer).key() == hosts[peer].key)));
    }

    /** Decisions may pass each link that exists for a moment, and must pass those that last. */
    private void spread() {
        for (boolean must : new boolean[]{false, true}) {
            for (int pair = 0; pair < hosts.length * hosts.length; pair++) {
                int from = pair / hosts.length;
                int to = pair % hosts.length;
                BitSet news = (BitSet) (must ? hosts[from].sure : hosts[from].maybe).clone();
                BitSet known = must ? hosts[to].sure : hosts[to].maybe;
                news.andNot(known);
                boolean isPassed = hosts[from].version + hosts[to].version == 0 || hosts[to].inviter == from;
                if (!news.isEmpty() && isPassed && isLinked(from, to, must)) {
                    known.or(news);
                    hosts[to].maybe.or(news);
                    pair = -1;
                }
            }
        }
        Stream.of(hosts).filter(_ -> thief < 0).forEach(host -> host.early.or(host.sure));
    }
}
