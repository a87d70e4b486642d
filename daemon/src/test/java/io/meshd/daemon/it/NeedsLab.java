package io.meshd.daemon.it;

import io.meshd.daemon.lab.Lab;
import io.meshd.testing.Needs;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Reports a test as skipped when this machine allows no namespaces or TUN devices. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("netns")
@ExtendWith(NeedsLab.Condition.class)
@Needs({"conntrack", "ip", "kill", "nft", "ping", "ss", "sysctl"})
public @interface NeedsLab {
    /** Checks the machine once for each class. */
    final class Condition implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            if (Lab.possible()) {
                return ConditionEvaluationResult.enabled("root, /dev/net/tun and network namespaces are there");
            }
            return ConditionEvaluationResult.disabled("needs root, /dev/net/tun and network namespaces");
        }
    }
}
