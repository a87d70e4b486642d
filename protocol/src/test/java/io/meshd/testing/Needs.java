package io.meshd.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.AnnotatedElement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Names the programs of {@code build/programs.txt} that a test runs. If one is missing, an integration test fails before
 * it begins. A unit test is skipped, because it also runs for users who cannot install anything.
 *
 * <p>On a class that starts programs for tests, it says what these tests must name. {@code NeedsTest} checks that.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Repeatable(Needs.All.class)
@ExtendWith(Needs.Check.class)
public @interface Needs {
    String[] value();

    /** With this, JUnit also finds the programs of superclasses and of other annotations. */
    @Target({ElementType.TYPE, ElementType.METHOD})
    @Retention(RetentionPolicy.RUNTIME)
    @Inherited
    @ExtendWith(Needs.Check.class)
    @interface All {
        Needs[] value();
    }

    /** Looks for the programs. */
    final class Check implements BeforeAllCallback, BeforeEachCallback {
        @Override
        public void beforeAll(ExtensionContext context) {
            programsOf(context.getRequiredTestClass()).forEach(program -> lookFor(program, context));
        }

        @Override
        public void beforeEach(ExtensionContext context) {
            List<String> programs = Stream.concat(programsOf(context.getRequiredTestClass()),
                    programsOf(context.getRequiredTestMethod())).toList();
            if (isIntegrationTest(context)
                    ? context.getTags().contains("story")
                    : !context.getTags().contains("long")) {
                assertThat(TestPrograms.listed().stream().filter(TestPrograms.Listed::isShort)
                        .map(TestPrograms.Listed::name)).as("./test needs %s from build/programs.txt", programs)
                        .containsAll(programs);
            }
            programs.forEach(program -> lookFor(program, context));
        }

        private static void lookFor(String program, ExtensionContext context) {
            if (isIntegrationTest(context)) {
                TestPrograms.require(program);
            } else {
                assumeTrue(TestPrograms.isPresent(program), () -> TestPrograms.missing(program));
            }
        }

        private static boolean isIntegrationTest(ExtensionContext context) {
            return context.getRequiredTestClass().getSimpleName().endsWith("IT");
        }

        private static Stream<String> programsOf(AnnotatedElement test) {
            return AnnotationSupport.findRepeatableAnnotations(test, Needs.class).stream()
                    .flatMap(needs -> Stream.of(needs.value()));
        }
    }
}
