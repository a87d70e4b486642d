package io.meshd.trust.story;

import io.meshd.trust.story.Step.Answer;
import io.meshd.trust.story.Step.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Simulated hosts that break one of the eight rules, most of them in the way in which an earlier version did. */
final class FaultyHosts implements StoryHosts {
    enum Rule {
        /** A restored administrator admits the hosts of its backup again. */
        A_REMOVAL_IS_FINAL(step -> step.kind() == Kind.RESTORE),
        /** The daemon takes a missing file for a removal. */
        ONLY_A_PERSON_DECIDES(step -> step.kind() == Kind.EMPTY_DIRECTORY),
        /** A removal by a host whose clock is behind loses against the admission. */
        SAME_DECISIONS_SAME_MESH(step -> step.kind() == Kind.CLOCK && step.number() < 0),
        /** Hosts that have missed a decision in a partition do not get it later. */
        ALL_MEMBERS_GET_ALL_DECISIONS(step -> step.kind() == Kind.PARTITION),
        /** The hosts that an administrator has admitted go with its office. */
        DECISIONS_OUTLIVE_THE_OFFICE(step -> step.kind() == Kind.ADMIN_REMOVE),
        /** The thief keeps what it has decided since the theft. */
        A_THEFT_COSTS_WHAT_HAPPENED_AFTER_IT(step -> step.kind() == Kind.UNTRUST && step.has(Step.SINCE)),
        /** A seed turns the daemon's file into the operator's own. */
        THE_LOCAL_WORD_IS_NO_ACCIDENT(step -> step.kind() == Kind.SEED),
        /** A member says that all follow its command. */
        A_COMMAND_SAYS_WHAT_HAS_HAPPENED(step -> step.kind().compareTo(Kind.LEAVE) < 0);

        /** The steps that can show the fault. */
        @SuppressWarnings("ImmutableEnumChecker") // None of them has state.
        final Predicate<Step> cause;

        Rule(Predicate<Step> cause) {
            this.cause = cause;
        }
    }

    private final Rule broken;
    private final SimulatedHosts hosts;
    private final List<Step> played = new ArrayList<>();

    FaultyHosts(Story story, Rule broken) {
        this.broken = broken;
        this.hosts = new SimulatedHosts(story);
    }

    @Override
    public Answer play(Step step) {
        played.add(step);
        if (broken == Rule.ALL_MEMBERS_GET_ALL_DECISIONS && step.kind() == Kind.PARTITION && step.number() == 0) {
            hosts.network.losesHellos = true;
        }
        if (broken == Rule.A_THEFT_COSTS_WHAT_HAPPENED_AFTER_IT && broken.cause.test(step)) {
            hosts.play(new Step(Kind.THEFT, step.subject(), step.subject(), 0));
        }
        Answer answer = hosts.play(step);
        StoryMachine host = hosts.network.hosts.get(step.host());
        switch (broken) {
            case A_REMOVAL_IS_FINAL -> after(step, Kind.RESTORE, Kind.TRUST, () -> trusted(step.host()).keySet());
            case ONLY_A_PERSON_DECIDES -> after(step, Kind.EMPTY_DIRECTORY, Kind.UNTRUST,
                    () -> played.stream().filter(one -> one.kind() == Kind.JOIN).map(Step::subject).toList());
            case SAME_DECISIONS_SAME_MESH -> after(step, Kind.UNTRUST, Kind.TRUST,
                    () -> host.yearsAhead < 0 ? List.of(step.subject()) : List.of());
            case DECISIONS_OUTLIVE_THE_OFFICE -> after(step, Kind.ADMIN_REMOVE, Kind.UNTRUST,
                    () -> played.stream().filter(one -> one.kind() == Kind.JOIN && one.host() == step.subject()
                            && one.subject() != step.host() && !isAdministrator(host, step.subject()))
                            .map(Step::subject).toList());
            case THE_LOCAL_WORD_IS_NO_ACCIDENT -> {
                if (step.kind() == Kind.SEED) {
                    host.disk.files
                            .replaceAll((_, text) -> text.contains("seed=") ? text.replaceAll("(?m)^#.*\n", "") : text);
                }
            }
            default -> {}
        }
        return broken == Rule.A_COMMAND_SAYS_WHAT_HAS_HAPPENED && answer == Answer.ONLY_HERE ? Answer.FOR_MESH : answer;
    }

    private boolean isAdministrator(StoryMachine at, int host) {
        return at.daemon.keeper.meshes().isAdministrator(hosts.network.hosts.get(host).key());
    }

    /** Lets an administrator decide by itself after one kind of step. */
    private void after(Step step, Kind cause, Kind decision, Supplier<Collection<Integer>> subjects) {
        StoryMachine host = hosts.network.hosts.get(step.host());
        if (step.kind() == cause && host.daemon != null && isAdministrator(host, step.host())) {
            Collection<Integer> all = subjects.get();
            hosts.network.runUntilQuiet();
            all.stream().filter(subject -> !isAdministrator(host, subject))
                    .forEach(subject -> hosts.play(new Step(decision, step.host(), subject, 0)));
        }
    }

    @Override
    public void settle(BooleanSupplier isAsExpected) {
        hosts.settle(isAsExpected);
    }

    @Override
    public Map<Integer, Trusted> trusted(int host) {
        return hosts.trusted(host);
    }

    @Override
    public Optional<Knowledge> knowledge(int host) {
        return hosts.knowledge(host);
    }
}
