package io.meshd.operator.cli.daemon;

import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Stops the daemon and waits until it has ended. */
public final class DownCommand implements Command {
    // The daemon ends within 9 s of the request. The rest is a reserve for a busy machine.
    private static final Duration END_MAX = Duration.ofSeconds(15);
    private static final long LOOK_MS = 20;
    private static final String OPEN = "open";

    private final NodeRunner runner;

    public DownCommand(NodeRunner runner) {
        this.runner = runner;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("down", "Stop the daemon, and wait until it has ended.")
                .saying("If this host uses an exit node, its internet traffic stays blocked. With --open, the host uses",
                        "its own connection until the daemon starts again. That works without a daemon, too.",
                        "It admits no host: `meshd up --open` is another option.")
                .aliased("daemon stop", "goodbye")
                .with(CommandSpec.flag(OPEN, "open internet access: let packets bypass the exit node"))
                .example("sudo meshd down", "tell the peers, and remove the interface and routes")
                .example("sudo meshd down --open", "the same, and use this host's own internet connection")
                .example("meshd down --home /srv/mesh", "stop the daemon that uses this directory");
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ControlException, IOException, InterruptedException {
        OptionalLong pid = PidFile.runningPid(invocation.home());
        String network = invocation.home().network();
        boolean opens = invocation.has(OPEN);
        if (pid.isPresent()) {
            stop(invocation, pid);
            finishCleanUp(invocation);
            invocation.line(network == null
                    ? "stopped meshd (pid " + pid.getAsLong() + ")"
                    : "stopped the network " + network);
        } else if (!removeRemains(invocation) && !opens) {
            throw CommandException.failed((network == null ? "meshd" : "the network " + network) + " is not running"
                    + (InternetAccess.isClosed() ? "; " + InternetAccess.CLOSED : ""));
        }
        if (opens) {
            open(invocation);
            // With an exit node, the interface has lasted until now.
            boolean _ = runner.removeRoutesAndNames(invocation.home().first());
        } else if (InternetAccess.isClosed()) {
            invocation.line(InternetAccess.CLOSED);
        }
        return ExitStatus.DONE;
    }

    private static void open(Invocation invocation) throws CommandException, IOException {
        Home home = invocation.home();
        boolean wasClosed = InternetAccess.isClosed();
        boolean isOpen = InternetAccess.open();
        boolean _ = AtomicFile.delete(home.state().resolve(InternetAccess.BOOT_FILE));
        for (String network : home.network() == null ? home.networks() : List.<String>of()) {
            boolean _ = AtomicFile.delete(home.network(network).state().resolve(InternetAccess.BOOT_FILE));
        }
        if (!isOpen) {
            throw CommandException
                    .failed("another daemon or network of this host still uses an exit node: stop it too");
        }
        if (InternetAccess.hasQueryRules()) {
            throw CommandException.failed("DNS queries stay blocked, because nft does not remove the table "
                    + InternetAccess.QUERIES_TABLE
                    + ": check that `nft list tables` works, and run this command again");
        }
        invocation.line(wasClosed
                ? "the host uses its own internet connection until meshd starts again"
                : "meshd does not block this host's internet traffic");
    }

    /** On a very busy host, the daemon's time to stop is too short to take its rules out of other firewalls. */
    private void finishCleanUp(Invocation invocation) throws CommandException {
        try {
            List<String> _ = runner.removeRemains(invocation.home().first());
        } catch (IOException e) {
            // Otherwise this user may only ask the daemon, whose next start removes the rest.
            if (runner.hasLeftForwarding(invocation.home())) {
                invocation.warn("firewall rules of the gateway are left (" + e.getMessage()
                        + "): run this command again as root");
            }
        }
    }

    /** Returns whether a killed daemon had left anything. */
    private boolean removeRemains(Invocation invocation) throws CommandException, IOException {
        List<String> removed = new ArrayList<>(runner.removeRemains(invocation.home().first()));
        if (runner.removeRoutesAndNames(invocation.home().first())) {
            removed.add("the routes and the rules for names");
        }
        if (!removed.isEmpty()) {
            invocation.line("meshd is not running; removed " + String.join(", ", removed)
                    + ", which a killed daemon had left");
        }
        return !removed.isEmpty();
    }

    /** Stops the daemon with this pid and waits until it has ended. */
    public static void stop(Invocation invocation, OptionalLong pid)
            throws CommandException, ControlException, IOException, InterruptedException {
        Home home = invocation.home();
        boolean isAsked = ask(invocation);
        if (!isAsked && home.network() == null) {
            // The process holds the lock of the PID file, so it is our daemon, but its control socket is not open yet
            // or any more.
            PidFile.terminate(home, pid.getAsLong());
        }
        long deadlineNanos = System.nanoTime() + END_MAX.toNanos();
        while (PidFile.runningPid(home).equals(pid)) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw CommandException.failed((home.network() == null
                        ? "meshd with pid " + pid.getAsLong()
                        : "the network " + home.network())
                        + " has not stopped yet: see its log, and run this command again");
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MS);
            if (!isAsked && home.network() != null) {
                // A signal would stop the other networks of the process too.
                isAsked = ask(invocation);
            }
        }
    }

    /** Asks the daemon to stop. Returns false if its control socket is not open, or closes just now. */
    private static boolean ask(Invocation invocation) throws CommandException, ControlException, IOException {
        try {
            invocation.daemon().document(ControlRequest.Simple.STOP);
            return true;
        } catch (NotRunningException | EOFException _) {
            return false;
        }
    }
}
