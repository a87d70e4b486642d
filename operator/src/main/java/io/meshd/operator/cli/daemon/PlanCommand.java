package io.meshd.operator.cli.daemon;

import io.meshd.control.ControlException;
import io.meshd.control.PlanRequest;
import io.meshd.control.ReloadReport;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Shows what a reload would change, before it does. */
public final class PlanCommand implements Command {
    private static final String TRUST = "trust";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("plan", "Show what `meshd reload` would change, without changing anything.")
                .saying("It compares the running configuration with the files: keys, peers, prefixes, routes and",
                        "seeds. It warns if the reload would cut your own connection (SSH_CONNECTION). The daemon",
                        "reads the files with its own rights.",
                        "",
                        "Exit status 0: the reload would succeed; 1: a changed key needs a restart; 2: the",
                        "configuration is invalid.",
                        "",
                        "The daemon applies trust files within a second. To test them first, put them into another",
                        "directory, and use --trust.",
                        "",
                        "Without --network it covers all networks of the daemon, but -c and --trust replace files of",
                        "the first one only.")
                .reporting()
                .with(CommandSpec.value(TRUST, "DIR", "read trust files from DIR instead of authorized_keys"))
                .example("meshd plan", "what the edited configuration would change")
                .example("meshd plan -c /etc/meshd/next.toml --trust /etc/meshd/next_keys",
                        "what other files would change");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        Path config = invocation.configFile();
        String trust = invocation.value(TRUST);
        Path directory = trust == null ? null : invocation.path(trust);
        OperatorConnection operator = OperatorConnection.find(invocation.environment());
        String from = operator == null ? null : operator.from();
        String to = operator == null ? null : operator.to();
        Map<String, ControlException> refusals = new LinkedHashMap<>();
        Map<String, JsonNode> documents = ReloadCommand.ask(invocation,
                network -> network.report(new PlanRequest(text(config), text(directory), from, to)),
                network -> network.report(new PlanRequest(null, null, from, to)), refusals);
        Map<String, ReloadReport> reports = ReloadCommand.print(invocation, asJson, documents, "nothing would change");
        reports.forEach((name, report) -> {
            if (!report.accepted()) {
                invocation.complain("`meshd reload` would apply nothing"
                        + (name.equals(ReloadCommand.SELECTED) ? "" : " to the network " + name)
                        + ", because these keys need a restart: " + String.join(", ", report.needsRestart()));
            }
        });
        if (refusals.values().stream().anyMatch(refusal -> refusal.code() == ControlException.Code.INVALID_CONFIG)) {
            return ExitStatus.USAGE;
        }
        return refusals.isEmpty() && reports.values().stream().allMatch(ReloadReport::accepted)
                ? ExitStatus.DONE
                : ExitStatus.FAILED;
    }

    private static @Nullable String text(@Nullable Path path) {
        return path == null ? null : path.toString();
    }

    /**
     * The SSH connection through which the operator uses this host.
     *
     * @param from the operator's address
     * @param to   the address of this host
     */
    record OperatorConnection(String from, String to) {
        private static final String VARIABLE = "SSH_CONNECTION";
        private static final int ANCESTORS_MAX = 32;

        /**
         * Reads {@code SSH_CONNECTION} of this process, or of the nearest ancestor that has it, because sudo removes it.
         *
         * @return null if the operator does not use SSH
         */
        static @Nullable OperatorConnection find(CommandEnvironment environment) {
            String own = environment.variables().get(VARIABLE);
            return own == null ? inherited() : parse(own);
        }

        /** Parses {@code CLIENT_ADDRESS CLIENT_PORT SERVER_ADDRESS SERVER_PORT}. */
        static @Nullable OperatorConnection parse(String text) {
            List<String> words = List.of(text.strip().split(" +", -1));
            return words.size() == 4 ? new OperatorConnection(words.get(0), words.get(2)) : null;
        }

        private static @Nullable OperatorConnection inherited() {
            Optional<ProcessHandle> ancestor = ProcessHandle.current().parent();
            for (int i = 0; i < ANCESTORS_MAX && ancestor.isPresent(); i++) {
                String text = variable(ancestor.get().pid());
                if (text != null) {
                    return parse(text);
                }
                ancestor = ancestor.get().parent();
            }
            return null;
        }

        private static @Nullable String variable(long pid) {
            try {
                String environment = new String(Files.readAllBytes(Path.of("/proc", Long.toString(pid), "environ")),
                        StandardCharsets.UTF_8);
                for (String entry : environment.split("\0", -1)) {
                    if (entry.startsWith(VARIABLE + "=")) {
                        return entry.substring(VARIABLE.length() + 1);
                    }
                }
                return null;
            } catch (IOException _) {
                // This user may not read it, or the process has ended.
                return null;
            }
        }
    }
}
