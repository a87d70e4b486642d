package io.meshd.operator.cli.daemon;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.Problem;
import io.meshd.config.Setup;
import io.meshd.identity.Trust;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the same as {@code up}, and prints all errors at once. */
public final class ConfigValidateCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSpec
                .of("config validate", "Check the configuration, key and trust files, as `meshd up` does.")
                .saying("Without -c it checks the default file, even if the running daemon uses another one.")
                .reporting()
                .example("meshd config validate", "show all errors, with file, line and key")
                .example("meshd config validate -c new.toml && sudo mv new.toml /etc/meshd/meshd.toml",
                        "install a file only if it is valid");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, IOException {
        boolean asJson = invocation.isJson();
        ConfigLoader loader = invocation.loader(Overrides.NONE);
        List<Problem> problems = new ArrayList<>();
        List<Problem> warnings = List.of();
        boolean exists = false;
        try {
            Config config = Setup.load(invocation.home(), loader, invocation.environment().clock().instant());
            problems.addAll(Setup.problems(invocation.home(), config, invocation.environment().clock().instant()));
            exists = config.file() != null;
            warnings = warnings(invocation, config);
        } catch (ConfigException e) {
            exists = Files.exists(loader.file());
            problems.addAll(e.problems());
        }
        if (asJson) {
            Map<String, @Nullable Object> document = new LinkedHashMap<>();
            document.put("valid", problems.isEmpty());
            document.put("path", exists ? loader.file().toString() : null);
            document.put("problems", problems.stream().map(ConfigValidateCommand::document).toList());
            document.put("warnings", warnings.stream().map(ConfigValidateCommand::document).toList());
            invocation.json(document);
        } else if (problems.isEmpty()) {
            invocation.line(exists
                    ? loader.file() + " is valid"
                    : loader.file() + " does not exist, so the defaults apply; they are valid");
        }
        warnings.forEach(warning -> invocation.warn(warning.toString()));
        problems.forEach(problem -> invocation.note("error: " + problem));
        return problems.isEmpty() ? ExitStatus.DONE : ExitStatus.USAGE;
    }

    private static List<Problem> warnings(Invocation invocation, Config config) throws CommandException {
        Trust trust = Setup.store(invocation.home(), config, Setup.NOBODY)
                .read(invocation.environment().clock().instant()).trust();
        return Stream.concat(config.warnings().stream(),
                Setup.untrustedSeedWarnings(config, trust).stream()
                        .map(text -> new Problem(null, 0, "", text)))
                .toList();
    }

    private static Map<String, @Nullable Object> document(Problem problem) {
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        document.put("file", Objects.toString(problem.file(), null));
        document.put("line", problem.line() == 0 ? null : problem.line());
        document.put("key", problem.key().isEmpty() ? null : problem.key());
        document.put("message", problem.message());
        return document;
    }
}
