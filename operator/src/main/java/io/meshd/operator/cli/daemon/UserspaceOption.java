package io.meshd.operator.cli.daemon;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigTemplate;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.cli.Option;

/** The option {@code --userspace}. It is saved in the configuration, so that later commands need not repeat it. */
public final class UserspaceOption {

    private UserspaceOption() {}

    public static Option option() {
        return CommandSpec.flag(GlobalOptions.USERSPACE, "run without root and interface, from now on");
    }

    /** Changes the configuration if the option was given. */
    public static void save(Invocation invocation) throws CommandException, ConfigException, IOException {
        if (!invocation.has(GlobalOptions.USERSPACE)) {
            return;
        }
        Home home = invocation.home();
        Config config = invocation.config();
        if (config.tun().userspace()) {
            return;
        }
        if (PidFile.runningPid(home).isPresent()) {
            throw CommandException.failed("the daemon runs already, and not in user space: stop it with `meshd down`");
        }
        Path file = invocation.usedLoader().file();
        ConfigEdit edit = new ConfigEdit().set("tun", "userspace", "true").remove("tun", "enabled");
        String edited = edit.apply(Files.exists(file)
                ? edit.text(file, "try again")
                : ConfigTemplate.text(config.node().name(), config.node().networkId(), null, 0, home.identity()));
        if (edited == null) {
            throw CommandException.failed(file + " has a form that this command cannot edit: "
                    + String.join(", ", edit.lines()) + ", and try again");
        }
        AtomicFile.makeDirectory(file.resolveSibling(""), home.access());
        AtomicFile.write(file, edited, Access.KEPT);
    }
}
