package io.meshd.trust.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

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

/** {@code -Dmeshd.stories=N} tells N stories and N/3 of offices; {@code -Dmeshd.story=SEED} only that one. */
@Tag("slow")
class RandomStoriesTest {
    private static final int STORIES = 100;
    private static final int TAKEOVERS = 60;
    private static final int SEARCHED_MAX = 500;
    /** Four hosts need six steps to meet, and three more to become administrators. */
    private static final int SHRUNK_STEPS_MAX = 14;

    @Test
    void hostsAgreeWithTheModel() {
        Long only = Long.getLong("meshd.story");
        int stories = Integer.getInteger("meshd.stories", STORIES);
        agree(only == null ? LongStream.range(-stories / 3, stories) : LongStream.of(only));
    }

    @Test
    @Tag("long")
    @Tag("nightly")
    void hostsAgreeInFurtherStories() {
        agree(LongStream.range(STORIES, 3 * STORIES));
    }

    @Test
    void aMemberTakesOverFromLostAdministrators() {
        Long only = Long.getLong("meshd.story");
        int stories = Integer.getInteger("meshd.stories", TAKEOVERS);
        Set<TakeoverStory.Turn> seen = (only == null
                ? LongStream.range(-stories / 2, stories / 2)
                : LongStream.of(only))
                .parallel().mapToObj(seed -> new TakeoverStory(seed, false).play()).flatMap(Set::stream)
                .collect(Collectors.toSet());
        if (only == null) {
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
                .ifPresent(failure -> fail("%s%nrepeat it with: ./test trust RandomStoriesTest -Dmeshd.story=%d",
                        Story.shrink(failure, SimulatedHosts::new), failure.story().seed()));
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
