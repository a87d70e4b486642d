package io.meshd.operator.cli.join;

import io.meshd.operator.cli.common.CallerEnvironment;
import java.util.List;
import java.util.Map;

/** Finds out whether sudo has removed the proxy from the environment. */
final class SudoEnvironment {

    private static final List<String> VARIABLES = List.of("https_proxy", "HTTPS_PROXY");
    /** Sudo may start a monitor, which starts the command. */
    private static final int ANCESTORS_MAX = 2;

    private SudoEnvironment() {}

    /** Whether the user has a proxy that this process does not know. */
    static boolean hidesProxy(Map<String, String> own) {
        return VARIABLES.stream().noneMatch(own::containsKey)
                && VARIABLES.stream().anyMatch(name -> CallerEnvironment.variable(own, name, ANCESTORS_MAX) != null);
    }
}
