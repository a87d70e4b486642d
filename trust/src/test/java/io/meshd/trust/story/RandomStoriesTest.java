package io.meshd.trust.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.meshd.testing.TestSeeds;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares hosts with the model in generated stories. A story with a negative seed is about an office. */
@Tag("slow")
class RandomStoriesTest {
    private static final int STORIES = 30;
    private static final int OFFICES = 12;
    private static final int TAKEOVERS = 30;
    private static final int SEARCHED_MAX = 500;
    /** Four hosts need six steps to meet, and three more to become administrators. */
    private static final int SHRUNK_STEPS_MAX = 14;

    @Test
    void hostsAgreeWithTheModel() {
        agree(TestSeeds.of(STORIES, 274252904));
    }

    @Test
    void hostsOfAnOfficeAgreeWithTheModel() {
        agree(TestSeeds.of(OFFICES).map(seed -> -seed));
    }

    @Test
    @Tag("long")
    @Tag("nightly")
    void hostsAgreeInFurtherStories() {
        agree(LongStream.range(-10 * OFFICES, 10 * STORIES));
    }

    @Test
    @Tag("long")
    void aMemberTakesOverFromLostAdministrators() {
        Set<TakeoverStory.Turn> seen = TestSeeds.of(TAKEOVERS).flatMap(seed -> LongStream.of(seed, -seed)).parallel()
                .mapToObj(seed -> new TakeoverStory(seed, false).play()).flatMap(Set::stream)
                .collect(Collectors.toSet());
        if (TestSeeds.areUsual()) {
            assertThat(seen).containsExactlyInAnyOrder(TakeoverStory.Turn.values());
        }
    }

    @Test
    void hostsThatMoveWithoutComparingFailAStory() {
        assertThatThrownBy(
                () -> LongStream.range(0, SEARCHED_MAX).forEach(seed -> new TakeoverStory(seed, true).play()))
                .hasMessageContaining("after its move");
    }

    private static void agree(LongStream seeds) {
        seeds.parallel().mapToObj(StoryGenerator::story).map(story -> story.play(new SimulatedHosts(story)))
                .filter(Optional::isPresent).findFirst().flatMap(Function.identity())
                .ifPresent(failure -> fail("%s%nrepeat it with: ./test trust RandomStoriesTest -Dmeshd.seed=%d",
                        Story.shrink(failure, SimulatedHosts::new), Math.abs(failure.story().seed())));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("nightly")
    void hostsThatBreakARuleFailAShortStory(FaultyHosts.Rule rule) {
        Function<Story, StoryHosts> faulty = story -> new FaultyHosts(story, rule);
        Story.Failure failure = LongStream.range(0, SEARCHED_MAX)
                .mapToObj(seed -> StoryGenerator.story(seed, 4, Set.of(Step.Kind.OPEN_END)))
                .filter(story -> story.steps().stream().anyMatch(rule.cause))
                .map(story -> story.play(faulty.apply(story))).flatMap(Optional::stream).findFirst().orElseThrow();

        Story shrunk = Story.shrink(failure, faulty).story();

        assertThat(shrunk.steps()).hasSizeLessThanOrEqualTo(SHRUNK_STEPS_MAX).anyMatch(rule.cause);
        assertThat(shrunk.play(new SimulatedHosts(shrunk))).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("nightly")
    void hostsThatBreakARuleAlsoFailWithoutTheModel(FaultyHosts.Rule rule) {
        assertThat(LongStream.range(-SEARCHED_MAX, 0)
                .mapToObj(seed -> StoryGenerator.story(seed, 6, Set.of(Step.Kind.OPEN_END)))
                .filter(story -> story.steps().stream().anyMatch(rule.cause))
                .map(story -> new Story(story.seed(), story.size(), Stream
                        .concat(Stream.of(new Step(Step.Kind.OPEN_END, 0, 0, 0)), story.steps().stream()).toList()))
                .anyMatch(story -> story.play(new FaultyHosts(story, rule)).isPresent()
                        && story.play(new SimulatedHosts(story)).isEmpty()))
                .isTrue();
    }

    @Test
    void storiesHaveEveryKindOfStepExceptThoseLeftOut() {
        Set<Step.Kind> leftOut = EnumSet.of(Step.Kind.CLOCK, Step.Kind.KILL);

        assertThat(LongStream.range(-20, 60).mapToObj(seed -> StoryGenerator.story(seed, 5, leftOut))
                .flatMap(story -> story.steps().stream()).map(Step::kind).collect(Collectors.toSet()))
                .isEqualTo(EnumSet.complementOf(EnumSet.copyOf(leftOut)));
    }
}
