package io.meshd.daemon.it;

import io.meshd.testing.Needs;
import io.meshd.trust.story.Step;
import io.meshd.trust.story.Step.Kind;
import io.meshd.trust.story.Story;
import io.meshd.trust.story.StoryGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random stories about trust agree with the model when they are typed into real daemons. Those with an odd seed have
 * the two trust directories of the package.
 *
 * <p>{@code -Dmeshd.typed.stories} is the number of stories, and {@code -Dmeshd.typed.seed} the seed of the first.
 */
@NeedsLab
@Needs("faketime")
@Tag("nightly")
class TypedStoriesIT {
    private static final int HOSTS_MAX = 5;
    /** After two steps for each host that joins. */
    private static final int STEPS = 12;
    /** Earlier versions need builds of their own. {@link UpgradeIT} tests them. An open end needs simulated hosts. */
    private static final Set<Kind> LEFT_OUT = Set.of(Kind.INSTALL_EARLIER, Kind.UPGRADE, Kind.OPEN_END, Kind.ALLOW,
            Kind.DISALLOW);

    static LongStream seeds() {
        long first = Long.getLong("meshd.typed.seed", 0);
        return LongStream.range(first, first + Integer.getInteger("meshd.typed.stories", 2));
    }

    @ParameterizedTest(name = "story {0}")
    @MethodSource("seeds")
    void daemonsAgreeWithTheModel(long seed) {
        assertAgreement(story(seed), "TypedStoriesIT -Dmeshd.typed.stories=1 -Dmeshd.typed.seed=" + seed);
    }

    @Test
    void daemonsAgreeOnCommandsThatFewStoriesHave() {
        int alpha = 0;
        int beta = 1;
        int gamma = 2;
        assertAgreement(new Story(0, 3, List.of(
                new Step(Kind.INVITE, alpha, beta, 0),
                new Step(Kind.JOIN, alpha, beta, 0),
                new Step(Kind.INVITE, alpha, gamma, 1),
                new Step(Kind.JOIN, alpha, gamma, 0),
                new Step(Kind.EXPIRE, alpha, gamma, 0),
                new Step(Kind.RENAME_TO_TAKEN, alpha, gamma, beta),
                new Step(Kind.APPROVE, alpha, beta, 1),
                new Step(Kind.ADMIN_ADD, alpha, beta, 0),
                new Step(Kind.NEW_RECOVERY, alpha, 0, 0),
                new Step(Kind.NEW_RECOVERY, beta, 0, 0),
                new Step(Kind.RENEW, beta, beta, Step.RECOVERY),
                new Step(Kind.UNTRUST, beta, alpha, Step.RECOVERY),
                new Step(Kind.CONFIRM, beta, gamma, 0))),
                "TypedStoriesIT#daemonsAgreeOnCommandsThatFewStoriesHave");
    }

    private static void assertAgreement(Story story, String test) {
        try (TypedHosts hosts = new TypedHosts(story.size(), story.seed() % 2 != 0)) {
            String failure = story.play(hosts).map(Story.Failure::toString)
                    .or(() -> hosts.wrongPings().map(what -> story + "\n  => " + what)).orElse(null);
            if (failure != null) {
                throw new AssertionError(
                        "%s%nrepeat it with: sudo ./test daemon %s%n%s".formatted(failure, test, hosts.transcript()));
            }
        }
    }

    /** The beginning of a generated story. In the end all hosts run and are connected. */
    private static Story story(long seed) {
        Story whole = StoryGenerator.story(seed, HOSTS_MAX, LEFT_OUT);
        List<Step> told = whole.steps().stream().limit(2L * (whole.size() - 1) + STEPS).toList();
        List<Kind> kinds = told.stream().map(Step::kind).toList();
        // The model does not know that an invitation ends after a day, so clocks jump only after the last use of one.
        int lastUse = Math.max(kinds.lastIndexOf(Kind.JOIN), kinds.lastIndexOf(Kind.CANCEL));
        List<Step> steps = new ArrayList<>(IntStream.range(0, told.size())
                .filter(index -> kinds.get(index) != Kind.CLOCK || index > lastUse).mapToObj(told::get)
                .map(TypedStoriesIT::typable).toList());
        steps.add(new Step(Kind.PARTITION, 0, 0, 0));
        IntStream.range(0, whole.size()).forEach(host -> steps.add(new Step(Kind.START, host, host, 0)));
        return new Story(seed, whole.size(), steps);
    }

    /** The option --keep needs --since. */
    private static Step typable(Step step) {
        return step.kind() == Kind.UNTRUST && !step.has(Step.SINCE)
                ? new Step(step.kind(), step.host(), step.subject(), step.number() & Step.RECOVERY)
                : step;
    }
}
