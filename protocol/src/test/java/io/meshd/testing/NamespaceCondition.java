package io.meshd.testing;

import java.io.IOException;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Skips tests where no network can be built: without root, and for root in most containers. */
public final class NamespaceCondition implements ExecutionCondition {
    private static final boolean IS_POSSIBLE = tryNamespace();

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return IS_POSSIBLE
                ? ConditionEvaluationResult.enabled("namespaces work")
                : ConditionEvaluationResult.disabled("needs root, /dev/net/tun and network namespaces");
    }

    private static boolean tryNamespace() {
        try {
            return new ProcessBuilder("unshare", "--net", "--mount", "sh", "-c",
                    "true </dev/net/tun && echo 1 >/proc/sys/net/ipv4/ip_forward")
                    .redirectError(ProcessBuilder.Redirect.DISCARD).start().onExit().join().exitValue() == 0;
        } catch (IOException _) {
            return false;
        }
    }
}
