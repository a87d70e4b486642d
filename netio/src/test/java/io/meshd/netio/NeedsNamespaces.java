package io.meshd.netio;

import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Marks a test class that needs root, a TUN driver and network namespaces. On other machines it is skipped with the
 * reason.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(NeedsNamespaces.Condition.class)
@Needs({"ip", "sysctl"})
public @interface NeedsNamespaces {
    /** Checks whether this machine allows it. */
    final class Condition implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            try {
                return Capabilities.hasNetAdmin() && Files.isWritable(Path.of("/run"))
                        && Files.isWritable(Path.of("/dev/net/tun"))
                                ? ConditionEvaluationResult.enabled("root with TUN and namespaces")
                                : ConditionEvaluationResult.disabled("needs root, /dev/net/tun and network namespaces");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
