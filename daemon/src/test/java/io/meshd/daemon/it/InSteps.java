package io.meshd.daemon.it;

import java.lang.annotation.Annotation;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Marks a class whose tests build on each other, by their {@link Order}. After a failed step, the later ones fail at
 * once. A step that is run alone gets the earlier ones first.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@ExtendWith(InSteps.Runner.class)
@interface InSteps {
    /** Runs the steps of one class. */
    final class Runner implements InvocationInterceptor {
        private int lastOrder = Integer.MIN_VALUE;
        private String failed = "";

        @Override
        public void interceptTestMethod(Invocation<Void> step, ReflectiveInvocationContext<Method> call,
                ExtensionContext context) throws Throwable {
            if (!failed.isEmpty()) {
                throw new AssertionError("not run, because " + failed + " failed");
            }
            Class<?> type = context.getRequiredTestClass();
            int order = orderOf(call.getExecutable());
            List<Method> leftOut = annotated(type, Test.class).stream()
                    .filter(one -> orderOf(one) > lastOrder && orderOf(one) < order)
                    .sorted(Comparator.comparingInt(Runner::orderOf)).toList();
            for (Method earlier : leftOut) {
                failed = earlier.getName();
                ReflectionSupport.invokeMethod(earlier, context.getRequiredTestInstance());
                annotated(type, AfterEach.class)
                        .forEach(after -> ReflectionSupport.invokeMethod(after, context.getRequiredTestInstance()));
            }
            failed = call.getExecutable().getName();
            step.proceed();
            failed = "";
            lastOrder = order;
        }

        private static List<Method> annotated(Class<?> type, Class<? extends Annotation> annotation) {
            return AnnotationSupport.findAnnotatedMethods(type, annotation, HierarchyTraversalMode.TOP_DOWN);
        }

        private static int orderOf(Method step) {
            return step.getAnnotation(Order.class).value();
        }
    }
}
