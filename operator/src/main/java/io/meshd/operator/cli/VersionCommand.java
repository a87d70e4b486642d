package io.meshd.operator.cli;

import io.meshd.control.Version;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.util.LinkedHashMap;
import java.util.Map;

/** Prints the version. */
final class VersionCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSpec.of("version", "Print the version of meshd.")
                .reporting()
                .example("meshd version", "print the version")
                .example("meshd version --json", "as JSON, with the version of Java");
    }

    @Override
    public int run(Invocation invocation) throws CommandException {
        if (invocation.isJson()) {
            Map<String, Object> report = new LinkedHashMap<>();
            report.put("version", Version.text());
            report.put("java", Runtime.version().toString());
            report.put("os", System.getProperty("os.name"));
            report.put("arch", System.getProperty("os.arch"));
            invocation.json(report);
        } else {
            invocation.line("meshd " + Version.text());
        }
        return ExitStatus.DONE;
    }
}
