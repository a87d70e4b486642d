package io.meshd.trust.story;

import io.meshd.trust.story.ModelMesh.Standing;
import io.meshd.trust.story.Step.Answer;
import io.meshd.trust.story.Step.Kind;
import io.meshd.trust.story.StoryHosts.Trusted;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Plays the last steps of a story without the model: concurrent changes of the administrators, and new keys and
 * restores at any moment. After the partition, hosts that reach each other must agree, and no removed host is back.
 *
 * <p>Two changes that each take away the right to the other split a mesh (see {@code docs/security.md}). So one
 * administrator stays in office, an office ends only by the recovery line, and a restored host does not vote.
 */
final class OpenEnd {
    private final OpenCases cases;
    private final StoryModel model;
    private final StoryHosts hosts;
    private final int staying;
    /** Which of its keys each host has. */
    private final int[] keys;
    /** The hosts that had the decisions of {@link #staying} at the beginning, and were not restored since. */
    private final BitSet upToDate = new BitSet();
    /** The hosts whose operator may have said something else than the mesh. */
    private final BitSet deviating = new BitSet();
    private final List<Step> decisions = new ArrayList<>();

    OpenEnd(OpenCases cases, StoryHosts hosts) {
        this.cases = cases;
        this.model = cases.model;
        this.hosts = hosts;
        this.staying = Collections.min(cases.whole().administrators);
        this.keys = cases.hosts().map(host -> model.hosts[host].key).toArray();
        cases.hosts().forEach(host -> {
            ModelHost at = model.hosts[host];
            upToDate.set(host, at.maybe.equals(at.sure) && at.sure.equals(model.hosts[staying].sure)
                    && model.mesh(at.sure).changes.equals(cases.whole().changes) && at.key == cases.lastKey(host));
            deviating.set(host, hasLocalWord(at) || at.inviter < 0 || cases.isGuest(host)
                    || cases.approvedLocally.stream().anyMatch(pair -> pair.getFirst() == host));
        });
    }

    private static boolean hasLocalWord(ModelHost at) {
        return !at.untrusted.isEmpty() || !at.own.isEmpty() || !at.names.isEmpty();
    }

    boolean allows(Step step) {
        boolean acts = upToDate.get(step.host()) && !deviating.get(step.host());
        boolean knows = hosts.trusted(step.host()).containsKey(step.subject());
        boolean mayEnd = step.has(Step.RECOVERY) && step.subject() != staying;
        return switch (step.kind()) {
            case PARTITION, KILL -> true;
            case RESTORE -> model.backups.containsKey(List.of(step.host(), step.number()))
                    && !cases.isWithoutLog(step);
            case ADMIN_ADD -> acts && knows && (step.has(Step.RECOVERY) || step.host() != staying);
            case ADMIN_REMOVE -> acts && mayEnd && (knows || step.subject() == step.host());
            case UNTRUST -> acts && mayEnd && knows;
            case RENEW -> acts && step.has(Step.RECOVERY);
            case WITHDRAW -> acts;
            case RENAME -> acts && knows;
            // An earlier version has left the inviter's file as the operator's own, which no grant changes.
            case APPROVE -> acts && knows && !cases.whole().administrators.contains(step.subject());
            default -> false;
        };
    }

    void play(Step step) {
        Answer answer = hosts.play(step);
        hosts.settle(() -> true);
        if (answer == Answer.FOR_MESH || answer == Answer.INTERRUPTED) {
            decisions.add(step);
        }
        if (step.kind() == Kind.RESTORE) {
            ModelHost backup = model.backups.get(List.of(step.host(), step.number()));
            keys[step.host()] = backup.key;
            upToDate.clear(step.host());
            deviating.set(step.host(), deviating.get(step.host()) || hasLocalWord(backup));
        } else if (step.kind() == Kind.RENEW) {
            keys[step.host()] += answer == Answer.REFUSED ? 0 : 1;
        } else if (answer == Answer.ONLY_HERE || answer == Answer.INTERRUPTED) {
            deviating.set(step.host());
        }
    }

    /** Ends the partition, and compares. */
    Optional<String> difference() {
        play(new Step(Kind.PARTITION, 0, 0, 0));
        return following().boxed().flatMap(host -> cases.hosts().filter(peer -> peer != host).boxed()
                .flatMap(peer -> difference(host, peer).stream())).findFirst();
    }

    private IntStream following() {
        return cases.hosts().filter(host -> !deviating.get(host));
    }

    private Optional<String> difference(int host, int peer) {
        Trusted entry = hosts.trusted(host).get(peer);
        String has = "after the partition, " + Step.NAMES.get(host) + " has " + TrustComparison.describe(peer, entry);
        if (entry != null && upToDate.get(host) && hasRemoved(host, peer)) {
            return Optional.of(has + ", which was removed");
        }
        return following().filter(other -> other != peer && model.clocks[other] == model.clocks[host]
                && hasKey(host, other) && hasKey(other, host) && !Objects.equals(entry, hosts.trusted(other).get(peer)))
                .mapToObj(other -> has + ", but " + Step.NAMES.get(other) + " has "
                        + TrustComparison.describe(peer, hosts.trusted(other).get(peer)))
                .findFirst();
    }

    private boolean hasKey(int truster, int trusted) {
        Trusted entry = hosts.trusted(truster).get(trusted);
        return entry != null && entry.key() == keys[trusted];
    }

    /** A removal may lose against a promotion, or be void with the office of its author. */
    private boolean hasRemoved(int host, int peer) {
        ModelMesh before = model.mesh(model.hosts[host].sure);
        return before.standing(peer) == Standing.OUT
                || (before.administrators.contains(host) && !isDecided(Kind.UNTRUST, host)
                        && !isDecided(Kind.ADMIN_ADD, peer) && decisions.stream().anyMatch(
                                step -> step.kind() == Kind.UNTRUST && step.host() == host && step.subject() == peer));
    }

    private boolean isDecided(Kind kind, int subject) {
        return decisions.stream().anyMatch(step -> step.kind() == kind && step.subject() == subject);
    }
}
