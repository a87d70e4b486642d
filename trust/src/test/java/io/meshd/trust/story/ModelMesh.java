package io.meshd.trust.story;

import static io.meshd.trust.story.ModelMesh.Standing.IN;
import static io.meshd.trust.story.ModelMesh.Standing.ON_HOLD;
import static io.meshd.trust.story.ModelMesh.Standing.OUT;

import io.meshd.trust.story.Step.Kind;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The first half of the model: the mesh as a function of a set of decisions (rules 1, 3, 5 and 6). */
final class ModelMesh {
    /** From {@link #ADD} on these are votes, and from {@link #END} on they end the office of a key. */
    enum Act {
        ADMIT, REMOVE, CHANGE, ALLOW, DISALLOW, INVITE, CANCEL, RENEW, WITHDRAW, ADD, NEW_LINE, END, THEFT, NEW_KEY
    }

    enum Standing {
        IN, ON_HOLD, OUT
    }

    /** The values are numbers of steps. A newcomer has 0: its own name, no expiry and no grant. */
    enum Fact {
        NAME, EXPIRY, GRANT
    }

    /**
     * A decision.
     *
     * @param round how many changes of the administrators its author knew
     * @param early what its author had received before the theft
     */
    record Decided(int id, Act act, int author, int subject, int round, BitSet saw, BitSet early, Step step,
            Map<Fact, Set<Integer>> facts) {}

    final Set<Integer> administrators = new HashSet<>(Set.of(0));
    final List<Decided> pending = new ArrayList<>();
    /** The votes for each change of the administrators; the index is the round. */
    final List<List<Decided>> changes = new ArrayList<>();
    private final List<Decided> known;

    ModelMesh(List<Decided> known) {
        this.known = known;
        for (Decided one : known) {
            if (one.act == Act.WITHDRAW) {
                pending.removeIf(vote -> vote.author == one.author && one.saw.get(vote.id));
            } else if (one.act.compareTo(Act.ADD) >= 0 && one.round == changes.size()) {
                pending.add(one);
                count(one);
            }
        }
    }

    private void count(Decided vote) {
        List<Decided> votes = pending.stream().filter(v -> v.act == vote.act && v.subject == vote.subject).toList();
        if (administrators.size() == 1 || vote.step.has(Step.RECOVERY) || votes.getFirst().author != vote.author) {
            pending.clear();
            changes.add(votes);
            if (vote.act == Act.ADD) {
                administrators.add(vote.subject);
            } else if (vote.act == Act.END || vote.act == Act.THEFT) {
                administrators.remove(vote.subject);
            }
        }
    }

    /** The last vote of each change. */
    Stream<Decided> carried() {
        return changes.stream().map(List::getLast);
    }

    /** The round in which this last happened to a host; -1 if never. */
    int last(Act act, int host) {
        return carried().filter(v -> v.act == act && v.subject == host).mapToInt(Decided::round).max().orElse(-1);
    }

    /** The decisions of one kind about the reusable invitation of a step, without those of a thief. */
    Stream<Decided> ofFleet(Kind kind, Step step) {
        return known.stream()
                .filter(one -> one.step.kind() == kind && one.step.number() == step.number() && byOffice(one) != OUT);
    }

    /** A thief's cancellation stays if a voter who names the time of the theft has seen it. */
    boolean isCancelled(Step step) {
        return known.stream().filter(one -> one.act == Act.CANCEL && one.step.number() == step.number())
                .anyMatch(one -> byOffice(one) != OUT || known.stream().anyMatch(vote -> vote.act == Act.THEFT
                        && vote.subject == one.author && vote.step.has(Step.SINCE) && vote.saw.get(one.id)));
    }

    Standing invitation(Step step) {
        return ofFleet(Kind.INVITE_MANY, step).map(this::byOffice).findAny().orElse(OUT);
    }

    /** The hosts that have used a reusable invitation. A key takes one use. */
    Stream<Integer> users(Step step) {
        return ofFleet(Kind.JOIN_MANY, step).map(Decided::subject).distinct();
    }

    /** An admission to a fleet is worth no more than its invitation, and its group goes with it. */
    private Standing worth(Decided one) {
        if (one.step.kind() == Kind.JOIN_MANY) {
            return ofFleet(Kind.REMOVE_MANY, one.step).allMatch(removal -> removal.saw.get(one.id))
                    ? Collections.max(List.of(byOffice(one), invitation(one.step)))
                    : OUT;
        }
        boolean isGone = one.act == Act.ALLOW && known.stream()
                .anyMatch(next -> next.id == one.id + 1 && next.step.kind() == Kind.JOIN_MANY && worth(next) != IN);
        return isGone ? OUT : byOffice(one);
    }

