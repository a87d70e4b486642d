package io.meshd.operator.cli.backup;

import io.meshd.config.files.Access;
import io.meshd.config.files.ArgumentFile;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileCopy;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.operator.backup.HostBackup;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.KeyWarnings;
import io.meshd.operator.cli.common.NodeRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Writes the backup of this host. */
public final class BackupCommand implements Command {
    static final String PIPE = "-";
    private static final String FORCE = "force";

    private final NodeRunner runner;

    public BackupCommand(NodeRunner runner) {
        this.runner = runner;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("backup", "Save the keys, configuration and state of this host in one file.")
                .taking("FILE", 1, 1)
                .saying("The backup has all networks of this host. The daemon can keep running. With - as FILE, the",
                        "backup goes to standard output.", "",
                        "The file is not encrypted, and only its owner can read it. Whoever has it can act as this host.")
                .with(CommandSpec.flag(FORCE, "replace a file that is not a backup of this host"))
                .example("sudo meshd backup alpha.tar.gz", "write the backup, or replace an earlier one")
                .example("sudo meshd backup -", "write it to a pipe, for example to encrypt it");
    }

    /** The first network, which stands for all. */
    static Home wholeHost(Invocation invocation) throws CommandException {
        if (invocation.home().network() != null) {
            throw invocation.usage("a backup has all networks of a host, so leave out --network");
        }
        return invocation.home();
    }

    @Override
    public int run(Invocation invocation) throws CommandException, IOException, InterruptedException {
        Home home = wholeHost(invocation);
        Path file = target(invocation, home);
        HostBackup backup = new HostBackup(home, invocation.usedLoader().file(),
                invocation.environment().clock().instant());
        backup.warnings().forEach(invocation::warn);
        if (file == null) {
            print(invocation, backup);
        } else {
            write(invocation, backup, file);
        }
        try {
            backup.remember();
        } catch (IOException e) {
            invocation.warn("the backup is complete, but `meshd doctor` will not know of it: " + FileException.line(e));
        }
        return ExitStatus.DONE;
    }

    /** Null for standard output. */
    private static @Nullable Path target(Invocation invocation, Home home) throws CommandException {
        String given = invocation.arguments().getFirst();
        if (given.equals(PIPE)) {
            if (invocation.environment().isTerminal()) {
                throw invocation.usage(
                        "a backup is binary and secret, so it is not written to a terminal: name a file, or use a pipe");
            }
            return null;
        }
        Path file = invocation.path(given);
        if (ArgumentFile.isOpened(file) || (Files.exists(file) && !Files.isRegularFile(file))) {
            throw invocation.usage(file + " is not a regular file: name a file, or - for a pipe");
        }
        if (file.startsWith(home.state()) || file.startsWith(Home.system().config().resolveSibling("").toString())) {
            throw invocation.usage(file + " would be part of the next backup: choose another directory");
        }
        if (!Files.isDirectory(file.resolveSibling(""))) {
            throw CommandException
                    .failed("there is no directory " + file.getParent() + ": create it, or mount its disk");
        }
        return file;
    }

    private void print(Invocation invocation, HostBackup backup) throws CommandException, IOException {
        try {
            runner.protectOutput();
        } catch (IOException _) {
            invocation.warn("cannot change the mode of the output file: make sure that other users cannot read it");
        }
        invocation.out().writeBytes(backup.archive());
        if (!invocation.hasReader()) {
            throw CommandException
                    .failed("the backup is incomplete, because the output was closed or its disk is full");
        }
    }

    private static void write(Invocation invocation, HostBackup backup, Path file)
            throws CommandException, IOException {
        // On a new machine, `backup` in place of `restore` would destroy the only copy of a key.
        if (Files.exists(file) && Files.size(file) > 0 && !invocation.has(FORCE) && !backup.supersedes(file)) {
            throw CommandException.failed(file + " exists, and is not a backup of this host: choose another name, or "
                    + "replace it with --force");
        }
        AtomicFile.writeWithoutReserve(file, backup.archive(), Access.SECRET);
        if (FileCopy.isPublic(file)) {
            invocation.warn("other users can read " + file + ", because its file system ignores modes");
        }
        invocation.line("saved " + backup.describe() + " in " + file);
        invocation.line("the file contains the host's secret key: keep it in a safe place outside this machine");
        KeyWarnings.warnOfBackup(invocation, file);
    }
}
