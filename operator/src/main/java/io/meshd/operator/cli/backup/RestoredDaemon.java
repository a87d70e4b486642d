package io.meshd.operator.cli.backup;

import io.meshd.config.ConfigException;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.PeersReport;
import io.meshd.control.Readiness;
import io.meshd.control.StatusReport;
import io.meshd.operator.backup.HostFiles;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.daemon.DetachedDaemon;
import io.meshd.operator.cli.daemon.DownCommand;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.operator.cli.daemon.UpCommand;
import io.meshd.operator.doctor.RouterAdvice;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/** Stops the daemon for a restore, and starts it again in the way that it ran. */
final class RestoredDaemon {
    /** Members may ignore the first three handshakes of a restored host, which take 15 s. */
    private static final Duration ANSWER_MAX = Duration.ofSeconds(25);

    private final Invocation invocation;
    private final Supervisor supervisor;
    private final NodeRunner runner;
    private final Home home;
    private final OptionalLong pid;
    private final String unit;
    private final List<String> options;

    RestoredDaemon(Invocation invocation, Supervisor supervisor, NodeRunner runner)
            throws CommandException, IOException {
        this.invocation = invocation;
        this.supervisor = supervisor;
        this.runner = runner;
        this.home = invocation.home();
        this.pid = PidFile.runningPid(home);
        this.unit = pid.isPresent() ? supervisor.unit(home, pid.getAsLong()) : "";
        this.options = pid.isPresent() ? supervisor.options(home, pid.getAsLong()) : List.of();
    }

    boolean wasRunning() {
        return pid.isPresent();
    }

    boolean isContainer() {
        return pid.isPresent() && supervisor.isContainer(pid.getAsLong());
    }

    void stop() throws IOException, InterruptedException {
        OptionalLong running = PidFile.runningPid(home);
        try {
            if (running.isPresent()) {
                DownCommand.stop(invocation, running);
            } else {
                // The backup may lack a network in which a killed daemon has turned forwarding on.
                List<String> _ = runner.removeRemains(home);
            }
        } catch (CommandException | ControlException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Starts a daemon again that was stopped in vain. */
    void resume() throws IOException, InterruptedException {
        try {
            if (wasRunning() && PidFile.runningPid(home).isEmpty()) {
                invocation.note(launch());
            }
        } catch (CommandException | ConfigException e) {
            invocation.warn("the daemon did not start again: " + e.getMessage());
        }
    }

    /** Starts the restored host, and tells whether its mesh answers. */
    void start(HostFiles backup) throws CommandException, IOException, InterruptedException {
        try {
            invocation.line(launch());
        } catch (CommandException | ConfigException | FileException e) {
            // Another service manager may have been faster.
            if (PidFile.runningPid(home).isEmpty()) {
                throw CommandException
                        .failed("the files are restored, but the daemon did not start: " + e.getMessage());
            }
        }
        if (!unit.isEmpty() && supervisor.hasUnit(home) && !supervisor.isEnabled()) {
            invocation.warn("the service does not start at boot. Run as root: systemctl enable meshd");
        }
        DetachedDaemon.awaitNetworks(invocation);
        for (String network : backup.networks()) {
            if (backup.hasMembers(network)) {
                awaitMesh(network);
            }
        }
    }

    private String launch() throws CommandException, ConfigException, IOException, InterruptedException {
        if (!unit.isEmpty()) {
            supervisor.restart(unit);
            return "restarted " + unit;
        }
        if (!wasRunning() && invocation.configFile() == null && supervisor.hasUnit(home)) {
            supervisor.enable();
            return "started the service meshd, now and at each boot";
        }
        return UpCommand.launch(invocation, options);
    }

    private void awaitMesh(String network) throws InterruptedException {
        ControlClient daemon = new ControlClient((network.isEmpty() ? home : home.network(network)).socket());
        String where = network.isEmpty() ? "" : "network " + network + ": ";
        try {
            Readiness found = Readiness
                    .await(() -> daemon.ask(ControlRequest.Simple.READINESS, Readiness.class), ANSWER_MAX);
            if (!found.answered()) {
                invocation.warn(where + "no member has answered yet, so this host may lack later decisions. "
                        + advice(daemon.ask(ControlRequest.Simple.STATUS, StatusReport.class)));
            } else if (found.decisions() && !found.member()) {
                invocation
                        .warn(where + "the mesh no longer admits this host: ask an administrator for a new invitation");
            } else {
                invocation.line(where + "connected to the mesh");
                tellOfForward(daemon.ask(ControlRequest.Simple.STATUS, StatusReport.class),
                        daemon.ask(ControlRequest.Simple.PEERS, PeersReport.class));
            }
        } catch (ControlException | IOException _) {
            invocation.warn(where + "the daemon has not answered yet: see `meshd status`, and then `meshd doctor`");
        }
    }

    private static String advice(StatusReport status) {
        RouterAdvice router = RouterAdvice.ofThisHost(status);
        return (router.mayBlockPeers() && !router.usesDht()
                ? (router.needsForward()
                        ? "They must connect to this host, so let the router "
                        : "If they reached the former machine through a port forward, let the router ")
                        + router.forward() + ". "
                : "")
                + "Members can take a minute to accept a restored host: see `meshd peers`, and then `meshd doctor`. If "
                + "its public address has changed, run `meshd trust " + status.node().name()
                + " --add --seed ADDRESS:PORT` on each member";
    }

    /** A member in the same LAN, or one with a public address, answers without the forward that others need. */
    private void tellOfForward(StatusReport status, PeersReport peers) {
        RouterAdvice router = RouterAdvice.ofThisHost(status);
        boolean hasDevices = peers.peers().stream().anyMatch(peer -> peer.peerId() == null);
        if (router.needsForward() || (hasDevices && router.mayBlockPeers())) {
            invocation.note("for " + (router.needsForward() ? "members" : "WireGuard devices")
                    + " outside this network, the router must " + router.forward());
        }
    }
}