    /** What remains of a decision after each end of its author's office. */
    private Standing byOffice(Decided one) {
        return carried().filter(end -> end.act.compareTo(Act.END) >= 0 && end.subject == one.author
                && end.round >= one.round && one.act.compareTo(Act.RENEW) < 0)
                .map(end -> judge(one, changes.get(end.round))).max(Standing::compareTo).orElse(IN);
    }

    private static Standing judge(Decided one, List<Decided> votes) {
        boolean admits = one.act == Act.ADMIT || one.act == Act.INVITE;
        if (votes.getLast().act != Act.THEFT) {
            boolean stays = one.act == Act.REMOVE || one.act == Act.CANCEL || one.act == Act.DISALLOW
                    || votes.stream().anyMatch(vote -> vote.saw.get(one.id));
            return stays ? IN : admits ? ON_HOLD : OUT;
        }
        if (votes.stream().anyMatch(vote -> vote.step.has(Step.SINCE))) {
            return votes.stream().allMatch(vote -> !vote.step.has(Step.SINCE) || vote.early.get(one.id)) ? IN : OUT;
        }
        return votes.stream().anyMatch(vote -> !vote.saw.get(one.id))
                ? OUT
                : admits ? ON_HOLD : one.act == Act.ALLOW ? OUT : IN;
    }

    /** The decisions about a host that count. */
    Stream<Decided> about(int host) {
        return known.stream().filter(one -> one.subject == host && worth(one) != OUT
                && (one.act.compareTo(Act.ADD) < 0 || carried().anyMatch(one::equals)));
    }

    /** Whether a decision knew all removals of its host. A promotion wins against those that did not know it. */
    boolean knewRemovals(Decided one) {
        return one.round > last(Act.THEFT, one.subject) && about(one.subject).allMatch(
                other -> other.act != Act.REMOVE || one.saw.get(other.id) || other.round <= last(Act.ADD, one.subject));
    }

    Standing standing(int host) {
        return about(host).filter(one -> (one.act == Act.ADMIT || one.act == Act.ADD) && knewRemovals(one))
                .map(this::worth).min(Standing::compareTo).orElse(OUT);
    }

    /**
     * Whether a statement about a host must, or else may, be in force: it knew all removals of itself and of the host. It is
     * open whether a removal that lost against a promotion takes the rule with it.
     */
    boolean hasRule(int host, int statement, boolean must) {
        List<Decided> removals = about(host)
                .filter(one -> one.act == Act.DISALLOW ? one.step.number() == statement : must && one.act == Act.REMOVE)
                .collect(Collectors.toCollection(ArrayList::new));
        // A vote against a thief keeps closed what that one has closed. The stories of offices test which access that is.
        known.stream().filter(vote -> must && vote.act == Act.THEFT && vote.step.has(Step.SINCE) && known.stream()
                .anyMatch(one -> one.act == Act.DISALLOW && one.author == vote.subject && vote.saw.get(one.id)
                        && !vote.early.get(one.id)))
                .forEach(removals::add);
        return standing(host) == IN && about(host)
                .filter(one -> one.act == Act.ALLOW && one.step.number() == statement && knewRemovals(one))
                .anyMatch(rule -> removals.stream().allMatch(removal -> rule.saw.get(removal.id)));
    }

    int key(int host) {
        return (int) about(host).filter(one -> one.act == Act.RENEW).count();
    }

    /** Of concurrent values, any may win. */
    Set<Integer> values(int host, Fact fact) {
        List<Decided> all = about(host).filter(one -> one.facts.containsKey(fact)).toList();
        return all.stream().filter(one -> all.stream().noneMatch(later -> later.saw.get(one.id) && isFirm(later)))
                .flatMap(one -> one.facts.get(fact).stream()).collect(Collectors.toSet());
    }

    /** A decision that a promotion did not know may lose against it. */
    private boolean isFirm(Decided one) {
        return one.act == Act.ADD || carried().noneMatch(vote -> vote.act == Act.ADD && vote.subject == one.subject
                && vote.round >= one.round && !vote.saw.get(one.id));
    }
}
