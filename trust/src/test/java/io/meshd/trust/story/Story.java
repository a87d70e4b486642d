package io.meshd.trust.story;

import io.meshd.trust.story.Step.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Steps on some hosts.
 *
 * @param seed from which the steps were made; simulated hosts take their keys and losses from it
 */
public record Story(long seed, int size, List<Step> steps) {
    public Story {
        steps = List.copyOf(steps);
    }

    /**
     * Where hosts and model differ.
     *
     * @param story the steps that were played until then
     */
    public record Failure(Story story, String what) {
        @Override
        public String toString() {
            return story + "\n  => " + what;
        }
    }

    /** Plays the steps that are possible, and judges the hosts after each. */

    public Optional<Failure> play(StoryHosts hosts) {
        List<Step> played = new ArrayList<>();
        Optional<String> difference;
        try {
            difference = play(hosts, played);
        } catch (RuntimeException e) {
            difference = Optional.of(e + " at " + Stream.of(e.getStackTrace()).limit(4).toList());
        }
        return difference.map(what -> new Failure(new Story(seed, size, played), what));
    }

    private Optional<String> play(StoryHosts hosts, List<Step> played) {
        ModelScope scope = new ModelScope(size);
        StoryRecord record = new StoryRecord(size, hosts);
        boolean isOpen = false;
        for (Step step : steps) {
            if (!isOpen && step.kind() == Step.Kind.OPEN_END) {
                isOpen = true;
                played.add(step);
            } else if (isOpen ? new OpenCases(record).allows(step) : scope.predicts(step)) {
                played.add(step);
                Optional<String> fault = isOpen ? judge(step, record, hosts) : compare(step, scope, record, hosts);
                if (fault.isPresent()) {
                    return fault;
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<String> compare(Step step, ModelScope scope, StoryRecord record, StoryHosts hosts) {
        Answer expected = scope.play(step);
        Answer answer = record.play(step).answer();
        if (answer != expected && answer != Answer.INTERRUPTED) {
            return Optional.of("the command answers " + answer + " instead of " + expected);
        }
        hosts.settle(() -> new TrustComparison(scope, hosts).difference().isEmpty());
        return new TrustComparison(scope, hosts).difference();
    }

    private static Optional<String> judge(Step step, StoryRecord record, StoryHosts hosts) {
        Map<Integer, StoryHosts.Trusted> before = hosts.trusted(step.host());
        StoryRecord.Event event = record.play(step);
        Optional<String> fault = new RuleCheck(record, hosts).ofCommand(event, before);
        hosts.settle(() -> true);
        return fault.or(new RuleCheck(record, hosts)::ofHosts);
    }

    /** Leaves out steps of a failed story for as long as it still fails on new hosts. */
    public static Failure shrink(Failure failure, Function<Story, StoryHosts> hosts) {
        Failure least = failure;
        for (int before = Integer.MAX_VALUE; least.story.steps.size() < before;) {
            before = least.story.steps.size();
            for (int host = failure.story.size - 1; host > 0; host--) {
                int gone = host;
                least = without(least, hosts,
                        steps -> steps.removeIf(one -> one.host() == gone || one.subject() == gone));
            }
            for (int length : new int[]{8, 2, 1}) {
                for (int end = least.story.steps.size(); end >= length; end = Math.min(end - 1,
                        least.story.steps.size())) {
                    int to = end;
                    least = without(least, hosts, steps -> steps.subList(to - length, to).clear());
                }
            }
        }
        return least;
    }

    private static Failure without(Failure failure, Function<Story, StoryHosts> hosts, Consumer<List<Step>> cut) {
        List<Step> steps = new ArrayList<>(failure.story.steps);
        cut.accept(steps);
        Story shorter = new Story(failure.story.seed, failure.story.size, steps);
        return shorter.equals(failure.story) ? failure : shorter.play(hosts.apply(shorter)).orElse(failure);
    }

    @Override
    public String toString() {
        return "story " + seed + " of " + size + " hosts:"
                + steps.stream().map(step -> "\n  " + step).collect(Collectors.joining());
    }
}
