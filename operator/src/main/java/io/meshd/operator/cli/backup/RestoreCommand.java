package io.meshd.operator.cli.backup;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.Texts;
import io.meshd.identity.PublicKey;
import io.meshd.netio.host.Container;
import io.meshd.operator.backup.BackupArchive;
import io.meshd.operator.backup.HostFiles;
import io.meshd.operator.backup.HostLock;
import io.meshd.operator.backup.PendingRestore;
import io.meshd.operator.backup.Restoration;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.operator.cli.daemon.UserspaceOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Makes this machine the host of a backup. */
public final class RestoreCommand implements Command {
    private static final String NO_START = "no-start";

    private final NodeRunner runner;
    private final Supervisor supervisor;

    public RestoreCommand(NodeRunner runner, Supervisor supervisor) {
        this.runner = runner;
        this.supervisor = supervisor;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("restore", "Restore this host from a backup, and start its daemon.")
                .taking("FILE", 1, 1)
                .saying("FILE is a file of `meshd backup`, or - for standard input. It can also be a tar or zip file or a",
                        "directory with etc/meshd and var/lib/meshd, such as an old disk or what a purge of the package",
                        "leaves, or with the files of --home.", "",
                        "The command checks the backup first, and keeps a copy of the files that it replaces. It asks",
                        "before it replaces the key of another member. Hosts that were removed since the backup stay",
                        "removed. If the command is interrupted, run it again.", "",
                        "It also asks before it returns other access that you have ended on this machine, such as that of",
                        "an untrusted device, or a port that you have closed. If you say no, or without a",
                        "terminal or --yes, it restores all else.")
                .with(CommandSpec.flag(Prompt.YES, "do not ask"),
                        CommandSpec.flag(NO_START, "leave the daemon stopped"), UserspaceOption.option())
                .example("sudo meshd restore alpha.tar.gz", "this machine becomes alpha")
                .example("sudo meshd restore /mnt/old-disk", "from the root file system of the former machine");
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        Home home = BackupCommand.wholeHost(invocation);
        UserspaceOption.requireWritableHome(invocation);
        HostFiles backup = read(invocation);
        Path config = invocation.usedLoader().file();
        if (invocation.configFile() == null && !config.equals(home.config())) {
            // The daemon has named this file, and must not lead root to replace anything but a configuration.
            Config _ = invocation.usedLoader().load();
        }
        Restoration restoration = new Restoration(home, config, backup);
        RestoredDaemon daemon = new RestoredDaemon(invocation, supervisor, runner);
        IOException failure = null;
        try (HostLock _ = new HostLock(home)) {
            Restoration.Questions questions = check(invocation, restoration, Set.of());
            confirmLosses(invocation, String.join("; ", questions.losses()));
            Set<PublicKey> agreed = confirmReturns(invocation, questions.returning());
            if (!agreed.isEmpty()) {
                Restoration.Questions _ = check(invocation, restoration, agreed);
            }
            runner.ignoreHangup();
            // Also a daemon below an init process can take its container and this command with it.
            boolean isPending = daemon.wasRunning() && PendingRestore.leave(home, backup, agreed);
            if (daemon.isContainer()) {
                if (!isPending) {
                    throw CommandException
                            .failed("nothing has changed: in a container, run this command as the daemon's user");
                }
                invocation.line(
                        "checked the backup of " + backup.describe() + ": to finish the restore, "
                                + Container.restartAdvice());
                questions.returning().stream().filter(peer -> !agreed.contains(peer.key())).forEach(peer -> invocation
                        .note(peer.name() + " will not return as it is in the backup, because " + peer.reason()));
                tellHowToReturn(invocation, questions, agreed);
                return ExitStatus.DONE;
            }
            try {
                restoration.begin();
                daemon.stop();
                List<String> notes = restoration.finish(agreed, invocation.environment().clock().instant());
                invocation.line("restored " + backup.describe());
                notes.forEach(invocation::note);
                tellHowToReturn(invocation, questions, agreed);
            } catch (IOException e) {
                failure = e;
                if (!restoration.cancel()) {
                    throw CommandException
                            .failed(FileException.line(e) + ". The restore has not finished: run it again");
                }
            }
        }
        if (failure != null) {
            daemon.resume();
            throw unchanged(failure);
        }
        if (UserspaceOption.isWanted(invocation) && !Files.exists(config)) {
            // A new configuration would get another UDP port than the members know.
            AtomicFile.write(config, "", Access.PUBLIC);
        }
        UserspaceOption.save(invocation);
        // A container that runs only this command ends with it.
        if (!invocation.has(NO_START) && !supervisor.isContainer(ProcessHandle.current().pid())) {
            daemon.start(backup);
        }
        return ExitStatus.DONE;
    }

    private static HostFiles read(Invocation invocation) throws CommandException, IOException {
        if (!isPiped(invocation)) {
            return BackupArchive.read(invocation.path(invocation.arguments().getFirst()));
        }
        if (invocation.environment().isInteractive()) {
            throw invocation.usage("a backup cannot be read from a terminal: name a file, or use a pipe");
        }
        return BackupArchive.read(invocation.environment().in(), "the input");
    }

    private static boolean isPiped(Invocation invocation) {
        return invocation.arguments().getFirst().equals(BackupCommand.PIPE);
    }

    private static Restoration.Questions check(Invocation invocation, Restoration restoration, Set<PublicKey> agreed)
            throws CommandException {
        try {
            return restoration.check(agreed, invocation.environment().clock().instant());
        } catch (IOException e) {
            throw unchanged(e);
        }
    }

    /** Returns the keys of the peers that may return. */
    private static Set<PublicKey> confirmReturns(Invocation invocation, List<Restoration.Return> returning)
            throws IOException {
        if (returning.isEmpty() || !(invocation.has(Prompt.YES) || Prompt.isPossible(invocation))) {
            return Set.of();
        }
        invocation.note("the backup returns access that was ended on this machine:" + returning.stream()
                .map(peer -> "\n  " + peer.name() + ": " + peer.reason()).collect(Collectors.joining()));
        return invocation.has(Prompt.YES)
                || Prompt.confirms(invocation, "All else is restored in any case. Return this access too?")
                        ? returning.stream().map(Restoration.Return::key).collect(Collectors.toSet())
                        : Set.of();
    }

    private static void tellHowToReturn(Invocation invocation, Restoration.Questions questions, Set<PublicKey> agreed) {
        if (agreed.isEmpty() && !questions.returning().isEmpty() && !Prompt.isPossible(invocation)) {
            invocation.note(
                    "to restore " + Texts.list(questions.returning().stream().map(Restoration.Return::name).distinct()
                            .toList()) + " as in the backup, repeat the command with --yes");
        }
    }

    private static void confirmLosses(Invocation invocation, String losses) throws CommandException, IOException {
        if (losses.isEmpty() || invocation.has(Prompt.YES)) {
            return;
        }
        if (!Prompt.isPossible(invocation)) {
            throw CommandException.failed("nothing has changed, because " + losses + ": to restore anyway, add --yes");
        }
        if (!Prompt.confirms(invocation, losses + ". Restore anyway?")) {
            throw CommandException.failed("nothing has changed");
        }
    }

    private static CommandException unchanged(IOException cause) {
        return CommandException.failed("nothing has changed: " + FileException.line(cause));
    }
}
