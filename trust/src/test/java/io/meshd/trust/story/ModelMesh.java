package io.meshd.trust.story;

import static io.meshd.trust.story.ModelMesh.Standing.IN;
import static io.meshd.trust.story.ModelMesh.Standing.ON_HOLD;
import static io.meshd.trust.story.ModelMesh.Standing.OUT;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The first half of the model: the mesh as a function of a set of decisions (rules 1, 3, 5 and 6). */
final class ModelMesh {
    enum Act {
        ADMIT, REMOVE, RENAME, EXPIRE, RENEW, WITHDRAW, ADD, END, THEFT, NEW_KEY, NEW_LINE
    }

    enum Standing {
        IN, ON_HOLD, OUT
    }

    /**
     * A decision; from {@link Act#ADD} on, a vote.
     *
     * @param round how many changes of the administrators its author knew
     * @param early for a theft with a time, what the voter had received before; else null
     */
    record Decided(int id, Act act, int author, int subject, int round, BitSet saw, Set<String> names,
            Set<Integer> expiries, boolean hasRecovery, BitSet early) {}

    /** Of concurrent names and expiries, any may win. */
    record Member(Standing standing, int key, Set<String> names, Set<Integer> expiries) {}

    final Set<Integer> administrators = new TreeSet<>(Set.of(0));
    final List<Decided> pending = new ArrayList<>();
    /** The votes that have changed the administrators; the index is the round. */
    final List<Decided> carried = new ArrayList<>();
    final Map<Integer, Member> members = new TreeMap<>();
    private final List<Decided> known;
    private final Map<Integer, Standing> judged = new HashMap<>();

    ModelMesh(List<Decided> known) {
        this.known = known;
        for (Decided one : known) {
            if (one.act == Act.WITHDRAW) {
                pending.removeIf(vote -> vote.author == one.author && one.saw.get(vote.id));
            } else if (one.act.compareTo(Act.ADD) >= 0 && one.round == carried.size()) {
                pending.add(one);
                count(pending.stream().filter(vote -> vote.act == one.act && vote.subject == one.subject).toList());
            }
        }
        known.stream().filter(one -> one.act == Act.ADMIT).forEach(one -> members.put(one.subject, null));
        members.replaceAll((host, _) -> member(host));
    }

    private void count(List<Decided> votes) {
        Decided last = votes.getLast();
        if (administrators.size() > 1 && !last.hasRecovery && votes.stream().allMatch(v -> v.author == last.author)) {
            return;
        }
        for (Decided one : last.act == Act.ADD || last.act == Act.NEW_LINE ? List.<Decided>of() : known) {
            if (one.author == last.subject && one.round <= last.round
                    && (last.act == Act.THEFT || one.round > last(Act.NEW_KEY, one.author))
                    && one.act.compareTo(Act.RENEW) < 0) {
                judged.merge(one.id, judge(one, votes),
                        (was, now) -> last.act == Act.THEFT && was.compareTo(now) < 0 ? now : was);
            }
        }
        if (last.act == Act.ADD) {
            administrators.add(last.subject);
        } else if (last.act == Act.END || last.act == Act.THEFT) {
            administrators.remove(last.subject);
        }
        pending.clear();
        carried.add(last);
    }

    /** What remains of a decision when these votes end the office of its author. */
    private static Standing judge(Decided one, List<Decided> votes) {
        if (votes.getLast().act != Act.THEFT) {
            boolean stays = one.act == Act.REMOVE || votes.stream().anyMatch(vote -> vote.saw.get(one.id));
            return stays ? IN : one.act == Act.ADMIT ? ON_HOLD : OUT;
        }
        if (votes.stream().anyMatch(vote -> vote.early != null)) {
            return votes.stream().allMatch(vote -> vote.early == null || vote.early.get(one.id)) ? IN : OUT;
        }
        return votes.stream().anyMatch(vote -> !vote.saw.get(one.id)) ? OUT : one.act == Act.ADMIT ? ON_HOLD : IN;
    }

    Standing standing(Decided one) {
        return judged.getOrDefault(one.id, IN);
    }

    Standing standing(int host) {
        return members.containsKey(host) ? members.get(host).standing : OUT;
    }

    /** The round in which this last happened to a host; -1 if never. */
    int last(Act act, int host) {
        return carried.stream().filter(v -> v.act == act && v.subject == host).mapToInt(Decided::round).max()
                .orElse(-1);
    }

    /** The removals of a host that count. A promotion wins against those that did not know it. */
    List<Decided> removals(int host) {
        return known.stream().filter(one -> one.subject == host && one.act == Act.REMOVE && standing(one) == IN
                && one.round > last(Act.ADD, host)).toList();
    }

    private Member member(int host) {
        List<Decided> about = known.stream().filter(one -> one.subject == host && standing(one) != OUT
                && (one.act != Act.ADD || carried.contains(one))).toList();
        List<Decided> removals = removals(host);
        Standing standing = about.stream().filter(one -> one.act == Act.ADMIT && one.round > last(Act.THEFT, host)
                && removals.stream().allMatch(removal -> one.saw.get(removal.id))).map(this::standing)
                .min(Comparator.naturalOrder()).orElse(OUT);
        boolean isPromoted = last(Act.ADD, host) > last(Act.THEFT, host) && removals.isEmpty();
        boolean isAdministrator = administrators.contains(host);
        Set<String> names = new TreeSet<>(latest(about, Decided::names));
        // A name that a promotion did not know may lose against it.
        carried.stream().filter(vote -> vote.act == Act.ADD && vote.subject == host)
                .forEach(vote -> names.addAll(latest(
                        about.stream().filter(one -> one.round > vote.round || vote.saw.get(one.id)).toList(),
                        Decided::names)));
        return new Member(isAdministrator || isPromoted ? IN : standing,
                (int) about.stream().filter(one -> one.act == Act.RENEW).count(), names,
                isAdministrator ? Set.of(0) : latest(about, Decided::expiries));
    }

    /** The values of the decisions that no other one with a value knew. */
    private static <T> Set<T> latest(List<Decided> about, Function<Decided, Set<T>> values) {
        List<Decided> all = about.stream().filter(one -> !values.apply(one).isEmpty()).toList();
        return all.stream().filter(one -> all.stream().noneMatch(other -> other.saw.get(one.id)))
                .flatMap(one -> values.apply(one).stream()).collect(Collectors.toSet());
    }
}
